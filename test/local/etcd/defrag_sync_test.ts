import assert from "node:assert/strict";
import defragShell from "../../../plugins/etcd/tasks/defrag.sh" with { type: "text" };
import { Host } from "../../unit/node/host.ts";

const runs = [
  { result: "succeeds", client: 0, sync: 0, code: 0 },
  { result: "loses its answer", client: 1, sync: 0, code: 1 },
  { result: "cannot be made durable", client: 0, sync: 1, code: 1 },
];

for (const { result, client, sync, code } of runs) {
  Deno.test(`etcd_defrag_durably syncs the database's directory after a defragmentation that ${result}`, async () => {
    await using host = new Host();
    const { out } = await host.sh(`${defragShell}
      client() { echo "$1"; return ${client}; }
      quorate_sync() { echo "sync $1"; return ${sync}; }
      etcd_defrag_durably /data client; echo $?`);
    assert.equal(out, `defrag\nsync /data/member/snap\n${code}\n`);
  });
}
