/** The download for `restore --snapshot NODE:/PATH`, from a node that is this machine. */
import assert from "node:assert/strict";
import { downloadFromNode } from "../../../src/features/backup/snapshot_on_node.ts";
import type { Reply } from "../../../src/model/io/fleet.ts";
import { emptyFolder } from "../../files/cli/run.ts";

async function sh(script: string): Promise<Extract<Reply, { kind: "exited" }>> {
  const { code, stdout, stderr } = await new Deno.Command("sh", { args: ["-c", script] }).output();
  return { kind: "exited", code, stdout, stderr };
}

emptyFolder.test("a file on a node is used only if it has not changed during the download", async ({ dir }) => {
  const from = `${dir}/a db`;
  const folder = `${dir}/snapshots`;
  const download = (changes: number) =>
    downloadFromNode(
      {
        run: (_, script) => sh(script),
        async fetch(_, path, sink) {
          const reply = await sh(`cat '${path}'`);
          await sink(reply.stdout);
          if (changes-- > 0) await sh(`printf + >>'${path}'; touch -d @1000 '${path}'`);
          return reply;
        },
      },
      "n2",
      from,
      folder,
    );
  assert.match(JSON.stringify(await download(0)), /n2:.*a db cannot be read: .*No such file/);
  await Deno.writeTextFile(from, "data");
  const path = `${folder}/downloaded-from-node`;
  assert.deepEqual(await download(1), { path, takenMs: 1_000_000 });
  assert.equal(await Deno.readTextFile(path), "data+");
  assert.match(JSON.stringify(await download(Infinity)), /changed during each of 3 downloads/);
  assert.deepEqual([...Deno.readDirSync(folder)], []);
});
