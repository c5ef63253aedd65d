/**
 * Tests how a new server takes over the id of a dead server, when the remaining servers cannot be restarted
 * with a new list.
 */
import assert from "node:assert/strict";
import { derive } from "../../../plugins/zookeeper/late_values.ts";
import { zookeeperForbids } from "../../../plugins/zookeeper/forbids.ts";
import { vacated } from "../../../plugins/zookeeper/static/server_list.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import type { Member, Observation } from "../../../src/model/facts/observation.ts";
import { badOrder } from "../../../src/rules/steps/order.ts";
import { recount } from "../../../src/playbook/projection.ts";
import { view } from "../core_samples.ts";
import { nodes } from "./options.ts";
import {
  add,
  at,
  detail,
  list,
  memberOf,
  node,
  options,
  replace,
  seenOf,
  stepsOf,
  unwell,
  why,
  withNode,
} from "./lists.ts";
import type { ZooKeeperDetails } from "../../../plugins/zookeeper/details.ts";

const aside = (seen: Observation, id: number) => ({
  path: "/d.quorate-x",
  at: "20260101T000000Z",
  clusterId: seen.clusterId ?? "",
  memberId: `${id}`,
});

/** The server on n4 has begun to take the id 3 over. */
const takerOf = (seen: Observation): Member => ({
  ...memberOf(seen, 2),
  id: "3",
  node: "n4",
  role: "learner",
  peerUrls: [at(4).replace("4=", "")],
});

Deno.test("the id of a dead server of three is reused only after that server is fenced", () => {
  const dead = unwell(seenOf([1, 2, 3]), "3");
  assert.equal(why(replace(dead, 3, "n4", true), dead), undefined);
  const wiped = withNode(dead, "n3", { data: { state: "empty", identity: "none", place: undefined } });
  assert.match(why(replace(dead, 3, "n4", true), wiped) ?? "", /^S6/);
  for (
    const change of [replace(wiped, 3, "n4", true), { case: "remove", member: memberOf(wiped, 3) }] as const
  ) {
    const { unblock } = zookeeperForbids(options, nodes, change, wiped) ?? {};
    assert.match(
      unblock ?? "",
      /"A server without its disk" in docs\/zookeeper\.md/,
      change.case,
    );
  }
  const away = withNode(dead, "n3", { reached: false });
  assert.match(why(replace(dead, 3, "n4", true), away) ?? "", /^S(6|24)/);

  // The takeover is refused if the old server could not be fenced, or if the lists would have two vacant ids.
  const untold = withNode(dead, "n3", { process: "unknown" });
  assert.match(why(replace(untold, 3, "n4", true), untold) ?? "", /^S6/);
  const late = detail(dead, "n2", { running: list(1, 2, 3, 4) });
  assert.match(why(replace(late, 3, "n4", true), late) ?? "", /^S6/);

  const ids = stepsOf(replace(dead, 3, "n4", true), dead).map((s) => s.id);
  assert.deepEqual(ids.filter((id) => /^(fence|remove|set-aside|register-learner|promote|reload)/.test(id)), [
    "fence:n3",
    "remove:n3",
    "set-aside:n3",
    "register-learner:n4",
    "promote:n4",
    "reload:n2",
    "reload:n1",
  ]);

  // The state after the removal: server 3 is not recorded, the running lists still include it, and its host
  // is fenced.
  const left = seenOf([1, 2], list(1, 2, 3));
  const put = { fenced: "yes", process: "no", aside: [aside(left, 3)] } as const;
  assert.equal(vacated(withNode(left, "n3", put), nodes, options), "3");
  assert.equal(derive("nextId", withNode(left, "n3", put), options, nodes), "3");
  const boots = (enabled: string) => ({ unit: { ...(left.nodes["n3"] ?? assert.fail()).unit, enabled } });
  for (
    const not of [
      { fenced: "no", ...boots("enabled") },
      { fenced: "unknown", ...boots("disabled") },
      { process: "unknown" },
      { aside: [] },
      { reached: false },
    ] as const
  ) {
    assert.equal(vacated(withNode(left, "n3", { ...put, ...not }), nodes, options), undefined);
    assert.equal(
      derive("registering:n4:3", withNode(left, "n3", { ...put, ...not }), options, nodes),
      undefined,
    );
  }
  // The host of server 3 has been prepared to rejoin: it has no fence, and its unit is disabled.
  const staged = withNode(left, "n3", { ...put, fenced: "no", ...boots("disabled") });
  assert.equal(vacated(staged, nodes, options), "3");
  assert.match(derive("registering:n3:3", staged, options, nodes) ?? "", / server\.3=10\.90\.132\.13:/);
  assert.match(JSON.stringify(stepsOf(add("n3"), withNode(left, "n3", put))), /registering:n3:3/);
  assert.match(
    derive("registering:n4", staged, options, nodes) ?? "",
    / server\.5=10\.90\.132\.14:/,
    "an id is taken over only where that was judged",
  );
  // Another server may have got a list without server 3 before server 3 was fenced.
  assert.equal(
    vacated(detail(withNode(left, "n3", put), "n1", { running: list(1, 2) }), nodes, options),
    "3",
  );
  // An unreachable host may hold data from an earlier takeover of the same id.
  assert.equal(
    vacated(withNode(withNode(left, "n3", put), "n4", { reached: false }), nodes, options),
    undefined,
  );
  const hidden = withNode(dead, "n4", { reached: false });
  assert.match(why(replace(hidden, 3, "n4", true), hidden) ?? "", /^S6/);
  // An interrupted join is resumed, and no server is restarted with a list that lacks the joining server.
  const member = takerOf(left);
  const joins = recount({ ...withNode(left, "n3", put), members: [...left.members, member] });
  const record = list(1, 2);
  const begun = ["n1", "n2"].reduce((seen, name) => detail(seen, name, { servers: record }), joins);
  assert.equal(why(add("n4"), begun), undefined);
  assert.ok(stepsOf(add("n4"), begun).every((s) => !s.id.startsWith("finish")));
  assert.notEqual(derive("nextId", begun, options, nodes), "3", "an id is taken over once");
  assert.match(
    derive("registering:n4:3", withNode(left, "n3", put), options, nodes) ?? "",
    /^\S+ 4 server\.1=\S+ server\.2=\S+ server\.3=10\.90\.132\.14:2888:3888:observer;0\.0\.0\.0:2181$/,
  );
});

Deno.test("a server that reuses an id stays recorded until it is fenced, because others count that id", () => {
  const left = withNode(seenOf([1, 2], list(1, 2, 3)), "n3", {
    fenced: "yes",
    process: "no",
    aside: [aside(seenOf([1, 2]), 3)],
  });
  const observer = takerOf(left);
  const joins = recount({ ...left, members: [...left.members, observer] });
  const leaves: Change = { case: "remove", member: observer, node: node("n4") };

  const away = withNode(joins, "n4", { reached: false });
  assert.match(why(leaves, away) ?? "", /^S24: memberSilent member=3 node=n4$/);
  const hostless = { ...observer, node: undefined };
  assert.match(why({ case: "remove", member: hostless }, joins) ?? "", /^S24: memberSilent member=3$/);
  const plain = seenOf([1, 2, 3]);
  const nobodys = { ...observer, id: "4" };
  const unheard = recount({
    ...withNode(plain, "n4", { reached: false }),
    members: [...plain.members, nobodys],
  });
  assert.equal(why({ ...leaves, member: nobodys }, unheard), undefined, "nobody counts an id that is new");

  assert.equal(why(leaves, joins), undefined);
  const needed = withNode(unwell(joins, "2"), "n4", { process: "yes", view: view("3") });
  assert.match(why(leaves, needed) ?? "", /^S6: serverNeeded .* without=3$/);
  const steps = stepsOf(leaves, joins);
  assert.equal(badOrder(steps, true), undefined);
  const ids = steps.map((s) => s.id);
  assert.deepEqual(ids.filter((id) => /^(fence|remove|set-aside)/.test(id)), [
    "fence:n4",
    "remove:n4",
    "set-aside:n4",
  ]);

  const undo = (change: Change, seen: Observation) =>
    stepsOf(change, seen).find((s) => s.id.startsWith("register-learner"))?.undo;
  assert.equal(undo(add("n4"), left), undefined);
  assert.equal(undo(add("n4"), joins), undefined, "also where it was registered by an earlier run");
  assert.notEqual(undo(add("n4"), plain), undefined);
});

Deno.test("an id is not reused if the running lists would then share no quorum", () => {
  // n4 had joined when n2 died. Only n3 still runs with the list from before both events.
  const left = withNode(seenOf([1, 3, 4]), "n2", {
    fenced: "yes",
    process: "no",
    aside: [aside(seenOf([1]), 2)],
  });
  const mixed = detail(left, "n3", { running: list(1, 2, 3), written: list(1, 2, 3) });
  assert.equal(vacated(mixed, nodes, options), "2");
  const stop = /^S6: listsApart lists=1,2,3,1,3,4$/;
  assert.match(why(add("n2"), mixed) ?? "", stop);
  assert.match(why(add("n2"), unwell(mixed, "4")) ?? "", stop, "n3 cannot be spared for the recorded list");
  const others = (more: ZooKeeperDetails) =>
    ["n1", "n4"].reduce((seen, name) => detail(seen, name, more), mixed);
  const former = { running: list(1, 2, 3, 4) };
  assert.match(why(add("n2"), others(former)) ?? "", stop, "they would start with the recorded list");
  assert.equal(why(add("n2"), others({ ...former, written: list(1, 2, 3, 4) })), undefined);
});

Deno.test("a server that joins with the leader's list also lists the server that reuses an id", () => {
  const left = seenOf([1, 2], list(1, 2, 3));
  const joins = recount({ ...left, members: [...left.members, takerOf(left)] });
  assert.match(
    derive("led:n2", joins, options, nodes) ?? "",
    /^server\.1=\S+:participant\S* server\.2=\S+:participant\S* server\.3=10\.90\.132\.14:2888:3888:participant/,
  );
});
