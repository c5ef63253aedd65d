/** A joining server gets the settings that its peers run with, and logs its transactions while it is an observer. */
import assert from "node:assert/strict";
import { keysToJoin } from "../../../plugins/zookeeper/configure_steps.ts";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import type { ZooKeeperOptions } from "../../../plugins/zookeeper/options.ts";
import { zookeeperDrift } from "../../../plugins/zookeeper/settings/drift.ts";
import { givenBy, runningSettings } from "../../../plugins/zookeeper/settings/given.ts";
import { zookeeperSettingsTest } from "../../../plugins/zookeeper/settings/inspection.ts";
import { zookeeperSettings } from "../../../plugins/zookeeper/settings/table.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import type { Settings } from "../../../src/model/settings/settings.ts";
import { recount } from "../../../src/playbook/projection.ts";
import { joinsUnlikePeers } from "../../../src/rules/membership/s12_joiner_settings.ts";
import { input } from "../core_samples.ts";
import { add, commandsOf, memberOf, node, seenOf, stepsOf, target, unwell, withNode } from "./lists.ts";
import { nodes, options as dynamic } from "./options.ts";

const TIMING = { tickTime: "2000", initLimit: "10", syncLimit: "5" };
const MEMBER = { dataDir: dynamic.dataDir, ...TIMING };

const runningWith = (seen: Observation, name: string, more: Settings): Observation =>
  withNode(seen, name, { settings: MEMBER, running: givenBy(dynamic.unit, { ...MEMBER, ...more }) });

/** Voters that run with these settings, and a host n4 with an empty unit and no zoo.cfg. */
function ensembleWith(settings: Settings, ids = [1, 2, 3]): Observation {
  const seen = ids.reduce((all, id) => runningWith(all, `n${id}`, settings), seenOf(ids));
  return withUnit(seen, "loaded");
}

/** Two of three voters run with these settings. */
const withStoppedThird = (settings: Settings): Observation =>
  ["n1", "n2"].reduce((all, name) => runningWith(all, name, settings), unwell(seenOf([1, 2, 3]), "3"));

function withUnit(seen: Observation, load: NodeFacts["unit"]["load"], unitSettings: Settings = {}) {
  const { unit } = seen.nodes.n4 ?? assert.fail();
  return withNode(seen, "n4", {
    unit: { ...unit, load },
    settings: {},
    details: { noConfig: true, unitSettings },
  });
}

function written(seen: Observation, more: Partial<ZooKeeperOptions> = {}, name = "n4"): Settings {
  const { own, defaults } = keysToJoin(node(name), { seen, nodes, options: { ...dynamic, ...more } });
  return { ...defaults, ...own };
}

function refusal(seen: Observation): string | undefined {
  const judge = zookeeper.bind({ name: "kv", options: dynamic, nodes });
  return joinsUnlikePeers(input(target, seen, { judge }), add("n4"))?.evidence;
}

Deno.test("a joiner logs as an observer, and is not restarted for that later", () => {
  const settings = { syncEnabled: "false", "observer.syncEnabled": "false" };
  const seen = ensembleWith(settings);
  const keys = written(seen, { settings });
  assert.equal(keys["observer.syncEnabled"], "true");
  assert.equal(keys.syncEnabled, "false");
  assert.deepEqual(zookeeperDrift({ ...dynamic, settings }, { settings: keys }, seen).settings, {});
  assert.equal(written(ensembleWith({}))["observer.syncEnabled"], "true", "a unit may have the flag");
});

Deno.test("a running observer is restarted before its promotion only if it may lack a log", () => {
  const stepsWith = (settings: Settings, more: Partial<NodeFacts> = {}) => {
    const four = withNode(runningWith(seenOf([1, 2, 3, 4]), "n4", settings), "n4", more);
    const members = four.members.map((m) => m.id === "4" ? { ...m, role: "learner" as const } : m);
    const ids = stepsOf(add("n4"), recount({ ...four, members }), dynamic).map(({ id }) => id);
    return ids.filter((id) => /^(observer-log|restart|promote):/.test(id));
  };
  const restarted = ["observer-log:n4", "restart:n4", "promote:n4"];
  assert.deepEqual(stepsWith({ syncEnabled: "false" }), restarted);
  assert.deepEqual(stepsWith({ "observer.syncEnabled": "no" }), restarted);
  assert.deepEqual(
    stepsWith({ "observer.syncEnabled": "true" }, { details: { restartDue: true } }),
    restarted,
  );
  assert.deepEqual(stepsWith({}, { hasUnreadSettings: true }), restarted);
  assert.deepEqual(stepsWith({ syncEnabled: "false", "observer.syncEnabled": "true" }), ["promote:n4"]);
  assert.deepEqual(stepsWith({}), ["promote:n4"]);
});

Deno.test("a joiner does not get the long pauses of an observer", () => {
  const keys = written(withUnit(ensembleWith({}), "loaded", { "observer.election.DelayMs": "600000" }), {
    settings: { "observer.reconnectDelayMs": "60000" },
  });
  assert.deepEqual([keys["observer.election.DelayMs"], keys["observer.reconnectDelayMs"]], ["200", "0"]);
});

Deno.test("a joiner uses observerMasterPort only if a follower has opened it", () => {
  const settings = { observerMasterPort: "2191" };
  assert.equal(written(ensembleWith(settings), { settings }).observerMasterPort, "2191");
  assert.equal(written(ensembleWith(settings, [1]), { settings }).observerMasterPort, "0");
});

Deno.test("a joiner keeps znodes with a TTL if any server has the flag, and never gets it turned off", () => {
  const ttl = { extendedTypesEnabled: "TRUE" };
  for (const membership of ["dynamic", "static"]) {
    for (
      const seen of [
        ensembleWith(ttl),
        runningWith(ensembleWith({}), "n2", ttl),
        withUnit(ensembleWith({}), "loaded", ttl),
      ]
    ) {
      assert.equal(written(seen, { membership }).extendedTypesEnabled, "true");
      assert.equal(refusal(seen), undefined);
    }
  }
  assert.equal(written(ensembleWith({})).extendedTypesEnabled, undefined);
});

Deno.test("a joiner gets its peers' values in place of its own, and nothing that belongs to them", () => {
  const peers = { tickTime: "6000", skipACL: "no", "ssl.keyStore.location": "/n1.pem", snapCount: "7" };
  const seen = withUnit(ensembleWith(peers), "loaded", { skipACL: "yes" });
  const { tickTime, skipACL, ...others } = written(seen);
  assert.deepEqual([tickTime, skipACL], ["6000", "no"]);
  assert.ok(!("ssl.keyStore.location" in others) && !("snapCount" in others));
});

Deno.test("a new server gets a key in zoo.cfg although its unit seems to have the flag", () => {
  const settings = { emulate353TTLNodes: "true" };
  const seen = withUnit(ensembleWith(settings), "loaded", settings);
  assert.equal(written(seen, { membership: "static" }).emulate353TTLNodes, "true");
});

Deno.test("a joiner gets the providers of all its peers, under whichever key each has them", () => {
  const sasl = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider";
  const seen = [1, 2, 3].reduce(
    (all, id) => runningWith(all, `n${id}`, { [`authProvider.${id}`]: sasl }),
    ensembleWith({}),
  );
  const providers = (from: Observation, settings: Settings = {}) =>
    Object.entries(written(from, { settings })).filter(([key]) => key.startsWith("authProvider."))
      .map(([, provider]) => provider).sort();
  assert.deepEqual([providers(seen), refusal(seen)], [[sasl], undefined]);
  assert.deepEqual(providers(seen, { "authProvider.sasl": sasl }), [sasl]);
  assert.deepEqual(providers(seen, { "authProvider.1": "Own" }), ["Own", sasl]);
  assert.deepEqual(providers(runningWith(seen, "n2", {})), []);
  assert.deepEqual(providers(ensembleWith({ "authProvider.a/b": sasl, "authProvider.1": "a/b" })), []);
});

Deno.test("a joiner gets the TLS options and the fips-mode of its peers, unless the config has others", () => {
  const peers = { "ssl.quorum.enabledProtocols": "TLSv1.3", "ssl.quorum.crl": "true", "fips-mode": "false" };
  const seen = ensembleWith(peers);
  assert.partialDeepStrictEqual(written(seen), peers);
  assert.equal(written(seen, { settings: { "ssl.quorum.crl": "false" } })["ssl.quorum.crl"], "false");
  const mixed = runningWith(seen, "n2", {});
  assert.deepEqual([written(mixed)["ssl.quorum.crl"], refusal(mixed)], [undefined, undefined]);
});

Deno.test("the default of maxSessionTimeout counts as 20 ticks if the peers disagree", () => {
  const chosen = (maxSessionTimeout: string) =>
    written(runningWith(ensembleWith({}), "n2", { maxSessionTimeout })).maxSessionTimeout;
  assert.deepEqual([chosen("10000"), chosen("60000")], [undefined, "60000"]);
});

Deno.test("a joiner gets the built-in tickTime if its peers have none", () => {
  assert.equal(written(ensembleWith({ tickTime: "" })).tickTime, "3000");
});

Deno.test("peers that disagree refuse a join only if no value is safe", () => {
  const slow = runningWith(ensembleWith({}), "n2", { initLimit: "100", forceSync: "no" });
  assert.equal(refusal(slow), undefined);
  assert.equal(written(slow).initLimit, "100");
  assert.notEqual(written(slow).forceSync, "no");
  assert.match(refusal(runningWith(slow, "n3", { skipACL: "yes" })) ?? "", /disagree on skipACL/);
});

Deno.test("jute.maxbuffer goes into a unit that Quorate writes, and refuses an existing unit without it", () => {
  const seen = ensembleWith({ "-Djute.maxbuffer": "0x400000" });
  const unit = commandsOf(
    add("n4"),
    withUnit(seen, "not-found"),
    { ...dynamic, jvm: "-Djute.maxbuffer=1" },
    "unit:n4",
  );
  assert.deepEqual(unit.match(/-Djute\S+/g), ["-Djute.maxbuffer=0x400000"]);
  assert.equal(refusal(withUnit(seen, "not-found")), undefined);
  assert.match(refusal(seen) ?? "", /-Djute.maxbuffer is not set in zookeeper.service on n4/);
  for (const value of ["4194304", "020000000", "${LIMIT}"]) {
    assert.equal(refusal(withUnit(seen, "loaded", { "-Djute.maxbuffer": value })), undefined);
  }
});

Deno.test("a value that zoo.cfg cannot take from Quorate is refused by its name", () => {
  const seen = ensembleWith({ "security.auth_to_local": "RULE:[2:$1] DEFAULT" });
  assert.match(refusal(seen) ?? "", /security.auth_to_local is not set in \S+zoo.cfg on n4/);
});

Deno.test("the test start of a static server has the settings of its real start", () => {
  const seen = unwell(ensembleWith({ tickTime: "6000", enforceQuota: "true" }), "3");
  const change = {
    case: "replace",
    member: memberOf(seen, 3),
    oldNode: node("n3"),
    node: node("n4"),
    dead: true,
  } as const;
  const command = commandsOf(change, seen, undefined, "try:n4");
  assert.match(command, /enforceQuota=true.* tickTime=6000/);
  assert.match(command, /^zk_added='enforceQuota, tickTime' /);
});

Deno.test("a wiped server with its own zoo.cfg gets no setting of its peers if the config leaves members alone", () => {
  const wiped = withNode(withStoppedThird({ emulate353TTLNodes: "true" }), "n3", {
    settings: MEMBER,
    details: { listed: "3" },
  });
  assert.equal(written(wiped, {}, "n3").emulate353TTLNodes, "true");
  assert.equal(written(wiped, { configureMembers: false }, "n3").emulate353TTLNodes, undefined);
});

Deno.test("a wiped server keeps the timeouts in its own zoo.cfg", () => {
  const wiped = withNode(withStoppedThird({}), "n3", {
    settings: { ...MEMBER, initLimit: "100" },
    details: { listed: "3" },
  });
  for (const seen of [wiped, runningWith(wiped, "n2", { initLimit: "20" })]) {
    const { own } = keysToJoin(node("n3"), { seen, nodes, options: dynamic });
    assert.equal(own.initLimit, undefined);
  }
});

Deno.test("zoo.cfg overrides a flag, and a flag has no effect on a key that ZooKeeper parses itself", () => {
  const answer = (out: string) => ({ code: 0, out, err: "" });
  const flags = ["forceSync=no", "tickTime=1", "multiAddress.enabled=true"].map((flag) =>
    `-Dzookeeper.${flag}\n`
  );
  const asks = {
    used: answer(""),
    config: answer("dataDir=/data\nforceSync yes\njute.maxbuffer=1\n"),
    properties: answer(flags.join("")),
  };
  assert.deepEqual(runningSettings(asks, dynamic), {
    ...givenBy(dynamic.unit, { "-Dzookeeper.tickTime": "1", "multiAddress.enabled": "true" }),
    ...givenBy(dynamic.config, {
      dataDir: "/data",
      forceSync: "yes",
      "jute.maxbuffer": "1",
    }),
  });
  assert.equal(runningSettings({ ...asks, properties: { ...answer(""), code: 1 } }, dynamic), undefined);
});

Deno.test("numbers in system properties can be octal, and those that ZooKeeper parses itself cannot", () => {
  assert.ok(zookeeperSettings.isSame("initLimit", "010", "10"));
  assert.ok(zookeeperSettings.isSame("-Djute.maxbuffer", "010", "8"));
  assert.ok(zookeeperSettings.isSame("-Djute.maxbuffer", "#FFFFF", undefined));
  for (const invalid of ["4M", "09", "4294967296"]) {
    assert.ok(zookeeperSettings.isSame("-Djute.maxbuffer", invalid, undefined), invalid);
  }
  assert.ok(zookeeperSettings.isSame("forceSync", "No", "yes"));
});

Deno.test("fips-mode may be set on a release that does not read it yet", () => {
  const settings = { "fips-mode": "false", noSuchKey: "1" };
  const asks = { keys: { code: 0, out: "snapCount\n", err: "" } };
  const result = zookeeperSettingsTest(dynamic).read(asks, settings);
  assert.deepEqual("ignored" in result && result.ignored, ["noSuchKey"]);
});
