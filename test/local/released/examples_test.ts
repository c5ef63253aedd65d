/** The released examples, and the playbooks that users have copied, work unchanged. */
import assert from "node:assert/strict";
import { etcd } from "quorate/plugins/etcd";
import { FakeFleet, type FakeFleetOptions } from "quorate/testing";
import { typeProblems } from "../../../src/authoring/types/type_check.ts";
import { validate } from "../../../src/cli/commands/validate.ts";
import { configOf } from "../../files/authoring/load/author.ts";
import { checked } from "../authoring/check/checked.ts";
import { releasedExamples } from "./examples.ts";

async function passesThroughEveryChange(subject: FakeFleetOptions): Promise<void> {
  const fleet = new FakeFleet({ ...subject, formed: false, spares: ["n4", "n5"] });
  const changes = async (members: string) => {
    const applied = await fleet.apply(...members.split(" "));
    assert.equal(applied.outcome, "converged");
    return applied.changes.filter((change) => !change.startsWith("task"));
  };
  assert.deepEqual(await changes("n1 n2 n3"), ["bootstrap n1,n2,n3"]);
  assert.deepEqual(await changes("n1 n2 n3 n4"), ["add n4"]);
  fleet.wipe("n1");
  assert.deepEqual(await changes("n1 n2 n3 n4"), ["repairWiped n1"]);
  assert.deepEqual(await changes("n1 n2 n5 n4"), ["replace n3→n5"]);
  assert.deepEqual(await changes("n1 n2 n5"), ["remove n4"]);
}

const PLAYBOOKS = ["playbook.ts", "task.ts", "copied/etcd.ts"];

Deno.test("the released examples and copied playbooks compile", async () => {
  using author = releasedExamples();
  const files = [...Deno.readDirSync(`${author.dir}/copied`)].map(({ name }) => `copied/${name}`)
    .concat("metad/metad.ts", "ovsdb/ovsdb.ts", "mongodb/mongodb.ts", "haproxy.ts", "playbook.ts", "task.ts");
  const all = author.write("all.ts", files.map((name) => `import "./${name}";\n`).join(""));
  assert.deepEqual(await typeProblems(all), []);
});

for (const name of ["etcd", "zookeeper", "ceph-mon", "kafka-kraft"]) {
  Deno.test(`check accepts the released copy of the playbook ${name}`, async () => {
    using author = releasedExamples();
    assert.deepEqual((await checked(`${author.dir}/copied/${name}.ts`, name)).problems, []);
  });
}

Deno.test("the released examples are valid, and keep a cluster", async () => {
  using author = releasedExamples();
  PLAYBOOKS.forEach((name, index) => author.write(`own-${index}.yaml`, configOf(`./${name}`)));
  const configs = [...Deno.readDirSync(author.dir)].map(({ name }) => name).filter((n) =>
    n.endsWith(".yaml")
  );
  assert.ok(configs.length >= 10);
  for (const config of [...configs, "metad/quorate.yaml"]) {
    const { code, err } = await author.says(validate, config);
    assert.equal(code, 0, `${config}: ${err}`);
  }
  const load = async (name: string) => (await import(`${author.dir}/${name}`)).default;
  await passesThroughEveryChange({ plugin: await load("metad/metad.ts") });
  for (const name of PLAYBOOKS) await passesThroughEveryChange({ plugin: etcd, playbook: await load(name) });
});
