/** A change that a setting would make fail is refused before its first step, by the setting's name. */
import assert from "node:assert/strict";
import { zookeeperForbids } from "../../../plugins/zookeeper/forbids.ts";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import type { ZooKeeperOptions } from "../../../plugins/zookeeper/options.ts";
import { zookeeperForecast } from "../../../plugins/zookeeper/settings/forecast.ts";
import { givenBy } from "../../../plugins/zookeeper/settings/given.ts";
import { choose } from "../../../src/classify/choose.ts";
import { classify } from "../../../src/classify/classify.ts";
import { isChangeOf } from "../../../src/classify/input.ts";
import { findLatchesAndSettings } from "../../../src/classify/upkeep/settings_drift.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { eachOf } from "../../../src/model/problems/refusal.ts";
import type { Settings } from "../../../src/model/settings/settings.ts";
import { cluster, input, target } from "../core_samples.ts";
import * as lists from "./lists.ts";
import {
  add,
  commandsOf,
  detail,
  memberOf,
  node,
  remove,
  replace,
  seenOf,
  setting,
  withNode,
} from "./lists.ts";
import { nodes, options as dynamic } from "./options.ts";

const ensembleWith = (settings: Settings, ids = [1, 2, 3]): Observation =>
  ids.reduce((seen, id) => setting(seen, `n${id}`, { dataDir: "/data", ...settings }), seenOf(ids));
const dynamicWith = (settings: Settings, ids?: number[]): Observation =>
  ensembleWith({ reconfigEnabled: "true", standaloneEnabled: "false", ...settings }, ids);

/** The settings that the refusals of a change name. */
const named = (change: Change, seen: Observation, options: ZooKeeperOptions = dynamic): readonly string[] =>
  eachOf(zookeeperForbids(options, nodes, change, seen)).map(({ reason, evidence }) =>
    reason?.kind === "unsupported" ? reason.setting ?? evidence : evidence
  );

const towardsOne = (seen: Observation): Change => ({
  case: "remove",
  member: memberOf(seen, 3),
  node: node("n3"),
  towardsOne: true,
});

Deno.test("a removal says whether the config has only one member left", () => {
  const firstRemoval = (members: string) => {
    const verdict = classify(input(target(members), cluster(target(members), "n1 n2 n3")));
    assert.ok(verdict.kind === "change" && verdict.change.case === "remove", JSON.stringify(verdict));
    return verdict.change.towardsOne;
  };
  assert.deepEqual([firstRemoval("n1"), firstRemoval("n1 n2")], [true, undefined]);
});

/** The nodes that are restarted before a change, each with its new settings. */
const restartedFor = (change: Change, seen: Observation) =>
  zookeeper.bind({ name: "kv", options: dynamic, nodes }).neededFirst?.(change, seen)
    .map(({ member, settings }) => [member.node, settings]);

Deno.test("standaloneEnabled is turned off before the first removal on the way to one voter", () => {
  const off = { standaloneEnabled: "false" };
  for (
    const seen of [dynamicWith({ standaloneEnabled: "TRUE" }), ensembleWith({ reconfigEnabled: "true" })]
  ) {
    assert.deepEqual(named(towardsOne(seen), seen), []);
    assert.deepEqual(restartedFor(towardsOne(seen), seen), [["n1", off], ["n2", off], ["n3", off]]);
    assert.deepEqual(restartedFor(remove(seen, 3), seen), []);
  }
  assert.deepEqual(restartedFor(towardsOne(dynamicWith({})), dynamicWith({})), []);
  const interrupted = detail(dynamicWith({}), "n2", { restartDue: true });
  assert.deepEqual(restartedFor(towardsOne(interrupted), interrupted), [["n2", off]]);
});

Deno.test("standaloneEnabled forbids that removal if Quorate cannot restart the servers", () => {
  const on = { standaloneEnabled: "true" };
  const two = dynamicWith(on, [1, 2]);
  assert.deepEqual(named(remove(two, 2), two), ["standaloneEnabled"]);
  const oneDown = lists.unwell(dynamicWith(on), "3");
  assert.deepEqual(named(towardsOne(oneDown), oneDown), ["standaloneEnabled"]);
  assert.deepEqual(named(remove(oneDown, 3), oneDown), []);
  const three = dynamicWith(on);
  assert.deepEqual(named(towardsOne(three), three, { ...dynamic, configureMembers: false }), [
    "standaloneEnabled",
  ]);
});

Deno.test("leaderServes=no forbids only a single voter in a dynamic ensemble", () => {
  const seen = dynamicWith({ leaderServes: "no" });
  assert.deepEqual(named(towardsOne(seen), seen), ["leaderServes"]);
  for (const change of [add("n4"), remove(seen, 3), replace(seen, 1, "n4", false)]) {
    assert.deepEqual(named(change, seen), []);
  }
  const serving = dynamicWith({ leaderServes: "false" });
  assert.deepEqual(named(towardsOne(serving), serving), []);

  const one = dynamicWith({ leaderServes: "yes" }, [1]);
  const member = memberOf(one, 1);
  const settings = { leaderServes: "no" };
  const restart = { case: "repairConfig", member, node: node("n1"), settings, latchOnly: false } as const;
  assert.deepEqual(named(restart, one), ["leaderServes"]);
  assert.deepEqual(named(add("n2"), one, { ...dynamic, settings }), []);
});

Deno.test("leaderServes=no forbids a change of a static list, but no repair", () => {
  const seen = ensembleWith({ leaderServes: "no" });
  assert.deepEqual(named(add("n4"), seen, lists.options), ["leaderServes"]);
  assert.deepEqual(named(remove(seen, 3), seen, lists.options), ["leaderServes"]);
  const byFlag = { ...lists.options, jvm: "-Dzookeeper.leaderServes=no" };
  assert.deepEqual(named(add("n4"), ensembleWith({}), byFlag), ["leaderServes"]);

  const down = withNode(lists.unwell(seen, "3"), "n3", { process: "no" });
  for (const kind of ["repairCrashed", "repairWiped"] as const) {
    assert.deepEqual(
      named({ case: kind, member: memberOf(down, 3), node: node("n3") }, down, lists.options),
      [],
    );
  }
});

Deno.test("the advice against leaderServes=no works while one of three static servers is lost", () => {
  const seen = withNode(lists.unwell(ensembleWith({ leaderServes: "no" }), "3"), "n3", { reached: false });
  const [refusal] = eachOf(zookeeperForbids(lists.options, nodes, replace(seen, 3, "n4", true), seen));
  assert.match(refusal?.unblock ?? "", /leaderServes: "yes".*allowPause: true/);

  const options = { ...lists.options, allowPause: true, settings: { leaderServes: "yes", snapCount: "9" } };
  const judge = zookeeper.bind({ name: "kv", options, nodes });
  const desired = ["n1", "n2", "n4"].map((name) => node(name));
  const corrections = findLatchesAndSettings(input({ ...lists.target, desired }, seen, { judge }))
    .filter((finding) => isChangeOf(finding, "repairConfig") && !finding.change.latchOnly);
  const verdict = choose(input({ ...lists.target, desired }, seen, { judge }), corrections);
  assert.ok(verdict.kind === "change" && verdict.change.case === "repairConfig", Deno.inspect(verdict));
  assert.deepEqual([verdict.change.settings, verdict.change.mayStop], [{ leaderServes: "yes" }, true]);
});

Deno.test("a server that is to leave also gets the setting that ends a refusal", () => {
  const seen = dynamicWith({ leaderServes: "no" });
  const isShared = (settings: Settings) =>
    zookeeper.bind({ name: "kv", options: { ...dynamic, settings }, nodes })
      .drift(seen.nodes.n3!, node("n3"), memberOf(seen, 3), seen).shared;
  assert.equal(isShared({ leaderServes: "yes" }), true);
  assert.equal(isShared({ "DigestAuthenticationProvider.enabled": "true" }), true);
  assert.equal(isShared({ leaderServes: "no", tickTime: "500" }), undefined);
});

Deno.test("a recovery starts its only server with leaderServes=yes", () => {
  const recover = {
    case: "recover",
    node: node("n1"),
    memberId: "1",
    token: "name",
    others: [],
    former: [],
    decided: false,
  } as const;
  assert.match(commandsOf(recover, dynamicWith({ leaderServes: "no" }), dynamic), /leaderServes=yes/);
  assert.doesNotMatch(commandsOf(recover, dynamicWith({}), dynamic), /leaderServes/);
});

Deno.test("DigestAuthenticationProvider.enabled=false forbids a change of members only with a digest login", () => {
  const key = "DigestAuthenticationProvider.enabled";
  const seen = dynamicWith({ [key]: "false" });
  assert.deepEqual(named(add("n4"), seen), []);
  assert.deepEqual(named(add("n4"), detail(seen, "n2", { logsInByDigest: true })), [key]);
  assert.deepEqual(named(add("n4"), detail(dynamicWith({}), "n2", { logsInByDigest: true })), []);
});

const SASL = { "quorum.auth.enableSasl": "true", "quorum.auth.learnerRequireSasl": "true" };
const withPasswords = (settings: Settings): Observation =>
  detail(dynamicWith({ ...SASL, ...settings }), "n1", { hasPeerPassword: true });

Deno.test("fips-mode forbids an upgrade only to a release that rejects the servers' passwords", () => {
  const upgrade = (seen: Observation, to: string) =>
    named({ case: "upgrade", member: memberOf(seen, 2), node: node("n2"), from: "3.8.0", to }, seen);
  assert.deepEqual(upgrade(withPasswords({}), "3.9.4"), ["fips-mode"]);
  assert.deepEqual(upgrade(withPasswords({ "fips-mode": "true" }), "3.8.5"), ["fips-mode"]);
  assert.deepEqual(upgrade(setting(withPasswords({}), "n2", { "fips-mode": "false" }), "3.9.6"), [
    "fips-mode",
  ]);
  for (const release of ["3.8.6", "3.9.3"]) assert.deepEqual(upgrade(withPasswords({}), release), []);
  assert.deepEqual(upgrade(withPasswords({ "fips-mode": "false" }), "3.9.6"), []);
  assert.deepEqual(upgrade(dynamicWith(SASL), "3.9.6"), [], "Kerberos works in FIPS mode");
});

Deno.test("fips-mode forbids the join of such a release, unless the new server gets false", () => {
  const seen = withNode(withPasswords({}), "n4", { installed: "3.9.6" });
  assert.deepEqual(named(add("n4"), seen, { ...dynamic, settings: SASL }), ["fips-mode"]);
  assert.deepEqual(named(add("n4"), seen, { ...dynamic, settings: { ...SASL, "fips-mode": "false" } }), []);
  const running = givenBy(dynamic.unit, { ...SASL, "fips-mode": "false" });
  const byFlag = ["n1", "n2", "n3"].reduce((all, name) => withNode(all, name, { running }), seen);
  assert.deepEqual(named(add("n4"), byFlag, { ...dynamic, settings: SASL }), []);
});

Deno.test("a plan knows the list of a leader that it restarts with leaderServes=yes", () => {
  const seen = detail(seenOf([1, 2, 3]), "n1", {
    takesNoClients: true,
    running: undefined,
    servers: undefined,
  });
  const settings = { leaderServes: "yes" };
  const change = {
    case: "repairConfig",
    member: memberOf(seen, 1),
    node: node("n1"),
    settings,
    latchOnly: false,
  } as const;
  const start = { node: node("n1"), facts: seen.nodes.n1!, change, before: seen, after: seen };
  assert.partialDeepStrictEqual(zookeeperForecast(lists.options, start).details, {
    running: lists.list(1, 2, 3),
  });
});

Deno.test("a server of 3.9 does not get a unified client port without a key store", () => {
  const settings = {
    serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
    "client.portUnification": "true",
  };
  const keyStore = { "ssl.keyStore.location": "/etc/own.pem" };
  const refusedOn = (installed: string, own: Settings = {}) => {
    const seen = withNode(dynamicWith({ ...settings, ...keyStore }), "n4", { installed, settings: own });
    return named(add("n4"), seen, { ...dynamic, settings });
  };
  assert.deepEqual(refusedOn("3.9.3"), ["client.portUnification"]);
  assert.deepEqual(refusedOn("3.9.3", keyStore), []);
  assert.deepEqual(refusedOn("3.8.4"), []);
});
