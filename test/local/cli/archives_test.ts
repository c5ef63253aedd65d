import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { badArchives } from "../../../src/cli/archive_check.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { definePlugin } from "../../../src/playbook/contract/define_plugin.ts";
import { etcdPlaybook } from "../../../plugins/etcd/mod.ts";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";
import { configFormat } from "../../../src/manager/registry.ts";

const sumOf = (text: string): string => createHash("sha256").update(text).digest("hex");
const SUM = sumOf("release");

const plugin = definePlugin({
  name: "etcd",
  options: { archives: { kind: "map", doc: "", values: "." }, installCommands: { kind: "map", doc: "" } },
  playbook: etcdPlaybook,
  describe: () => assert.fail("reading a config binds nothing"),
});
const withOptions = (options: object): string =>
  unreachable.replace("policy:", `version: v3.5.33, options: ${JSON.stringify(options)}, policy:`);
const read = (options: object) =>
  parseConfig(withOptions(options), "conf/q.yaml", { ...configFormat, plugins: [plugin] }, undefined, "/etc");

Deno.test("a leading v is removed from versions, and relative archives are resolved from the config's folder", () => {
  const [service] = read({
    archives: { "v3.5.33": `${SUM.toUpperCase()} *./a b.deb\n${SUM}  ../c.deb\n${SUM}  /srv/d.deb\n` },
    installCommands: { "v3.6.1": "install v3.6.1" },
  }).config?.services ?? [];
  assert.equal(service?.version, "3.5.33");
  assert.deepEqual(service?.options, {
    archives: { "3.5.33": `${SUM}  /etc/conf/a b.deb\n${SUM}  /etc/c.deb\n${SUM}  /srv/d.deb\n` },
    installCommands: { "3.6.1": "install v3.6.1" },
  });
});

Deno.test("a version that is listed both with and without its v is a duplicate", () => {
  const { problems } = read({ installCommands: { "3.6.1": "a", "v3.6.1": "b" } });
  assert.deepEqual(problems.map((p) => p.message), ["3.6.1 is given twice"]);
});

emptyFolder.test("plan names each archive that is missing, is no file, or has another hash", async ({ run, write, dir }) => {
  await write("good.tar.gz", "release");
  await write("cut.tar.gz", "rel");
  const files = [`${dir}/good.tar.gz`, `${dir}/cut.tar.gz`, `${dir}/none.tar.gz`, "/dev/zero"];
  const archives = Object.fromEntries(files.map((file, i) => [`3.5.${30 + i}`, `${SUM}  ${file}`]));
  await write("quorate.yaml", withOptions({ archives }));
  const { err } = await run("plan");
  assert.deepEqual(err.match(/^warning: .*?(?=\. [A-Z])/gm), [
    `warning: metadata: archive of 3.5.31: ${files[1]} has the SHA-256 ${
      sumOf("rel")
    }, but the config says ${SUM}`,
    `warning: metadata: archive of 3.5.32: cannot read ${files[2]}: there is no such file`,
    "warning: metadata: archive of 3.5.33: cannot read /dev/zero: it is not a regular file",
  ]);
});

Deno.test("a bad archive is an error only if a step that is still due uses it", async () => {
  const { config } = read({
    archives: { "3.5.32": `${sumOf("old")}  old.tar.gz`, "3.5.33": `${SUM}  new.tar.gz` },
  });
  assert.ok(config);
  const services = config.services.map((service) => ({ config, service }));
  const needed = async (skip: boolean): Promise<readonly boolean[]> => {
    const copy = {
      id: "bring:n1",
      title: "copy",
      on: "n1",
      effect: "nothing",
      runbook: `[ … = ${SUM} ]`,
      skip,
    };
    const bad = await badArchives(services, [{ name: "metadata", changes: [{ steps: [copy] }] }]);
    return bad.map((one) => one.needed);
  };
  assert.deepEqual([await needed(false), await needed(true)], [[false, true], [false, false]]);
});
