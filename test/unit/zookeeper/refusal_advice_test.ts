/**
 * Each refusal for a static ensemble advises a step that the rules accept. Adopted settings do not override
 * the settings that Quorate needs.
 */
import assert from "node:assert/strict";
import { zookeeperForbids } from "../../../plugins/zookeeper/forbids.ts";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import type { ZooKeeperOptions } from "../../../plugins/zookeeper/options.ts";
import { firstSettings, zookeeperDrift } from "../../../plugins/zookeeper/settings/drift.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import { type Observation, stepContext } from "../../../src/model/facts/observation.ts";
import { explainCase } from "../../../src/plan/explain.ts";
import { withImpacts } from "../../../src/report/impact.ts";
import { withRestartPreflights } from "../../../src/plan/restart_preflight.ts";
import type { ZooKeeper } from "../../../src/sim/zookeeper/model.ts";
import { finishingOfList } from "../../../src/sim/zookeeper/operator.ts";
import { view } from "../core_samples.ts";
import { nodes } from "./options.ts";
import {
  add,
  detail,
  list,
  memberOf,
  node,
  options,
  remove,
  replace,
  seenOf,
  stepsOf,
  target,
  unwell,
  withNode,
} from "./lists.ts";

const WORDS = "4lw.commands.whitelist";
const pausing = { ...options, allowPause: true };

/**
 * Returns an ensemble whose latches name the current voters, after the hosts of the servers in `lost` have
 * failed.
 */
function losing(ids: readonly number[], ...lost: readonly number[]): Observation {
  const seen = seenOf(ids);
  return lost.reduce((s, id) => unwell(withNode(s, `n${id}`, { reached: false }), `${id}`), seen);
}
/** The server on n1 serves, and does not report its list. */
const withoutConf = (seen: Observation): Observation =>
  withNode(detail(seen, "n1", { running: undefined, rejectsConf: true }), "n1", { view: view("1") });
const refusal = (change: Change, seen: Observation, given: ZooKeeperOptions = options) =>
  zookeeperForbids(given, nodes, change, seen);
const pausesIn = (change: Change, seen: Observation): readonly string[] =>
  stepsOf(change, seen, pausing).filter((s) => s.title?.includes("unavailable")).map((s) => s.id);

Deno.test("a lost host of three is replaced only with the pause that the refusal advises", () => {
  const seen = losing([1, 2, 3], 2);
  const change = replace(seen, 2, "n4", true);
  assert.deepEqual(refusal(change, seen)?.remedies, [{ do: "set", key: "options.allowPause", value: true }]);
  assert.equal(refusal(change, seen, pausing), undefined);
  assert.deepEqual(pausesIn(change, seen), ["reload:n3", "reload:n1"]);
  assert.equal(refusal(add("n4"), seenOf([1, 3]))?.rule, "S6");
  assert.equal(refusal(add("n4"), seenOf([1, 3]), pausing), undefined);
});

Deno.test("before a pause, each server that is restarted proves that it could start again", () => {
  const seen = losing([1, 2, 3], 2);
  const change = replace(seen, 2, "n4", true);
  const service = zookeeper.bind({ name: "kv", options: pausing, nodes });
  const steps = withRestartPreflights(stepsOf(change, seen, pausing), {
    service,
    target,
    change,
    context: stepContext(target, seen),
  });
  assert.deepEqual(steps.slice(0, 2).map((s) => s.id), ["can-return:n1", "can-return:n3"]);
});

Deno.test("the plan of a change with a pause shows that the quorum is lost meanwhile", () => {
  const seen = losing([1, 2, 3], 2);
  const change = replace(seen, 2, "n4", true);
  const service = zookeeper.bind({ name: "kv", options: pausing, nodes });
  const plan = { ...explainCase(service, target, "add"), seen };
  const changes = plan.changes.slice(0, 1).map((one) => ({ ...one, change, steps: [], before: seen }));
  const [impact] = withImpacts({ ...plan, changes }, service, target).impacts ?? [];
  assert.deepEqual([impact?.during, impact?.interrupted], [-1, ["n3", "n1"]]);
});

Deno.test("options.allowPause causes no pause that can be avoided, and none for a healthy server", () => {
  const three = seenOf([1, 2, 3]);
  assert.deepEqual(pausesIn(add("n4"), three), []);
  const reachable = unwell(three, "2");
  assert.deepEqual(pausesIn(replace(reachable, 2, "n4", true), reachable), []);
  const stop = refusal(remove(three, 3), three, pausing);
  assert.equal(stop?.rule, "S6");
  assert.doesNotMatch(refusal(remove(three, 3), three)?.unblock ?? "", /allowPause/);
});

Deno.test("the advice for a lost host that was deleted from `nodes:` is to add it again", () => {
  const lost = losing([1, 2, 3], 2);
  const { n2: _, ...others } = lost.nodes;
  const members = lost.members.map((m) => m.id === "2" ? { ...m, node: undefined } : m);
  const seen = { ...lost, nodes: others, members };
  const change = { case: "replace", member: memberOf(seen, 2), node: node("n4"), dead: true } as const;
  assert.match(
    refusal(change, seen, pausing)?.unblock ?? "",
    /^add n2 again under `nodes:` \(not to `members:`\)/,
  );
});

Deno.test("conf can be allowed while a host is lost, and no other setting is restarted with it", () => {
  const seen = withoutConf(losing([1, 2, 3], 2));
  const settings = { [WORDS]: "srvr,conf", maxClientCnxns: "5" };
  const drift = (options: ZooKeeperOptions) =>
    zookeeper.bind({ name: "kv", options: { ...options, settings }, nodes })
      .drift(seen.nodes.n1 ?? assert.fail(), node("n1"), memberOf(seen, 1), seen);
  assert.deepEqual(drift(pausing), { settings: { [WORDS]: "srvr,conf" }, mayStop: true, shared: true });
  assert.equal(drift(options).mayStop, undefined);
});

Deno.test("the advice to remove lost hosts by hand includes the word conf if a server rejects it", () => {
  const advice = (seen: Observation) => refusal(remove(seen, 4), seen)?.unblock ?? "";
  const seen = losing([1, 2, 3, 4], 3, 4);
  assert.match(advice(seen), /in each zoo\.cfg, and start them/);
  assert.match(advice(withoutConf(seen)), /in each zoo\.cfg, write 4lw\S+conf into it, and start them/);
});

Deno.test("a single server that does not answer conf is advised the file and the line", () => {
  const seen = withoutConf(seenOf([1]));
  const advice = refusal(add("n2"), seen)?.unblock ?? "";
  assert.ok(advice.includes(`write ${WORDS}=srvr,conf into ${options.config}`), advice);
});

for (
  const [key, adopted, needed] of [
    [WORDS, "ruok,mntr", "ruok,mntr,srvr,conf"],
    ["datadir.autocreate", "true", "false"],
  ] as const
) {
  Deno.test(`an adopted ${key} restarts no server, and a first start gets the value that Quorate needs`, () => {
    const o = { ...options, dataLogDir: "/srv/txnlog", settings: { [key]: adopted } };
    assert.equal(firstSettings(o)[key], needed);
    const drift = (value: string) =>
      zookeeperDrift(o, { settings: { [key]: value } }, { members: [], nodes: {} }).settings;
    assert.deepEqual([drift(adopted), drift(needed), drift("other")], [{}, {}, { [key]: needed }]);
  });
}

Deno.test("a refused rebuild advises finishing the list by hand only if each voter's list is known", () => {
  // Server 4 was removed from the recorded list, but all running lists still include it.
  const halfway = unwell(seenOf([1, 2, 3], list(1, 2, 3, 4)), "3");
  const member = { ...memberOf(halfway, 3), diverged: true } as const;
  const seen = withNode(
    { ...halfway, members: halfway.members.with(2, member) },
    "n3",
    { view: view("3") },
  );
  const advice = (observation: Observation) =>
    refusal({ case: "rebuild", member, node: node("n3") }, observation)?.unblock ??
      assert.fail("not refused");
  assert.match(advice(seen), /Stop and disable ZooKeeper on n3\. On n1, n2, set exactly these voters/);
  const simulated = { world: { host: (name: string) => ({ name }) } } as unknown as ZooKeeper;
  assert.ok(finishingOfList(simulated, advice(seen)), "the simulator's operator understands the advice");
  assert.doesNotMatch(advice(withNode(seen, "n2", { reached: false })), /set exactly these voters/);
  assert.match(advice(withNode(seen, "n2", { reached: false })), /list of servers on n2 must be known/);
  assert.doesNotMatch(advice(withoutConf(seen)), /set exactly these voters/);
});
