/** Tests the advice for an outage: the remedies come in order, and each is checked against all rules. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { Input, Judge } from "../../../src/classify/input.ts";
import type { Copies } from "../../../src/classify/advice/copies.ts";
import { wayOut } from "../../../src/classify/advice/way_out.ts";
import { cannotStart } from "../../../src/engine/steps/failed_preflight.ts";
import type { BlockedPath } from "../../../src/model/network/network.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { allObjections, eachOf, type Objection, type Refusal } from "../../../src/model/problems/refusal.ts";
import { unfit } from "../../../src/rules/hosts/node_fit.ts";
import { judgeRecovery } from "../../../src/rules/recovery/s19_recover_newest_disk.ts";
import {
  cluster,
  clusterId,
  down,
  empty,
  holds,
  input,
  latch,
  masked,
  place,
  sick,
  target,
  unreachable,
} from "../core_samples.ts";

const THREE = "n1 n2 n3";
const FIVE = `${THREE} n4 n5`;
const id = (node: string) => ({ clusterId, memberId: `a${node.slice(1)}` });
const stopped = (node: string, voters = THREE): Partial<NodeFacts> => ({
  process: "no",
  fenced: "yes",
  ...holds(id(node)),
  ...latch(id(node), voters),
  view: undefined,
});
const wiped = (node: string) => ({ ...empty, ...latch(id(node), THREE), view: undefined });
const log = (index: bigint) => ({ log: { term: 2n, index }, answering: [] });

function lost(
  nodes: Readonly<Record<string, Partial<NodeFacts>>>,
  copies: Copies = {},
  forbids: Judge["forbids"] = () => undefined,
) {
  const t = target(Object.keys(nodes).join(" "));
  const given = input(t, cluster(t, "", { nodes, state: "lost" }));
  const i = { ...given, judge: { ...given.judge, forbids } };
  return wayOut(i, classify(i), copies).ways;
}

Deno.test("a host that comes back is recommended first, then each copy by its age, then a snapshot", () => {
  const nodes = {
    n1: stopped("n1", FIVE),
    n2: stopped("n2", FIVE),
    n3: unreachable,
    n4: unreachable,
    n5: unreachable,
  };
  const ways = lost(nodes, { surveyed: { n1: log(7n), n2: log(9n) } });
  assert.deepEqual(ways.map(({ rung, node, loses }) => [rung, node, loses]), [
    ["start", undefined, "unknown until the data on n3, n4, n5 can be read"],
    ["recover", "n2", "any write that reached only n3 or n4 or n5"],
    ["recover", "n1", "any write that reached only n2 or n3 or n4 or n5"],
    ["restore", undefined, "all writes since that snapshot"],
  ]);
  assert.deepEqual(ways[0]?.preconditions, ["n3", "n4", "n5"].map((node) => ({ kind: "hostUp", node })));
  const args = "recover kv --from n1 --gone n3 --gone n4 --gone n5 --dry-run".split(" ");
  assert.deepEqual(ways[2]?.remedies, [{ do: "quorate", args }]);
});

Deno.test("a copy on a masked unit is recommended after the unmask, not given up for a snapshot", () => {
  const [first] = lost({ n1: { ...stopped("n1"), ...masked }, n2: wiped("n2"), n3: wiped("n3") });
  assert.equal(first?.rung, "recover");
  assert.deepEqual(first.remedies[0], { do: "unit", node: "n1", verb: "unmask" });
});

Deno.test("if a rule blocks every recovery option, the advice is its precondition, and not a snapshot", () => {
  const ways = lost({ n1: stopped("n1"), n2: { ...wiped("n2"), latch: "unknown" }, n3: wiped("n3") });
  assert.deepEqual(ways.map(({ rung, preconditions }) => [rung, preconditions]), [
    ["recover", [{ kind: "readable", node: "n2", what: "latch" }]],
  ]);
});

Deno.test("if a plugin does not support a recovery option, the next option is recommended", () => {
  const limit: Objection = {
    rule: "S22",
    evidence: "no recovery",
    unblock: "by hand",
    preconditions: [{ kind: "changedByHand", what: "recover" }],
  };
  const nodes = { n1: stopped("n1"), n2: wiped("n2"), n3: wiped("n3") };
  const ways = lost(nodes, {}, (change) => change.case === "recover" ? limit : undefined);
  assert.deepEqual(ways.map(({ rung }) => rung), ["restore"]);
});

Deno.test("recover says that it is not needed before it asks for a host to be declared gone", () => {
  const t = target(THREE);
  const nodes = { n1: stopped("n1"), n2: stopped("n2"), n3: unreachable };
  const found = judgeRecovery(t, cluster(t, "", { nodes, state: "lost" }), { n1: log(7n), n2: log(7n) }, {
    gone: [],
  });
  assert.deepEqual("kind" in found ? found : found.map((r) => r.reason?.kind), ["enoughData", "unreachable"]);
});

Deno.test("no objection to a change hides another", () => {
  const t = target(`${THREE} n4`);
  const given = input(t, cluster(t, THREE, { nodes: { n4: { noRoomIn: "/etc" } } }));
  const no = (what: string): Objection => ({
    rule: "S22",
    evidence: what,
    unblock: "correct that",
    reason: { kind: "unsupported", what, node: "n4" },
  });
  const forbids = () => allObjections([no("too old"), undefined, no("wrong address")]);
  const verdict = classify({ ...given, judge: { ...given.judge, forbids } });
  assert.ok(verdict.kind === "refused");
  const [full, ...others] = verdict.refusals;
  assert.equal(full?.reason?.kind, "diskFull");
  assert.deepEqual(others.map((r) => r.evidence), ["too old", "wrong address"]);
});

/** The refusals for three members of which n3 is unhealthy. */
function refusalsFor(
  n3: Partial<NodeFacts>,
  over: Partial<Input> = {},
  blocked: readonly BlockedPath[] = [],
) {
  const t = target(THREE);
  const seen = cluster(t, THREE, { members: { n3: sick }, nodes: { n3 } });
  const verdict = classify(input(t, { ...seen, blocked }, over));
  return verdict.kind === "refused" ? verdict.refusals : assert.fail(verdict.kind);
}

Deno.test("a mask is named beside missing data, and is lifted before the rebuild", () => {
  const unit = { ...masked.unit ?? assert.fail(), name: "etcd-main.service" };
  const [mask, data] = refusalsFor({ ...empty, unit, latch: "none", started: "none" });
  assert.deepEqual([mask?.rule, data?.reason?.kind], ["masked", "dataMissing"]);
  assert.match(mask?.unblock ?? "", /`systemctl unmask etcd-main\.service`/);
  assert.match(
    data?.unblock ?? "",
    /`quorate rebuild kv n3`\. Before that, .*`systemctl unmask/,
  );
  assert.deepEqual(data?.remedies?.[0], { do: "unit", node: "n3", verb: "unmask" });
});

Deno.test("a member behind a blocked port is not rebuilt: every blocked path has to be opened", () => {
  const memory = { attempts: { "repairCrashed:n3": { count: 3, lastMs: 1_000_000 } } };
  const advises = (refusal: Refusal | undefined) =>
    JSON.stringify([refusal?.remedies, refusal?.unblock]).includes("rebuild");
  assert.ok(advises(refusalsFor(down, { memory })[0]));
  const paths = ["n1", "n2"].map((from): BlockedPath => (
    { from, to: "n3", address: "10.0.0.13", port: 2380, use: "peer", why: "timed out" }
  ));
  const [cut] = refusalsFor(down, { memory }, paths);
  assert.ok(!advises(cut));
  assert.match(cut?.unblock ?? "", /open TCP port 2380 of n3 for n1, n2/);
  assert.deepEqual(
    cut?.preconditions?.filter(({ kind }) => kind === "portOpen"),
    paths.map(({ from }) => ({ kind: "portOpen", node: "n3", from, port: 2380 })),
  );
});

Deno.test("all that keeps a node from joining is named at once", () => {
  const t = target(`${THREE} n4`);
  const disk = { freeBytes: 0, totalBytes: 1e9, readOnly: true };
  const n4 = { ...masked, ...holds({ clusterId: "0ther", memberId: "1" }), disk };
  const seen = cluster(t, THREE, { nodes: { n4 } });
  const verdict = classify(input(t, seen));
  assert.deepEqual(
    verdict.kind === "refused" && verdict.refusals.map((r) => [r.reason?.kind, "also" in r]),
    ["diskReadOnly", "diskFull", "heldByPerson", "holdsData"].map((kind) => [kind, false]),
  );
  const bare = unfit({ name: "n4" }, { ...seen.nodes.n4 ?? assert.fail(), missing: ["etcd"] });
  assert.deepEqual(eachOf(bare).map((r) => r.reason?.kind), ["lacksPrograms", "diskReadOnly"]);
});

Deno.test("a disk that may still come back is named before any snapshot", () => {
  const unmounted = { ...wiped("n1"), data: { state: "unknown", identity: "none", place } } as const;
  for (const [n1, kind] of [[unreachable, "hostUp"], [unmounted, "dataMounted"]] as const) {
    const nodes = { n1, n2: wiped("n2"), n3: wiped("n3") };
    const t = target(THREE);
    const ways = lost(nodes).map(({ rung, preconditions }) => [rung, preconditions]);
    assert.deepEqual(ways, [["recover", [{ kind, node: "n1" }]], ["restore", []]]);
    const verdict = classify(input(t, cluster(t, "", { nodes, state: "lost" })));
    assert.match(
      verdict.kind === "quorumLost" ? verdict.refusal.unblock : "",
      /^(bring n1 back|mount the data disk of n1), .*`quorate recover kv --dry-run`.* impossible for good, .*`quorate restore kv/,
    );
  }
});

Deno.test("advice to restore always says what would be lost", () => {
  const t = target(THREE, THREE, { existing: true });
  const i = input(t, cluster(t, ""));
  const [way] = wayOut(i, classify(i)).ways;
  assert.match(JSON.stringify(way?.remedies[0]), /"restore"/);
  assert.match(way?.loses ?? "", /with `restore`, any write that the backup lacks$/);
});

// https://github.com/confluentinc/cp-ansible/issues/1506
Deno.test("if all data is gone, a service without a restore is not advised to restore", () => {
  for (const t of [target(THREE, THREE, { existing: true }), target(THREE)]) {
    const given = input(t, cluster(t, ""), { memory: { clusterId, attempts: {} } });
    const i = { ...given, judge: { ...given.judge, cannotRestore: undefined } };
    assert.match(JSON.stringify(classify(given)), /quorate restore/);
    assert.doesNotMatch(JSON.stringify(classify(i)), /restore/);
    assert.match(wayOut(i, classify(i)).ways[0]?.loses ?? "", /^all data/);
  }
});

Deno.test("a wiped member whose host cannot start the service may be replaced", () => {
  const t = target(THREE);
  const refusal = cannotStart("n3", "its unit is wrong", "correct it");
  const ways = (health: "healthy" | "unhealthy") => {
    const seen = cluster(t, THREE, {
      members: { n3: { health } },
      nodes: health === "healthy" ? {} : { n3: wiped("n3") },
    });
    return wayOut(input(t, seen), { kind: "refused", refusals: [refusal] }).ways.map((
      way,
    ) => [way.rung, way.remedies]);
  };
  assert.deepEqual(ways("unhealthy"), [["correct", []], ["replace", [{
    do: "removeMember",
    node: "n3",
    replace: true,
  }]]]);
  assert.deepEqual(ways("healthy"), [["correct", []]]);
});

Deno.test("the advice is to find a snapshot only if no backup is known", () => {
  const three = target(THREE);
  const nodes = { n1: wiped("n1"), n2: wiped("n2"), n3: wiped("n3") };
  const instructionWith = (newestMs: number | undefined): string | undefined => {
    const backups = { newestMs, verifiedMs: undefined, copies: [], problems: [] };
    const given = input(three, { ...cluster(three, "", { nodes, state: "lost" }), backups });
    const way = wayOut(given, classify(given)).ways.find(({ source }) => source === "snapshot");
    return (way ?? assert.fail()).instruction;
  };
  assert.match(instructionWith(undefined) ?? "", /^find a snapshot/);
  assert.equal(instructionWith(1), undefined);
});
