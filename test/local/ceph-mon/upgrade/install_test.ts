/**
 * Tests the installation of a new Ceph release beside a running monitor. The release is first tried on a copy
 * of the store.
 */
import assert from "node:assert/strict";
import { Host, type Ran } from "../../../unit/node/host.ts";
import { run, store } from "../host.ts";

/**
 * Runs the installation on a fake node with Ceph 16.2.15. `copy` is the shell code that replaces the test
 * start of the new release.
 */
function install(host: Host, copy: string, how = "echo 18.2.7"): Promise<Ran> {
  host.write("release", "16.2.15\n");
  host.program("ceph-mon", `echo "ceph version $(cat ${host.path("release")}) (abc) reef (stable)"\n`);
  host.write("state/storage/ceph-16.2.15/a.deb", "");
  return run(
    host,
    `quorate_installed() { :; }
quorate_install() { sh -c "$3" >${host.path("release")}; }
ceph_serves_copy() { ${copy}; }
ceph_install storage n1 18.2.7 '${how}' 16.2.15 'echo 16.2.15' '18.2.7 abc'`,
  );
}
const left = (host: Host) => [host.read("release").trim(), ...host.list("state/storage")];

Deno.test("a new Ceph release stays installed if it serves a copy of the store, and the mark names the old one", async () => {
  await using host = new Host();
  host.unit({ MainPID: "7" });
  const { code, err } = await install(host, ":");
  assert.deepEqual([code, err], [0, ""]);
  assert.deepEqual(left(host), ["18.2.7", "ceph-16.2.15", "former"]);
  assert.match(host.read("state/storage/former"), /^version=16\.2\.15$/m);
});

Deno.test("a Ceph release that cannot serve the store is reverted, and recorded as failed", async () => {
  await using host = new Host();
  host.unit({ MainPID: "7" });
  const { code, err } = await install(host, "echo 'bad store' >&2; return 1");
  assert.deepEqual([code, err], [1, "bad store\n"]);
  assert.deepEqual(left(host), ["16.2.15", "failed"]);
  assert.match(host.read("state/storage/failed"), /^program=18\.2\.7 abc$/m);
});

Deno.test("a Ceph release that could not be tested is reverted, and may be tried again", async () => {
  await using host = new Host();
  host.unit({ MainPID: "7" });
  assert.equal((await install(host, "echo 'no room' >&2; return 2")).code, 1);
  assert.deepEqual(left(host), ["16.2.15"]);
});

Deno.test("the former release never comes back under a monitor that was restarted with the new one", async () => {
  await using host = new Host();
  host.unit({ MainPID: "7" });
  const restarts = `echo MainPID=8 >${host.path("unit")}`;
  const during = await install(host, ":", `${restarts}; echo 18.2.7`);
  assert.equal(during.code, 1);
  assert.match(
    during.err,
    /was restarted during the installation of Ceph 18\.2\.7, which only Quorate may do/,
  );
  assert.deepEqual(left(host), ["18.2.7", "ceph-16.2.15", "former"]);

  host.unit({ MainPID: "7" });
  const meanwhile = await install(host, `${restarts}; return 1`);
  assert.equal(meanwhile.code, 1);
  assert.equal(left(host)[0], "18.2.7");
});

Deno.test("a copy of the store is tested only if it leaves enough disk space for the monitor", async () => {
  await using host = new Host();
  store(host, "ceph/mon/ceph-n1", {});
  const { code, err } = await run(
    host,
    "ceph_has_room() { ceph_need=90 ceph_free=80; return 1; }\nceph_serves_copy n1",
  );
  assert.equal(code, 2);
  assert.match(err, /needs 90 MB in .*, and 80 MB are free: free some space there/);
});
