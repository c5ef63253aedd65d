/** Incidents of Ceph's monitors from public reports. */
import assert from "node:assert/strict";
import { fatalLine } from "../../../plugins/ceph-mon/check/damage.ts";
import { compareClusterIds } from "../../../plugins/ceph-mon/check/mon_status.ts";
import { readMonitor } from "../../../plugins/ceph-mon/check/read.ts";
import { monitorForbids } from "../../../plugins/ceph-mon/forbids.ts";
import { hasMoved } from "../../../plugins/ceph-mon/settings/address_change.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { Judge } from "../../../src/classify/input.ts";
import { countStalls } from "../../../src/classify/repairs/stalled.ts";
import { wayOut } from "../../../src/classify/advice/way_out.ts";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { withRequirements } from "../../../src/features/diagnosis/requirements/mod.ts";
import { unhealthyNodes } from "../../../src/features/diagnosis/unhealthy.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Memory, Observation } from "../../../src/model/facts/observation.ts";
import { observe, type ObservedService } from "../../../src/observe/observe.ts";
import { warningsOf } from "../../../src/classify/assessment/warnings.ts";
import { cannotBeginOn } from "../../../src/rules/recovery/s19_new_cluster.ts";
import {
  cluster,
  clusterId,
  host,
  input,
  latch,
  masked,
  place,
  recorded,
  target,
  view,
} from "../core_samples.ts";
import { answered } from "../node/host.ts";

const options = { ids: {}, createCluster: false, port: 3300, legacyPort: 6789 };

// https://github.com/ceph/ceph-ansible/issues/1342
Deno.test("a member whose map was overwritten is not called a failed join, and is advised a rebuild", () => {
  const t = target("n1 n2 n3");
  const fsid = "5d1c7a527a0e4c0b9d550c2f3e1a9b40";
  const members = t.nodes.map(({ name }) => recorded(name, name));
  const reader: ObservedService = {
    name: "storage",
    claims: (member, node) => member.name === node.name,
    caughtUp: () => "yes",
    compareClusterIds,
  };
  const serves = (memberId: string): Partial<NodeFacts> => {
    const identity = { clusterId: `${fsid}T20260101120000`, memberId };
    const data = { state: "present", identity, place } as const;
    return { process: "yes", view: view(memberId, { identity, members, leaderId: "n1" }), data };
  };
  const conflictWith = (clusterId: string) => {
    const n3 = { data: { state: "blank", identity: { clusterId, memberId: "n3" }, place } } as const;
    const facts = cluster(t, "", { nodes: { n1: serves("n1"), n2: serves("n2"), n3 } }).nodes;
    return observe(reader, t.nodes, { facts, peers: {}, at: 0 }).conflicts[0] ?? assert.fail();
  };
  const { evidence, unblock } = conflictWith(`${fsid}T20260202120000`);
  assert.match(evidence, /same fsid.*--inject-monmap/);
  assert.doesNotMatch(evidence, /failed attempt/);
  assert.match(
    unblock,
    /`quorate explain n3`.*move-data-aside` for \S+ on n3, .*`quorate rebuild storage n3`$/,
  );
  assert.doesNotMatch(conflictWith(`${"0".repeat(32)}T20260101120000`).evidence, /same fsid/);

  const reason = "not in monmap and have been in a quorum before; must have been removed";
  const log = [`mon.n3@-1(???) e6 ${reason}`, "mon.n3@-1(???) e6 commit suicide!", "failed to initialize"]
    .map((text) => `2026-12-25T20:20:00.008+0000 7f84c4da8640 -1 ${text}\n`).join("");
  assert.ok(fatalLine(log)?.line.endsWith(reason));
});

// https://github.com/ceph/ceph-ansible/issues/7547
Deno.test("a join that an operator began gets evidence, and is reported as stuck once it makes no progress", () => {
  const t = target("n1 n2 n3 n4", undefined, { restartAfterMs: 60_000 });
  const judge: Judge = {
    drift: () => ({ settings: {} }),
    forbids: (change, seen) => monitorForbids(change, seen, options, t.nodes),
  };
  const copying = (storedBytes: number): Observation =>
    cluster(t, "n1 n2 n3", {
      nodes: {
        n4: {
          process: "yes",
          data: { state: "present", identity: { clusterId, memberId: "n4" }, place },
          details: { state: "synchronizing" },
          activity: { run: "7@1", workBytes: 0, storedBytes },
        },
      },
    });
  const memory: Memory = countStalls({ attempts: {} }, copying(0), 0, t.policy);
  const advice = (seen: Observation, wallMs: number): string => {
    const verdict = classify(input(t, seen, { judge, memory, wallMs }));
    assert.equal(verdict.kind, "refused");
    return verdict.refusals.map((r) => `${r.rule} ${r.evidence}: ${r.unblock}`).join("\n");
  };
  assert.match(
    advice(copying(0), 59_000),
    /^S8 .* not a member yet: if .* wait .* after 1m without progress.*$/,
  );
  assert.match(advice(copying(0), 90_000), /^S8 .* no progress for 1m 30s: .*`quorate explain n4`.*$/);
  assert.match(advice(copying(2 ** 30), 90_000), /^S8 .*, wait for the join/);

  const diagnosed = (seen: Observation) =>
    unhealthyNodes(Object.assign({} as ServiceRun, { target: t }), seen).map(({ name }) => name);
  assert.deepEqual(diagnosed(copying(0)), ["n4"]);
  assert.deepEqual(diagnosed(cluster(t, "n1 n2 n3")), []);
});

Deno.test("a recovery is refused before its first step if a host has no room for its fence", () => {
  const t = target("n1 n2 n3", "n1 n2 n3 n4");
  const refused = (full: string) =>
    cannotBeginOn(host("n2"), cluster(t, "n1 n2 n3", { nodes: { [full]: { noRoomIn: "/etc" } } }))
      .map(({ reason }) => reason);
  for (const node of ["n1", "n2"]) assert.deepEqual(refused(node), [{ kind: "diskFull", node }]);
  assert.deepEqual(refused("n4"), [], "it has nothing to fence");
});

// https://github.com/canonical/microceph/issues/232
Deno.test("a monitor whose host has lost the mapped address is not restarted, whichever address the config has", () => {
  const t = target("n1 n2 n3");
  const node = host("n3");
  const members = { n3: { id: "n3", peerUrls: ["v2:10.0.0.3:3300"] } };
  const refusal = (facts: Partial<NodeFacts>) =>
    hasMoved(node, cluster(t, "n1 n2 n3", { members, nodes: { n3: facts } }), options);
  assert.match(refusal({ staleAddress: "10.0.0.3" })?.evidence ?? "", /n3 no longer has that address/);
  assert.equal(refusal({}), undefined);
});

// https://github.com/ceph/ceph-ansible/issues/1635
Deno.test("a store of RocksDB that Ceph has labelled as LevelDB's gets its label back", () => {
  const said = (engine: string) =>
    readMonitor({ leveldb: answered(engine) }, "n1", "n1").notices.map(({ cure }) => cure);
  assert.deepEqual(said("rocksdb\n"), ["run `echo rocksdb >/var/lib/ceph/mon/ceph-n1/kv_backend`"]);
  assert.deepEqual(said(""), []);
});

// https://github.com/canonical/microceph/issues/570
Deno.test("monitors that all fail on their former addresses get those addresses, or else a recovery", () => {
  const t = target("n1 n2 n3");
  const unit = masked.unit ?? assert.fail();
  const failed = (memberId: string): Partial<NodeFacts> => ({
    ...latch({ clusterId, memberId }),
    process: "no",
    data: { state: "present", identity: { clusterId, memberId }, place },
    unit: { ...unit, load: "loaded", enabled: "enabled", active: "failed", result: "exit-code" },
    lastError: "unable to bind",
    staleAddress: host(memberId).address,
  });
  const nodes = Object.fromEntries(t.nodes.map(({ name }) => [name, failed(name)]));
  const seen = cluster(t, "", { nodes, state: "lost" });
  const i = input(t, seen);
  const [first, second] = wayOut(i, classify(i)).ways;
  assert.match(first?.text ?? "", /10\.0\.0\.1, which its host no longer has.* former address/);
  assert.equal(second?.rung, "recover");

  const ports = [{ port: 3300, use: "peer", state: "blocked", why: "timed out" }] as const;
  const cells = [{
    from: "n1",
    to: "n2",
    address: "10.0.0.2",
    ports,
    fullSize: { state: "unknown" },
  }] as const;
  const [n1] = withRequirements(
    [{ node: "n1", findings: [], peers: [], gaps: [] }],
    { paths: { nodes: ["n1", "n2"], cells }, unmet: [] },
    seen,
  );
  assert.deepEqual(n1?.findings.map(({ text }) => text), [
    "the member on n1 has the address 10.0.0.1, which its host no longer has",
  ]);
});

// https://github.com/allenporter/k8s-gitops/issues/489
Deno.test("a healthy member that has crashed within the last hour is reported", () => {
  const t = target("n1 n2 n3");
  const unit = cluster(t, "n1 n2 n3").nodes.n2?.unit ?? assert.fail();
  const warnings = (restarts: number, ageMs: number) => {
    const n2 = { unit: { ...unit, restarts }, activity: { run: "7@1", workBytes: 0, ageMs } };
    return warningsOf(cluster(t, "n1 n2 n3", { nodes: { n2 } }), t.policy).map(({ evidence, unblock }) =>
      `${evidence}: ${unblock}`
    );
  };
  assert.match(warnings(1, 20_000).join(), /exited unexpectedly.* 20\.0s ago: .*`quorate explain n2`$/);
  assert.deepEqual([warnings(0, 20_000), warnings(1, 7_200_000)], [[], []]);
});
