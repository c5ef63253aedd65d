/** A recorded voter of a static ensemble that runs as an observer, because it joined with the leader's older list. */
import assert from "node:assert/strict";
import { stopForbids } from "../../../plugins/zookeeper/static/quorum_cost.ts";
import { listToJoin } from "../../../plugins/zookeeper/static/server_list.ts";
import { add, detail, joining, list, memberOf, remove, seenOf, stepsOf, unwell } from "./lists.ts";

const seen = seenOf([1, 2, 3, 4], list(1, 2, 3));

Deno.test("a voter that runs as an observer gets the recorded list first", () => {
  const restarted = stepsOf(remove(seen, 3), seen).flatMap(({ id }) =>
    /^finish-reload:(.*)/.exec(id)?.[1] ?? []
  );
  assert.deepEqual(restarted, ["n4", "n2", "n3", "n1"]);
});

Deno.test("a server gets the leader's list if the recorded list has a majority only with an observer", () => {
  const stuck = unwell(seen, "2");
  assert.equal(listToJoin(stuck, memberOf(stuck, 2)), list(1, 2, 3));
});

Deno.test("an observer does not make up for a voter that stops", () => {
  assert.equal(stopForbids(detail(seen, "n3", { running: list(1, 2, 3, 4) }), "2")?.rule, "S6");
});

Deno.test("a server that joins with the leader's list gets the recorded one before the leader", () => {
  const restarted = (during: typeof seen) =>
    stepsOf(add("n3"), during).flatMap(({ id }) => /^reload:(.*)/.exec(id)?.[1] ?? []).join();
  const observed = joining(list(1, 2, 3));
  assert.equal(restarted(observed), "n4,n2,n3,n1");
  const next = { running: list(1, 2, 3, 4), written: list(1, 2, 3, 4) };
  const resumed = detail(observed, "n4", next);
  assert.equal(restarted(resumed), "n2,n4,n3,n1");
  assert.equal(restarted(detail(resumed, "n3", { written: next.written })), "n2,n4,n3,n1");
  assert.equal(restarted(detail(resumed, "n3", next)), "n2,n4,n1");
});
