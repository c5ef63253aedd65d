/** Monitors that could not start, or never join, are not started. */
import assert from "node:assert/strict";
import { monitorForbids } from "../../../plugins/ceph-mon/forbids.ts";
import { nameTwice } from "../../../plugins/ceph-mon/settings/monitor_names.ts";
import { settingsIn } from "../../../plugins/ceph-mon/settings/effective.ts";
import type { Change, NodeFacts } from "../../../mod.ts";
import { requestedTask } from "../../../src/classify/upkeep/requests.ts";
import { cluster, holds, host, target } from "../core_samples.ts";
import { view } from "../node/host.ts";

const t = target("n1 n2 n3 n4");
const node = host("n4");
const add: Change = { case: "add", node };
const options = { ids: {}, createCluster: false, port: 3300, legacyPort: 6789 };
const said = (change: Change, n4: Partial<NodeFacts>, n1: Partial<NodeFacts> = {}) =>
  monitorForbids(change, cluster(t, "n1 n2 n3", { nodes: { n4, n1 } }), options, t.nodes);
const disk = (freeBytes: number) => ({ disk: { freeBytes, totalBytes: 100, readOnly: false } });

Deno.test("a monitor needs more free space than its own mon_data_avail_crit", () => {
  assert.deepEqual(said(add, disk(5))?.reason, { kind: "diskFull", node: "n4" });
  assert.equal(said(add, disk(6)), undefined);
  assert.equal(said(add, { ...disk(2), details: { leastFreePercent: "1" } }), undefined);
});

Deno.test("a release that the others would not let in does not join", () => {
  const needs = (release: string) => ({ details: { minRelease: Number(release) } });
  assert.match(
    said(add, { installed: "16.2.15" }, needs("18"))?.evidence ?? "",
    /Ceph 16\.2\.15.*at least release 18/,
  );
  assert.equal(said(add, { installed: "18.2.7" }, needs("18")), undefined);
  assert.equal(said(add, { installed: undefined }, needs("18")), undefined, "it is tried");
});

Deno.test("a patch release that lacks a feature of the monitors' map does not join", () => {
  const member = { details: { needsFeatures: "tentacle cephx_auth_aes256k" } };
  const has = (features: string) => ({ installed: "20.2.3", details: { hasFeatures: features } });
  assert.equal(
    said(add, has("squid tentacle"), member)?.evidence,
    "Ceph 20.2.3 on n4 lacks cephx_auth_aes256k, which the monitors require",
  );
  assert.equal(said(add, has("tentacle cephx_auth_aes256k later"), member), undefined);
});

Deno.test("the requirements of a monitor outside the cluster do not block a join", () => {
  const stray = { installed: "16.2.15", details: { minRelease: 18 } };
  assert.equal(said(add, stray), undefined);
});

Deno.test("a node that shares no method of authentication with the members does not join", () => {
  for (const setting of ["auth_cluster_required", "auth_service_required"]) {
    const uses = (methods: string) => ({ settings: { [setting]: methods } });
    assert.equal(
      said(add, uses("cephx"), uses("none"))?.evidence,
      `a monitor on n4 would start with ${setting} = cephx, but the monitor on n1 runs with none`,
    );
    assert.equal(said(add, uses("cephx, none"), uses("none")), undefined);
  }
});

Deno.test("a node whose ceph.conf cannot be parsed does not join", () => {
  const err = "global_init: error reading config file. parse error: expected '<empty_line>' in line 6\n";
  const read = settingsIn({ settings: { code: 1, out: "", err } }, undefined, []);
  assert.match(said(add, read)?.evidence ?? "", /config file on n4: parse error: .* in line 6$/);
});

Deno.test("unknown files in an empty data directory are named before anything is done", () => {
  assert.equal(
    said(add, { details: { strangers: "a.txt, store.db.old" } })?.evidence,
    "/var/lib/ceph/mon/ceph-n4 on n4 holds files that are not Ceph's: a.txt, store.db.old",
  );
});

Deno.test("recover and restore are refused on a release that was not tested, unless the config accepts that", () => {
  const begins = { node, others: [], former: [], memberId: "n4", token: "t", decided: false };
  const recover: Change = { case: "recover", ...begins };
  const restore: Change = { case: "restore", ...begins, snapshot: { path: "/s", sha256: "0" } };
  for (const change of [recover, restore]) {
    const refused = ["16.2.15", "17.2.8", "18.2.7", "19.2.3", "20.1.0", "20.2.4", "21.2.0", undefined]
      .filter((installed) => said(change, { installed }) !== undefined);
    assert.deepEqual(refused, ["17.2.8", "19.2.3", "20.1.0", "21.2.0", undefined]);
  }
  const rejected = { details: { keyRejected: true }, view: view({}) };
  assert.equal(said(recover, { installed: "20.2.4" }, rejected)?.rule, "S24", "the monitors serve");
  const squid = { installed: "19.2.3" };
  assert.deepEqual(said(recover, squid)?.remedies, [{
    do: "set",
    key: "options.recoverUnverified",
    value: true,
  }]);
  const seen = cluster(t, "n1 n2 n3", { nodes: { n4: squid } });
  assert.equal(monitorForbids(recover, seen, { ...options, recoverUnverified: true }, t.nodes), undefined);
  assert.equal(said({ ...recover, decided: true }, squid), undefined, "an interrupted recovery is finished");
});

Deno.test("in stretch mode no monitor joins without a location, and one that has its place is repaired", () => {
  const stretched = { details: { stretched: true } };
  assert.deepEqual(said(add, {}, stretched)?.reason, {
    kind: "unsupported",
    what: "stretchMode",
    node: "n4",
  });
  const [member] = cluster(t, "n4").members;
  assert.ok(member);
  assert.equal(said({ case: "repairWiped", node, member }, {}, stretched), undefined);
});

Deno.test("a monitor that joins at this moment is waited for, and one that only looks for others is not", () => {
  const retire: Change = { case: "retire", node, staleId: "n4" };
  assert.equal(said(retire, { details: { state: "synchronizing" } })?.passes, true);
  assert.equal(said(retire, { details: { state: "probing" } }), undefined);
});

Deno.test("two nodes with monitors of one name are refused", () => {
  assert.deepEqual(
    nameTwice({ ...options, ids: { n1: "n2" } }, [host("n1"), host("n2"), host("n3")])?.reason,
    {
      kind: "unsupported",
      what: "nameTwice",
      nodes: ["n1", "n2"],
    },
  );
  assert.equal(nameTwice({ ...options, ids: { n1: "a" } }, [host("n1"), host("n2")]), undefined);
});

Deno.test("a monitor name for an unknown node is refused before any monitor is created", () => {
  const seen = cluster(t, "n1 n2 n3");
  const found = monitorForbids(add, seen, { ...options, ids: { n9: "a" } }, t.nodes);
  assert.deepEqual(found?.reason, { kind: "unsupported", what: "noSuchNode", node: "n9" });
});

Deno.test("a wiped or failed monitor is not repaired if its host has another address", () => {
  const repair = (
    kind: "repairCrashed" | "repairWiped",
    address: string,
    recorded: string,
    active: NodeFacts["unit"]["active"] = "failed",
  ) => {
    const seen = cluster(t, "n1 n2 n3", { members: { n2: { id: "n2", peerUrls: [`v2:${recorded}:3300`] } } });
    const [member] = seen.members.filter((m) => m.id === "n2");
    const { n2 } = seen.nodes;
    assert.ok(member !== undefined && n2 !== undefined);
    const failed = { ...seen, nodes: { ...seen.nodes, n2: { ...n2, unit: { ...n2.unit, active } } } };
    const change: Change = { case: kind, member, node: { ...host("n2"), address } };
    return monitorForbids(change, failed, options, t.nodes)?.evidence;
  };
  const moved = "the monitor map has n2 at 10.0.0.12, but the config has n2 at 10.0.0.99";
  assert.equal(repair("repairWiped", "10.0.0.99", "10.0.0.12", "inactive"), moved);
  assert.equal(repair("repairCrashed", "10.0.0.99", "10.0.0.12"), moved);
  assert.equal(repair("repairCrashed", "10.0.0.99", "10.0.0.12", "inactive"), undefined, "it is tried first");
  assert.equal(repair("repairWiped", "10.0.0.12", "10.0.0.12"), undefined);
  assert.equal(repair("repairWiped", "fd00:0::1", "[fd00::1]"), undefined);
  assert.equal(
    repair("repairWiped", "n2.example.com", "10.0.0.12"),
    undefined,
    "a name may mean any address",
  );
});

Deno.test("the second monitor is started automatically only if no other host may have an old monitor", () => {
  const n2 = host("n2");
  const blank = { state: "blank", identity: "unknown", place: undefined } as const;
  const none = { process: "no", data: { state: "empty", identity: "none", place: undefined } } as const;
  const stopped = { process: "no", ...holds("unknown") } as const;
  const on = (n3: Partial<NodeFacts>, more: Partial<NodeFacts> = {}) =>
    monitorForbids(
      { case: "restart", nodes: [n2] },
      cluster(t, "n1 n2", {
        state: "lost",
        nodes: { n2: { process: "no", joining: true, data: blank, ...more }, n3, n4: none },
      }),
      options,
      t.nodes,
    );
  assert.equal(on(none), undefined);
  assert.equal(on({ ...stopped, fenced: "yes" }), undefined, "it was removed");
  for (const other of [stopped, { ...none, reached: false }, { ...none, process: "yes" }] as const) {
    assert.match(on(other)?.unblock ?? "", /^check that n3 is reachable .* the next run starts n2$/);
  }
  assert.equal(
    on(stopped, { joining: undefined as never }),
    undefined,
    "own data never lowers a quorum",
  );
});

// https://github.com/canonical/microceph/issues/615
Deno.test("the refusal of a full disk names the directory", () => {
  const full = { disk: { ...disk(3).disk, path: "/var/lib/ceph/mon/ceph-n4" } };
  assert.match(
    said(add, full)?.evidence ?? "",
    /the disk with \/var\/lib\/ceph\/mon\/ceph-n4 on n4 has only 3 %/,
  );
});

// https://ceph.io/en/news/blog/2026/mon-recovery-from-osds/
Deno.test("restore is refused if any node has OSDs, unless the config accepts that", () => {
  const begins = { node, others: [], former: [], memberId: "n4", token: "t", decided: false };
  const restore: Change = { case: "restore", ...begins, snapshot: { path: "/s", sha256: "0" } };
  const n4 = { installed: "18.2.7" };
  const n1 = { details: { hasOsds: true } };
  assert.match(said(restore, n4, n1)?.evidence ?? "", /^n1 has OSDs/);
  assert.match(said(restore, n4, n1)?.unblock ?? "", /Recovery using OSDs/);
  assert.equal(said({ case: "recover", ...begins }, n4, n1), undefined);
  const seen = cluster(t, "n1 n2 n3", { nodes: { n4, n1 } });
  assert.equal(monitorForbids(restore, seen, { ...options, restoreBesideOsds: true }, t.nodes), undefined);
});

Deno.test("a monitor on Proxmox gets no new name, but may get its own name back", () => {
  const proxmox = { details: { isProxmox: true } };
  const seen = cluster(t, "n1 n2 n3", { nodes: { n3: proxmox, n4: proxmox } });
  const member = seen.members.find(({ node }) => node === "n3") ?? assert.fail();
  const advice = (change: Change, state = seen) => monitorForbids(change, state, options, t.nodes)?.unblock;
  const rename = (on: string, name: string) =>
    requestedTask("rename", member, host(on), "", { do: "rename", name });
  const removal = { case: "remove", member, node: host("n3") } as const;

  assert.match(advice({ ...removal, diskMayReturn: true }) ?? "", /quorate rebuild/);
  assert.match(advice(rename("n3", "n3_gen2")) ?? "", /quorate rebuild/);
  assert.match(advice(rename("n4", "n4_gen2")) ?? "", /options\.ids/);
  assert.equal(advice(removal), undefined);
  assert.equal(advice(rename("n3", member.id)), undefined);
  assert.equal(advice(rename("n3", "n3_gen2"), cluster(t, "n1 n2 n3")), undefined);
});
