/** The commands that an operator writes into the config may contain a secret in any form, so no record or plan has them. */
import assert from "node:assert/strict";
import { parseConfig } from "../../../src/config/read.ts";
import { provisionFailure } from "../../../src/engine/steps/command_failure.ts";
import { configChanges, configValues } from "../../../src/features/history/config_changes.ts";
import { bind, configFormat, plugins } from "../../../src/manager/registry.ts";
import { provisionSteps } from "../../../src/plan/provision_steps.ts";
import { planStep } from "../../../src/plan/steps.ts";
import { isProgram, programId } from "../../../src/playbook/standard/install_source.ts";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";
import { cluster } from "../../unit/core_samples.ts";

const INSTALL = "curl -u me:s3cr3t https://example.org/a";
const CONFIG = unreachable.replace(
  "policy: { stabilize: 100ms }",
  `provision: { command: prepare --token s3cr3t }, options: { installCommands: { 3.6.17: "${INSTALL}" } }`,
);

const configOf = (text: string) =>
  parseConfig(text, "quorate.yaml", configFormat).config ?? assert.fail(text);

emptyFolder.test("an edited command is in no state file, status page or effective config", async ({ run, write, dir }) => {
  for (const text of [CONFIG, CONFIG.replace("org/a", "org/b").replace("prepare", "install")]) {
    await write("quorate.yaml", text);
    await run("apply");
  }
  const [page, effective] = [await run("status", "-o", "html"), await run("validate", "--effective")];
  assert.match(page.out, /installCommands\.3\.6\.17: \(secret\)/);
  assert.doesNotMatch(page.out + effective.out, /s3cr3t/);
  assert.deepEqual(parseConfig(effective.out, "quorate.yaml", configFormat).problems, []);
  const found = await new Deno.Command("grep", { args: ["-rl", "s3cr3t", `${dir}/state`] }).output();
  assert.equal(found.code, 1, new TextDecoder().decode(found.stdout));
});

const UPGRADES = {
  etcd: ["3.6.16", "3.6.17"],
  zookeeper: ["3.9.3", "3.9.4"],
  "ceph-mon": ["18.2.6", "18.2.7"],
  "kafka-kraft": ["4.1.0", "4.1.1"],
} as const;

for (const [name, [from, to]] of Object.entries(UPGRADES)) {
  Deno.test(`${name}: steps have variables in place of the install command and the provision command`, async () => {
    await plugins.find((plugin) => plugin.name === name)?.load?.();
    const config = configOf(CONFIG.replace("plugin: etcd", `plugin: ${name}`).replace("3.6.17", to));
    const { service, target } = bind(config, config.services[0] ?? assert.fail());
    const seen = cluster(target, "n1 n2 n3");
    const node = target.desired[1] ?? assert.fail();
    const member = seen.members[1] ?? assert.fail();
    const upgrade = { case: "upgrade", node, member, from, to } as const;
    const steps = [
      ...service.steps(upgrade, { seen, desired: target.desired, backup: false, joinTimeoutMs: 1_000 }),
      ...provisionSteps(service, node, {
        do: "provision",
        id: "2",
        hostname: "n2",
        inventory: "",
        replaces: undefined,
      }, seen),
    ];
    const shown = JSON.stringify(steps.map((step) => planStep(step, seen, service, target)));
    assert.match(shown, /\$\{SECRET_INSTALL_COMMAND_[\d_]+:\?\}[^]*\$\{SECRET_PROVISION_COMMAND:\?\}/);
    assert.doesNotMatch(shown, /s3cr3t/);
    assert.match(
      JSON.stringify(steps),
      /me:s3cr3t[^]*--token s3cr3t/,
      "the steps themselves run the commands",
    );
    const failure = provisionFailure(service, { on: "management", what: "it failed", next: "" });
    assert.doesNotMatch(JSON.stringify(failure), /s3cr3t/);
  });
}

Deno.test("a command that 0.9.0 has recorded in full is neither reported as an edit, nor quoted after one", () => {
  const key = "options.installCommands.3.6.17";
  const present = configValues(configOf(CONFIG), "metadata", []);
  assert.deepEqual(configChanges({ ...present, [key]: INSTALL }, present), []);
  const { [key]: _, ...removed } = present;
  assert.deepEqual(configChanges({ ...present, [key]: INSTALL }, removed), [{ key, secret: true }]);
});

Deno.test("a node's mark of a failed build has no command, and the mark that 0.9.0 wrote still counts", () => {
  const sources = { installCommands: { "3.6.17": INSTALL } };
  const edited = { installCommands: { "3.6.17": `${INSTALL}b` } };
  assert.match(programId(sources, "3.6.17"), /^3\.6\.17 [0-9a-f]{12}$/);
  for (const stored of [programId(sources, "3.6.17"), `3.6.17 ${INSTALL}`]) {
    assert.deepEqual([isProgram(stored, sources, "3.6.17"), isProgram(stored, edited, "3.6.17")], [
      true,
      false,
    ]);
  }
});
