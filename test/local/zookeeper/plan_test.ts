/**
 * Tests ZooKeeper's plans for a given observation: derived values such as server ids, settings drift, refusals,
 * and the order of steps.
 */
import assert from "node:assert/strict";
import type { DataFacts, NodeFacts } from "../../../src/model/facts/node.ts";
import { derive } from "../../../plugins/zookeeper/late_values.ts";
import { lateShell } from "../../../plugins/zookeeper/runbook.ts";
import { zookeeperDrift } from "../../../plugins/zookeeper/settings/drift.ts";
import { zookeeperForbids } from "../../../plugins/zookeeper/forbids.ts";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import type { ZooKeeperOptions } from "../../../plugins/zookeeper/options.ts";
import { RESTART } from "../../../plugins/zookeeper/static/server_list.ts";
import { caseNames, type Change } from "../../../src/model/runs/change.ts";
import { type Observation, stepContext, type Target } from "../../../src/model/facts/observation.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import { withFinalWait } from "../../../src/plan/final_wait.ts";
import { sampleCluster, samplesOf } from "../../../src/plan/sample.ts";
import { badOrder } from "../../../src/rules/steps/order.ts";
import { target as targetOf } from "../../unit/core_samples.ts";
import { Host, view } from "../../unit/node/host.ts";
import { run } from "./host.ts";
import {
  add as addOf,
  commandsOf,
  memberOf,
  node,
  stepsOf,
  withNode,
  withNodes,
} from "../../unit/zookeeper/lists.ts";
import { nodes, options } from "../../unit/zookeeper/options.ts";
import type { ZooKeeperDetails } from "../../../plugins/zookeeper/details.ts";

const target: Target = { ...targetOf("n1 n2 n3"), service: "kv", nodes, desired: nodes.slice(0, 3) };
/** The details of a node, and the keys of its zoo.cfg that these tests vary. */
type Found = ZooKeeperDetails & Partial<Record<typeof KEYS[number], string>>;
const KEYS = ["reconfigEnabled", "extendedTypesEnabled", "localSessionsEnabled"] as const;
const factsOf = (found: Found) => ({
  settings: Object.fromEntries(KEYS.flatMap((key) => found[key] === undefined ? [] : [[key, found[key]]])),
  details: found,
});
/** Returns an observation of servers 1 to 3, whose nodes all report `found`. */
function seenWith(found: Found, n4: Partial<NodeFacts> = {}): Observation {
  const seen = sampleCluster(target, nodes.slice(0, 3));
  const members = seen.members.map((m, index) => ({
    ...m,
    id: `${index + 1}`,
    peerUrls: [`10.90.132.1${index + 1}:2888:3888`],
  }));
  const told = (name: string, facts: NodeFacts): NodeFacts =>
    name === "n4"
      ? { ...facts, ...n4 }
      : { ...facts, ...factsOf(found), latch: "none", data: { ...facts.data, identity: "unknown" } };
  const facts = Object.entries(seen.nodes).map(([name, f]) => [name, told(name, f)] as const);
  return { ...seen, members, nodes: Object.fromEntries(facts) };
}
/** Returns the name of the unsupported feature in a refusal. */
const whatOf = (stop: Refusal | undefined): string | undefined =>
  stop?.reason?.kind === "unsupported" ? stop.reason.what : undefined;
const named = { highest: "3", listVersion: "100000000", reconfigEnabled: "true" };
const [add, n4] = [addOf("n4"), node("n4")];
const first = memberOf(seenWith(named), 1);
const ids = (change: Change, seen: Observation, o = options) => stepsOf(change, seen, o).map((s) => s.id);

Deno.test("a new server id is unused in the ensemble, on the disks and in data that was set aside", () => {
  const next = (settings: Found, spare?: Partial<NodeFacts>) =>
    derive("nextId", seenWith(settings, spare), options, nodes);
  const { clusterId = "" } = seenWith(named);
  assert.equal(next(named), "4");
  assert.equal(next({ ...named, highest: "9" }), "10");
  const aside = { path: "/d.quorate-x", at: "20260101T000000Z", clusterId, memberId: "6" };
  assert.equal(next(named, { aside: [aside] }), "7");
  assert.equal(next(named, { aside: [{ ...aside, clusterId: "other" }] }), "4");
  assert.equal(next({}), undefined, "nothing tells what was given");
  assert.equal(next({ ...named, highest: "255" }), undefined, "there are no more");
  const expiring = { ...named, extendedTypesEnabled: "True" };
  assert.equal(next({ ...expiring, highest: "253" }), "254");
  assert.equal(next({ ...expiring, highest: "254" }), undefined, "ZooKeeper does not start as 255 then");
});

Deno.test("a joining or recovered server enables TTL znodes if another server has them", () => {
  const seen = seenWith({ ...named, extendedTypesEnabled: "True" });
  const written = (options: ZooKeeperOptions, among: Observation, change = add) =>
    /'?extendedTypesEnabled=\w+/.exec(commandsOf(change, among, options))?.[0];
  assert.equal(written(options, seen), "extendedTypesEnabled=true");
  assert.equal(written(options, seenWith(named)), undefined);
  assert.equal(
    written({ ...options, settings: { extendedTypesEnabled: "false" } }, seen),
    "extendedTypesEnabled=false",
  );
  const begun = {
    node: node("n1"),
    others: nodes.slice(1, 3),
    former: [],
    token: "t",
    decided: false,
  } as const;
  assert.equal(
    written(options, seen, { case: "recover", memberId: "1", ...begun }),
    "extendedTypesEnabled=true",
  );
});

Deno.test("an id that an operator assigned is recorded before its server is latched or promoted", () => {
  const seen = seenWith(named);
  const third = memberOf(seen, 3);
  const n3 = node("n3");
  const byHand = { ...third, id: "4", name: "server.4", node: "n4", role: "learner" } as const;
  const grown = { ...seen, members: [...seen.members, byHand] };
  const latch = { case: "repairConfig", member: third, node: n3, settings: {}, latchOnly: true } as const;
  for (const change of [latch, add]) {
    assert.ok(!ids(change, seen).includes("keep-ids"), `${change.case}: /quorate knows all ids`);
    const steps = ids(change, grown);
    assert.ok(steps.includes("keep-ids"), change.case);
    assert.ok(
      !steps.slice(0, steps.indexOf("keep-ids")).some((id) => /^(start|latch)/.test(id)),
      change.case,
    );
  }
  const known = { ...grown, nodes: seenWith({ ...named, highest: "4" }).nodes };
  assert.ok(!ids(latch, known).includes("keep-ids"));
  const open = { ...grown, nodes: seenWith({ ...named, noSuperUser: true }).nodes };
  assert.ok(!ids(latch, open).includes("keep-ids"), "nobody could write it, and a latch does not need it");
});

Deno.test("a runbook assigns no id that is in the member list, whatever /quorate says", async () => {
  const shell = lateShell({ late: "derived", key: "nextId" }, seenWith(named), nodes, options);
  const next = async (name: string, ...ids: readonly number[]) => {
    await using host = new Host();
    host.write(
      "said",
      `\x01${name}\x02\n${ids.map((id) => `server.${id}=a:1:2:observer;1\n`).join("")}version=1`,
    );
    const own = `zk_session() { cat ${host.path("said")}; }`;
    return (await run(host, `${own}\n${shell}\n`)).out.trim();
  };
  assert.equal(await next("abc 3", 1, 2, 3), "4");
  assert.equal(await next("abc 3", 1, 2, 10), "11");
  assert.equal(await next("abc 12", 1, 2, 3), "13");
});

Deno.test("a reconfig uses the newest config version that was seen, without rounding", () => {
  const newer = withNode(seenWith(named), "n3", factsOf({ ...named, listVersion: "7ffffffffffffffe" }));
  const seen = withNode(newer, "n1", factsOf({ ...named, listVersion: "7fffffffffffffff" }));
  assert.equal(derive("version", seen, options, nodes), "7fffffffffffffff");
  assert.equal(derive("version", { ...seen, state: "lost" }, options, nodes), undefined);
});

Deno.test("the server list has every recorded server with its role", () => {
  const [line] = (derive("ensemble", seenWith(named), options, nodes) ?? "").split(" ");
  assert.equal(line, "server.1=10.90.132.11:2888:3888:participant;0.0.0.0:2379");
});

Deno.test("only configured settings and a pending restart count as drift", () => {
  const o = { ...options, settings: { "autopurge.purgeInterval": "24" } };
  const drift = (settings: NodeFacts["settings"], details: ZooKeeperDetails = {}) =>
    zookeeperDrift(o, { settings, details }, { members: [], nodes: {} }).settings;
  assert.deepEqual(drift({ tickTime: "2000" }), { "autopurge.purgeInterval": "24" });
  assert.deepEqual(drift({ "autopurge.purgeInterval": "24", reconfigEnabled: "true" }), {});
  assert.deepEqual(
    drift({ "autopurge.purgeInterval": "24" }, { restartDue: true }),
    { "autopurge.purgeInterval": "24" },
    "whether it is in effect is not known",
  );
  const bare = zookeeperDrift(options, { settings: {}, details: { restartDue: true } }, {
    members: [],
    nodes: {},
  });
  assert.deepEqual(bare.settings, { [RESTART]: "due" }, "nothing else of zoo.cfg is touched");
  assert.deepEqual(drift(undefined), {});
  assert.deepEqual(
    zookeeperDrift({ ...o, configureMembers: false }, { settings: {} }, { members: [], nodes: {} }).settings,
    {},
  );
});

Deno.test("members are not changed where servers run without reconfiguration, or ids are not known", () => {
  const why = (settings: Found, o = options) => whatOf(zookeeperForbids(o, nodes, add, seenWith(settings)));
  assert.equal(why(named), undefined);
  assert.equal(why({ ...named, reconfigEnabled: "false" }), "reconfigDisabled");
  assert.equal(why({ reconfigEnabled: "true", listVersion: "1" }), "idsNotWritten");
  assert.equal(why({ ...named, highest: "255" }), "allIdsGiven");
  // An interrupted bootstrap has not recorded any ids yet.
  const begun = seenWith({ listVersion: "1" });
  const remove = { case: "remove", member: first } as const;
  const inFiles = { ...options, membership: "static" } as const;
  assert.equal(whatOf(zookeeperForbids(inFiles, nodes, remove, begun)), "idsNotWritten");
  const all = seenWith({ ...named, highest: "255" });
  const advice = (o = options) => zookeeperForbids(o, nodes, add, all)?.unblock ?? "";
  assert.match(
    advice(),
    /run `addauth` .* run `set \/quorate "\S+ HIGHEST"`; the value HIGHEST is the highest id/,
  );
  assert.match(
    advice({ ...options, membership: "static" }),
    /HIGHEST is the highest id in use, followed by the rest of the old value/,
  );
  assert.equal(why(named, { ...options, settings: { "4lw.commands.whitelist": "*" } }), undefined);
  assert.equal(why(named, { ...options, settings: { a: "b c" } }), "settingNotPlain");
  const crashed = seenWith({ ...named, reconfigEnabled: "false" });
  assert.equal(
    zookeeperForbids(options, nodes, { case: "repairCrashed", member: first, node: n4 }, crashed),
    undefined,
  );
});

Deno.test("a server that is recorded at another node's address is reported, and not changed", () => {
  const seen = seenWith(named);
  const service = zookeeper.bind({ name: "kv", options, nodes });
  const verdict = (address: string) => {
    const [one, ...rest] = seen.members;
    const [node] = nodes;
    assert.ok(one && node);
    const member = { ...one, node: node.name, peerUrls: [`${address}:2888:3888`] };
    const now = { ...seen, members: [member, ...rest] };
    const facts = now.nodes[node.name];
    assert.ok(facts);
    const { settings, peerUrl } = service.drift(facts, node, member, now);
    assert.deepEqual(settings, {});
    const about = { case: "repairConfig", member, node, settings, latchOnly: false } as const;
    return peerUrl && service.forbids({ ...about, peerUrl }, now)?.reason;
  };
  const elsewhere = { kind: "unsupported", what: "otherAddress", node: "n1", member: "1" };
  assert.deepEqual(verdict("10.90.132.14"), elsewhere);
  assert.equal(verdict("10.90.132.11"), undefined);
  assert.equal(verdict("zk1.example"), undefined, "another name of its own");
});

Deno.test("a new static ensemble gets a /quorate that later changes may write", () => {
  const named = (options: ZooKeeperOptions): string => {
    const { change, seen } = samplesOf(target, "bootstrap")[0] ?? assert.fail();
    return commandsOf(change, seen, options, "name-ensemble").split(" && ").at(-1) ?? "";
  };
  const fixed = { ...options, membership: "static" } as const;
  assert.match(named(fixed), /^zk_name_static \S+ kv zookeeper\.service$/, "its unit tells");
  assert.match(named({ ...fixed, auth: "/a" }), /zookeeper\.service '?world:anyone:r,auth::rwa'?$/);
  assert.match(named(options), /^zk_name \S+ 3$/);
});

Deno.test("if local sessions are on without being configured, Quorate only starts stopped servers", () => {
  const seen = seenWith({ ...named, localSessionsEnabled: "true" });
  const stop = zookeeperForbids(options, nodes, add, seen);
  assert.deepEqual([stop?.rule, whatOf(stop)], ["S22", "localSessions"]);
  const start = { case: "repairCrashed", member: first, node: n4 } as const;
  assert.equal(zookeeperForbids(options, nodes, start, seen), undefined);
  const proving = { ...options, settings: { localSessionsEnabled: "true" } };
  assert.equal(zookeeperForbids(proving, nodes, add, seen), undefined);
});

Deno.test("members are not changed if no node has credentials for a reconfig", () => {
  const why = (o: typeof options, seen: Observation) => zookeeperForbids(o, nodes, add, seen);
  const none = seenWith({ ...named, noSuperUser: true });
  const nobody = (...names: readonly string[]) => ({
    kind: "unsupported",
    what: "noSuperUser",
    nodes: names,
  });
  assert.deepEqual(why(options, none)?.reason, nobody("n1", "n2", "n3"));
  assert.match(why(options, none)?.unblock ?? "", /and set options\.auth to its path$/);
  assert.match(
    why({ ...options, auth: "/etc/zk/super" }, none)?.evidence ?? "",
    /the file \/etc\/zk\/super \(options\.auth\) does not exist/,
  );
  assert.equal(
    zookeeperForbids(options, nodes, { case: "remove", member: first, node: n4 }, none)?.rule,
    "S22",
  );
  const lacks = withNode(seenWith(named), "n1", factsOf({ ...named, noSuperUser: true }));
  const leaves = { case: "remove", member: first, node: n4 } as const;
  assert.equal(zookeeperForbids(options, nodes, leaves, lacks), undefined, "who leaves is not asked");
  const some = withNode(none, "n1", factsOf(named));
  assert.deepEqual(why(options, some)?.reason, nobody("n2", "n3"), "it may be made through one of these");
  const fixed = zookeeperForbids({ ...options, membership: "static" }, nodes, add, none);
  assert.ok(fixed !== undefined && whatOf(fixed) !== "noSuperUser", "a static ensemble needs nobody");
});

Deno.test("no change is begun through servers that Quorate cannot log in to, or as a user without rights", () => {
  const sasl = { ...options, clientSasl: "/etc/zk/jaas.conf" };
  const why = (seen: Observation, change: Change = add) => zookeeperForbids(sasl, nodes, change, seen);
  const all = seenWith(named);
  const locked = withNode(all, "n1", factsOf({ ...named, loginError: "cannot read /etc/zk/jaas.conf" }));
  assert.equal(whatOf(why(locked)), "noLogin");
  assert.match(why(locked)?.evidence ?? "", /n1 \(cannot read \/etc\/zk\/jaas\.conf\)/);
  assert.equal(why(locked, { case: "repairCrashed", member: first, node: n4 }), undefined);
  assert.equal(
    why(locked, { case: "remove", member: first, node: n4 }),
    undefined,
    "who leaves is not asked",
  );
  const weak = why(seenWith({ ...named, noSuperUser: true }));
  assert.equal(whatOf(weak), "noSuperUser");
  assert.match(weak?.unblock ?? "", /^set superUser to the name of that user in zoo\.cfg/);
  assert.match(
    commandsOf(add, all, sasl),
    /zk_can_login && .*zk_stage /,
    "a node without the file is found before it is registered",
  );
  assert.doesNotMatch(commandsOf(add, all, options), /zk_can_login/);
});

Deno.test("the steps of every ZooKeeper case are in the order that the rules require", () => {
  for (const kind of caseNames) {
    for (const { about, seen, change } of samplesOf(target, kind)) {
      // ZooKeeper cannot transfer leadership, so its case `task` has only the wait that Quorate adds.
      const steps = withFinalWait(stepsOf(change, seen, options), {
        change,
        context: stepContext(target, seen),
      });
      assert.ok(steps.length > 0 || kind === "repairConfig", `${kind} ${about}`);
      assert.equal(badOrder(steps, seen.state === "held"), undefined, `${kind} ${about}`);
    }
  }
});

Deno.test("a wiped server is started only after the others were seen to hold the quorum without it", () => {
  const { change, seen } = samplesOf(target, "repairWiped")[0] ?? assert.fail();
  const steps = stepsOf(change, seen, options);
  const ids = steps.map((s) => s.id.split(":")[0]);
  const starts = steps.findIndex((s) => s.effect.does === "starts");
  assert.ok(ids.indexOf("must-be-empty") < ids.indexOf("must-be-served"));
  assert.equal(ids.indexOf("must-be-served"), starts - 1);
  assert.ok(steps.every((s) => s.effect.does !== "removes"), "it keeps its id");
});

Deno.test("an adopted ensemble gets its name once, with the first latch, while all servers serve", () => {
  const o = { ...options, ensemble: "abc 9" };
  const service = zookeeper.bind({ name: "kv", options: o, nodes });
  const told = seenWith({ unnamed: true, listVersion: "1", reconfigEnabled: "true" });
  /** The facts of a node whose server reports this member id. */
  const heard = (memberId: string | undefined): Partial<NodeFacts> => ({
    view: memberId === undefined ? undefined : view({ identity: { clusterId: "abc", memberId } }),
  });
  const seen = withNodes(told, (name) => heard(told.members.find((m) => m.node === name)?.id));
  const latch = {
    case: "repairConfig",
    member: first,
    node: node("n1"),
    settings: {},
    latchOnly: true,
  } as const;
  const data = { state: "present", identity: { clusterId: "abc", memberId: "1" }, place: undefined } as const;
  const steps = (among: Observation) => ids(latch, withNodes(among, () => ({ data })), o);
  assert.deepEqual(steps(seen), ["name-ensemble:n1", "latch:n1"]);
  assert.deepEqual(steps(seenWith(named)), ["latch:n1"], "it has a name");
  const own = { clusterId: "abc", memberId: "2", dataPath: "/d", fsId: "1", voters: [] };
  assert.deepEqual(steps(withNode(seen, "n2", { latch: own })), ["latch:n1"], "n2 had the first latch");

  const stop = (observation: Observation, change: Parameters<typeof service.forbids>[0] = latch) =>
    service.forbids(change, observation);
  assert.equal(stop(seen), undefined);
  assert.equal(whatOf(stop(seen, add)), "unnamed");
  assert.equal(whatOf(stop(seen, { ...latch, latchOnly: false })), "unnamed");
  for (const bad of [{ health: "unhealthy" }, { health: "unknown" }, { node: undefined }] as const) {
    const ill = { ...seen, members: seen.members.map((m, i) => i === 2 ? { ...m, ...bad } : m) };
    assert.equal(stop(ill)?.rule, "S22");
  }
  for (const says of [undefined, "7"]) {
    const away = { kind: "unsupported", what: "unnamed", nodes: ["n3"] };
    assert.deepEqual(
      stop(withNode(seen, "n3", heard(says)))?.reason,
      away,
      "others speak well of it: not enough",
    );
  }
  const stopped = (data: Pick<DataFacts, "state" | "identity">) =>
    stop(withNode(seen, "n3", { ...heard(undefined), process: "no", data: { ...data, place: undefined } }));
  assert.equal(stopped({ state: "empty", identity: "none" }), undefined);
  assert.equal(stopped({ state: "present", identity: { clusterId: "abc", memberId: "3" } }), undefined);
  assert.equal(stopped({ state: "unknown", identity: "unknown" })?.rule, "S22");
  const latched = {
    ...heard(undefined),
    process: "no",
    data: { ...data, identity: own },
    latch: own,
  } as const;
  assert.equal(
    whatOf(stop(withNode(seen, "n2", { ...latched, details: {} }))),
    "unnamed",
    "the others have lost the name",
  );
  const ifGone = (goneServers: Record<string, string>, health: "healthy" | "unhealthy", reached = false) =>
    zookeeper.bind({ name: "kv", options: { ...o, goneServers }, nodes }).forbids(latch, {
      ...withNode(seen, "n3", { ...heard(undefined), reached }),
      members: seen.members.map((m, i) => i === 2 ? { ...m, health } : m),
    });
  assert.equal(ifGone({ n3: "3" }, "unhealthy"), undefined);
  assert.match(`${ifGone({ n3: "4" }, "unhealthy")?.unblock}`, /goneServers: { n3: "3" }/);
  assert.equal(whatOf(ifGone({ n3: "3" }, "healthy")), "unnamed", "it serves");
  assert.equal(whatOf(ifGone({ n3: "3" }, "unhealthy", true)), "unnamed", "its host is back");
  const twoSilent = zookeeper.bind({ name: "kv", options: { ...o, goneServers: { n2: "2" } }, nodes })
    .forbids(latch, {
      ...withNodes(seen, (name) => ({ reached: name === "n1" })),
      members: seen.members.map((m, i) => i === 0 ? m : { ...m, health: "unhealthy" }),
    });
  assert.match(`${twoSilent?.unblock}`, /{ n2: "2", n3: "3" }/, "the advice keeps what is confirmed");
  const watched = { ...first, id: "9", node: undefined, role: "observer", health: "unknown" } as const;
  assert.equal(
    stop({ ...seen, members: [...seen.members, watched] }),
    undefined,
    "who never votes does not count",
  );
});
