/** Tests a known cluster that has lost its quorum, after the config was changed to name other nodes. */
import assert from "node:assert/strict";
import { clusterId, down, empty, holds, latch, type Over, unreachable } from "../core_samples.ts";
import { judge, three } from "./judge.ts";

const memory = { clusterId, attempts: {} };

Deno.test("a known cluster is lost, and not to be forgotten, whatever nodes the config names by now", () => {
  const seen: Over = { state: "lost", nodes: { n1: unreachable, n2: unreachable } };
  assert.equal(judge("n4 n5 n3", three, seen, { memory }), "lost n1,n2");
  assert.equal(judge("n4 n5 n6", three, seen, { memory }), "lost n1,n2");
  assert.equal(judge("n4 n5 n3", three, seen), "refused S1 S1 S1", "it may be a disk of anybody");
  // The wiped member n2 is rejoining as a learner, while the config replaces n1 with n4.
  const joins: Over = {
    state: "lost",
    members: { n1: { health: "unknown" }, n2: { role: "learner" } },
    nodes: { n1: unreachable, n2: { ...empty, latch: "none" } },
  };
  assert.equal(judge("n4 n2 n3", three, joins, { memory }), "lost n1");
});

Deno.test("a known cluster is not started while an unreachable one may have replaced it", () => {
  const stopped = (memberId: string): NonNullable<Over["nodes"]>[string] => ({
    ...holds({ clusterId, memberId }),
    ...latch({ clusterId, memberId }, three),
    fenced: "no",
    unit: {
      load: "loaded",
      active: "inactive",
      enabled: "enabled",
      restarts: 0,
      result: "",
      mainPid: undefined,
    },
  });
  const away = { n4: unreachable, n5: unreachable, n6: unreachable };
  const back = { n1: stopped("a1"), n2: stopped("a2"), n3: stopped("a3"), ...away };
  assert.match(judge("n4 n5 n6", "", { state: "lost", nodes: back }, { memory }), /^refused S1/);
});

Deno.test("two nodes without a latch whose data has the same member id are not started", () => {
  const stopped = (
    memberId: string,
  ) => ({ ...down, ...holds({ clusterId, memberId }), latch: "none" } as const);
  const withIds = (n2: string, n3: string): string =>
    judge(three, three, { state: "lost", nodes: { n2: stopped(n2), n3: stopped(n3) } }, { memory });
  assert.equal(withIds("a200000000000000", "a300000000000000"), "restart n2,n3");
  assert.equal(withIds("a200000000000000", "a200000000000000"), "lost n2,n3");
});
