/** Tests how monitors' answers are parsed, in the formats of old and new releases. */
import assert from "node:assert/strict";
import { cephMon } from "../../../plugins/ceph-mon/mod.ts";
import type { Asked, Asks, HostNode, RecordedMember } from "../../../mod.ts";
import { clockNotices } from "../../../src/node/disk_and_clock.ts";
import { observe } from "../../../src/observe/observe.ts";
import { sampleNever, sampleNode } from "../../../src/plan/sample.ts";
import { target } from "../core_samples.ts";
import { detailsOf } from "../../../plugins/ceph-mon/details.ts";

const host = (name: string, at: number): HostNode => ({
  name,
  host: name,
  address: `10.0.0.1${at}`,
  labels: {},
});
const nodes = ["n1", "n2", "n3"].map((name, i) => host(name, i + 1));
const bound = (options: Record<string, unknown> = {}) =>
  cephMon.bind({
    name: "storage",
    options: { ids: {}, createCluster: false, port: 3300, legacyPort: 6789, ...options } as never,
    nodes,
  });
const service = bound();
const [n1, n2] = nodes as [HostNode, HostNode];

const FSID = "9b346361-520e-44df-a74a-b98a27d6d72e";
const CREATED = "2026-12-23T16:11:10.262073Z";
const CLUSTER = "9b346361520e44dfa74ab98a27d6d72eT20261223161110";
const asked = (out: string, code: Asked["code"] = 0, err = ""): Asked => ({ code, out, err });

/** Before Ceph 20.2, some JSON keys end in a colon and a space. */
type Spelling = "removed_ranks: " | "removed_ranks";
const mons = (names: readonly string[]) =>
  names.map((name, rank) => ({
    rank,
    name,
    public_addrs: {
      addrvec: [
        { type: "v2", addr: `10.0.0.1${rank + 1}:3300`, nonce: 0 },
        { type: "v1", addr: `10.0.0.1${rank + 1}:6789`, nonce: 0 },
      ],
    },
  }));
function status(
  name: string,
  state: string,
  {
    quorum = [0, 1, 2],
    names = ["n1", "n2", "n3"],
    spelling = "removed_ranks: " as Spelling,
    strategy = 1,
    stretched = false,
    quorumAge = 600,
  } = {},
): Asked {
  const said = {
    name,
    rank: names.indexOf(name),
    state,
    election_epoch: 8,
    quorum_age: quorumAge,
    quorum,
    outside_quorum: [],
    monmap: {
      epoch: 3,
      fsid: FSID,
      created: CREATED,
      min_mon_release: 16,
      election_strategy: strategy,
      stretch_mode: stretched,
      [spelling]: "",
      mons: mons(names),
    },
  };
  return asked(`[${JSON.stringify(said, null, 4)}\n,{"version":"16.2.15","release":"pacific"}\n]\n`);
}
const dump = (quorum: readonly number[], names = ["n1", "n2", "n3"]): Asked =>
  asked(`\n${JSON.stringify({ epoch: 3, fsid: FSID, created: CREATED, mons: mons(names), quorum })}\n`);
const disk = (id: string): Asked => asked(`${CLUSTER} ${id}\n`);
const seenOf = (asks: Asks, node = n1) => service.read(asks, node).view;

for (const spelling of ["removed_ranks: ", "removed_ranks"] as const) {
  Deno.test(`the leading monitor reads the member list for all, with ${JSON.stringify(spelling)}`, () => {
    const { view, disk: data, installed } = service.read({
      status: status("n1", "leader", { spelling }),
      record: dump([0, 1, 2]),
      disk: disk("n1"),
    }, n1);
    assert.deepEqual([view?.linearizable, view?.local, view?.leaderId], ["yes", "yes", "n1"]);
    assert.deepEqual(view?.inQuorum, ["n1", "n2", "n3"]);
    assert.deepEqual(view?.members?.map((m) => [m.id, m.role, m.peerUrls[0]]), [
      ["n1", "voter", "v2:10.0.0.11:3300"],
      ["n2", "voter", "v2:10.0.0.12:3300"],
      ["n3", "voter", "v2:10.0.0.13:3300"],
    ]);
    assert.deepEqual([data, installed], [{ clusterId: CLUSTER, memberId: "n1" }, "16.2.15"]);
  });
}

Deno.test("a monitor that calls itself the leader and cannot read is not believed", () => {
  const readAs = (record: Asked) => seenOf({ status: status("n1", "leader"), record });
  const late = readAs(asked("", 124));
  assert.deepEqual([late?.linearizable, late?.local, late?.inQuorum], ["unknown", "yes", undefined]);
  assert.equal(late?.trouble, "a query to the cluster through this monitor timed out");
  const refused = readAs(asked("", 1, "noise\n[errno 13] access denied"));
  assert.deepEqual([refused?.linearizable, refused?.trouble], ["unknown", "[errno 13] access denied"]);
});

Deno.test("a rejected key is no lost quorum, and a warning says which file needs the current one", () => {
  const read = (record: Asked) => service.read({ status: status("n1", "leader"), record }, n1);
  for (const error of ["[errno 13] RADOS permission denied", "[errno 95] error connecting to the cluster"]) {
    const { view, notices } = read(asked("", 1, error));
    assert.deepEqual([view?.linearizable, view?.local], ["unknown", "yes"]);
    assert.match(notices[0]?.text ?? "", /ceph auth get mon\..* >\/var\/lib\/ceph\/mon\/ceph-n1\/keyring/);
  }
  assert.deepEqual(read(asked("", 124)).notices, []);
});

Deno.test("a monitor's address is stale if its host lacks it, whether the monitor runs or not", () => {
  const map = asked(
    "epoch 3\n0: [v2:10.0.0.11:3300/0,v1:10.0.0.11:6789/0] mon.n1\n1: v2:[fd00::12]:3300/0 mon.n2\n",
  );
  const stale = (asks: Asks, node = n1) => service.read(asks, node).staleAddress;
  const moved = asked("127.0.0.1\n10.9.0.11\nfd00:0::12\n");
  assert.equal(stale({ map, addresses: moved }), "10.0.0.11");
  assert.equal(stale({ status: status("n1", "probing"), addresses: moved }), "10.0.0.11");
  assert.equal(stale({ "late-status": status("n1", "???"), addresses: moved }), "10.0.0.11");
  assert.equal(stale({ map, addresses: moved }, n2), undefined, "another spelling of the same address");
  assert.equal(stale({ map, addresses: asked("10.0.0.11 10.9.0.11 \n") }), undefined);
  assert.equal(stale({ map, addresses: asked("", 124) }), undefined, "the addresses are not known");
  const settings = asked("public_bind_addr = v2:10.9.0.11:0/0\n");
  assert.equal(stale({ map, addresses: moved, settings }), undefined, "it is behind NAT");
});

Deno.test("a peon leaves the read to the leader, unless the check asks it to read", () => {
  const peon = status("n2", "peon");
  const idle = seenOf({ status: peon }, n2);
  assert.deepEqual([idle?.linearizable, idle?.couldRead, idle?.local], ["unknown", true, "yes"]);
  const reads = seenOf({ status: peon, record: dump([1, 2]) }, n2);
  assert.deepEqual([reads?.linearizable, reads?.couldRead, reads?.inQuorum], ["yes", undefined, [
    "n2",
    "n3",
  ]]);
  assert.match(service.check(n2), / leader$/m);
  assert.match(service.check(n2, true), / 'leader\|peon'$/m);
});

Deno.test("with another election strategy only the leader says who leads", () => {
  const leaderBy = (name: string, state: string, strategy: number) =>
    seenOf({ status: status(name, state, { strategy }) })?.leaderId;
  assert.deepEqual([leaderBy("n1", "leader", 1), leaderBy("n2", "peon", 1)], ["n1", "n1"]);
  assert.deepEqual([leaderBy("n2", "leader", 3), leaderBy("n1", "peon", 3)], ["n2", undefined]);
});

Deno.test("the check detects Ceph's stretch mode", () => {
  const said = (stretched: boolean) =>
    detailsOf(service.read({ status: status("n1", "peon", { stretched }) }, n1));
  assert.deepEqual([said(true).stretched, said(false).stretched], [true, undefined]);
});

for (const state of ["probing", "synchronizing", "electing"]) {
  Deno.test(`a monitor that is ${state} is in no quorum`, () => {
    const seen = seenOf({ status: status("n1", state, { quorum: [] }) });
    assert.deepEqual([seen?.linearizable, seen?.local, seen?.leaderId], ["no", "no", undefined]);
  });
}

Deno.test("packages that were exchanged under a running monitor are reported", () => {
  const told = (version?: string) => {
    const program: Asks = version === undefined
      ? {}
      : { program: asked(`ceph version ${version} (618f) pacific\n`) };
    const { installed, notices } = service.read({ status: status("n1", "peon"), ...program }, n1);
    return [installed, notices.map((n) => n.text.replace(/^.* is installed: /, "").slice(0, 30))];
  };
  assert.deepEqual(told(), ["16.2.15", []]);
  assert.deepEqual(told("16.2.15"), ["16.2.15", []]);
  assert.deepEqual(told("16.2.16"), ["16.2.16", ["the next start uses the instal"]]);
  assert.deepEqual(told("18.2.7"), ["18.2.7", ["the next start is an upgrade, "]]);
  assert.deepEqual(told("15.2.17"), ["15.2.17", ["the installed version cannot r"]]);
});

Deno.test("an interrupted join of a monitor is detected, and its latch becomes due", () => {
  const { joining, latchOutdated } = service.read({ joining: asked("") }, n1);
  assert.deepEqual([joining, latchOutdated], [true, true]);
  assert.equal(service.read({ joining: asked("", 1) }, n1).joining, false);
});

Deno.test("a truncated, foreign or missing answer is attributed to no monitor", () => {
  for (
    const out of [
      "",
      "{",
      "[]",
      "[1,2]",
      '[{"name":"n1"}]',
      '[{"name":"n1","state":"leader","monmap":{"fsid":"x"}}]',
    ]
  ) {
    const seen = seenOf({ status: asked(out) });
    assert.deepEqual([seen?.identity, seen?.local, seen?.members], [undefined, "unknown", undefined], out);
  }
  assert.equal(seenOf({}), undefined, "no process, no view");
});

Deno.test("a monitor's store is read as missing, unknown, or blank with its identity", () => {
  const found = (answer: Asked) => service.read({ disk: answer }, n1);
  assert.equal(found(asked("", 1)).disk, "none");
  assert.equal(found(asked("", 2, "it is broken")).disk, "unknown");
  assert.equal(found(asked("abc n1\n")).disk, "unknown");
  assert.deepEqual(found(asked(`${CLUSTER} mon-1.a blank\n`)).disk, {
    clusterId: CLUSTER,
    memberId: "mon-1.a",
  });
  assert.equal(found(asked(`${CLUSTER} mon-1.a blank\n`)).blank, true);
});

Deno.test("one read by the leader proves the health of exactly the monitors in its quorum", () => {
  const facts = (node: HostNode, asks: Asks) => ({
    ...sampleNode(node.name),
    process: "yes" as const,
    view: service.read(asks, node).view,
  });
  const [, , n3] = nodes as [HostNode, HostNode, HostNode];
  const seen = observe(service, nodes, {
    facts: {
      n1: facts(n1, { status: status("n1", "leader", { quorum: [0, 1] }), record: dump([0, 1]) }),
      n2: facts(n2, { status: status("n2", "peon", { quorum: [0, 1] }) }),
      n3: facts(n3, { status: status("n3", "probing", { quorum: [] }) }),
    },
    peers: {},
    at: 0,
  });
  assert.deepEqual([seen.state, seen.clusterId], ["held", CLUSTER]);
  assert.deepEqual(seen.members.map((m) => [m.node, m.health, m.leader]), [
    ["n1", "healthy", true],
    ["n2", "healthy", false],
    ["n3", "unhealthy", false],
  ]);
  assert.equal(
    service.derived("monitors", seen, nodes),
    "[v2:10.0.0.11:3300,v1:10.0.0.11:6789],[v2:10.0.0.12:3300,v1:10.0.0.12:6789],[v2:10.0.0.13:3300,v1:10.0.0.13:6789]",
  );
  assert.equal(service.derived("election", seen, nodes), "8");
});

Deno.test("a monitor counts only if its store was written, and no request hangs in it", () => {
  const peon = (proof: Asked, quorumAge = 600) => {
    const quorum = [0, 1];
    const leader = { status: status("n1", "leader", { quorum }), record: dump(quorum) };
    const facts = (node: HostNode, asks: Asks) => ({
      ...sampleNode(node.name),
      disk: { freeBytes: 1e9, totalBytes: 1e9, readOnly: false },
      process: "yes" as const,
      view: service.read(asks, node).view,
    });
    const own = { status: status("n2", "peon", { quorum, quorumAge }), proof };
    const answers = { facts: { n1: facts(n1, leader), n2: facts(n2, own) }, peers: {}, at: 0 };
    const { health, unproven, writeFault } = observe(service, [n1, n2], answers).members[1] ?? assert.fail();
    return `${health}: ${(writeFault ?? unproven)?.why ?? "proven"}`;
  };
  assert.equal(peon(asked("written 0\n")), "healthy: proven");
  assert.equal(peon(asked("unknown 0.2\n")), "healthy: proven", "its log is stored elsewhere");
  assert.equal(peon(asked("stale 0\n")), "healthy: its own node shows no stored write");
  assert.equal(peon(asked("", 142)), "healthy: its admin socket has stopped answering");
  assert.match(peon(asked("", 127, "sh: 1: awk: not found\n")), /^healthy: awk is not installed/);
  assert.match(peon(asked("written 0.3 blocked\n")), /^healthy: .* requests of its clients hang/);
  assert.match(peon(asked("written 9.0\n")), /^healthy: .* requests of its clients hang/);
  assert.match(peon(asked("written 20.0\n")), /^unhealthy: .* requests of its clients hang/);
  assert.equal(peon(asked("written 20.0\n"), 0), "healthy: proven", "it has waited for the quorum");
});

Deno.test("peers report whether a silent host's monitor is in the quorum and accepts connections", () => {
  const members = ["n1", "n2", "n3"].map((id): RecordedMember => ({
    id,
    name: id,
    role: "voter",
    peerUrls: [],
    clientUrls: [],
  }));
  const asks = {
    status: status("n1", "leader", { quorum: [0, 1] }),
    "peer.n1": asked(""),
    "peer.n2": asked("", 1),
    "peer.n3": asked(""),
  };
  assert.deepEqual(service.readPeers(asks, members), { n1: "yes", n2: "no", n3: "no" });
  assert.deepEqual(service.readPeers({}, members), { n1: "unknown", n2: "unknown", n3: "unknown" });
});

Deno.test("a monitor with a name of its own has its unit and its data by that name", () => {
  assert.deepEqual(bound({ ids: { n1: "a" } }).placeOn?.(n1), {
    unit: "ceph-mon@a.service",
    dataDir: "/var/lib/ceph/mon/ceph-a",
  });
  assert.equal(service.placeOn?.(n1).unit, "ceph-mon@n1.service");
});

Deno.test("a monitor is asked at each of its addresses, since one that was made by hand may have v1 alone", () => {
  assert.match(service.check(n1, false), / v2:10\.0\.0\.11:3300,v1:10\.0\.0\.11:6789['"]? /);
});

// https://github.com/Proxmox-Cloud/pve_cloud/blob/HEAD/docs/faq.md
Deno.test("an address in mon_host that no monitor has is reported", () => {
  const stale = (value: string, state = "peon") =>
    service.read({ status: status("n2", state), "mon-host": asked(`\tmon host = ${value}\n`) }, n2).notices
      .map(({ text }) => /lists (.*), where/.exec(text)?.[1]);
  assert.deepEqual(stale("10.0.0.11 10.0.0.12 10.0.0.19"), ["10.0.0.19"]);
  assert.deepEqual(stale('"10.0.0.11:6789,10.0.0.19:6789"'), ["10.0.0.19"]);
  assert.deepEqual(stale("[v2:10.0.0.19:3300/0,v1:10.0.0.19:6789/0] [v2:10.0.0.11:3300]"), ["10.0.0.19"]);
  assert.deepEqual(stale("[v2:[fd00:0::9]:3300,v1:[fd00::9]:6789], fd00::8"), ["fd00::9, fd00::8"]);
  assert.deepEqual(stale("10.0.0.11, mon.example:6789, v2:cafe:3300, 10.0.0.19.example # 10.0.0.19"), []);
  assert.deepEqual(stale("10.0.0.19", "probing"), [], "its map may be outdated");
});

// https://dev.to/kkadzielawa/post-mortem-diagnosing-and-fixing-ceph-quorum-breakdown-time-drift-in-a-hybrid-proxmox-ve-cluster-3d3d
Deno.test("the wrong clock is named by its own node, and Ceph's report does not blame the good ones", () => {
  const told = (n2: number, n3: number): string => {
    const entry = (skew: number) => ({ skew, health: skew === 0 ? "HEALTH_OK" : "HEALTH_WARN" });
    const clocks = JSON.stringify({ time_skew_status: { n1: entry(0), n2: entry(n2), n3: entry(n3) } });
    const record = asked(`${dump([0, 1, 2]).out}${clocks}\n`);
    return service.read({ status: status("n1", "leader"), record }, n1).notices
      .find(({ code, relayed }) => code === "clock" && relayed)?.text ?? "";
  };
  assert.match(
    told(-600, -599.99),
    /mon.n2 is 600.0 s behind the leader, and mon.n3 .* leader's clock may be the wrong one/,
  );
  assert.match(told(0, 600), /: mon.n3 is 600.0 s ahead of the leader\. .*; synchronize/);
  const own = (offsetMs: number) =>
    clockNotices(offsetMs, { sentMs: 0, receivedMs: 50 }).map(({ text }) => text);
  assert.deepEqual([600_000, 0, 10].map(own), [["its clock is 600.0 s ahead"], [], []]);
  assert.equal(told(0, 0), "");
});

Deno.test("only a monitor that has seen no election and no committed map counts as never joined", () => {
  const probing = status("n1", "probing", { quorum: [] });
  assert.equal(seenOf({ status: probing })?.neverJoined, undefined);
  const restarted = asked(probing.out.replace('"election_epoch": 8', '"election_epoch": 0'));
  assert.equal(seenOf({ status: restarted })?.neverJoined, undefined);
  const fresh = asked(restarted.out.replace(/"epoch": \d+/, '"epoch": 0'));
  assert.equal(seenOf({ status: fresh })?.neverJoined, true);
});

Deno.test("only the monitor's own state shows that it has no leader", () => {
  const states = ["???", "probing", "electing", "peon"];
  const answers = [...states.map((state) => status("n1", state)), asked("", 142)];
  assert.deepEqual(
    answers.map((status) => service.read({ status }, n1).view?.leaderless),
    ["yes", "yes", "yes", "no", "unknown"],
  );
});

Deno.test("an fsid in ceph.conf that differs from the store's is reported with both ids", () => {
  const noticesFor = (fsid: string) =>
    service.read({ disk: asked(`${CLUSTER} n2\n`), "mon-host": asked(`fsid = ${fsid}\n`) }, n2).notices
      .filter(({ code }) => code === "identity").map(({ text }) => text);
  const other = "00000000-1111-2222-3333-444444444444";
  assert.match(noticesFor(other).join(), new RegExp(`${other}.*${FSID}`));
  assert.deepEqual(noticesFor(FSID.toUpperCase()), []);
});

Deno.test("a monitor in mon_host counts as a second quorum only with the same fsid, at any creation time", () => {
  const conf = `fsid = ${FSID}\nmon_host = [v2:10.0.0.19:3300,v1:10.0.0.19:6789] mon.example:6789\n`;
  const { details } = service.read({ "mon-host": asked(conf) }, n2);
  const seen = {
    ...sampleNever(target("n2")),
    clusterId: CLUSTER,
    nodes: { n2: { ...sampleNode("n2"), details } },
  };
  const named = service.namedMembers?.(n2, seen) ?? [];
  assert.deepEqual(named.map(({ host }) => host), ["10.0.0.19", "mon.example"]);
  const leaderWith = (fsid: string) => {
    const monmap = { fsid, created: "2020-01-01T00:00:00Z", mons: mons(["a"]) };
    return named[0]?.read({ quorum: asked(JSON.stringify({ quorum: [0], quorum_leader_name: "a", monmap })) })
      ?.leaderId;
  };
  assert.equal(leaderWith(FSID), "a");
  assert.equal(leaderWith("00000000-1111-2222-3333-444444444444"), undefined);
  assert.equal(named[0]?.read({ quorum: asked("", 124) }), undefined);
});
