/** The settings that a joining Kafka node gets from its peers, and those that it has to bring. */
import assert from "node:assert/strict";
import type { Change, GivenSettings, NodeFacts, Observation, Settings } from "quorate";
import { brokerCorrections } from "../../../plugins/kafka-kraft/settings/joiner.ts";
import { CLUSTER_WIDE } from "../../../plugins/kafka-kraft/settings/running.ts";
import type { KafkaKraftOptions } from "../../../plugins/kafka-kraft/options.ts";
import { joinsUnlikePeers, runsUnlikePeers } from "../../../src/rules/membership/s12_joiner_settings.ts";
import { input, target } from "../core_samples.ts";
import { n4, quorumOf, serviceWith, withFacts } from "./quorum.ts";

const SESSION = "broker.session.timeout.ms";
const ADD: Change = { case: "add", node: n4 };
const service = serviceWith({ ids: { n4: "3004" } });
const DEDICATED = { "process.roles": "controller" };
const COMBINED = { "process.roles": "broker,controller" };

const given = (settings: Settings, more = {}): GivenSettings =>
  Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [name, { value, source: "file", ...more }]),
  );
const withFile = (settings: Settings, details = {}): Partial<NodeFacts> => ({
  settings: { "process.roles": settings["process.roles"] ?? "controller" },
  details: { given: given(settings), ...details },
});
const clusterOf = (peers: Partial<NodeFacts>, joiner: Partial<NodeFacts> = {}): Observation =>
  withFacts(quorumOf(), { n1: peers, n2: peers, n4: joiner });

/** What the join writes, besides the node's id, roles, addresses and directories. */
function writesIn(seen: Observation): Settings {
  const placing = service.writes?.(
    ADD,
    n4,
    withFacts(seen, { n1: { running: {} }, n2: { running: {} }, n4: { details: {} } }),
  );
  const all = Object.entries(service.writes?.(ADD, n4, seen) ?? {});
  return Object.fromEntries(all.filter(([name]) => placing?.[name] === undefined));
}

Deno.test("a new controller gets only those of its peers' values that must be equal", () => {
  const running = given({
    [SESSION]: "18000",
    "num.io.threads": "2",
    "broker.rack": "a",
    "num.partitions": "1",
  });
  assert.deepEqual(writesIn(clusterOf({ running })), { [SESSION]: "18000" });
});

Deno.test("a controller's own value is corrected, unless another tool generates its file", () => {
  const own = { "unclean.leader.election.enable": "true" };
  assert.deepEqual(writesIn(clusterOf({ running: {} }, withFile(own))), {
    "unclean.leader.election.enable": "false",
  });
  assert.deepEqual(writesIn(clusterOf({ running: {} }, withFile(own, { generated: { by: "Chef" } }))), {});
});

Deno.test("a value that is hidden, or that a config provider supplies, is not copied to a joiner", () => {
  const running = given({ [SESSION]: "${env:SESSION}", "super.users": "(secret)" });
  assert.deepEqual(writesIn(clusterOf({ running })), {});
});

Deno.test("a cluster-wide dynamic setting is not copied into a joiner's file", () => {
  const running = given({ "min.insync.replicas": "2" }, { source: CLUSTER_WIDE, isFixed: true });
  assert.deepEqual(writesIn(clusterOf({ running })), {});
});

Deno.test("a learner that has not loaded a cluster-wide setting yet may vote, unlike one with another own value", () => {
  const refusalWith = (more: object) => {
    const seen = clusterOf({ running: given({ "min.insync.replicas": "2" }, more) }, {
      ...withFile({}),
      running: {},
    });
    return runsUnlikePeers(service, n4, seen)?.evidence ?? "";
  };
  assert.equal(refusalWith({ source: CLUSTER_WIDE, isFixed: true }), "");
  assert.match(refusalWith({}), /min\.insync\.replicas is not set in the running process of n4/);
});

Deno.test("a broker gets the topic settings of combined peers, and keeps its own beside dedicated ones", () => {
  const broker = withFile({ ...COMBINED, "min.insync.replicas": "2" });
  const running = given({ [SESSION]: "18000", "remote.log.storage.system.enable": "true" });
  assert.deepEqual(writesIn(clusterOf({ running, settings: DEDICATED }, broker)), { [SESSION]: "18000" });
  const stricter = { ...running, ...given({ "min.insync.replicas": "3" }) };
  assert.deepEqual(writesIn(clusterOf({ running: stricter, settings: COMBINED }, broker)), {
    [SESSION]: "18000",
    "min.insync.replicas": "3",
  });
});

function unlikePeers(seen: Observation): string | undefined {
  const state = input(target("n1 n2 n4"), seen);
  return joinsUnlikePeers({ ...state, judge: { ...state.judge, ...service } }, ADD)?.evidence;
}

Deno.test("a safeguard that a broker's file sets is never weakened to its peers' value", () => {
  const options = { config: "file", settings: {} } as KafkaKraftOptions;
  const safeguards = [["min.insync.replicas", "2", "1"], ["allow.everyone.if.no.acl.found", "false", "true"]];
  for (const [name = "", own = "", weaker = ""] of safeguards) {
    const broker = { ...withFile({ ...COMBINED, [name]: own }), running: given({ [name]: own }) };
    const peers = { running: given({ [name]: weaker }) };
    const seen = clusterOf({ ...peers, settings: COMBINED }, broker);
    assert.deepEqual([writesIn(seen), brokerCorrections(n4, seen, options)], [{}, {}]);
    assert.ok(unlikePeers(seen)?.startsWith(`${name} is ${own} in `), name);
    assert.equal(unlikePeers(clusterOf({ ...peers, settings: DEDICATED }, broker)), undefined);
  }
});

Deno.test("where combined and dedicated voters differ, a joiner follows those of its kind", () => {
  const forTopics = { "min.insync.replicas": "2", "default.replication.factor": "3" };
  const outcomeOf = (joiner: Partial<NodeFacts>, ofBroker: Settings = forTopics) => {
    const seen = withFacts(clusterOf({ running: {}, settings: DEDICATED }, joiner), {
      n1: { running: given(ofBroker), settings: COMBINED },
    });
    return unlikePeers(seen) ?? writesIn(seen);
  };
  assert.deepEqual(outcomeOf(withFile(COMBINED)), forTopics);
  assert.deepEqual(outcomeOf(withFile({ ...COMBINED, ...forTopics })), {});
  assert.deepEqual(outcomeOf({}), {});
  assert.match(String(outcomeOf(withFile(COMBINED, { generated: { by: "Chef" } }))), /cannot change it/);
  assert.match(String(outcomeOf({}, { [SESSION]: "18000" })), /the members disagree on broker\.session/);
});

Deno.test("a running broker needs a correction if its file or its process differs from its peers", () => {
  const right = { [SESSION]: "18000" };
  const options = { config: "file", settings: {} } as KafkaKraftOptions;
  const correctionsOf = (file: Settings, running: GivenSettings) => {
    const peers = { running: given(right), settings: COMBINED };
    return brokerCorrections(
      n4,
      clusterOf(peers, { ...withFile({ ...COMBINED, ...file }), running }),
      options,
    );
  };
  assert.deepEqual(correctionsOf(right, given(right)), {});
  assert.deepEqual(correctionsOf(right, {}), right);
  assert.deepEqual(correctionsOf({}, given(right)), right);
});

Deno.test("a joiner keeps its super.users, and gets those that all voters have", () => {
  const seen = withFacts(clusterOf({}, withFile({ "super.users": "User:n4" })), {
    n1: { running: given({ "super.users": "User:CN=broker,O=a; User:n1" }) },
    n2: { running: given({ "super.users": "User:n2;User:CN=broker,O=a" }) },
  });
  assert.deepEqual(writesIn(seen), { "super.users": "User:n4;User:CN=broker,O=a" });
});

Deno.test("a node does not join without a class or a secret that all healthy voters have", () => {
  const required = {
    "authorizer.class.name": "a.A",
    "create.topic.policy.class.name": "a.B",
    "alter.config.policy.class.name": "a.C",
    "principal.builder.class": "a.D",
    "delegation.token.secret.key": "(secret)",
    "delegation.token.master.key": "(secret)",
    "zookeeper.metadata.migration.enable": "true",
  };
  const refusalIn = (seen: Observation): string => service.forbids(ADD, seen)?.evidence ?? "";
  for (const [name, value] of Object.entries(required)) {
    const peers = { running: given({ [name]: value }) };
    assert.ok(refusalIn(clusterOf(peers)).includes(`${name} on n1, n2, but not on n4`), name);
    assert.equal(refusalIn(clusterOf(peers, withFile({ [name]: value }))), "");
    assert.equal(refusalIn(withFacts(clusterOf(peers), { n2: { running: {} } })), "");
  }
  assert.equal(
    refusalIn(clusterOf({ running: given({ "zookeeper.metadata.migration.enable": "false" }) })),
    "",
  );
});

Deno.test("a new controller is refused if it has another class than all voters, also for one listener", () => {
  const refusalOf = (theirs: Settings, own: Settings) =>
    unlikePeers(clusterOf({ running: given(theirs) }, withFile(own)));
  const policy = "create.topic.policy.class.name";
  assert.match(refusalOf({ [policy]: "a.B" }, { [policy]: "a.C" }) ?? "", /is a.B on n1, n2, but a.C on n4/);
  assert.equal(refusalOf({ [policy]: "a.B" }, { [policy]: "a.B" }), undefined);
  const builder = "principal.builder.class";
  const ofListener = `listener.name.controller.${builder}`;
  assert.match(refusalOf({ [ofListener]: "a.D" }, {}) ?? "", /^listener.name.controller.* but not set on n4/);
  assert.match(
    refusalOf({ [builder]: "a.D" }, { [builder]: "a.D", [ofListener]: "a.E" }) ?? "",
    /but a.E on n4/,
  );
  assert.equal(refusalOf({ [ofListener]: "a.D" }, { [builder]: "a.D" }), undefined);
  assert.equal(refusalOf({ [`listener.name.clients.${builder}`]: "a.D" }, {}), undefined);
});

Deno.test("a new controller is refused if the voters' super.users lacks the principal of its certificate", () => {
  const refusalWith = (users: string) => {
    const running = given({ "authorizer.class.name": "a.StandardAuthorizer", "super.users": users });
    const joiner = withFile({ "authorizer.class.name": "a.StandardAuthorizer" }, { principal: "User:CN=n4" });
    return unlikePeers(clusterOf({ running, details: { principal: "User:CN=old" } }, joiner));
  };
  assert.match(
    refusalWith("User:CN=old") ?? "",
    /n4 logs in as User:CN=n4, which is not in super.users on n1, n2/,
  );
  assert.equal(refusalWith("User:CN=old; User:CN=n4"), undefined);
  assert.equal(refusalWith("${file:/etc/users:all}"), undefined);
});
