/**
 * Tests static server lists: which lists have overlapping quorums, and which steps change a list in which
 * order.
 */
import assert from "node:assert/strict";
import { WORDS } from "../../../plugins/zookeeper/manual_advice.ts";
import { withPause } from "../../../plugins/zookeeper/static/pause.ts";
import { zookeeperForbids } from "../../../plugins/zookeeper/forbids.ts";
import { zookeeperDrift } from "../../../plugins/zookeeper/settings/drift.ts";
import { readZooKeeper } from "../../../plugins/zookeeper/check/read.ts";
import {
  listText,
  needsRecordedList,
  SERVERS,
  serving,
  shareQuorum,
} from "../../../plugins/zookeeper/static/server_list.ts";
import { FORMER } from "../../../plugins/zookeeper/upgrade/interrupted.ts";
import { votesIn } from "../../../plugins/zookeeper/settings/weights.ts";
import type { Change, ChangeOf } from "../../../mod.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Member, Observation } from "../../../src/model/facts/observation.ts";
import type { Asks } from "../../../src/playbook/contract/plugin.ts";
import { forbidsChange } from "../../../src/rules/quorum/changes.ts";
import { recount } from "../../../src/playbook/projection.ts";
import { badOrder } from "../../../src/rules/steps/order.ts";
import { view } from "../../unit/core_samples.ts";
import { nodes, recorded } from "../../unit/zookeeper/options.ts";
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
  setting,
  stepsOf,
  unwell,
  why,
  withNode,
  withNodes,
} from "../../unit/zookeeper/lists.ts";
import { detailsOf, type ZooKeeperDetails } from "../../../plugins/zookeeper/details.ts";

// ---- quorums -----------------------------------------------------------------------------------------------------

Deno.test("lists share a quorum exactly where any two majorities have a server in common", () => {
  const majorities = (ids: readonly string[]) =>
    Array.from({ length: 2 ** ids.length }, (_, bits) => ids.filter((_, i) => bits & (1 << i)))
      .filter((some) => 2 * some.length > ids.length);
  const all = ["1", "2", "3", "4", "5", "6"];
  const lists = Array.from({ length: 64 }, (_, bits) => all.filter((_, i) => bits & (1 << i))).filter((l) =>
    l.length > 0
  );
  for (const a of lists) {
    for (const b of lists) {
      const ghost = "6";
      const able = (some: readonly string[]) => !some.includes(ghost);
      const meet = (of: (some: readonly string[]) => boolean) =>
        majorities(a).filter(of).every((x) =>
          majorities(b).filter(of).every((y) => x.some((id) => y.includes(id)))
        );
      const said = `${a} and ${b}`;
      if (shareQuorum(new Set(a), new Set(b))) assert.ok(meet(() => true), said);
      if (shareQuorum(new Set(a), new Set(b), ghost)) assert.ok(meet(able), `${said} without ${ghost}`);
      const apart = a.filter((id) => !b.includes(id)).length + b.filter((id) => !a.includes(id)).length;
      assert.equal(apart <= 1, apart <= 1 && shareQuorum(new Set(a), new Set(b)), said);
    }
  }
  assert.equal(shareQuorum(new Set(["1", "2", "3"]), new Set(["1", "2", "4"])), false);
  assert.equal(
    shareQuorum(new Set(["1", "2", "3"]), new Set(["1", "2", "4"]), "3"),
    true,
    "3 is fenced for good",
  );
});

Deno.test("a list is changed where each server can be spared for its restart, by the old list and the new one", () => {
  const three = seenOf([1, 2, 3]);
  assert.equal(why(add("n4"), three), undefined);
  assert.match(why(remove(three, 3), three) ?? "", /^S6: serverNeeded members=1,2 needed=2 healthy=2$/);
  assert.match(why(add("n2"), seenOf([1])) ?? "", /^S6: serverNeeded members=1,5 needed=2 healthy=2$/);
  const four = seenOf([1, 2, 3, 4]);
  assert.equal(why(remove(four, 4), four), undefined);
  const dead = unwell(four, "4");
  assert.match(why(remove(dead, 4), dead) ?? "", /^S6: serverNeeded members=1,2,3,4 needed=3 healthy=3$/);
});

Deno.test("the only server that still lists a removed one is restarted with the new list", () => {
  const gone = detail(seenOf([1, 2, 3]), "n3", { running: list(1, 2, 3, 4), written: list(1, 2, 3, 4) });
  assert.equal(why(given(gone, 3, { [SERVERS]: list(1, 2, 3) }), gone), undefined);
  const two = detail(gone, "n2", { running: list(1, 2, 3, 4), written: list(1, 2, 3, 4) });
  assert.match(
    why(given(two, 3, { [SERVERS]: list(1, 2, 3) }), two) ?? "",
    /^S6: serverNeeded members=1,2,3,4 needed=3 healthy=3$/,
  );
});

const without4 = list(1, 2, 3);
const with4 = list(1, 2, 3, 4);
/**
 * Server 4 was removed from the recorded list, but still runs and leads. The servers in `late` still run with
 * a list that includes it.
 */
const leftBy = (...late: readonly number[]): Observation => {
  const left = withNode(seenOf([1, 2, 3], without4), "n4", {
    process: "yes",
    view: view("4", { leaderId: "4" }),
  });
  const seen = late.reduce((s, id) => detail(s, `n${id}`, { running: with4 }), left);
  return { ...seen, members: seen.members.map((m) => ({ ...m, leader: false })) };
};
const given = (
  seen: Observation,
  id: number,
  settings: Readonly<Record<string, string>>,
): ChangeOf<"repairConfig"> => ({
  case: "repairConfig",
  member: memberOf(seen, id),
  node: node(`n${id}`),
  settings,
  latchOnly: false,
});

Deno.test("a restart while a removed server leads needs a majority without that leader", () => {
  const leads = leftBy(2, 3);
  const relisted = (seen: Observation) => why(given(seen, 2, { [SERVERS]: without4 }), seen);
  assert.equal(relisted(leftBy(3)), undefined);
  assert.match(
    relisted(unwell(leads, "3")) ?? "",
    /^S6: serverNeeded members=1,2,3,4 needed=3 healthy=2 without=4$/,
  );
  // Server 3 has the recorded list, which lacks the leader. That may be the only reason why it is unhealthy.
  const waits = unwell(
    detail(withNode(leftBy(1, 2), "n3", { process: "yes" }), "n3", { written: without4 }),
    "3",
  );
  const advice = (seen: Observation) =>
    zookeeperForbids(options, nodes, given(seen, 2, { [SERVERS]: without4 }), seen)?.unblock;
  assert.match(
    advice(waits) ?? "",
    /^the leader, server 4 on n4, .* so n3 cannot follow.* stop ZooKeeper on n4/,
  );
  assert.match(
    advice(detail(waits, "n3", { written: with4 })) ?? "",
    /^first repair other servers/,
  );
  const away = withNode(leads, "n4", { reached: false, view: undefined });
  assert.match(relisted(away) ?? "", /^S24: leaderNotSeen$/);
});

Deno.test("a restart for a setting must keep a majority in the lists of the running servers", () => {
  const put = withNode(leftBy(1, 3), "n4", { process: "no", view: undefined });
  assert.match(why(given(put, 2, { tickTime: "2000" }), put) ?? "", /^S6: serverNeeded .* without=2$/);
  const three = seenOf([1, 2, 3]);
  assert.equal(why(given(three, 2, { tickTime: "2000" }), three), undefined);
});

Deno.test("lists without a common majority get advice for a manual fix", () => {
  const odd = detail(seenOf([2, 3, 4]), "n2", { running: list(1, 2) });
  const stop = zookeeperForbids(options, nodes, given(odd, 2, { [SERVERS]: list(2, 3, 4) }), odd);
  assert.equal(stop?.reason?.kind, "listsApart");
  assert.match(stop?.unblock ?? "", /follow "Lists that share no majority"/);
  const few = zookeeperForbids(options, nodes, remove(seenOf([1, 2]), 2), seenOf([1, 2]));
  assert.match(few?.unblock ?? "", /"One or two servers" in docs\/zookeeper\.md.*membership: dynamic/);
});

Deno.test("an unknown server list is not assumed to equal the recorded list", () => {
  const three = seenOf([1, 2, 3]);
  const { running: _, ...silent } = detailsOf(three.nodes["n3"]);
  // The other servers report n3 as healthy, but its process and its running list cannot be read.
  const blind = withNode(three, "n3", { details: silent, process: "unknown" });
  assert.match(why(add("n4"), blind) ?? "", /^S24: unreadable node=n3 what=processes$/);
  const four = seenOf([1, 2, 3, 4]);
  const { running: __, ...untold } = detailsOf(four.nodes["n4"]);
  const doubtful = recount({
    ...withNode(four, "n4", { details: untold, process: "unknown" }),
    members: four.members.map((m) => m.id === "4" ? { ...m, health: "unknown" } : m),
  });
  const halfway = ["n1", "n2", "n3"].reduce(
    (seen, name) => withNode(seen, name, { latch: "none" }),
    doubtful,
  );
  assert.match(
    why({ case: "replace", member: memberOf(halfway, 4), node: node("n4"), dead: false }, halfway) ?? "",
    /^S24: listNotSeen member=4$/,
  );
});

Deno.test("a server that has the recorded list and does not serve is not restarted for its list", () => {
  const four = unwell(seenOf([1, 2, 3, 4]), "3");
  const { running: _, ...there } = detailsOf(four.nodes["n3"]);
  const latches = ["n1", "n2", "n4"].reduce((seen, name) => withNode(seen, name, { latch: "none" }), four);
  const started = (details: ZooKeeperDetails) => withNode(latches, "n3", { details });
  assert.match(why(remove(four, 4), started(there)) ?? "", /^S7: listNotSeen member=3$/);
  assert.ok(needsRecordedList(started({ ...there, restartDue: true }), memberOf(four, 3)));
  assert.ok(!needsRecordedList(started(there), memberOf(four, 3)));
});

Deno.test("a change of a static list is refused if it cannot be finished, or if a list is unknown", () => {
  const three = seenOf([1, 2, 3]);
  const { running: _, ...silent } = detailsOf(three.nodes["n2"]);
  assert.match(
    why(add("n4"), withNode(three, "n2", { details: silent, view: view("2") })) ?? "",
    /^S22: unsupported what=confNotAllowed node=n2$/,
  );
  // n2 did not serve when it was checked, but the other servers reported it as healthy a moment later.
  const early = { details: silent, view: { ...view("2"), linearizable: "no" } } as const;
  assert.match(
    why(add("n4"), withNode(three, "n2", early)) ?? "",
    /^S24: listNotSeen member=2$/,
  );
  const objection = (more: Partial<NodeFacts>) =>
    zookeeperForbids(options, nodes, add("n4"), withNode(three, "n2", more));
  assert.equal(objection(early)?.passes, true, "it will serve in a moment");
  // Without an answer to the query, it is not known whether waiting helps.
  const shut = objection({ details: silent, view: { ...early.view, local: "unknown" } });
  assert.deepEqual([shut?.rule, shut?.passes], ["S22", undefined]);
  assert.match(
    why(add("n4"), withNode(three, "n2", { reached: false })) ?? "",
    /^S24: memberSilent member=2 node=n2$/,
  );
  assert.match(
    why(add("n4"), setting(three, "n1", { reconfigEnabled: "true" })) ?? "",
    /^S22: unsupported what=reconfigEnabled node=n1$/,
  );
  assert.match(
    why(add("n4"), setting(three, "n1", { "weight.1": "2" })) ?? "",
    /^S22: unsupported what=weights node=n1$/,
  );
  // Without a list in /quorate, the running lists count as the recorded list. An edited file does not count
  // until it is loaded.
  const { servers: __, ...own } = detailsOf(three.nodes["n1"]);
  const adopted = ["n1", "n2", "n3"].reduce((seen, name) => withNode(seen, name, { details: own }), three);
  assert.equal(why(add("n4"), adopted), undefined);
  assert.match(
    why(add("n4"), detail(adopted, "n2", { written: list(1, 2) })) ?? "",
    /^S2: listEdited member=2 node=n2$/,
  );
});

Deno.test("an interrupted change of the list is finished before the next change", () => {
  const late = detail(seenOf([1, 2, 3, 4]), "n3", { running: list(1, 2, 3) });
  assert.equal(why(remove(late, 4), late), undefined);
  const ids = stepsOf(remove(late, 4), late).map((s) => s.id);
  assert.ok(ids.indexOf("finish-reload:n3") >= 0);
  assert.ok(ids.indexOf("finish-reload:n3") < ids.indexOf("remove:n4"));
  const stuck = withNode(unwell(late, "3"), "n3", { process: "no", details: { written: list(1, 2, 3) } });
  assert.match(why(remove(stuck, 4), stuck) ?? "", /^S7: listNotSeen member=3$/);
});

const latchOf = (name: string, voters: readonly string[]) => ({
  clusterId: seenOf([1]).clusterId ?? "",
  memberId: name.slice(1),
  dataPath: "",
  fsId: "",
  voters,
});

Deno.test("an unreachable leaving server counts as having the list if the latches show that all had it", () => {
  const five = seenOf([1, 2, 3, 4]);
  const gone = withNode(unwell(five, "4"), "n4", { reached: false });
  const latched = (voters: readonly string[]) =>
    ["n1", "n2", "n3"].reduce(
      (seen, name) => withNode(seen, name, { latch: latchOf(name, voters) }),
      gone,
    );
  assert.match(why(remove(gone, 4), latched(["n1", "n2", "n3"])) ?? "", /^S24: listNotSeen member=4$/);
  assert.doesNotMatch(why(remove(gone, 4), latched(["n1", "n2", "n3", "n4"])) ?? "", /S24/);
});

Deno.test("a former server is not stopped while others count it, and nobody is latched before all have the list", () => {
  const left = detail(seenOf([1, 2, 3]), "n2", { running: list(1, 2, 3, 4) });
  const runs = withNode(left, "n4", {
    process: "yes",
    view: view("4"),
  });
  const retire: Change = { case: "retire", node: node("n4"), staleId: "4" };
  assert.match(why(retire, runs) ?? "", /^S7: stillCounted node=n4$/);
  assert.equal(why(retire, detail(runs, "n2", { running: list(1, 2, 3) })), undefined);
  // n2 is unreachable, so its list is unknown. Its quorum may still depend on the vote of n4.
  const silent = withNode(runs, "n2", { reached: false, settings: undefined, details: undefined });
  const before = withNode(silent, "n1", { latch: latchOf("n1", ["n1", "n2", "n3", "n4"]) });
  assert.match(why(retire, before) ?? "", /^S7: listNotSeen member=2$/);
  assert.equal(why(retire, unwell(before, "2")), undefined);
  const latch = { ...given(left, 1, {}), latchOnly: true };
  assert.match(why(latch, left) ?? "", /^S7: listNotSeen member=2$/);
  assert.equal(why(latch, seenOf([1, 2, 3])), undefined);
  // An interrupted upgrade must be finished before the list change can be finished.
  const settled: Change = { ...latch, settings: { [FORMER]: "3.8.0" } };
  assert.equal(why(settled, left), undefined);
  assert.ok(stepsOf(settled, left).every((s) => s.effect.does !== "latches"));
});

// ---- steps -------------------------------------------------------------------------------------------------------

Deno.test("the cases of a static ensemble keep the order of the rules, and restart the leader last", () => {
  const three = seenOf([1, 2, 3]);
  const four = seenOf([1, 2, 3, 4]);
  const dead = unwell(four, "4");
  for (
    const [change, seen] of [
      [add("n4"), three],
      [remove(four, 4), four],
      [remove(four, 1), four],
      [remove(dead, 4), dead],
      [replace(three, 3, "n4", false), three],
      [replace(unwell(three, "3"), 3, "n4", true), unwell(three, "3")],
    ] as const
  ) {
    const steps = stepsOf(change, seen);
    assert.equal(badOrder(steps, true), undefined, change.case);
    const restarts = steps.filter((s) => s.id.startsWith("reload:")).map((s) => s.id);
    if (restarts.includes("reload:n1")) assert.equal(restarts.at(-1), "reload:n1");
    // All lists are written before the first restart, so a server that restarts for another reason also gets
    // the new list.
    const lists = steps.filter((s) => s.id.startsWith("list:"));
    assert.equal(lists.length, restarts.length);
    assert.ok(
      steps.findLastIndex((s) => s.id.startsWith("list:")) <
        steps.findIndex((s) => s.id.startsWith("reload:")),
    );
  }
  const leaves = stepsOf(remove(four, 1), four).map((s) => s.id);
  assert.ok(leaves.indexOf("yield:n1") < leaves.indexOf("remove:n1"), "a leader gives way first");
  assert.ok(leaves.indexOf("remove:n1") < leaves.indexOf("reload:n2"));
  assert.ok(
    leaves.indexOf("reload:n4") < leaves.indexOf("fence:n1"),
    "its vote counts until nobody counts it",
  );
  // The members are not in id order, as after a new server has taken over the id 3.
  const unsorted = { ...four, members: [0, 1, 3, 2].flatMap((at) => four.members[at] ?? []) };
  const order = stepsOf(remove(four, 1), unsorted).map((s) => s.id).filter((id) => id.startsWith("reload:"));
  assert.equal(order.at(-1), "reload:n4", "the highest id is elected where all are as far");
});

Deno.test("a server that lacks the recorded list gets it, unless the server is only projected by a plan", () => {
  const seen = seenOf([1, 2, 3, 4]);
  const drift = (more: ZooKeeperDetails, given = seen) =>
    zookeeperDrift(options, { settings: {}, details: { ...seen.nodes["n2"]?.details, ...more } }, given)
      .settings;
  assert.deepEqual(drift({}), {});
  assert.deepEqual(drift({ running: list(1, 2, 3) }), { [SERVERS]: list(1, 2, 3, 4) });
  assert.deepEqual(drift({ written: list(1, 2, 3) }), { [SERVERS]: list(1, 2, 3, 4) });
  assert.deepEqual(drift({}, { ...seen, members: seen.members.slice(0, 3) }), {}, "a plan that removes one");
  assert.equal(
    zookeeperDrift(options, {
      settings: {},
      details: { ...seen.nodes["n2"]?.details, running: list(1, 2, 3) },
    }, seen)
      .shared,
    true,
    "also one that is to leave",
  );
  const told = zookeeperDrift(
    { ...options, configureMembers: false },
    { settings: {}, details: { restartDue: true } },
    seen,
  );
  assert.deepEqual(
    told.settings,
    { [SERVERS]: list(1, 2, 3, 4) },
    "it serves nothing, and its restart is due",
  );
});

// ---- reading -----------------------------------------------------------------------------------------------------

Deno.test("the recorded list comes from /quorate, and a server's running list only from `conf`", async () => {
  const asks = await recorded("follower");
  const conf = "clientPort=2181\nmembership: \nserver.1=10.90.132.11:2888:3888:participant\n" +
    "server.2=10.90.132.12:2888:3888:participant;0.0.0.0:2181\nversion=0";
  const sight = (out: string, code: number) =>
    readZooKeeper({ ...asks, conf: { code, out, err: "" } }, options, nodes);
  const { view, details } = sight(conf, 0);
  assert.equal(detailsOf({ details }).running, list(1, 2));
  assert.deepEqual(view?.members?.map((m) => m.id), ["1", "2"], "nothing is listed in /quorate yet");
  const silent = sight("conf is not executed because it is not in the whitelist.", 0);
  assert.deepEqual([detailsOf(silent).running, detailsOf(silent).rejectsConf], [undefined, true]);
  assert.equal(detailsOf(sight("", 1)).rejectsConf, undefined, "no answer is no rejection");
  assert.equal(listText(silent.view?.members ?? []), list(1, 2, 3), "/zookeeper/config says the same on 3.8");
  assert.equal(silent.view?.linearizable, "yes", "it serves all the same");
});

Deno.test("groups and weights are read from the running server, not from its edited zoo.cfg", async () => {
  const asks = await recorded("follower");
  const config = { code: 0, out: "dataDir=/data\nweight.1=3\n", err: "" };
  const counts = (more: string) => {
    const conf = { code: 0, out: `membership: \nserver.1=a:1:2:participant\n${more}version=0`, err: "" };
    return readZooKeeper({ ...asks, config, conf }, options, nodes);
  };
  assert.equal(detailsOf(counts("")).counts, "");
  assert.equal(counts("").settings?.["weight.1"], "3", "the next restart would bring it into effect");
  assert.equal(detailsOf(counts("group.1=1:2\nweight.1=2\n")).counts, "group.1=1:2 weight.1=2");
  assert.equal(detailsOf(counts("group.1=1:2\nweight.1=2\n")).nextCounts, "weight.1=3");
});

Deno.test("no server is started with other groups or weights than the others run with: it could lead beside their leader", () => {
  const three = seenOf([1, 2, 3]);
  const about = { member: memberOf(three, 1), node: node("n1") };
  const [restart, other] = [given(three, 1, { tickTime: "3000" }), given(three, 2, { tickTime: "3000" })];
  const crashed: Change = { case: "repairCrashed", ...about };
  const next = (settings: Readonly<Record<string, string>>) =>
    detail(three, "n1", { nextCounts: votesIn(settings) });
  const edited = next({ "group.1": "1:2:3", "weight.1": "3" });
  for (const change of [restart, other, crashed]) {
    assert.equal(why(change, edited), "S22: unsupported what=weights node=n1");
    assert.equal(why(change, next({})), undefined);
  }
  assert.equal(why({ ...restart, latchOnly: true }, edited), undefined, "nothing is restarted");
  assert.equal(why({ case: "repairWiped", ...about }, edited), undefined, "its zoo.cfg is corrected");
  assert.equal(why({ ...crashed, member: memberOf(three, 2), node: node("n2") }, edited), undefined);
  // A running server reports every weight, and sorts the ids of a group.
  const runs = detail(next({ "group.1": "3:1:2" }), "n2", {
    counts: "group.1=1:2:3 weight.1=1 weight.2=1",
  });
  assert.equal(why(crashed, runs), undefined);
  assert.equal(
    why(crashed, detail(runs, "n1", { nextCounts: "" })),
    "S22: unsupported what=weights node=n1",
  );
});

Deno.test("if no running server reports groups and weights, servers start only if theirs are equal", () => {
  const three = seenOf([1, 2, 3]);
  const down = { ...three, members: three.members.map((m) => ({ ...m, health: "unhealthy" as const })) };
  const counting = (votes: string) =>
    ["n2", "n3"].reduce(
      (seen, n) => detail(seen, n, { nextCounts: "" }),
      detail(down, "n1", { nextCounts: votes }),
    );
  const restart: Change = { case: "restart", nodes: ["n1", "n2", "n3"].map(node) };
  const crashed: Change = { case: "repairCrashed", member: memberOf(three, 2), node: node("n2") };
  for (const change of [restart, crashed]) {
    assert.equal(why(change, counting("weight.1=3")), "S22: unsupported what=weights node=n2");
    assert.equal(why(change, counting("")), undefined);
  }
});

Deno.test("the groups and weights in a static leader's record are ignored, because they may be outdated", async () => {
  const asks = await recorded("follower");
  const conf = { code: 0, out: "conf is not executed because it is not in the whitelist.", err: "" };
  const counts = (mode: string) =>
    detailsOf(
      readZooKeeper({ ...asks, conf, srvr: { code: 0, out: `Mode: ${mode}\n`, err: "" } }, options, nodes),
    ).counts;
  assert.deepEqual([counts("follower"), counts("leader")], ["", undefined]);
});

Deno.test("a server that stops serving between two queries does not count as healthy", async () => {
  const asks = await recorded("follower");
  const sight = (conf: Asks[string]) => readZooKeeper({ ...asks, conf }, options, nodes).view;
  for (
    const conf of [
      { code: 0, out: "This ZooKeeper instance is not currently serving requests\n", err: "" },
      { code: 1, out: "", err: "cat: -: Connection reset by peer\n" },
      { code: "timedOut", out: "", err: "" },
    ] as const
  ) {
    assert.equal(sight(conf)?.linearizable, "unknown");
    assert.match(sight(conf)?.trouble ?? "", /stopped serving while it was asked/);
  }
});

Deno.test("a restart does not rely on a server that lacks the ensemble's data", () => {
  const seen = seenOf([1, 2, 3]);
  const n3 = seen.nodes["n3"];
  assert.ok(n3);
  const members = seen.members.map((m) => m.id === "3" ? { ...m, health: "unhealthy" as const } : m);
  const ids = (local: "yes" | "no") => {
    const facts = { ...n3, view: view("3", { local }) };
    return [...serving({ ...seen, members, nodes: { ...seen.nodes, n3: facts } })].toSorted();
  };
  assert.deepEqual([ids("no"), ids("yes")], [["1", "2"], ["1", "2", "3"]]);
});

Deno.test("where votes are weighed, a server is restarted only if the others hold the real quorum", () => {
  const three = setting(seenOf([1, 2, 3]), "n1", { "group.1": "1:2:3", "weight.1": "3" });
  const restart = (id: number) => given(three, id, { tickTime: "3000" });
  assert.equal(why(restart(1), three), "S6: unsupported what=weights node=n1");
  assert.equal(why(restart(2), three), undefined);
});

Deno.test("groups in zoo.cfg must be removed before a recovery or a join", () => {
  const three = seenOf([1, 2, 3]);
  const lost: Observation = { ...three, state: "lost", members: [] };
  const begun = { node: node("n1"), others: [node("n2")], former: [], token: "t", decided: false } as const;
  const recover: Change = { case: "recover", memberId: "1", ...begun };
  assert.equal(why(recover, lost), undefined);
  assert.equal(
    why(recover, setting(lost, "n2", { "group.1": "1:2:3" })),
    "S22: unsupported what=weights node=n2",
  );
  assert.equal(
    why(add("n4"), setting(three, "n4", { "weight.4": "2" })),
    "S22: unsupported what=weights node=n4",
  );
});

Deno.test("if a join and a wiped member's repair block each other, the advice is to withdraw the join", () => {
  const three = unwell(seenOf([1, 2, 3]), "1");
  const joins: Member = { ...memberOf(three, 3), id: "4", node: "n4", role: "learner", leader: false };
  const down = (state: "empty" | "present") => {
    const seen = { ...three, members: [...three.members, joins] };
    return withNode(seen, "n1", { process: "no", data: { state, identity: "none", place: undefined } });
  };
  const unblock = (seen: Observation) => zookeeperForbids(options, nodes, add("n4"), seen)?.unblock;
  const wiped = down("empty");
  const repair: Change = { case: "repairWiped", member: memberOf(wiped, 1), node: node("n1") };
  assert.equal(forbidsChange(wiped, repair)?.reason?.kind, "joinUnderWay");
  assert.equal(
    unblock(wiped),
    "remove n4 from `members:`. Once Quorate has repaired n1, add n4 to `members:`",
  );
  assert.equal(why({ case: "remove", member: joins, node: node("n4") }, wiped), undefined);
  assert.equal(unblock(down("present")), "first repair n1");
});

Deno.test("a leader whose host cannot be reached is not removed, because it cannot be made to yield", () => {
  const latched = withNodes(
    seenOf([1, 2, 3, 4]),
    (name) => ({ latch: latchOf(name, ["n1", "n2", "n3", "n4"]) }),
  );
  const removal = (id: number) => why(remove(latched, id), withNode(latched, `n${id}`, { reached: false }));
  assert.deepEqual([removal(1), removal(2)], ["S24: memberSilent member=1 node=n1", undefined]);
});

Deno.test("the restart that allows `conf` is a repair only if a server has failed (S30)", () => {
  const words = { [WORDS]: "srvr,conf" };
  const drift = { settings: { ...words, tickTime: "3000" } };
  const marked = (ensemble: Observation) => {
    const { running: _, ...details } = detailsOf(ensemble.nodes["n2"]);
    const seen = withNode(ensemble, "n2", { details });
    return withPause(drift, memberOf(seen, 2), { seen, nodes, options });
  };
  const four = seenOf([1, 2, 3, 4]);
  assert.deepEqual(marked(four), drift);
  assert.deepEqual(marked(unwell(four, "3")), { settings: words, repairs: true });
});
