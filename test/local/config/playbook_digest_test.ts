import assert from "node:assert/strict";
import { own } from "../../../src/authoring/extensions.ts";
import { digestOf } from "../../../src/config/digest.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

const CONFIG = "version: 1\nnodes: { n1: { host: h1 } }\nservices: { kv: { plugin: etcd, members: [n1] } }\n";
const PLAYBOOK = 'import "./helper.ts";\nexport { etcdPlaybook as default } from "quorate/plugins/etcd";\n';

/** Loads the playbook from a new folder, beside a file that it imports. */
async function digestWith(helper: string): Promise<string> {
  using folder = tempFolder({ "playbook.ts": PLAYBOOK, "helper.ts": helper });
  const playbook = await own.playbook(`${folder.path}/playbook.ts`);
  assert.ok("cases" in playbook, JSON.stringify(playbook));
  const service = parseConfig(CONFIG, "quorate.yaml", configFormat).config?.services[0] ?? assert.fail();
  return digestOf({ ...service, playbook });
}

Deno.test("the digest of a service covers the files that its playbook imports, but not their folder", async () => {
  const digest = await digestWith("export const limit = 1;\n");
  assert.equal(await digestWith("export const limit = 1;\n"), digest);
  assert.notEqual(await digestWith("export const limit = 2;\n"), digest);
});
