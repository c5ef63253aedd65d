/**
 * Tests the shell functions of short-form plugins: which member owns a data directory, and which data is set
 * aside.
 */
import assert from "node:assert/strict";
import { type RaftService, raftService, sh } from "quorate";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { preambleFor } from "../../../src/node/shell.ts";
import { mountTest } from "../../needs.ts";
import { Host } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";

/** Runs a command in which `$dir` is the data directory. */
function run(host: Host, data: Omit<RaftService["data"], "dir">, command: string): ReturnType<Host["sh"]> {
  const nothing = () => sh`true`;
  const dir = host.path("data");
  const commands = { status: nothing, create: nothing, join: nothing, remove: nothing };
  const names = { name: "short", process: "shortd", unit: "short.service", port: 7000 };
  const plugin = raftService({
    ...names,
    ...commands,
    data: { ...data, dir },
    parse: (output) => JSON.parse(output),
  });
  return host.sh(`${preambleFor(command, bound({ plugin }).service)}\ndir=${dir}\n${command}\n`);
}
const IDS = "raft_disk_id $dir";
const SET_ASIDE = "quorate_set_aside $dir a1 raft_disk_id short.service shortd";
const readable = { file: "nb.db", clusterId: sh`echo c1`, memberId: sh`cat nb.db` };

function asideIn(host: Host): readonly string[] {
  return host.list(`data/${host.list("data").find((name) => name.endsWith("-c1-a1"))}`);
}

onHost.test("ids are recorded once, and only beside data", async (host) => {
  const data = { file: "wal/*.log" };
  assert.equal((await run(host, data, `raft_complete_ids $dir c0 a0; ${IDS}`)).code, 1);
  host.write("data/wal/1.log", "entry");
  assert.equal((await run(host, data, IDS)).code, 2);
  assert.equal((await run(host, data, `raft_complete_ids $dir c1 a1; ${IDS}`)).out, "c1 a1\n");
  assert.equal((await run(host, data, `raft_complete_ids $dir c2 a2; ${IDS}`)).out, "c1 a1\n");
});

onHost.test("a command for an id that fails or prints none leaves the data unknown, not empty", async (host) => {
  host.write("data/nb.db", "a1");
  assert.equal((await run(host, { ...readable, memberId: sh`{\ncat nb.db\n}\n` }, IDS)).out, "c1 a1\n");
  for (const memberId of [sh`false`, sh`true`, sh`echo two words`]) {
    assert.equal((await run(host, { ...readable, memberId }, IDS)).code, 2);
  }
});

mountTest(
  "a command for an id gets the options, and can neither change the data nor signal the member",
  async () => {
    await using host = new Host();
    host.write("data/nb.db", String(await host.start()));
    const memberId: RaftService["data"]["memberId"] = ({ options }) =>
      sh`! kill -0 "$(cat nb.db)" && ! rm ${options.dataDir}/nb.db && ! rm nb.db && echo ${options.port}`;
    assert.equal((await run(host, { ...readable, memberId }, IDS)).out, "c1 7000\n");
  },
);

onHost.test("a timeout of logEnd is called a timeout, and names its option", async (host) => {
  host.write("data/nb.db", "a1");
  const { code, err } = await run(
    host,
    readable,
    "quorate_can_confine() { false; }; raft_log_end $dir 'sleep 600' 1",
  );
  assert.equal(code, 2);
  assert.match(err, /`data.logEnd` of the plugin timed out after 1 s \(options.logEndTimeout\)\n$/);
});

onHost.test("with needsCopy, logEnd does not run on a host that cannot confine it", async (host) => {
  host.write("data/nb.db", "a1");
  const { err } = await run(
    host,
    { ...readable, needsCopy: true },
    "raft_can_unshare() { false; }; raft_log_end $dir 'touch written' 60",
  );
  assert.match(err, /reads only a confined copy/);
  assert.deepEqual(host.list("data"), ["nb.db"]);
});

onHost.test("an abandoned copy is deleted, and one that is in use stays", async (host) => {
  for (const name of ["old", "used"]) host.write(`data/quorate-copy-${name}/data/nb.db`, "a1");
  await run(host, readable, "exec 5<$dir/quorate-copy-used && flock 5 && raft_remove_abandoned_copies $dir");
  assert.deepEqual(host.list("data"), ["quorate-copy-used"]);
});

onHost.test("the copy of the data leaves out what was set aside, and the files of other services", async (host) => {
  for (const name of ["nb.db", ".vote", "wal/1", ".quorate-1-c1-a1/nb.db"]) host.write(`data/${name}`, "a1");
  const copy = `raft_copy_data 60 $dir ${host.path("state")}`;
  await run(host, readable, copy);
  assert.deepEqual(host.list("state/data"), [".vote", "nb.db", "wal"]);
  await run(host, { ...readable, sharesDir: true }, copy);
  assert.deepEqual(host.list("state/data"), ["nb.db"]);
});

onHost.test("in a shared directory, only the file and its hidden companions are set aside", async (host) => {
  for (const name of ["nb.db", ".nb.db.lock", "sb.db", ".sb.db.lock"]) host.write(`data/${name}`, "a1");
  const { code, err } = await run(host, { ...readable, sharesDir: true }, `${SET_ASIDE} && ${SET_ASIDE}`);
  assert.deepEqual([code, err], [0, ""]);
  assert.deepEqual(asideIn(host), [".nb.db.lock", "nb.db"]);
  assert.deepEqual(host.list("data").slice(1), [".sb.db.lock", "sb.db"]);
});

onHost.test("on a mount point, dot files are set aside too, but not the file system's snapshots", async (host) => {
  for (const name of ["nb.db", ".vote", ".snapshot/old"]) host.write(`data/${name}`, "a1");
  assert.equal((await run(host, readable, `mountpoint() { :; }; ${SET_ASIDE}`)).err, "");
  assert.deepEqual(asideIn(host), [".vote", "nb.db"]);
});

onHost.test("in a shared directory, the data that another service has set aside is not listed", async (host) => {
  for (const name of [".quorate-1-c1-a1/nb.db", ".quorate-2-c2-b1/sb.db"]) host.write(`data/${name}`, "a1");
  const { out } = await run(host, { ...readable, sharesDir: true }, "quorate_asides $dir");
  assert.equal(out, `${host.path("data/.quorate-1-c1-a1")}\n`);
});

onHost.test("an online restore removes its server, but not the timer that removes a backup's files", async (host) => {
  host.program("systemctl", `echo "$*" >>${host.path("calls")}`);
  host.write("state/short/backup-work-server/left-over", "");
  const restore = `raft_load() { [ ! -e "$1/left-over" ] && echo a1 >"$1/restored/nb.db"; }
    raft_work=/var/lib/quorate/short/backup-work; raft_restore_online $dir load serve n1 $dir`;
  assert.equal((await run(host, readable, restore)).code, 0);
  assert.deepEqual([host.list("data"), host.list("state/short")], [["nb.db"], []]);
  const stops = host.calls().filter((call) => call.startsWith("stop"));
  assert.deepEqual([...new Set(stops)], ["stop -- quorate-backup-short.service"]);
});
