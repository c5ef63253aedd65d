import assert from "node:assert/strict";
import type { Reply } from "../../../src/model/io/fleet.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { whyNotGone } from "../../../src/node/mount_proof.ts";
import { readCheck, unreached } from "../../../src/node/parse.ts";
import type { Asked, Asks, NodeReading } from "../../../src/playbook/contract/plugin.ts";
import { document } from "../../unit/node/document.ts";
import { answered, Host, identity, missing, n1, service, sight, view } from "../../unit/node/host.ts";

await using host = new Host();
const base = service(host, { dataDir: "/data" });
const bytes = (text: string) => new TextEncoder().encode(text);

const healthy: Asks = {
  unit: answered("LoadState=loaded\nActiveState=inactive\nUnitFileState=enabled\nNRestarts=0\nMainPID=0\n"),
  pids: answered(""),
  latch: missing as Asked,
  intent: missing as Asked,
  started: missing as Asked,
  fenced: missing as Asked,
  fence: answered("", 1),
  path: answered("/data"),
  "disk-free": answered("f1 4096 1000000 500000 600000\n"),
  mount: answered("rw"),
};

const read = (
  asks: Asks,
  seen: Partial<NodeReading> = {},
  clock = { sentMs: 100_000, receivedMs: 101_000 },
): NodeFacts =>
  readCheck(bytes(document({ ...healthy, ...asks })), { ...base, read: () => sight(seen) }, n1, clock);
const latch = (dataPath: string, fsId: string) =>
  answered(`quorate=1\ndataPath=${dataPath}\nfsId=${fsId}\nclusterId=c1\nmemberId=a1\nvoters=n1\n`);

Deno.test("a missing or truncated check document means an unreachable node with unknown facts", () => {
  const whole = document(healthy);
  for (const text of ["", "garbage", whole.slice(0, -3), whole.slice(0, 40), "{}", "[]", "null"]) {
    const facts = readCheck(bytes(text), base, n1, { sentMs: 0, receivedMs: 0 });
    assert.deepEqual(
      [
        facts.reached,
        facts.process,
        facts.data.state,
        facts.latch,
        facts.intent,
        facts.started,
        facts.fenced,
      ],
      [false, "unknown", "unknown", "unknown", "unknown", "unknown", "unknown"],
      text,
    );
    assert.equal(facts.trouble?.detail, "the check came back incomplete");
  }
});

Deno.test("what a login shell prints around the document does not matter", () => {
  const facts = readCheck(
    bytes(`Welcome!\n{"quorate":1,"services":[]}\nmotd${document(healthy)}`),
    { ...base, read: () => sight({}) },
    n1,
    { sentMs: 0, receivedMs: 0 },
  );
  assert.equal(facts.data.state, "empty");
});

Deno.test("a check document whose sizes do not add up is discarded", () => {
  const torn = document(healthy).replace('"latch.err",', '"latch.err",1');
  const facts = readCheck(bytes(torn), base, n1, { sentMs: 0, receivedMs: 0 });
  assert.deepEqual([facts.latch, facts.process, facts.data.state], ["unknown", "unknown", "unknown"]);
});

Deno.test("a missing file is recognized, also by the error text of uutils before 0.7", () => {
  const err = "cat: /var/lib/quorate/metadata/latch: No such file or directory (os error 2)\n";
  assert.equal(read({ latch: answered("", 1, err) }).latch, "none");
  assert.equal(read({ latch: answered("", 1, err.replace("(os error 2)", "(maybe)")) }).latch, "unknown");
});

Deno.test("any failed SSH reply yields an unreachable node with the reason", () => {
  const none = new Uint8Array();
  const trouble = { code: "authRefused", detail: "no key fits", unblock: "add a key" } as const;
  const replies: readonly (readonly [Reply, RegExp])[] = [
    [{ kind: "unreachable", trouble }, /no key fits/],
    [{ kind: "lost", detail: "reset" }, /went away during the check: reset/],
    [{ kind: "timedOut", stdout: none, stderr: none }, /the check timed out at its limit of 12 s/],
    [{ kind: "exited", code: 3, stdout: none, stderr: bytes("a\nno space\n") }, /ended with 3: no space/],
  ];
  for (const [reply, why] of replies) {
    const facts = unreached(n1, reply);
    assert.match(facts.trouble?.detail ?? "", why);
    assert.deepEqual([facts.reached, facts.latch, facts.data.state], [false, "unknown", "unknown"]);
  }
});

Deno.test("an empty directory proves a wipe only on the file system that held the data", () => {
  assert.equal(read({}).data.state, "empty");
  assert.equal(read({ latch: latch("/data", "f1") }).data.state, "empty");
  assert.match(read({ latch: latch("/data", "f2") }).data.why ?? "", /a different file system/);
  assert.match(read({ latch: latch("/old", "f1") }).data.why ?? "", /the data was in \/old/);
  assert.equal(read({ latch: answered("") }).data.state, "unknown");
  const started = answered("quorate=1\ndataPath=/data\nfsId=f2\n");
  assert.equal(read({ started }).data.state, "unknown");
  assert.equal(read({ started, latch: latch("/data", "f1") }).data.state, "empty");
});

Deno.test("an empty log on the original disk counts as no data, but not while the member runs", () => {
  const blank = { disk: identity, blank: true };
  const of = (over: Parameters<typeof read>[0]) => read(over, blank).data;
  assert.deepEqual([of({}).state, of({}).identity], ["blank", identity]);
  assert.equal(of({ latch: latch("/data", "f1") }).state, "blank");
  assert.match(of({ latch: latch("/data", "f2") }).why ?? "", /holds nothing, .*a different file system/);
  assert.match(of({ latch: latch("/old", "f1") }).why ?? "", /the data was in \/old/);
  assert.equal(of({ latch: answered("") }).state, "unknown");
  assert.equal(of({ pids: answered("77\n") }).state, "present");
});

Deno.test("data with a readable identity is present, even on another file system than the latched one", () => {
  const { data } = read({ latch: latch("/data", "f2") }, { disk: identity });
  assert.deepEqual([data.state, data.identity], ["present", identity]);
});

Deno.test("a service that uses another directory than the config says leaves the data unknown", () => {
  assert.match(read({}, { dataPath: "/other" }).data.why ?? "", /uses \/other, but Quorate expects \/data/);
  assert.equal(read({}, { dataPath: "/data/" }).data.state, "empty");
  assert.equal(read({ path: answered("/real") }, { dataPath: "/real" }).data.state, "empty");
});

Deno.test("data that cannot be read is unknown, with the reason that the disk gave", () => {
  const { data } = read({ disk: answered("", 2, "x\n/data holds what is not etcd's: a\n") }, {
    disk: "unknown",
  });
  assert.deepEqual([data.state, data.why], ["unknown", "/data holds what is not etcd's: a"]);
  assert.equal(read({ path: answered("", 1) }).data.state, "unknown");
  const hangs = read({ "disk-free": { code: "timedOut", out: "", err: "" } }).data;
  assert.equal(hangs.state, "unknown");
  assert.match(hangs.why ?? "", /^the file system did not answer within 3 s/);
});

Deno.test("data is pristine while its service says so, and after it was fenced as such", () => {
  const disk = identity;
  assert.equal(read({}, { disk, view: view({ pristine: "yes" }) }).data.state, "pristine");
  assert.equal(read({}, { disk, view: view({ pristine: "unknown" }) }).data.state, "present");
  const fenced = answered("quorate=1\nunit=etcd.service\npristine=a1\n");
  const fence = answered("");
  assert.equal(read({ fenced, fence }, { disk }).data.state, "pristine");
  assert.equal(read({ fenced, fence: answered("", 1) }, { disk }).data.state, "present");
  assert.equal(read({ fenced, fence, pids: answered("7\n") }, { disk }).data.state, "present");
  assert.equal(read({ fenced, fence }, { disk: { clusterId: "c1", memberId: "b2" } }).data.state, "present");
});

Deno.test("a latch is rewritten if a fence has not stopped the unit", () => {
  const unit = (active: string) => answered(`LoadState=loaded\nActiveState=${active}\nMainPID=0\n`);
  const mark = "quorate=1\nmount=/ /data\ndataPath=/data\nfsId=f1\nclusterId=c1\nmemberId=a1\nvoters=n1\n";
  const outdated = (asks: Asks) => {
    const fenced = answered("quorate=1\nunit=etcd.service\n");
    const { latch } = read({ latch: answered(mark), fenced, fence: answered(""), ...asks }, {
      disk: identity,
    });
    return typeof latch === "string" ? latch : latch.outdated === true;
  };
  assert.equal(outdated({ unit: unit("active") }), true);
  assert.equal(outdated({ unit: unit("inactive") }), false, "the fence holds");
  assert.equal(outdated({ unit: unit("active"), fence: answered("", 1) }), true, "systemd may still know it");
});

Deno.test("the absence of a process needs a complete scan and a unit without processes", () => {
  assert.equal(read({}).process, "no");
  assert.equal(read({ pids: answered("7\n") }).process, "yes");
  assert.equal(read({ pids: answered("", 3) }).process, "unknown");
  assert.equal(read({ pids: { code: "timedOut", out: "", err: "" } }).process, "unknown");
  assert.equal(read({ unit: answered("", 1) }).process, "unknown");
  assert.equal(read({ pids: answered("garbage") }).process, "unknown");
});

Deno.test("a clock offset is reported only if the round trip of the check cannot explain it", () => {
  assert.equal(read({}).clockOffsetMs, 0);
  const off = read({}, {}, { sentMs: 97_000, receivedMs: 98_200 });
  assert.equal(off.clockOffsetMs, 2900);
  assert.deepEqual(off.notices, [{ code: "clock", certainty: "proven", text: "its clock is 2.9 s ahead" }]);
  assert.deepEqual(read({}, {}, { sentMs: 95_000, receivedMs: 101_000 }).notices, []);
});

Deno.test("a disk that is nearly full or read-only is reported", () => {
  const text = (free: string, mount = "rw") =>
    read({ "disk-free": answered(`f1 4096 ${free} 0\n`), mount: answered(`${mount}\n`) }).notices.map((n) =>
      n.text
    );
  assert.deepEqual(text("10000000 1000001"), []);
  assert.match(text("10000000 999999")[0] ?? "", /only 3.81 GiB of 38.1 GiB are free/);
  assert.match(text("76800 76800")[0] ?? "", /only 300 MiB fit on the disk/);
  assert.match(text("300000 200000")[0] ?? "", /only 1.14 GiB fit on the disk/);
  // The operator must learn which disk is meant: https://github.com/canonical/microceph/issues/615
  const path = read({}).disk?.path;
  assert.match(path ?? "", /^\//);
  assert.ok(text("300000 200000")[0]?.endsWith(`directory (${path})`));
  assert.deepEqual(text("10000000 9000000", "ro"), [
    `the disk of the data directory is read-only (${path})`,
  ]);
  assert.equal(read({ mount: answered("", 1) }).disk, undefined);
});

// https://github.com/etcd-io/etcd/issues/11410
Deno.test("data on a file system in memory is reported", () => {
  const on = (type: string) => read({ "disk-free": answered(`f1 4096 1000000 900000 0 9 9 ${type}\n`) });
  assert.match(on("tmpfs").notices[0]?.text ?? "", /is in memory \(tmpfs\), so each reboot loses/);
  for (const type of ["ext2/ext3", "UNKNOWN (0x1234)"]) {
    assert.deepEqual([on(type).notices, on(type).disk?.freeBytes], [[], 4096 * 900000]);
  }
});

Deno.test("a login without root rights is reported as such, and not as a read-only disk", () => {
  const facts = read({
    rights: answered("none"),
    "disk-free": answered("f1 4096 1000000 900000 0\n"),
    mount: answered("ro"),
  });
  assert.deepEqual([facts.notRoot, facts.disk?.readOnly], [true, false]);
  assert.equal(read({}).notRoot, undefined);
});

Deno.test("a logged error only suggests damage, unless it shows that acknowledged writes are lost", () => {
  const suspected = (more: { lostWrites?: true }) =>
    readCheck(
      bytes(document({ ...healthy, "last-log": answered("error\n") })),
      {
        ...base,
        fatalLine: (line) => ({ line, damaged: true, ...more }),
        read: () => sight({ disk: identity }),
      },
      n1,
      { sentMs: 0, receivedMs: 0 },
    ).data.suspected;
  assert.deepEqual([suspected({}), suspected({ lostWrites: true })], [true, undefined]);
});

Deno.test("data is damaged only by the service's own error, and only while no process runs", () => {
  const fatalLine = (log: string) =>
    log.includes("crc") ? { line: `wal: ${"x".repeat(900)} crc mismatch`, damaged: true } : undefined;
  const facts = (asks: Asks, seen: Partial<NodeReading> = { disk: identity }) =>
    readCheck(bytes(document({ ...healthy, ...asks })), { ...base, fatalLine, read: () => sight(seen) }, n1, {
      sentMs: 0,
      receivedMs: 0,
    });
  const crc = { "last-log": answered("crc\n") };
  assert.equal(facts(crc).data.state, "damaged");
  assert.match(facts(crc).lastError ?? "", /^wal: x{345} \[…\] x{337} crc mismatch$/);
  assert.equal(facts({ ...crc, pids: answered("7\n") }).data.state, "present");
  assert.equal(facts(crc, { disk: "none" }).data.state, "empty");
  const edited = facts({ ...crc, "changed-since-exit": answered("/etc/kv.conf\n") });
  assert.deepEqual([edited.data.state, edited.changedSinceExit], ["present", "/etc/kv.conf"]);
  assert.doesNotMatch(edited.lastError ?? "", /crc/);
  const other = facts({ "last-log": answered("starting\npermission denied\n") });
  assert.deepEqual([other.data.state, other.lastError], ["present", "permission denied"]);
  // If damaged data has no readable member id, the id in the latch is used, but only if the latch names the
  // same disk.
  const mute = { disk: "unknown", damage: "bad table" } as const;
  assert.deepEqual(facts({ latch: latch("/data", "f1") }, mute).data.identity, identity);
  assert.equal(facts({ latch: latch("/data", "f2") }, mute).data.identity, "unknown");
});

Deno.test("without a latch, an empty directory is not wiped while its disk is not mounted", () => {
  const { state, why } = read({ unmounted: answered("/data") }).data;
  assert.deepEqual([state, why], [
    "unknown",
    "/data is empty, and the disk that belongs at /data is not mounted",
  ]);
});

// https://github.com/etcd-io/etcd/issues/11410
Deno.test("a new file system in memory is named as the cause of an empty directory, but proves no loss", () => {
  const { data } = read({ latch: latch("/data", "f2"), "disk-free": answered("f1 4096 9 9 0 9 9 tmpfs\n") });
  assert.equal(data.state, "unknown");
  assert.match(data.why ?? "", /in memory: .* a reboot/);
});

Deno.test("a new mount over the data is not reported as a missing one", () => {
  const was = { dataPath: "/srv/data", fsId: "f1", mount: "/ /" };
  const now = { ...was, mount: "/ /srv", attached: [], isNewer: false, sameBoot: true, holdsMark: false };
  assert.equal(whyNotGone(was, now), "a file system is now mounted at /srv, and may hide the data");
});
