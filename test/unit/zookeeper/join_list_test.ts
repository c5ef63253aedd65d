/**
 * Tests server lists when no server can be stopped: in a recovered ensemble, and for a server whose own list
 * keeps it from joining.
 */
import assert from "node:assert/strict";
import { listOfLeader, listToJoin, SERVERS } from "../../../plugins/zookeeper/static/server_list.ts";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { latesOf } from "../../../src/playbook/dsl/command.ts";
import { forbidsChange } from "../../../src/rules/quorum/changes.ts";
import {
  add,
  detail,
  list,
  memberOf,
  node,
  options,
  seenOf,
  stepsOf,
  unwell,
  why,
  withNode,
  withNodes,
} from "./lists.ts";
import { nodes } from "./options.ts";
import { view } from "../core_samples.ts";
import { detailsOf } from "../../../plugins/zookeeper/details.ts";

/** Marks the ensemble as recovered, by adding a former cluster to the latch of n1. */
const begun = (seen: Observation): Observation => {
  const latch = seen.nodes["n1"]?.latch;
  assert.ok(typeof latch === "object");
  return withNode(seen, "n1", { latch: { ...latch, former: ["old"] } });
};

Deno.test("a static list of one or two servers is changed only during a recovery", () => {
  for (const [ids, next] of [[[1], "n2"], [[1, 2], "n3"]] as const) {
    const seen = seenOf(ids);
    assert.match(why(add(next), seen) ?? "", /^S6: serverNeeded/);
    assert.equal(why(add(next), begun(seen)), undefined);
    const restarted = stepsOf(add(next), begun(seen)).filter((s) => s.id.startsWith("reload:"));
    assert.deepEqual(
      restarted.map((s) => [s.id, s.effect.does]),
      [...ids].reverse().map((id) => [`reload:n${id}`, "starts"]).concat([[`reload:${next}`, "starts"]]),
    );
    const late = restarted.flatMap((s) =>
      s.action.do === "run" ? latesOf(s.action.command) : assert.fail(s.id)
    );
    assert.deepEqual(late, [], "no quorum can supply a late value during the pause");
  }
  assert.equal(why(add("n4"), begun(seenOf([1, 2, 3]))), undefined);
  const kinds = stepsOf(add("n4"), begun(seenOf([1, 2, 3]))).filter((s) => s.id.startsWith("reload:"));
  assert.deepEqual([...new Set(kinds.map((s) => s.effect.does))], ["restarts"], "three can spare one");
});

Deno.test("a second server joins as an observer first, so the first one keeps its majority", () => {
  const configured = (seen: Observation, name: string) =>
    JSON.stringify(stepsOf(add(name), seen).find((s) => s.id === `configure:${name}`));
  assert.match(configured(begun(seenOf([1])), "n2"), /joining:n2/);
  assert.match(configured(begun(seenOf([1, 2])), "n3"), /servers:n3/);
});

Deno.test("a server that its own list keeps from following the leader joins with the leader's list", () => {
  // An addition was interrupted. n1 leads with the old list, and only the follower n2 has the new list.
  const half = [3, 4].reduce(
    (seen, id) => {
      const { running: _, ...left } = detailsOf(seen.nodes[`n${id}`]);
      return unwell(withNode(seen, `n${id}`, { details: left }), `${id}`);
    },
    detail(seenOf([1, 2, 3, 4]), "n1", { running: list(1, 2, 3), written: list(1, 2, 3) }),
  );
  const service = zookeeper.bind({ name: "kv", options, nodes });
  assert.equal(listOfLeader(half), list(1, 2, 3));
  assert.equal(listToJoin(half, memberOf(half, 3)), list(1, 2, 3));
  assert.equal(listToJoin(half, memberOf(half, 4)), list(1, 2, 3));
  assert.match(
    service.derived("led:n4", half, nodes) ?? "",
    /server\.4=\S+:observer/,
    "the leader does not know it yet",
  );
  assert.equal(listToJoin(half, memberOf(half, 2)), list(1, 2, 3, 4), "who is well stays with the new one");

  const facts = half.nodes["n3"] ?? assert.fail();
  const drift = service.drift(facts, node("n3"), memberOf(half, 3), half);
  assert.deepEqual(drift, {
    settings: { [SERVERS]: list(1, 2, 3) },
    found: { [SERVERS]: list(1, 2, 3, 4) },
    shared: true,
    mayStop: true,
    repairs: true,
  });
  const change = {
    case: "repairConfig",
    member: memberOf(half, 3),
    node: node("n3"),
    settings: drift.settings,
    latchOnly: false,
    mayStop: true,
    repairs: true,
  } as const;
  assert.equal(why(change, half), undefined);
  assert.equal(forbidsChange(half, change), undefined, "to restart who serves nothing costs no vote");
  assert.deepEqual(stepsOf(change, half).map((s) => s.id).slice(0, 2), ["configure:n3", "start:n3"]);
  const lines = service.derived("led:n3", half, nodes) ?? "";
  assert.deepEqual(lines.split(" ").map((line) => line.split("=")[0]), ["server.1", "server.2", "server.3"]);

  // With a third healthy server, a majority of the new list is serving.
  const more = {
    ...half,
    members: half.members.map((m) => m.id === "3" ? { ...m, health: "healthy" as const } : m),
  };
  assert.equal(listToJoin(more, memberOf(more, 4)), list(1, 2, 3, 4));
});

Deno.test("if a removed server still leads, a server that cannot follow it joins with the leader's list", () => {
  // The removal of n4 was interrupted. Only n3 has restarted since, and its list does not include the leader.
  const former = list(1, 2, 3, 4);
  const stray = withNode(seenOf([1, 2, 3], former), "n4", {
    process: "yes",
    view: view("4", { leaderId: "4" }),
    details: { running: former, written: former, servers: list(1, 2, 3) },
  });
  const { running: _, ...left } = detailsOf(stray.nodes["n3"]);
  const alone = withNode(stray, "n3", { details: { ...left, written: list(1, 2, 3) } });
  const ill = unwell(alone, "3");
  const seen = { ...ill, members: ill.members.map((m) => ({ ...m, leader: false })) };
  const service = zookeeper.bind({ name: "kv", options, nodes });
  const drift = service.drift(seen.nodes["n3"] ?? assert.fail(), node("n3"), memberOf(seen, 3), seen);
  assert.deepEqual(drift, {
    settings: { [SERVERS]: former },
    found: { [SERVERS]: list(1, 2, 3) },
    shared: true,
    mayStop: true,
    repairs: true,
  });
  const change = {
    case: "repairConfig",
    member: memberOf(seen, 3),
    node: node("n3"),
    settings: drift.settings,
    latchOnly: false,
    mayStop: true,
    repairs: true,
  } as const;
  assert.equal(why(change, seen), undefined);
  assert.deepEqual(stepsOf(change, seen).map((s) => s.id), ["configure:n3", "start:n3", "wait-all"]);
  const lines = service.derived("led:n3", seen, nodes)?.split(" ") ?? [];
  assert.deepEqual(
    lines.map((line) => line.split(":")[0]),
    former.split(" ").map((one) => `server.${one.split(":")[0]}`),
  );
  assert.ok(lines.every((line) => line.includes(":participant")));
  const told = service.lateShell({ late: "derived", key: "led:n3" }, seen, nodes);
  const ledByMember = { ...seen, members: seen.members.map((m) => ({ ...m, leader: m.id === "1" })) };
  assert.equal(listToJoin(ledByMember, memberOf(seen, 3)), list(1, 2, 3), "n4 leads another ensemble");
  assert.match(told, /zk_leaders_list '?10\.90\.132\.14/, "a runbook asks the leader, too");
});

// https://github.com/ClickHouse/ClickHouse/issues/3846
Deno.test("a leaving server also gets `conf` in its whitelist, because its removal needs it", () => {
  const settings = { "4lw.commands.whitelist": "srvr,conf" };
  const service = zookeeper.bind({ name: "kv", options: { ...options, settings }, nodes });
  const isShared = (seen: Observation): boolean | undefined =>
    service.drift(seen.nodes["n1"] ?? assert.fail(), node("n1"), memberOf(seen, 1), seen).shared;
  const answers = detail(seenOf([1, 2, 3]), "n1", {});
  const { running: _, servers: __, ...silent } = detailsOf(answers.nodes["n1"]);
  assert.equal(isShared(withNode(answers, "n1", { details: silent })), true);
  assert.equal(isShared(answers), undefined, "a server that answers conf is not restarted for other words");
});

// https://github.com/deric/puppet-zookeeper/issues/28
Deno.test("an observer that is to vote stays in each zoo.cfg while those lists are the only record", () => {
  const all = seenOf([1, 2, 3, 4], list(1, 2, 3));
  const members = all.members.map((m) => m.id === "4" ? { ...m, role: "learner" as const } : m);
  const recorded = { ...all, members };
  const adopted = withNodes(recorded, (name) => {
    const { servers: _, ...details } = detailsOf(recorded.nodes[name]);
    return { details };
  });
  const listOfN1 = (seen: Observation): string =>
    zookeeper.bind({ name: "kv", options, nodes }).derived("servers:n1", seen, nodes) ?? assert.fail();
  assert.match(listOfN1(adopted), /server\.4=\S+:observer/);
  assert.doesNotMatch(listOfN1(recorded), /server\.4/);
});

Deno.test("no task disturbs a server that the running list needs, although the recorded list could spare it", () => {
  const task = (seen: Observation, disturbs: boolean) =>
    why(
      { case: "task", task: "compact", member: memberOf(seen, 3), node: node("n3"), disturbs } as never,
      seen,
    );
  const behind = seenOf([2, 3, 4], list(1, 2, 3));
  assert.match(task(behind, true) ?? "", /^S6: serverNeeded/);
  assert.equal(task(behind, false), undefined);
  assert.equal(task(seenOf([2, 3, 4]), true), undefined);
});
