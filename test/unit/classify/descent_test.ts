/** The advice orders the data of two clusters by descent, whatever the times of their files. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import type { Aside, NodeFacts } from "../../../src/model/facts/node.ts";
import type { Memory, Observation } from "../../../src/model/facts/observation.ts";
import type { OldHost } from "../../../src/model/history/old_cluster.ts";
import { firstScreen } from "../../../src/report/first_screen.ts";
import { ink } from "../../../src/report/lines.ts";
import { cluster, holds, input, latch, place, sick, target, unreachable } from "../core_samples.ts";

const three = target("n1 n2 n3");
const HOUR_MS = 3_600_000;
const NOON_MS = Date.UTC(2026, 0, 1, 12);
/** The cluster `new` has replaced `old` at 8:00. It is now 14:00. */
const memory: Memory = {
  attempts: {},
  clusterId: "new",
  former: ["old", "rehearsal"],
  replacement: { oldId: "old", atMs: NOON_MS - 4 * HOUR_MS },
};

const asideOf = (clusterId: string, hour = 12): Aside => ({
  clusterId,
  memberId: "1",
  at: `20260101T${hour}0000Z`,
  path: `${place.dataPath}.quorate-${clusterId}`,
});
const backupOf = (clusterId: string | undefined, hour: number): Partial<Observation> => ({
  storedBackups: {
    found: [{ name: "b", clusterId, takenMs: NOON_MS + (hour - 12) * HOUR_MS }],
    isComplete: true,
  },
});
const NO_BACKUP = { storedBackups: { found: [], isComplete: true } };

/** The config lists the first site again. The present cluster has one host, n4. */
function reverted(seen: Observation, state: OldHost["state"], otherConfig?: string): Input {
  const hosts = [{ name: "n4", addresses: ["10.0.0.4"], state, isVoter: true, isRecorded: true }];
  const unlistedCluster = { clusterId: "new", hosts, otherConfig };
  return input({ ...three, unlistedCluster }, seen, { memory, wallMs: NOON_MS + 2 * HOUR_MS });
}

const withAside = (aside: readonly Aside[], backups: Partial<Observation>): Observation => ({
  ...cluster(three, "", { nodes: { n1: { aside } } }),
  ...backups,
});

function withOldDisks(backups: Partial<Observation>, n3: Partial<NodeFacts> = {}): Observation {
  const disk = (memberId: string): Partial<NodeFacts> => {
    const identity = { clusterId: "old", memberId };
    return { ...holds(identity), ...latch(identity) };
  };
  const nodes = { n1: disk("1"), n2: disk("2"), n3: { ...disk("3"), ...n3 } };
  const lost = cluster(three, "n1 n2 n3", {
    state: "lost",
    nodes,
    members: { n1: sick, n2: sick, n3: sick },
  });
  return { ...lost, clusterId: "old", ...backups };
}

const sourcesOf = (state: Input): readonly string[] =>
  assess(state).ways.flatMap(({ source }) => source ?? []);
const screenOf = (state: Input): string =>
  ink(firstScreen({ seen: state.seen, assessment: assess(state) }), false);

const orders = [
  { data: "old", backup: backupOf("new", 9), first: "snapshot" },
  { data: "old", backup: backupOf(undefined, 9), first: "snapshot" },
  { data: "old", backup: {}, first: "snapshot" },
  { data: "rehearsal", backup: backupOf("old", 7), first: "snapshot" },
  { data: "new", backup: backupOf("new", 13), first: "snapshot" },
  { data: "new", backup: backupOf("unrelated", 9), first: "snapshot" },
  { data: "old", backup: backupOf("old", 7), first: "setAside" },
  { data: "old", backup: NO_BACKUP, first: "setAside" },
  { data: "new", backup: backupOf("new", 9), first: "setAside" },
  { data: "new", backup: backupOf("old", 13), first: "setAside" },
] as const;

for (const { data, backup, first } of orders) {
  Deno.test(`with set-aside data of "${data}" and ${JSON.stringify(backup)}, ${first} comes first`, () => {
    const other = first === "snapshot" ? "setAside" : "snapshot";
    assert.deepEqual(sourcesOf(reverted(withAside([asideOf(data)], backup), "silent")), [first, other]);
  });
}

Deno.test("the present cluster's set-aside data comes before later files of the replaced one", () => {
  const seen = withAside([asideOf("new", 10), asideOf("old", 13)], backupOf("old", 7));
  const way = assess(reverted(seen, "silent")).ways.find(({ source }) => source === "setAside");
  assert.match(way?.text ?? "", /copy-data-back` on n1, from \S+quorate-new /);
  assert.equal(way?.loses, "all writes of the last 4h");
});

Deno.test("the loss of replaced data counts from the replacement, or is unknown", () => {
  const lossOf = (clusterId: string, backup = "new"): string =>
    assess(reverted(withAside([asideOf(clusterId)], backupOf(backup, 9)), "silent")).ways.at(-1)?.loses ?? "";
  assert.match(lossOf("old"), /^all writes since that recovery, 6h ago/);
  assert.match(lossOf("rehearsal"), /unknown/);
  assert.equal(lossOf("new", "unrelated"), "unknown");
});

Deno.test("a replaced cluster's disks come after its successor's backup, but before its own", () => {
  assert.deepEqual(sourcesOf(reverted(withOldDisks(backupOf("new", 9)), "silent")), ["snapshot", "disk"]);
  assert.deepEqual(sourcesOf(reverted(withOldDisks(backupOf("old", 7)), "silent")), ["disk", "snapshot"]);
});

Deno.test("if the successor serves, the screen says where, and offers no older data", () => {
  const silent = cluster(three, "", {
    state: "unknown",
    nodes: { n1: unreachable, n2: unreachable, n3: unreachable },
  });
  const serving = { ...cluster(three, "n1 n2 n3"), clusterId: "old" };
  for (
    const seen of [withAside([asideOf("old")], NO_BACKUP), withOldDisks({}), serving, silent]
  ) {
    const state = reverted(seen, "serves");
    assert.match(screenOf(state), /Problem .*serves on n4 \(10\.0\.0\.4\).*\nNext +List only n4 /);
    assert.deepEqual(sourcesOf(state), []);
  }
});

Deno.test("a silent successor is given up only under its condition, on the screen and in the alert", () => {
  const state = reverted(withOldDisks(backupOf("new", 9), unreachable), "silent");
  assert.match(
    screenOf(state),
    /Next +If you can, bring n4 .*\n(.*\n)+Other +If 10\.0\.0\.4 and n3 are gone for good:\n(.*\n)* +quorate restore kv --foreign --gone 10\.0\.0\.4 --gone n3\n/,
  );
  assert.match(
    JSON.stringify(classify(state)),
    /--gone n3 --dry-run` \(only if 10\.0\.0\.4 and n3 are gone for good\)/,
  );
});

Deno.test("no advice gives up hosts that another config file manages, or whose members run", () => {
  const seen = withAside([], {});
  assert.doesNotMatch(screenOf(reverted(seen, "silent", "/production.yaml")), /--gone/);
  assert.doesNotMatch(screenOf(reverted(seen, "answers")), /--gone/);
});

Deno.test("if no host answers, the screen also names the restore on new hosts", () => {
  const seen = cluster(three, "", {
    state: "unknown",
    nodes: { n1: unreachable, n2: unreachable, n3: unreachable },
  });
  assert.match(screenOf(input(three, seen, { memory })), /network.*gone for good.*`quorate restore kv`/);
  assert.doesNotMatch(screenOf(input(three, seen)), /restore/, "no cluster is known to have existed");
});
