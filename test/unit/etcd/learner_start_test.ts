/** When a new learner is restarted. The start itself is replaced by functions that log their calls. */
import assert from "node:assert/strict";
import { etcdShell } from "../../../plugins/etcd/shell.ts";
import { shellFor } from "../../../src/node/shell.ts";
import { Host } from "../node/host.ts";

/** `files` appear in `member/snap` when the start begins. The start stays `activating` for `seconds`, and then exits with 3. */
async function start(files: string, seconds: number, before = "") {
  await using host = new Host();
  const dir = `${host.root}/learner`;
  const { code, out } = await host.sh(`${shellFor("etcd_start_learner", etcdShell)}
quorate_start() { mkdir -p ${dir}/member/snap && (cd ${dir}/member/snap && touch ${files}); sleep ${seconds} >/dev/null 2>&1; return 3; }
quorate_pids() { echo $$; }
sv_state() { echo activating; }
sv_stop() { echo stop; }
etcd_start_itself() { echo start; }
${before}
etcd_start_learner x.service ${dir}\n`);
  return [code, out.trim()];
}

Deno.test("a learner that has its snapshot and is not ready is restarted", async () => {
  assert.deepEqual(await start("db 1-9.snap", 6), [0, "stop\nstart"]);
});

Deno.test("any other start is left alone, and its exit code is passed on", async () => {
  const results = await Promise.all([
    start("db", 1),
    start("db 1-9.snap 9.snap.db", 1),
    start("db 1-9.snap", 1, "quorate_waited=10"),
    start("db 1-9.snap", 1, "sv_state() { echo active; }"),
    start("db 1-9.snap", 1, "quorate_pids() { :; }"),
  ]);
  for (const result of results) assert.deepEqual(result, [3, ""]);
});
