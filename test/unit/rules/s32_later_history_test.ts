/** S32: which disks and latches prove a rollback, and what Quorate then does with their members. */
import assert from "node:assert/strict";
import { storedPositions as etcdPositions } from "../../../plugins/etcd/check/position.ts";
import { storedPositions as kafkaPositions } from "../../../plugins/kafka-kraft/check/position.ts";
import { storedPositions as zookeeperPositions } from "../../../plugins/zookeeper/check/position.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import type { LatchHistory } from "../../../src/model/history/position.ts";
import { readAcceptance } from "../../../src/node/acceptance_mark.ts";
import { readHistory } from "../../../src/node/history_line.ts";
import { markedAsGivenUp, rollbackOfHistory, storedHistories } from "../../../src/observe/later_history.ts";
import { cannotRun } from "../../../src/rules/recovery/s19_member_can_start.ts";
import { clusterId, holds, idOf, input, sick, target } from "../core_samples.ts";
import { changed, latched, unrecorded } from "../machines/samples.ts";

const THREE = "n1 n2 n3";
const healthy = latched(unrecorded(THREE));
const own = { clusterId, memberId: idOf(healthy, "n3") };
const { latch, data } = healthy.nodes.n3 ?? assert.fail();
assert.ok(typeof latch === "object");
const history = latch.history ?? assert.fail();

const stopped = (facts: Partial<NodeFacts>, seen = healthy): Observation =>
  changed(seen, "n3", { process: "no", view: undefined, ...facts }, sick);
const latchWith = (lines: Partial<LatchHistory>, memberId = own.memberId): Partial<NodeFacts> => ({
  latch: { ...latch, memberId, history: { ...history, ...lines } },
});
const ahead = { storedPositions: [{ revision: "8" }] };
const rebuilt = {
  ...holds({ clusterId, memberId: "new" }),
  ...latchWith({ removed: [own.memberId] }, "new"),
};
const knowsRebuilt = changed(healthy, "n1", {
  latch: { ...latch, memberId: idOf(healthy, "n1"), history: { ...history, removed: ["new"] } },
});

interface Case {
  readonly node: string;
  readonly seen: Observation;
  readonly reusesIds?: true;
  readonly proof?: "disk" | "latch";
}

const cases: readonly Case[] = [
  { node: "a disk that is ahead", seen: stopped(ahead), proof: "disk" },
  {
    node: "a disk that is ahead, without a latch",
    seen: stopped({ ...ahead, latch: "none" }),
    proof: "disk",
  },
  {
    node: "a latch that is ahead",
    seen: stopped(latchWith({ position: { revision: "8" } })),
    proof: "latch",
  },
  { node: "a latch with the removal of a listed member", seen: stopped(rebuilt), proof: "latch" },
  { node: "a disk at the cluster's position", seen: stopped({ storedPositions: [{ revision: "7" }] }) },
  {
    node: "a counter that the cluster does not report",
    seen: stopped({ storedPositions: [{ index: "99" }] }),
  },
  { node: "a damaged disk", seen: stopped({ ...ahead, data: { ...data, state: "damaged" } }) },
  {
    node: "the disk of another cluster",
    seen: stopped({ ...ahead, ...holds({ ...own, clusterId: "old" }) }),
  },
  {
    node: "a disk that its latch does not name",
    seen: stopped({ ...ahead, ...holds({ ...own, memberId: "x" }) }),
  },
  {
    node: "a package's default",
    seen: stopped({ ...ahead, latch: "none", data: { ...data, common: true } }),
  },
  {
    node: "a clone",
    seen: changed(healthy, "n4", { ...ahead, data, ...latchWith({ position: { revision: "8" } }) }),
  },
  { node: "an impostor", seen: stopped({ ...ahead, impostor: "empty" }) },
  { node: "a fenced disk", seen: stopped({ ...ahead, fenced: "yes" }) },
  { node: "a removal in a service that reuses ids", seen: stopped(rebuilt), reusesIds: true },
  { node: "a removal that the serving members know to be undone", seen: stopped(rebuilt, knowsRebuilt) },
  { node: "the latch of an earlier member", seen: stopped(latchWith({ removed: ["first"] }, "second")) },
  { node: "a latch from before an acceptance", seen: stopped({ ...rebuilt, acceptance: 5 }) },
];
for (const { node, seen, reusesIds, proof } of cases) {
  Deno.test(`rollbackOfHistory() finds ${proof ? "a" : "no"} rollback for ${node}`, () => {
    const found = storedHistories(seen, !reusesIds)
      .flatMap((stored) => rollbackOfHistory(stored, seen, { revision: "7" }, 0)?.shownBy ?? []);
    assert.deepEqual(found, proof ? [{ node: "n3", source: proof }] : []);
  });
}

const rollback = { counter: "revision", committed: "8", committedMs: 0, foundMs: 0, hasBackups: false };

Deno.test("classify() does not start the member that has the lost writes", () => {
  const seen = { ...stopped({}), rollback: { ...rollback, holders: ["n3"] } };
  const verdict = classify(input(target(THREE), seen));
  assert.ok(verdict.kind === "refused");
  assert.deepEqual(verdict.refusals.map(({ rule }) => rule), ["S32"]);
  assert.match(verdict.refusals[0]?.unblock ?? "", /recover kv --from n3/);
  assert.match(cannotRun(seen, { name: "n3" }) ?? "", /lost in a rollback/);
});

Deno.test("classify() rebuilds a member whose history was given up, and never starts it", () => {
  const seen = { ...stopped({}), givenUp: ["n3"] };
  const ordinary = input(target(THREE), seen);
  const verdict = classify(ordinary);
  assert.equal(verdict.kind === "change" && verdict.change.case, "rebuild");
  const onlyRestarts = target(THREE, THREE, { allow: ["restart"] });
  assert.equal(classify({ ...ordinary, target: onlyRestarts }).kind, "refused");
});

Deno.test("markedAsGivenUp() names a node until it has other data, or has served", () => {
  const mark = readAcceptance(`quorate=1\nserial=5\ngivenUp=${clusterId} ${own.memberId}\n`);
  assert.deepEqual(markedAsGivenUp(stopped(mark)), ["n3"]);
  assert.deepEqual(markedAsGivenUp(stopped({ ...mark, ...holds({ clusterId, memberId: "new" }) })), []);
  assert.deepEqual(markedAsGivenUp(stopped({ ...mark, ...latchWith({ acceptance: 5 }) })), []);
});

Deno.test("readHistory() ignores a damaged line, and that of another cluster", () => {
  assert.deepEqual(readHistory(JSON.stringify(history), clusterId), history);
  assert.equal(readHistory(JSON.stringify(history), "other"), undefined);
  for (const line of ["{", "null", JSON.stringify({ ...history, position: { revision: "many" } })]) {
    assert.equal(readHistory(line, clusterId), undefined);
  }
});

Deno.test("etcd's stored position has only the numbers that were read", () => {
  const asks = {
    "stored-revision": { code: 0, out: "8\n", err: "" },
    "stored-index": { code: 2, out: "9\n", err: "" },
  };
  assert.deepEqual(etcdPositions(asks, 3), { storedPositions: [{ revision: "8" }] });
});

Deno.test("Kafka's stored positions have the offset of a snapshot, but never that of the log", () => {
  assert.deepEqual(kafkaPositions("0000000000 00000000000000000000\n4 900\n"), [{ "leader epoch": "4" }]);
  assert.deepEqual(kafkaPositions("0000000003 00000000000000000700\n4 900\n"), [
    { "leader epoch": "4" },
    { "high watermark": "700", "leader epoch": "3" },
  ]);
});

const header = (type: "open" | "close", session: number, request: number, zxid: number) => ({
  type: type === "open" ? -10 : -11,
  session: BigInt(session),
  request,
  zxid: BigInt(zxid),
  timeMs: 0,
});

const opened = header("open", 1, 0, 0x100000005);
const logs = [
  { session: "that its client has closed", end: header("close", 1, 3, 0x100000007), zxid: "0x100000005" },
  { session: "that has expired", end: header("close", 1, 0, 0x100000007) },
  { session: "that is still open", end: header("close", 2, 3, 0x100000007) },
  { session: "that was closed in a later epoch", end: header("close", 1, 3, 0x200000004) },
];
for (const { session, end, zxid } of logs) {
  Deno.test(`ZooKeeper's log proves ${zxid ? "a" : "no"} commit with a session ${session}`, () => {
    assert.deepEqual(zookeeperPositions([opened, end]), zxid ? [{ zxid }] : []);
  });
}
