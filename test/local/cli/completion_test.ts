import assert from "node:assert/strict";
import { emptyFolder, type Folder, inFolder, unreachable } from "../../files/cli/run.ts";

const proposed = async ({ run }: Folder, ...words: readonly string[]): Promise<readonly string[]> => {
  const { code, out } = await run("__complete", ...words);
  assert.equal(code, 0);
  return out.split("\n").filter(Boolean).map((line) => line.split("\t")[0] ?? "");
};
const withConfig = (test: (folder: Folder) => Promise<void>): Promise<void> =>
  inFolder(async (folder) => {
    await folder.write("other.yaml", unreachable);
    await folder.write(
      "quorate.yaml",
      unreachable.replace("metadata:", "locks: { plugin: etcd, members: [n4] }\n  metadata:"),
    );
    await test(folder);
  });

emptyFolder.test("commands are completed, hidden ones are not", async (folder) => {
  assert.deepEqual(await proposed(folder, "pl"), ["plan", "playbook"]);
  const all = await proposed(folder, "");
  assert.ok(all.includes("apply") && all.includes("completion"));
  assert.ok(all.every((name) => /^[a-z][a-z-]+$/.test(name)));
});

emptyFolder.test("flags and their values are completed", async (folder) => {
  assert.deepEqual(await proposed(folder, "plan", "--det"), ["--detailed-exitcode"]);
  assert.deepEqual(await proposed(folder, "plan", "-o", "j"), ["json"]);
  assert.deepEqual(await proposed(folder, "status", "--color", "=", "ne"), ["never"]);
  assert.deepEqual(await proposed(folder, "--color", "a"), ["auto", "always"]);
  assert.deepEqual(await proposed(folder, "--qu"), ["--quiet"]);
  assert.deepEqual(await proposed(folder, "-q", "stat"), ["status"]);
});

Deno.test("services, nodes and cases are completed, from the config that the line names", () =>
  withConfig(async (folder) => {
    assert.deepEqual(await proposed(folder, "plan", ""), ["locks", "metadata"]);
    assert.deepEqual(await proposed(folder, "plan", "-c", "other.yaml", ""), ["metadata"]);
    assert.deepEqual(await proposed(folder, "-c", "other.yaml", "plan", "m"), ["metadata"]);
    assert.deepEqual(await proposed(folder, "explain", "add", "--node", ""), ["n1", "n2", "n3", "n4"]);
    assert.deepEqual(
      await proposed(folder, "explain", "rep"),
      [
        "replace",
        "repairCrashed",
        "repairWiped",
        "repairConfig",
      ].filter((name) => name.startsWith("rep")),
    );
    assert.deepEqual(await proposed(folder, "explain", "add", "m"), ["metadata"]);
    const { out } = await folder.run("__complete", "explain", "reti");
    assert.match(out, /^retire\t\w/);
  }));

emptyFolder.test("completion without a config proposes nothing, and prints no error", async ({ run }) => {
  assert.deepEqual(await run("__complete", "plan", ""), { code: 0, out: "", err: "" });
});
