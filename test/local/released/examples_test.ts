/**
 * The examples of earlier releases work unchanged. Each archive has the configs and the TypeScript files of `examples/` at
 * the commit in its name, made with `git archive COMMIT:examples`.
 */
import assert from "node:assert/strict";
import { etcd } from "quorate/plugins/etcd";
import { FakeFleet, type FakeFleetOptions } from "quorate/testing";
import { typeProblems } from "../../../src/authoring/types/type_check.ts";
import { validate } from "../../../src/cli/commands/validate.ts";
import { Author, configOf } from "../../files/authoring/load/author.ts";
import { RELEASES } from "../../unit/released/releases.ts";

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

const fewerPlaybooks: Readonly<Record<string, readonly string[]>> = {
  "200c7f0": [],
  "1dabca14": ["playbook.ts"],
};
const releases = Object.fromEntries(
  RELEASES.map((commit) => [commit, fewerPlaybooks[commit] ?? ["playbook.ts", "task.ts"]]),
);

/** A folder with the examples of a release, and a config for each playbook. */
function unpacked(commit: string, playbooks: readonly string[]): Author {
  const author = new Author(
    Object.fromEntries(playbooks.map((name) => [`${name}.yaml`, configOf(`./${name}`)])),
  );
  const archive = new URL(`../../unit/released/examples-${commit}.tar.gz`, import.meta.url).pathname;
  // The loader refuses files that others may write.
  const args = ["-c", 'tar -xzf "$0" --no-same-owner && chmod -R go-w .', archive];
  assert.ok(new Deno.Command("sh", { args, cwd: author.dir }).outputSync().success);
  return author;
}

Deno.test("the examples of all releases compile", async () => {
  using folders = new DisposableStack();
  const imports = Object.entries(releases).flatMap(([commit, playbooks]) => {
    const { dir } = folders.use(unpacked(commit, playbooks));
    return ["metad/metad.ts", ...playbooks].map((name) => `import "${dir}/${name}";\n`);
  });
  assert.deepEqual(await typeProblems(folders.use(new Author({})).write("all.ts", imports.join(""))), []);
});

for (const [commit, playbooks] of Object.entries(releases)) {
  Deno.test(`the examples of ${commit} are valid, and keep a cluster`, async () => {
    using author = unpacked(commit, playbooks);
    const configs = [...Deno.readDirSync(author.dir)].map(({ name }) => name).filter((n) =>
      n.endsWith(".yaml")
    );
    assert.ok(configs.length >= 4);
    for (const config of [...configs, "metad/quorate.yaml"]) {
      const { code, err } = await author.says(validate, config);
      assert.equal(code, 0, `${config}: ${err}`);
    }
    const load = async (name: string) => (await import(`${author.dir}/${name}`)).default;
    await passesThroughEveryChange({ plugin: await load("metad/metad.ts") });
    for (const name of playbooks) {
      await passesThroughEveryChange({ plugin: etcd, playbook: await load(name) });
    }
  });
}
