/** When a new learner is restarted. The start itself is replaced by functions that log their calls. */
import assert from "node:assert/strict";
import { etcdShell } from "../../../plugins/etcd/shell.ts";
import { shellFor } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";

const LEARNER = '{"ID":14139728114674954106,"peerURLs":["http://b:2380"],"isLearner":true}';
const PROMOTED = LEARNER.replace(',"isLearner":true', "");
const OTHER = LEARNER.replace("106", "107");

/** A voter that lists these members, and whose linearizable read exits with `read`. */
const voter = (members: string, read = 0): string =>
  `etcd_client() { [ "$2" != get ] || return ${read}; echo '{"members":[{"ID":1,"name":"a"},${members}]}'; }`;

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
etcd_disk_id() { echo c1 c43a67ce07cdef7a; }
${voter(LEARNER)}
${before}
etcd_start_learner x.service ${dir} etcdctl\n`);
  return [code, out.trim()];
}

Deno.test("a learner that has its snapshot and is not ready is restarted", async () => {
  const [code, out] = await start("db 1-9.snap", 6);
  assert.equal(code, 0);
  assert.match(`${out}`, /^note: restarting x\.service .*\nstop\nstart$/);
});

Deno.test("a member is not restarted unless a voter confirms that it is still a learner", async () => {
  const voters = [voter(PROMOTED), voter(`${PROMOTED},${OTHER}`), voter(OTHER), voter(LEARNER, 1)];
  const results = await Promise.all(voters.map((one) => start("db 1-9.snap", 2, one)));
  for (const result of results) assert.deepEqual(result, [3, ""]);
});

Deno.test("a start that is not a stuck learner's is not repeated, and its exit code is passed on", async () => {
  const results = await Promise.all([
    start("db", 1),
    // The files are in the order in which etcd creates them. The `.snap` file alone would look like a
    // finished transfer.
    start("db 9.snap.db 1-9.snap", 1),
    start("db 1-9.snap", 1, "quorate_waited=10"),
    start("db 1-9.snap", 1, "sv_state() { echo active; }"),
    start("db 1-9.snap", 1, "quorate_pids() { :; }"),
  ]);
  for (const result of results) assert.deepEqual(result, [3, ""]);
});
