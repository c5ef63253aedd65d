/** S32: which positions count, and what a rollback forbids. */
import assert from "node:assert/strict";
import { committedPosition } from "../../../plugins/etcd/check/position.ts";
import { logSearch } from "../../../plugins/kafka-kraft/check/position.ts";
import { assess } from "../../../src/classify/assessment/assess.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { doubtAboutNewest } from "../../../src/features/backup/restore_choice.ts";
import { conflictsWithRestoreAdvice, wasRestoredByHand } from "../../../src/observe/manual_restore.ts";
import {
  isSuperseded,
  readPosition,
  rollbackOfCluster,
  withClusterId,
} from "../../../src/observe/position.ts";
import { selfContradiction } from "../../../src/rules/identity/s03_identity.ts";
import { rolledBack } from "../../../src/rules/data/s32_rollback.ts";
import {
  cluster,
  clusterId,
  down,
  empty,
  holds,
  input,
  type Over,
  sick,
  target,
  unreachable,
  view,
} from "../core_samples.ts";

const three = target("n1 n2 n3", "n1 n2 n3 n4");
const rollback = {
  counter: "revision",
  committed: "90",
  committedMs: 0,
  found: "7",
  foundMs: 60_000,
  hasBackups: true,
};
const afterRollback = (over: Over = {}): Observation => ({ ...cluster(three, "n1 n2 n3", over), rollback });
const answer = (out: string) => ({ code: 0, out, err: "" });

const situations = [
  {
    situation: "a stopped member",
    over: { nodes: { n3: down }, members: { n3: sick } },
    next: "repairCrashed",
  },
  {
    situation: "an empty member",
    over: { nodes: { n3: empty }, members: { n3: sick } },
    next: "repairWiped",
  },
  {
    situation: "a member that joined after the image",
    over: { nodes: { n4: holds({ clusterId, memberId: "44" }) } },
    next: "refused",
  },
  { situation: "a removal in the config", desired: "n1 n2", next: "refused" },
  { situation: "a replacement in the config", desired: "n1 n2 n4", next: "refused" },
];
for (const { situation, over, desired = "n1 n2 n3", next } of situations) {
  Deno.test(`assess() puts a rollback before ${situation}, and the verdict is ${next}`, () => {
    const { verdict, problems, ways } = assess(input(target(desired, "n1 n2 n3 n4"), afterRollback(over)));
    assert.equal(verdict.kind === "change" ? verdict.change.case : verdict.kind, next);
    assert.equal(problems[0]?.reason?.kind, "rolledBack");
    assert.deepEqual(ways[0]?.remedies, [{ do: "quorate", args: ["accept-rollback", "kv"] }]);
    assert.equal(ways[0]?.command, undefined, "the acceptance is not offered for pasting");
  });
}

Deno.test("rolledBack() names the data that the serving members do not use", () => {
  const aside = [{ clusterId, memberId: "1", at: "20270101T000000Z", path: "/old" }];
  const nodes = { n1: { aside }, n3: unreachable, n4: holds({ clusterId, memberId: "44" }) };
  assert.match(
    rolledBack(afterRollback({ nodes, members: { n3: sick } }))?.unblock ?? "",
    /may be in n1:\/old; on n3, which cannot be reached; in n4:\/var\/lib\/data; in the backups from before/,
  );
});

Deno.test("readPosition() uses only fresh and linearizable answers", () => {
  const seen = cluster(three, "n1 n2 n3", {
    nodes: {
      n1: { view: view("1", { committed: { revision: "10", broken: "1.5" } }) },
      n2: { view: view("2", { committed: { revision: "9" } }) },
      n3: { view: view("3", { committed: { revision: "1" }, linearizable: "unknown" }) },
    },
  });
  assert.deepEqual(readPosition(seen, () => true), {
    nodes: ["n1", "n2"],
    lowest: { revision: "9" },
    highest: { revision: "10" },
  });
  assert.equal(readPosition(seen, (node) => node === "n3"), undefined);
});

Deno.test("isSuperseded() accepts another cluster id only if Quorate has marked that cluster", () => {
  const record = { clusterId: "earlier", position: {}, atMs: 0, acceptance: 0 };
  assert.equal(isSuperseded(record, cluster(three, "n1")), true);
  assert.equal(isSuperseded(record, cluster(three, "n1", { nodes: { n1: { latch: "none" } } })), false);
});

Deno.test("the return of an earlier cluster with its latches is a rollback", () => {
  const record = withClusterId(
    { clusterId, position: { revision: "5" }, atMs: 0, acceptance: 0 },
    "restored",
  );
  assert.equal(isSuperseded(record, cluster(three, "n1")), false);
  assert.equal(rollbackOfCluster(record, cluster(three, "n1"), 1)?.earlierCluster, clusterId);
});

Deno.test("wasRestoredByHand() needs a majority of the latched voters in the new cluster", () => {
  const restored = { view: view("1", { identity: { clusterId: "new", memberId: "1" } }) };
  assert.equal(wasRestoredByHand(cluster(three, "n1 n2 n3", { nodes: { n1: restored } }).nodes), false);
  assert.equal(
    wasRestoredByHand(cluster(three, "n1 n2 n3", { nodes: { n1: restored, n2: restored } }).nodes),
    true,
  );
});

Deno.test("S3 names accept-rollback after a restore by hand with a new cluster id", () => {
  const identity = { clusterId: "new", memberId: "1" };
  const seen = cluster(three, "n1", { nodes: { n1: { ...holds(identity), view: view("1", { identity }) } } });
  const conflicts = Object.values(seen.nodes).flatMap((facts) => selfContradiction(facts, "kv"));
  assert.match(conflictsWithRestoreAdvice({ ...seen, conflicts })[0]?.unblock ?? "", /accept-rollback kv/);
});

Deno.test("restore has no default snapshot if the newest may be of the rolled-back data", () => {
  const points = [{ name: "after", takenMs: 30_000 }, { name: "before", takenMs: 0 }];
  assert.equal(doubtAboutNewest(points, [], 90_000), undefined);
  assert.match(doubtAboutNewest(points, [], 90_000, rollback) ?? "", /older, add --snapshot before/);
});

const etcdAnswers = [
  { member: "a leader that has just committed", leader: "1", raftIndex: "51", index: "51" },
  { member: "a leader that has committed nothing", leader: "1", raftIndex: "50" },
  { member: "a follower", leader: "2", raftIndex: "51" },
];
for (const { member, leader, raftIndex, index } of etcdAnswers) {
  Deno.test(`etcd's position has ${index ? "the" : "no"} Raft index from ${member}`, () => {
    const status = {
      header: { cluster_id: "5", member_id: "1", revision: "6" },
      leader,
      raftTerm: "2",
      raftIndex: "50",
    };
    const asks = {
      get: answer('{"header":{"revision":"7"}}'),
      later: answer(JSON.stringify({ ...status, raftIndex })),
    };
    assert.deepEqual(committedPosition(asks, status), { revision: "7", ...index && { "Raft index": index } });
  });
}

const recorded = { "high watermark": "100", "leader epoch": "3" };
const checkpoints = [
  { log: "has the next epoch right after the record", epochs: "3 0\n5 100\n", isInLog: "yes" },
  { log: "has the next epoch in place of the record", epochs: "3 0\n5 99\n", isInLog: "no" },
  { log: "lacks the whole epoch", epochs: "2 0\n5 150\n", isInLog: "no" },
  { log: "begins after the record", epochs: "5 150\n", isInLog: "unknown" },
];
for (const { log, epochs, isInLog } of checkpoints) {
  Deno.test(`Kafka's log search answers ${isInLog} if the log ${log}`, () => {
    const search = logSearch(recorded, { "high watermark": "200", "leader epoch": "5" });
    assert.equal(search?.isInLog({ epochs: answer(`0\n2\n${epochs}`) }), isInLog);
  });
}

Deno.test("Kafka's log is not searched without an election", () => {
  assert.equal(logSearch(recorded, { ...recorded, "high watermark": "200" }), undefined);
});
