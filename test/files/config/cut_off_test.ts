/** The comparison of a config with the last accepted one, and what is stored for it. */
import assert from "node:assert/strict";
import type { Config } from "../../../src/config/config.ts";
import { parseConfig } from "../../../src/config/read.ts";
import {
  acceptConfig,
  acceptedConfigPath,
  comparedWithAccepted,
} from "../../../src/manager/accepted_config.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import { emptyFolder } from "../cli/run.ts";

const PATH = "/etc/quorate/quorate.yaml";
const NODES = `version: 1 # the old password was tr0ub4dor
nodes:
${[1, 2, 3, 4, 5, 6].map((at) => `  n${at}: { host: h${at} }\n`).join("")}services:
`;
const service = (name: string, members: string): string =>
  `  ${name}:\n    plugin: etcd\n    members:\n${
    members.split(" ").map((one) => `      - ${one}\n`).join("")
  }`;
const SHORT = NODES + service("db", "n1 n2 n3");
const WHOLE = `${SHORT}    options:
      configureMembers: false
      env:
        ETCD_AUTH_TOKEN: hunter2-hunter2
    policy:
      restartAfter: false
      backup:
        keep: 30
      allow:
        - restart
        - rejoin
      paused: true
${service("other", "n4 n5 n6")}alerts:
  webhook: https://hooks.example.org/s3cret
`;

const configOf = (text: string): Config | undefined => parseConfig(text, PATH, configFormat).config;
const fileOf = (text: string) => ({ path: PATH, text, config: configOf(text) ?? assert.fail(text) });
const accept = (dir: string, text: string, ...shrinking: string[]) =>
  acceptConfig({ ...fileOf(text), config: read(dir, text) }, { dir, cwd: "/" }, shrinking);
const read = (dir: string, text: string): Config => comparedWithAccepted(fileOf(text), dir, false);
const policyOf = (dir: string, text: string) => read(dir, text).services[0]?.policy ?? assert.fail();

for (const [name, whole] of [["LF", WHOLE], ["CRLF", WHOLE.replaceAll("\n", "\r\n")]] as const) {
  emptyFolder.test(`a cut at any byte is unconfirmed, and keeps the lost limits (${name})`, async ({ dir }) => {
    await accept(dir, whole);
    const cuts = Array.from(whole.trimEnd(), (_, length) => whole.slice(0, length)).filter(configOf);
    assert.ok(cuts.length > 50);
    for (const text of cuts) {
      const { policy, options, members } = read(dir, text).services[0] ?? assert.fail();
      const { cutOff, paused, restartAfterMs, backup, allow } = policy;
      assert.deepEqual(
        [cutOff !== undefined, paused, restartAfterMs, backup && backup.keep, options["configureMembers"]],
        [true, true, undefined, 30, false],
        text,
      );
      assert.deepEqual(members.map(({ name }) => name), ["n1", "n2", "n3"], text);
      assert.ok(allow?.every((kind) => kind === "restart" || kind === "rejoin"), text);
    }
    assert.equal(policyOf(dir, whole.trimEnd()).cutOff, undefined);
  });
}

emptyFolder.test("the lost keys are named, and a cut config is never accepted by a run", async ({ dir }) => {
  await accept(dir, WHOLE);
  const cut = WHOLE.slice(0, WHOLE.indexOf("      paused"));
  await accept(dir, cut);
  assert.deepEqual(policyOf(dir, cut).cutOff?.lost, [
    "services.db.policy.paused",
    "services.other",
    "alerts",
  ]);
});

emptyFolder.test("a config that has lost only members or comments is not unconfirmed", async ({ dir }) => {
  await accept(dir, `${SHORT}# the end\n`);
  assert.equal(policyOf(dir, SHORT.replace("      - n3\n", "")).cutOff, undefined);
});

emptyFolder.test("any other edit, such as a last comment, confirms that lines were deleted", async ({ dir }) => {
  await accept(dir, `${SHORT}    policy:\n      paused: true\n`);
  assert.equal(policyOf(dir, SHORT).paused, true);
  for (
    const text of [
      `${SHORT}# end\n`,
      SHORT.replace("- n3", "- n4"),
      `${SHORT}    policy:\n      paused: false\n`,
    ]
  ) {
    assert.deepEqual([policyOf(dir, text).cutOff, policyOf(dir, text).paused], [undefined, false]);
  }
});

emptyFolder.test("a confirmed shrink holds only for that list of members", async ({ dir }) => {
  const two = NODES + service("db", "n1 n2");
  await accept(dir, two, "db");
  await accept(dir, two);
  assert.equal(policyOf(dir, two).minMembers, 2);
  assert.equal(policyOf(dir, NODES + service("db", "n1")).minMembers, undefined);
  await accept(dir, SHORT, "db");
  assert.equal(policyOf(dir, two).minMembers, undefined);
});

emptyFolder.test("the record has no secret, and a damaged record counts as none", async ({ dir }) => {
  await accept(dir, WHOLE);
  const record = acceptedConfigPath(dir, PATH);
  assert.doesNotMatch(await Deno.readTextFile(record), /tr0ub4dor|hunter2|s3cret|example\.org/);
  assert.equal(((await Deno.stat(record)).mode ?? 0) & 0o777, 0o600);
  await Deno.writeTextFile(record, '{"outline":');
  assert.equal(policyOf(dir, SHORT).cutOff, undefined);
});

/** Accepts `SHORT` with this end, and returns each valid config that a cut within that end leaves. */
async function cutsOf(dir: string, end: string): Promise<readonly (readonly [string, Config])[]> {
  await accept(dir, SHORT + end);
  const texts = Array.from(end.trimEnd(), (_, length) => SHORT + end.slice(0, length)).filter(configOf);
  assert.ok(texts.length > 5);
  return texts.map((text) => [text, read(dir, text)]);
}

emptyFolder.test("no run uses half a command, or work that has lost its window", async ({ dir }) => {
  const command = (indent: string): string =>
    ["command:", "- /bin/run", "- --limit", "- n1"].map((line) => `${indent}${line}\n`).join("");
  const ends = {
    provision: `    provision:\n${command("      ")}`,
    publish: `    publish:\n    - format: ansible\n${command("      ")}`,
    defrag: "    policy:\n      defrag:\n        compact: true\n        window: 02:00-05:00\n",
    reboot: "    policy:\n      reboot:\n        window: 02:00-05:00 Europe/Berlin\n",
    alerts: `alerts:\n${command("  ")}`,
  };
  for (const [key, end] of Object.entries(ends)) {
    for (const [text, config] of await cutsOf(dir, end)) {
      const [service] = config.services;
      assert.ok(!(key in { ...config, ...service, ...service?.policy }), text);
    }
  }
});

emptyFolder.test("a whole receiver stays in use if the cut is in its events", async ({ dir }) => {
  const end = "alerts:\n  webhook: https://example.org/hook\n  on:\n  - quorumLost\n";
  await accept(dir, `${SHORT}${end}  - refusal\n`);
  assert.equal(read(dir, SHORT + end).alerts?.webhook, "https://example.org/hook");
});

emptyFolder.test("only an option that ends within a line is a wrong value", async ({ dir }) => {
  const first = `${SHORT}    options:\n      env:\n        ETCD_LOG_LEVEL: warn\n`;
  const whole = `${first}        ETCD_SNAPSHOT_COUNT: "1"\n      dataDir: /srv/etcd\n`;
  await accept(dir, whole);
  const flags = (text: string) => {
    const { hasPartialOption, hasWrongValue } = policyOf(dir, text).cutOff ?? assert.fail();
    return [hasPartialOption, hasWrongValue];
  };
  assert.deepEqual(flags(SHORT), [undefined, undefined]);
  assert.deepEqual(flags(first), [true, undefined]);
  assert.deepEqual(flags(whole.slice(0, -3)), [true, true]);
});

emptyFolder.test("a new pause holds, even if its shorter line looks like a cut", async ({ dir }) => {
  await accept(dir, `${SHORT}    policy:\n      paused: false\n`);
  assert.equal(policyOf(dir, `${SHORT}    policy:\n      paused: true`).paused, true);
});
