/** Tests how Quorate reads a monitor's store and its snapshots, without Ceph. */
import assert from "node:assert/strict";
import { monitorSurvey } from "../../../plugins/ceph-mon/recovery/survey.ts";
import { cannotRestore, readSnapshot } from "../../../plugins/ceph-mon/recovery/snapshot.ts";
import { osdsInSnapshot } from "../../../plugins/ceph-mon/recovery/osds.ts";
import { openSnapshot } from "../../../src/state/snapshot_file.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { Host } from "../../unit/node/host.ts";
import { list, run, store } from "./host.ts";
import { host as nodeOf } from "../../unit/core_samples.ts";

Deno.test("a store that is not the latched one is blank, unless its monitor runs", async () => {
  await using host = new Host();
  host.write("data/store.db/IDENTITY", "5f0e");
  const look = async (pid: string) => {
    const other = `ceph_is_other storage ${host.path("data")}; other=$?`;
    return (await run(
      host,
      `ceph_disk_id() { echo C n1; }\npid=${pid}\n${other}\nceph_look_disk ${host.path("data")} $other`,
    ))
      .out;
  };
  assert.equal(await look(""), "C n1\n", "no latch");
  host.write("state/storage/latch", "quorate=1\nmemberId=n1\n");
  assert.equal(await look(""), "C n1\n", "a latch that names no store");
  host.write("state/storage/latch", "quorate=1\nmemberId=n1\nstore=5f0e\n");
  assert.equal(await look(""), "C n1\n", "the latched one");
  host.write("state/storage/latch", "quorate=1\nmemberId=n1\nstore=77aa\n");
  assert.equal(await look(""), "C n1 blank\n");
  assert.equal(await look("123"), "C n1\n", "what it lacked it has got from the others");
});

Deno.test("ceph_trace reports any trace of a Ceph cluster on a host, except the monitor's own data", async () => {
  await using host = new Host();
  const dir = host.path("ceph/mon/ceph-n1");
  const trace = async () => (await run(host, `ceph_trace ${dir}`)).out.replace(host.root, "").trim();
  host.write("ceph/mon/ceph-n1/store.db/CURRENT", "");
  host.write("ceph/mon/ceph-n1.quorate-20260101T000000Z-C-n1/store.db/CURRENT", "");
  host.write("etc/ceph.conf", "[global]\n# fsid = 1\nlog file = /dev/null\n");
  assert.equal(await trace(), "");
  host.write("ceph/osd/ceph-0/type", "bluestore");
  assert.equal(await trace(), "/ceph/osd/ceph-0");
  host.write("etc/ceph.conf", "[global]\nmon host = 10.0.0.1\n");
  assert.equal(await trace(), "/etc/ceph.conf");
});

const ABOUT = `version=4711
ceph version 16.2.15 (618f440892089921c3e944a991122ddc44e60516) pacific (stable)
epoch 3
0: [v2:10.0.0.11:3300/0,v1:10.0.0.11:6789/0] mon.n1
1: v2:10.0.0.12:3300/0 mon.n2; crush_location {datacenter=a}
`;
async function sightOf(host: Host, names: string, about = ABOUT) {
  host.write("data/quorate-snapshot", about);
  host.write("data/store/keyring", "[mon.]");
  host.write("data/store/store.db/CURRENT", "MANIFEST-000001\n");
  await run(host, `tar -C ${host.path("data")} -czf ${host.path("kept.tgz")} ${names}`);
  using file = await openSnapshot(host.path("kept.tgz"));
  return await readSnapshot(file);
}

Deno.test("a Ceph snapshot yields its position, its release and its cluster", async () => {
  await using host = new Host();
  const sight = await sightOf(host, "quorate-snapshot store");
  assert.deepEqual([sight.damage, sight.revision, sight.called, sight.version], [
    undefined,
    4711n,
    "version 4711",
    "16.2.15",
  ]);
  assert.deepEqual(sight.members?.map((m) => [m.id, m.peerUrls[0]]), [
    ["n1", "v2:10.0.0.11:3300/0"],
    ["n2", "v2:10.0.0.12:3300/0"],
  ]);
  const on = (installed: string) => cannotRestore(sight, { ...sampleNode("n1"), installed })?.rule;
  assert.deepEqual([on("16.2.11"), on("18.2.7"), on("15.2.17")], [undefined, undefined, "S22"]);
});

Deno.test("a snapshot of monitors without cephx needs no keyring", async () => {
  await using host = new Host();
  assert.equal((await sightOf(host, "quorate-snapshot store/store.db")).damage, undefined);
});

Deno.test("a survey reports the map in the store, which an operator may have changed", () => {
  const survey = monitorSurvey({ ids: {}, createCluster: false, port: 3300, legacyPort: 0 });
  const names = (code: number) =>
    survey.read({ map: { code, out: ABOUT, err: "" } }, []).members?.map((m) => m.id);
  assert.deepEqual([names(0), names(1)], [["n1", "n2"], undefined]);
});

Deno.test("the revision of a store is its last commit, as that of a snapshot is", () => {
  const survey = monitorSurvey({ ids: {}, createCluster: false, port: 3300, legacyPort: 0 });
  const revisionOf = (out: string) => survey.read({ log: { code: 0, out, err: "" } }, []).revision;
  assert.deepEqual(["4710 0\n", "4711 0\n", "4711 1 300\n"].map(revisionOf), [4710n, 4711n, 4711n]);
});

Deno.test("a survey warns of a corrupt block, and not of a store that it could not read in time", () => {
  const survey = monitorSurvey({ ids: {}, createCluster: false, port: 3300, legacyPort: 0 });
  const warns = (code: number) => survey.read({ whole: { code, out: "", err: "" } }, []).gap !== undefined;
  assert.deepEqual([0, 2, 3].map(warns), [false, false, true]);
});

Deno.test("a truncated Ceph snapshot is rejected", async () => {
  await using host = new Host();
  assert.equal(
    (await sightOf(host, "quorate-snapshot store/keyring")).damage,
    "it holds no store/store.db/CURRENT",
  );
  const path = host.write("cut.tgz", Deno.readFileSync(host.path("kept.tgz")).subarray(0, 90));
  using file = await openSnapshot(path);
  assert.match((await readSnapshot(file)).damage ?? "", /^it was cut off, is damaged, or is not a snapshot/);
});

Deno.test("a monitor's name is read from its directory, also for a prepared store on a separate disk", async () => {
  await using host = new Host();
  for (const dir of ["ceph-n1", "ceph-n1.quorate-next", "ceph-n1/.quorate-next"]) {
    assert.equal((await run(host, `ceph_name /mon/${dir}; echo "$ceph_id"`)).out, "n1\n", dir);
  }
});

Deno.test("a monitor's name is also read from a link to its data directory", async () => {
  await using host = new Host();
  host.write("disk1/store.db/CURRENT", "");
  host.write("ceph/mon/ceph-n2/store.db/CURRENT", "");
  Deno.symlinkSync(host.path("disk1"), host.path("ceph/mon/ceph-n1"));
  for (const dir of ["disk1", "disk1.quorate-next", "disk1/.quorate-next", "ceph/mon/ceph-n1"]) {
    assert.equal((await run(host, `ceph_name ${host.path(dir)}; echo "$ceph_id"`)).out, "n1\n", dir);
  }
  assert.equal((await run(host, `ceph_name ${host.path("ceph/mon/ceph-n2")}; echo "$ceph_id"`)).out, "n2\n");
});

Deno.test("of two stores with an uncommitted write, the one with the later proposal is newer", async () => {
  await using host = new Host();
  const committed = { "paxos-last_committed": 100n, "paxos-pending_v": 100n, "paxos-pending_pn": 300n };
  const accepted = { ...committed, "paxos-pending_v": 101n };
  const endOf = async (numbers: Readonly<Record<string, bigint>>) => {
    Deno.removeSync(store(host, "data", {}), { recursive: true });
    const { code, out, err } = await run(host, `ceph_log_end ${store(host, "data", numbers)}`);
    const asked = { log: { code, out, err } };
    const { log } = monitorSurvey({ ids: {}, createCluster: false, port: 3300, legacyPort: 0 }).read(
      asked,
      [],
    );
    return typeof log === "string" ? `${code} ${err}` : log.index;
  };
  const ends = [
    await endOf(committed),
    await endOf({ ...accepted, "paxos-pending_pn": 0n }),
    await endOf({ ...accepted, "paxos-pending_pn": 201n }),
    await endOf(accepted),
    await endOf({ ...committed, "paxos-last_committed": 101n, "paxos-pending_v": 101n }),
  ];
  assert.deepEqual(ends, [...ends].sort((a, b) => (a < b ? -1 : 1)));
  assert.equal(new Set(ends).size, 5);
  assert.equal(await endOf({}), "2 it has never been in a quorum\n");
  assert.deepEqual(host.list("run"), ["none"], "no copy of a store stays");
});

Deno.test("a store that cannot be read does not pass for one that was never used", async () => {
  await using host = new Host();
  const dir = store(host, "ceph/mon/ceph-n1", { "monitor-joined": 1n });
  host.write("ceph/mon/ceph-n1/store.db/broken", "");
  const found = await run(host, `ceph_disk_id ${dir}`);
  assert.deepEqual([found.code, found.out], [2, ""]);
  assert.match(found.err, /: Corruption: bad block\n$/);
  assert.notEqual((await run(host, `ceph_is_unused ${dir}`)).code, 0);
});

Deno.test("a monitor that was stopped while it copied the others' data is a member all the same", async () => {
  await using host = new Host();
  // The store that `ceph-mon` 16.2.15 leaves after an interrupted sync: its monitor map is saved under
  // `mon_sync`, and no commits remain.
  const dir = store(host, "ceph/mon/ceph-n1", { "monitor-joined": 1n, "mon_sync-latest_monmap": 0n });
  list(host, "mon.n1");
  assert.equal(
    (await run(host, `ceph_disk_id ${dir}`)).out,
    "9b346361520e44dfa74ab98a27d6d72eT20261223161110 n1\n",
  );
  const { code, err } = await run(host, `ceph_log_end ${dir}`);
  assert.deepEqual([code, err], [2, "it has emptied itself to copy the others' data\n"]);
});

Deno.test("a monitor with a location is in the list like any other, and its store is not blank", async () => {
  await using host = new Host();
  const dir = store(host, "ceph/mon/ceph-n1", {
    "monitor-joined": 1n,
    "monmap-last_committed": 3n,
    "monmap-3": 0n,
  });
  const id = "9b346361520e44dfa74ab98a27d6d72eT20261223161110 n1";
  for (
    const [monitor, found] of [
      ["mon.n1", id],
      ["mon.n1; crush_location {datacenter=a}", id],
      ["mon.n10; crush_location {datacenter=n1}", `${id} blank`],
    ] as const
  ) {
    list(host, monitor);
    assert.equal((await run(host, `ceph_disk_id ${dir}`)).out, `${found}\n`, monitor);
  }
});

Deno.test("a survey names the cluster of a prepared store, even while a monitor of the same name runs", async () => {
  await using host = new Host();
  const dir = host.path("ceph/mon/ceph-n1");
  const survey = monitorSurvey({ ids: {}, createCluster: false, port: 3300, legacyPort: 0 });
  const ready = async () => {
    const { out } = await run(
      host,
      `dir=${dir}
ask() { name=$1; shift 2; "$@" >${host.path("said")}.$name 2>/dev/null; echo $? >${host.path("code")}.$name; }
ceph_socket() { printf '"fsid": "00000000-0000-0000-0000-000000000000"\n"created": "2020-01-01"\n'; }
${survey.ask(nodeOf("n1"), [])}`,
    );
    assert.equal(out, "");
    const asked = { code: Number(host.read("code.ready")), out: host.read("said.ready"), err: "" };
    return survey.read({ ready: asked }, []).ready;
  };
  assert.equal(await ready(), "none");
  store(host, "ceph/mon/ceph-n1.quorate-next", {
    "monitor-joined": 1n,
    "monmap-last_committed": 3n,
    "monmap-3": 0n,
  });
  list(host, "mon.n1");
  assert.equal(await ready(), "9b346361520e44dfa74ab98a27d6d72eT20261223161110");
  host.write("ceph/mon/ceph-n1.quorate-next/store.db/broken", "");
  assert.equal(await ready(), "unknown");
});

Deno.test("a store without its file CURRENT is damaged where it has tables, and is not thrown away", async () => {
  await using host = new Host();
  const dir = store(host, "ceph/mon/ceph-n1", {});
  Deno.removeSync(`${dir}/store.db/CURRENT`);
  assert.equal((await run(host, `ceph_disk_id ${dir}`)).code, 1, "it was never finished");
  host.write("ceph/mon/ceph-n1/store.db/000012.sst", "");
  for (const command of ["ceph_disk_id", "ceph_log_end", "ceph_bare"]) {
    const { code, err } = await run(host, `${command} ${dir}`);
    assert.deepEqual([code, err], [3, `${dir}/store.db has lost its file CURRENT\n`], command);
  }
  assert.deepEqual(host.list("ceph/mon/ceph-n1/store.db"), ["000012.sst"]);
});

Deno.test("the first map of an old cluster has no date, and the cluster has an id all the same", async () => {
  await using host = new Host();
  const map = "fsid 9b346361-520e-44df-a74a-b98a27d6d72e\ncreated 0.000000\n";
  assert.equal(
    (await run(host, `printf '${map.replaceAll("\n", "\\n")}' | ceph_cluster`)).out,
    "9b346361520e44dfa74ab98a27d6d72eT00000000000000",
  );
});

// https://docs.ceph.com/en/latest/rados/troubleshooting/troubleshooting-mon/#recovery-using-osds
Deno.test("a snapshot that records OSDs is refused, and one without the record still opens", async () => {
  await using host = new Host();
  const options = { ids: {}, createCluster: false, port: 3300, legacyPort: 0 };
  const sight = (line: string) => sightOf(host, "quorate-snapshot store", ABOUT + line);
  const withOsds = await sight("osds=12\n");
  assert.match(osdsInSnapshot(withOsds, options)?.evidence ?? "", /had 12 OSDs/);
  assert.equal(osdsInSnapshot(withOsds, options)?.isLimit, true, "a drill still restores it");
  assert.equal(osdsInSnapshot(withOsds, { ...options, restoreBesideOsds: true }), undefined);
  for (const other of [await sight("osds=0\n"), await sight("")]) {
    assert.deepEqual([other.damage, osdsInSnapshot(other, options)], [undefined, undefined]);
  }
});

Deno.test("a store passes for one without OSDs only if its OSD map is read and lists none", async () => {
  await using host = new Host();
  const dir = store(host, "data", { "osdmap-last_committed": 7n, "osdmap-full_7": 0n });
  const check = (tool: string) => {
    host.program("osdmaptool", tool);
    return run(host, `ceph_without_osds ${dir}`);
  };
  assert.equal((await check("echo 'max_osd 3'")).code, 0);
  assert.match((await check("echo 'osd.2 down out weight 0'")).err, /OSD map lists OSDs/);
  assert.match((await check("exit 1")).err, /cannot read the snapshot's OSD map/);
});

Deno.test("the check of a failed monitor reads its ids and scans its store in one copy", async () => {
  await using host = new Host();
  const keys = {
    "monitor-joined": 1n,
    "monmap-last_committed": 3n,
    "monmap-3": 0n,
    "paxos-last_committed": 9n,
  };
  const dir = store(host, "ceph/mon/ceph-n1", keys);
  list(host, "mon.n1");
  const check = async (listing: string): Promise<readonly unknown[]> => {
    const copies = host.write("copies", "");
    await run(
      host,
      `cd ${host.root}
ask() { name=$1; shift 2; "$@" >$name.out; echo $? >$name.code; }
tell() { :; }
ceph_tool() {
  echo "$ceph_work" >>${copies}
  case $1 in set) ;; list) printf '${listing}' ;; *) ceph-kvstore-tool rocksdb "$ceph_work/store.db" "$@" ;; esac
}
ceph_look_failed_disk ${dir} 1`,
    );
    return [
      new Set(host.read("copies").trim().split("\n")).size,
      host.read("disk.out"),
      host.read("whole.code"),
    ];
  };
  const ids = "9b346361520e44dfa74ab98a27d6d72eT20261223161110 n1\n";
  assert.deepEqual(await check("auth\\t1\\nzzz\\tend\\n"), [1, ids, "0\n"]);
  assert.deepEqual(await check("auth\\t1\\n"), [1, ids, "3\n"], "a corrupt block");
  assert.deepEqual(host.list("run"), ["none"], "the copy is deleted");
});
