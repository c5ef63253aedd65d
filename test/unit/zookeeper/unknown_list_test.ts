/** No static server is fenced while another server, whose list is unknown, may need its vote. */
import assert from "node:assert/strict";
import { zookeeperForecast } from "../../../plugins/zookeeper/settings/forecast.ts";
import { unknownListForbidsFence } from "../../../plugins/zookeeper/static/quorum_cost.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import {
  detail,
  joining,
  list,
  memberOf,
  node,
  options,
  remove,
  seenOf,
  unwell,
  why,
  withNode,
  withNodes,
} from "./lists.ts";

const unreachable = (seen: Observation, name: string) =>
  withNode(seen, name, { reached: false, details: undefined, process: "unknown" });

function latchedWith(seen: Observation, voters: string[]) {
  return withNodes(seen, (name) => {
    const latch = seen.nodes[name]?.latch;
    return typeof latch === "object" ? { latch: { ...latch, voters } } : {};
  });
}

/** The leader holds the quorum with server 3, which has a reused id. Servers 2 and 4 have lost their lists. */
const needed = ["2", "4"].reduce(
  (seen, id) => withNode(unwell(seen, id), `n${id}`, { process: "no", details: { noConfig: true } }),
  latchedWith(joining(list(1, 2, 3)), ["n1", "n2", "n3"]),
);

Deno.test("a joining server is not removed while the leader's list is unknown", () => {
  assert.match(why(remove(needed, 3), needed) ?? "", /^S6: serverNeeded/);
  const blind = unreachable(needed, "n1");
  assert.equal(why(remove(blind, 3), blind), "S24: listNotSeen member=1");
});

Deno.test("a joining server that is stopped is removed whatever the leader's list is", () => {
  const seen = withNode(unwell(unreachable(needed, "n1"), "3"), "n3", { process: "no" });
  assert.equal(why(remove(seen, 3), seen), undefined);
});

Deno.test("a joining server is removed if the latches show that the leader has the recorded list", () => {
  const seen = unreachable(latchedWith(joining(list(1, 2, 4)), ["n1", "n2", "n4"]), "n1");
  assert.equal(why(remove(seen, 3), seen), undefined);
});

Deno.test("a server is not rebuilt while the leader's list is unknown", () => {
  const rebuild = (voters: string[]) => {
    const seen = unreachable(latchedWith(seenOf([1, 2, 3]), voters), "n1");
    return why({ case: "rebuild", member: memberOf(seen, 2), node: node("n2") }, seen);
  };
  assert.equal(rebuild(["n1", "n2", "n3", "n4"]), "S24: listNotSeen member=1");
  assert.equal(rebuild(["n1", "n2", "n3"]), undefined);
});

Deno.test("the advice depends on why the list is unknown, and lets no diverged server win an election", () => {
  const advice = (seen: Observation) =>
    unknownListForbidsFence(options, seen, memberOf(seen, 3))?.unblock ?? "";
  const silent = detail(latchedWith(seenOf([1, 2, 3]), []), "n1", { running: undefined });
  assert.match(advice(unreachable(silent, "n1")), /^make n1 reachable/);
  assert.match(advice(silent), /, run the command again$/);
  const withoutConf = withNode(silent, "n1", { view: { ...silent.nodes.n1!.view!, linearizable: "yes" } });
  assert.match(advice(withoutConf), /^write 4lw/);
  const members = withoutConf.members.map((m) => m.id === "3" ? { ...m, diverged: true as const } : m);
  assert.match(
    advice({ ...withoutConf, members }),
    /^the list of servers on n1 must be known first.*could win$/,
  );
});

Deno.test("a plan knows the list of a server that it starts", () => {
  const after = detail(joining(list(1, 2, 3)), "n2", { running: undefined, servers: undefined });
  assert.equal(why(remove(after, 3), after), "S24: listNotSeen member=2");
  const change = { case: "repairCrashed", member: memberOf(after, 2), node: node("n2") } as const;
  const start = { node: node("n2"), facts: after.nodes.n2!, change, before: unwell(after, "2"), after };
  const planned = withNode(after, "n2", zookeeperForecast(options, start));
  assert.equal(why(remove(planned, 3), planned), undefined);
});
