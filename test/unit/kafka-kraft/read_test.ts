/**
 * Tests the parsing of answers from real controllers. n2 leads. n3 has rejoined, and is stopped in the later
 * answers.
 */
import assert from "node:assert/strict";
import type { Asked, Asks, Change, HostNode, NodeFacts } from "quorate";
import { brokerListeners } from "../../../plugins/kafka-kraft/broker/broker.ts";
import { answersIn } from "../../../plugins/kafka-kraft/check/answers.ts";
import { detailsOf } from "../../../plugins/kafka-kraft/details.ts";
import type { Context } from "../../../plugins/kafka-kraft/context.ts";
import {
  joinsWithOwnList,
  keepsList,
  SERVERS,
} from "../../../plugins/kafka-kraft/settings/bootstrap_servers.ts";
import { readCheck } from "../../../src/node/parse.ts";
import { document } from "../node/document.ts";
import { observe } from "../../../src/observe/observe.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { factsOf, n1, n2, N3, n3, n4, serviceWith } from "./quorum.ts";
import { SAMPLES } from "./samples.ts";
import captured from "./asks-4.4.0.json" with { type: "json" };

const service = serviceWith({ ids: { n4: "3004" } });

const N1 = "3001:3175be2f31f0000003001A";
const N2 = "3002:3175be2f31f0000003002A";
const STRANGER = "3004:BBBBBBBBBBBBBBBBBBBBBA";
const ok = (out: string): Asked => ({ code: 0, out, err: "" });
const diskOf = (member: string, rest = "") => ok(`adb9523478d80d2f3766eA ${member}${rest}\n`);
const withLine = (asks: typeof captured.follower, line: string): Asks => ({
  ...asks,
  settings: ok(`${asks.settings.out}${line}\n`),
});
const [FETCH = "", FIRST = ""] = captured.follower.quorum.out.split("\n");
const answering = (...lines: readonly string[]): Asks => ({
  ...captured.follower,
  quorum: ok(`${lines.join("\n")}\n`),
});

function observed(asks: { readonly n1?: Asks; readonly n4?: Asks } = {}) {
  const facts = {
    n1: factsOf(n1, asks.n1 ?? captured.follower),
    n2: factsOf(n2, captured.leader),
    n3: factsOf(n3, captured.stopped),
    n4: asks.n4 === undefined ? sampleNode("n4") : factsOf(n4, asks.n4),
  };
  return observe(service, [n1, n2, n3, n4], { facts, peers: {}, at: 0 });
}

Deno.test("a follower and the leader report the same voters, and a stopped voter is unhealthy", () => {
  const { state, members, conflicts } = observed();
  assert.deepEqual([state, conflicts], ["held", []]);
  assert.deepEqual(members.map((m) => [m.id, m.node, m.health, m.leader, m.version, ...m.peerUrls]), [
    [N1, "n1", "healthy", false, "4.4.0", "10.90.186.11:9093"],
    [N2, "n2", "healthy", true, "4.4.0", "10.90.186.12:9093"],
    [N3, "n3", "unhealthy", false, undefined, "10.90.186.13:9093"],
  ]);
});

Deno.test("only a record that is committed during the check proves the quorum", () => {
  const signals = (asks: Asks) => {
    const { local, linearizable } = service.read(asks, n1).view ?? assert.fail();
    return `${local} ${linearizable}`;
  };
  assert.equal(signals(captured.besideDead), "yes yes");
  assert.equal(signals(answering(FETCH, FIRST, FIRST)), "yes no");
  assert.equal(signals(answering(FETCH, FIRST)), "yes unknown");
  assert.notEqual(signals(captured.justLost), "yes yes");
  assert.equal(signals(captured.lost), "no no");
  assert.equal(signals({ ...captured.besideDead, disk: diskOf(N3) }), "yes no");
  assert.equal(signals(answering()), "unknown unknown");
});

Deno.test("a truncated or oversized answer of Kafka is discarded", () => {
  for (const [at, key] of (["own", "first"] as const).entries()) {
    const whole = [FETCH, FIRST][at] ?? "";
    const read = (hex: string) => answersIn(ok([FETCH, FIRST].with(at, hex).join("\n")))[key];
    assert.notEqual(read(whole), undefined);
    assert.equal(read(`${whole}00`), undefined);
    for (let end = 0; end < whole.length; end++) assert.equal(read(whole.slice(0, end)), undefined);
  }
});

Deno.test("a peer is dead only if it does not fetch while the others commit", () => {
  const { members } = observed();
  const said = (asks: Asks) => Object.values(service.readPeers(asks, members));
  assert.deepEqual(said(captured.besideDead), ["yes", "yes", "no"]);
  for (const asks of [captured.lost, answering(FETCH, FIRST, FIRST), {}]) {
    assert.deepEqual(said(asks), ["unknown", "unknown", "unknown"]);
  }
});

Deno.test("a Kafka observer counts as a learner only if a mark names it, and a voter never does", () => {
  const joining = (member: string) => ok(`quorate=1\nmemberId=${member}\n`);
  const observer = { ...captured.follower, disk: diskOf(STRANGER) };
  const roles = (asks: Parameters<typeof observed>[0]) =>
    observed(asks).members.filter((m) => m.role !== "voter").map((m) => [m.id, m.node, m.role, m.caughtUp]);
  assert.deepEqual(roles({ n4: { ...observer, joining: joining(STRANGER) } }), [[
    STRANGER,
    "n4",
    "learner",
    "no",
  ]]);
  assert.deepEqual(roles({ n4: { ...observer, joining: joining(N3) } }), []);
  assert.deepEqual(roles({ n4: observer }), []);
  assert.deepEqual(roles({ n1: { ...answering(), joining: joining(N1) } }), []);
});

Deno.test("a directory without a log is blank, except that of a founder", () => {
  const asks = { ...captured.stopped, disk: diskOf(N3, " blank") };
  const { formatted: _, ...wiped } = asks;
  const intent = ok("quorate=1\n");
  const all = [captured.stopped, asks, { ...asks, intent }, { ...wiped, intent }];
  assert.deepEqual(all.map((one) => service.read(one, n3).blank), [false, true, false, true]);
});

Deno.test("each unsupported set-up of a member is named, and forbids the changes of other nodes too", () => {
  const { follower } = captured;
  const args = follower.arguments.out;
  const cases: readonly (readonly [string | undefined, Asks])[] = [
    [undefined, follower],
    [undefined, withLine(follower, "listener.security.protocol.map=CONTROLLER:PLAINTEXT,SSL:SSL")],
    [undefined, withLine(follower, "listeners = CONTROLLER\\://\\:9093\r\ncontroller.quorum.voters=")],
    ["broker", withLine(follower, "  process.roles : other")],
    ["broker", { ...follower, broker: ok("/data/orders-0\n") }],
    [undefined, withLine(follower, "controller.quorum.voters=1@a:9093")],
    [undefined, withLine(follower, "controller.quorum.auto.join.enable=TRUE")],
    ["listenerSecurity", { ...follower, quorum: { code: 1, out: "", err: "cannot authenticate: no key\n" } }],
    ["listener", withLine(follower, "listeners=CONTROLLER://:9094")],
    ["listener", withLine(follower, "advertised.listeners=CONTROLLER://localhost:9093")],
    ["listener", withLine(follower, "controller.listener.names=OTHER,CONTROLLER")],
    ["directories", withLine(follower, "metadata.log.dir=/elsewhere")],
    ["idleInterval", withLine(follower, "metadata.max.idle.interval.ms=0")],
    ["idleInterval", { ...follower, arguments: ok(`${args}--override\0metadata.max.idle.interval.ms=0\0`) }],
    [undefined, { ...follower, arguments: ok(`${args}--override\0metadata.max.idle.interval.ms=200\0`) }],
    [undefined, {
      ...follower,
      arguments: ok(`${args}--override\0controller.quorum.auto.join.enable=true\0`),
    }],
    ["commandLine", { ...follower, arguments: ok(`${args}--override\0process.roles=broker\0`) }],
    ["commandLine", { ...follower, arguments: ok(args.replace("controller.prop", "server.prop")) }],
    ["unreadable", withLine(follower, "process.roles=controller,\\")],
    ["unreadable", { ...follower, settings: { code: 2, out: "", err: "Permission denied" } }],
  ];
  for (const [at, [what, asks]] of cases.entries()) {
    const seen = observed({ n1: asks });
    assert.equal(detailsOf(seen.nodes.n1).unsupported?.what, what, `case ${at}`);
    assert.equal(service.forbids({ case: "add", node: n4 }, seen)?.rule, what && "S22", `case ${at}`);
  }
});

Deno.test("a broker is never fenced, and one outside the quorum blocks no repair", () => {
  const broker = { ...captured.stopped, settings: ok("process.roles=broker\n") };
  const seen = observed({ n4: { ...broker, disk: { code: 1, out: "", err: "" } } });
  const member = seen.members[2] ?? assert.fail();
  assert.equal(service.forbids({ case: "repairCrashed", member, node: n3 }, seen), undefined);
  const retire: Change = { case: "retire", node: n4, staleId: STRANGER };
  const steps = service.steps(retire, { seen, desired: [], backup: false, joinTimeoutMs: 1 });
  assert.deepEqual(steps.map(({ action }) => action.do), ["refuse"]);
});

Deno.test("a node joins only with a node id that nobody else has", () => {
  const seen = observed();
  const add: Change = { case: "add", node: n4 };
  assert.match(serviceWith({ ids: {} }).forbids(add, seen)?.evidence ?? "", /n4 has no node.id/);
  assert.match(serviceWith({ ids: { n4: "3002" } }).forbids(add, seen)?.evidence ?? "", /which n2 has too/);
  const nodes = { ...seen.nodes, n3: { ...sampleNode("n3"), details: { observers: [STRANGER] } } };
  assert.match(service.forbids(add, { ...seen, nodes })?.evidence ?? "", /a running broker or observer/);
  const member = seen.members[2] ?? assert.fail();
  assert.equal(service.forbids({ case: "repairWiped", member, node: n3 }, seen), undefined);
  const bootstrap: Change = { case: "bootstrap", nodes: [n1, n4], token: "" };
  assert.match(
    serviceWith({ ids: { n1: "7", n4: "7" } }).forbids(bootstrap, { ...seen, members: [] })?.evidence ?? "",
    /n4 has too/,
  );
});

Deno.test("a node does not join with the endpoint of a member that stays", () => {
  const seen = observed();
  const refusalOf = (change: Change, { address }: HostNode): string | undefined => {
    const settings = { "advertised.listeners": `CONTROLLER://${address}:9093` };
    const nodes = { ...seen.nodes, n4: { ...sampleNode("n4"), settings } };
    return service.forbids(change, { ...seen, nodes })?.evidence;
  };
  const member = seen.members[2] ?? assert.fail();
  assert.match(refusalOf({ case: "add", node: n4 }, n1) ?? "", /has the endpoint of n1/);
  assert.equal(refusalOf({ case: "add", node: n4 }, n4), undefined);
  assert.equal(refusalOf({ case: "replace", member, node: n4, dead: true }, n3), undefined);
});

Deno.test("a controller with auto-join is removed only if it stays stopped", () => {
  const seen = observed();
  const member = seen.members[2] ?? assert.fail();
  const stopped = seen.nodes.n3 ?? assert.fail();
  const settings = { ...stopped.settings, "controller.quorum.auto.join.enable": "true" };
  const refusalOf = (facts: Partial<NodeFacts>): string => {
    const nodes = { ...seen.nodes, n3: { ...stopped, settings, ...facts } };
    return service.forbids({ case: "remove", member, node: n3 }, { ...seen, nodes })?.evidence ?? "";
  };
  assert.equal(refusalOf({}), "");
  assert.match(refusalOf({ process: "yes" }), /auto-join/);
  assert.match(refusalOf({ unit: { ...stopped.unit, active: "activating" } }), /auto-join/);
  assert.match(refusalOf({ settings: { ...settings, "process.roles": "broker,controller" } }), /auto-join/);
});

Deno.test("a voter without the controller role does not block the start of another member", () => {
  const seen = observed({ n1: withLine(captured.follower, "process.roles=broker") });
  const refusalOf = (node: HostNode): string => {
    const member = seen.members.find((one) => one.node === node.name) ?? assert.fail();
    return service.forbids({ case: "repairCrashed", member, node }, seen)?.evidence ?? "";
  };
  assert.equal(refusalOf(n3), "");
  assert.match(refusalOf(n1), /n1 is a voter, but/);
});

Deno.test("a node without settings does not join beside combined nodes", () => {
  const n1 = withLine(captured.follower, "process.roles=broker,controller");
  const seen = observed({ n1 });
  assert.equal(detailsOf(seen.nodes.n1).unsupported, undefined);
  assert.match(service.forbids({ case: "add", node: n4 }, seen)?.evidence ?? "", /has no process.roles/);
});

Deno.test("a voter whose file has lost the controller's role forbids every change", () => {
  const seen = observed({ n1: withLine(captured.follower, "process.roles=broker") });
  const member = seen.members[2] ?? assert.fail();
  assert.match(
    service.forbids({ case: "remove", member, node: n3 }, seen)?.evidence ?? "",
    /n1 is a voter, but/,
  );
});

Deno.test("a voter of a static quorum is rebuilt only after a confirmation", () => {
  const seen = observed();
  const member = seen.members[2] ?? assert.fail();
  const rebuild: Change = { case: "rebuild", member, node: n3 };
  assert.equal(service.forbids(rebuild, seen), undefined);
  const nodes = { ...seen.nodes, n4: { ...sampleNode("n4"), details: { staticQuorum: true } } };
  const objection = service.forbids(rebuild, { ...seen, nodes });
  assert.equal(objection?.untilConfirmed, true);
  assert.deepEqual(objection.remedies, [{ do: "quorate", args: ["rebuild", seen.service, "n3", "--yes"] }]);

  const members = seen.members.map((m) => m.node === "n1" ? { ...m, health: "unhealthy" as const } : m);
  const candidate = service.forbids(rebuild, { ...seen, members, nodes });
  assert.match(candidate?.evidence ?? "", /n1 runs without following the leader/);
  assert.equal(candidate?.untilConfirmed, undefined);
});

// The set-up of https://github.com/Charans97/osk-ansible, after the loss of a host.
Deno.test("the successor of a lost static voter needs its id, and a confirmation that names the brokers", () => {
  const dynamic = observed();
  const [healthy, , member] = dynamic.members;
  assert.ok(healthy && member);
  const n2 = {
    ...dynamic.nodes.n2 ?? assert.fail(),
    settings: { "controller.quorum.voters": "3001@a:1,3002@b:1,3003@c:1" },
  };
  const n4Facts = { ...sampleNode("n4"), details: { staticQuorum: true } };
  const seen = { ...dynamic, nodes: { ...dynamic.nodes, n2, n4: n4Facts } };
  const change: Change = { case: "replace", member, oldNode: n3, node: n4, dead: true };
  assert.match(service.forbids(change, seen)?.evidence ?? "", /n4 needs the node\.id of n3/);
  assert.match(
    serviceWith({ ids: {} }).forbids(change, seen)?.unblock ?? "",
    /rebuild \w+ n4 --yes.*never start Kafka again.*every broker.*3003@\S+:9093/,
  );
  assert.equal(service.forbids({ ...change, node: n3 }, seen)?.isLimit, undefined);
  assert.match(
    service.forbids({ ...change, member: healthy, dead: false }, seen)?.unblock ?? "",
    /convertStaticQuorum/,
  );
});

// https://hossted.com/knowledge-base/expanding-a-kraft-kafka-cluster-by-two-brokers-without-data-loss/
Deno.test("the advice for a new voter of a static quorum on Kafka 3.9 is an upgrade, or a broker", () => {
  const seen = observed();
  const members = seen.members.map((m) => ({ ...m, version: "3.9.2" }));
  const nodes = { ...seen.nodes, n4: { ...sampleNode("n4"), details: { staticQuorum: true } } };
  assert.match(
    service.forbids({ case: "add", node: n4 }, { ...seen, members, nodes })?.unblock ?? "",
    /runs Kafka 3\.9\.2\. First upgrade.*convertStaticQuorum.*broker.*needs no vote/,
  );
});

Deno.test("a combined node with a new disk is not told to move its log", () => {
  const seen = observed({ n1: withLine(captured.follower, "process.roles=broker,controller") });
  const member = seen.members[0] ?? assert.fail();
  const facts = seen.nodes.n1 ?? assert.fail();
  const advice = (data: NodeFacts["data"]): string =>
    service.forbids({ case: "rebuild", member, node: n1 }, {
      ...seen,
      nodes: { ...seen.nodes, n1: { ...facts, data } },
    })?.unblock ?? "";
  assert.match(advice(facts.data), /move-file-aside` for \S+\/__cluster_metadata-0 there/);
  assert.match(advice({ state: "unknown", identity: "none", place: undefined }), /remove n1 from `members:`/);
});

Deno.test("partitions are asked for on the inter-broker listener first", () => {
  const listeners = "PLAINTEXT://:9092,Inner://:9094,CONTROLLER://:9093";
  const first = (more: object) =>
    brokerListeners(n1, { listeners, "controller.listener.names": "CONTROLLER", ...more })[0]?.name;
  assert.deepEqual([first({}), first({ "inter.broker.listener.name": "Inner" })], ["PLAINTEXT", "INNER"]);
});

Deno.test("a node takes over the node.id of a dead voter after that voter's removal", () => {
  const seen = observed();
  const [alive, , dead] = seen.members;
  const replacing = (member: typeof dead, id: string) =>
    serviceWith({ ids: { n4: id } }).forbids(
      { case: "replace", member: member ?? assert.fail(), node: n4, dead: member === dead },
      seen,
    );
  assert.equal(replacing(dead, "3003"), undefined);
  assert.ok(!replacing(alive, "3001")?.needsRemovalFirst);
  assert.ok(!replacing(alive, "3003")?.needsRemovalFirst);
});

Deno.test("on 3.9, a joining node lists no controller that may be cut off, until its latch", () => {
  const kept = (version: string, process: NodeFacts["process"], third = "n3") => {
    const { members, nodes, ...rest } = observed();
    const all = [n1, n2, n3, n4];
    const settings = { [SERVERS]: ["n1", "n2", third, "n4"].map((name) => `${name}:9093`).join() };
    const seen = {
      ...rest,
      members: members.map((m) => ({ ...m, version })),
      nodes: { ...nodes, n3: { ...nodes.n3, process }, n4: { ...nodes.n4, settings } },
    };
    const c = { seen, nodes: all, desired: all, options: { port: 9093 } } as unknown as Context;
    return [joinsWithOwnList(n4, c), keepsList(n4, c)];
  };
  assert.deepEqual(kept("3.9.1", "yes"), [false, false]);
  assert.deepEqual(kept("3.9.1", "unknown"), [false, false]);
  assert.deepEqual(kept("3.9.1", "no", "stranger"), [false, false]);
  assert.deepEqual(kept("3.9.1", "no"), [true, true]);
  assert.deepEqual(kept("4.4.0", "yes"), [true, true]);
});

Deno.test("broker.id stands for a missing node.id", () => {
  const read = (text: string) => service.read({ ...captured.stopped, settings: ok(text) }, n3).settings;
  assert.equal(read("broker.id=7\n")?.["node.id"], "7");
  assert.equal(read("node.id=8\nbroker.id=-1\n")?.["node.id"], "8");
});

// https://github.com/bitnami/containers/issues/80381
Deno.test("the answers of a controller that exits during the check do not make it healthy", () => {
  const healthWith = (more: Asks) => {
    const text = document({ ...captured.follower, ...more }).replace(
      '"metadata"',
      JSON.stringify(service.name),
    );
    const own = readCheck(new TextEncoder().encode(text), service, n1, { sentMs: 0, receivedMs: 0 });
    const facts = { ...observed().nodes, n1: own };
    return observe(service, [n1, n2, n3, n4], { facts, peers: {}, at: 0 }).members.find(({ id }) => id === N1)
      ?.health;
  };
  assert.deepEqual([healthWith({}), healthWith({ exited: ok("yes") })], ["healthy", "unknown"]);
});

Deno.test("a metadata.version below 3.7 is raised through a broker", () => {
  const feature = (level: string) =>
    `170211${new TextEncoder().encode("metadata.version").toHex()}${level}${level}00`;
  const advice = (level: string): string => {
    // ApiVersionsResponse v4 without requests, with the supported and the finalized feature.
    const versions = `00000001000001000000000200${feature("0021")}02${feature(level)}`;
    const quorum = ok(`${captured.leader.quorum.out}${versions}\n`);
    return service.read({ ...captured.leader, quorum }, n2).notices?.[0]?.text ?? "";
  };
  assert.match(advice("000e"), /level 14,.*--bootstrap-server BROKER:PORT upgrade/);
  assert.match(advice("000f"), /level 15,.*--bootstrap-controller 10\.90\.186\.12:9093 upgrade/);
});

Deno.test("a follower has no leader if the one that it names accepts no connection", () => {
  const leaderless = (port: string, more: Asks = {}) =>
    service.read({ ...answering(FETCH), "leader-port": ok(`${port}\n`), ...more }, n1).view?.leaderless;
  assert.deepEqual([leaderless("open"), leaderless("refused")], ["no", "yes"]);
  assert.equal(leaderless("refused", { disk: diskOf(N2) }), "no", "it names itself");
  assert.equal(leaderless("refused", { quorum: ok("") }), "unknown");
});

Deno.test("a former member that has returned is unregistered, unless a member has its node id", () => {
  const seen = observed();
  const stepsFor = (staleId: string, metadataLevel = 33): readonly string[] => {
    const nodes = { ...seen.nodes, n2: { ...seen.nodes.n2 ?? assert.fail(), details: { metadataLevel } } };
    const context = { seen: { ...seen, nodes }, desired: [], backup: false, joinTimeoutMs: 1 };
    return service.steps({ case: "retire", node: n4, staleId }, context).map(({ id }) => id);
  };
  assert.deepEqual(stepsFor(STRANGER), ["fence:n4", "unregister", "set-aside:n4"]);
  assert.deepEqual(stepsFor("3003:BBBBBBBBBBBBBBBBBBBBBA"), ["fence:n4", "set-aside:n4"]);
  // A clone has the whole id of a member.
  assert.deepEqual(stepsFor(seen.members[0]?.id ?? assert.fail()), ["fence:n4", "set-aside:n4"]);
  assert.deepEqual(stepsFor(STRANGER, 30), ["fence:n4", "set-aside:n4"]);
});

const NO_DATA: Asked = { code: 1, out: "", err: "" };
/** A host without Kafka's process or data, whose properties are unused. */
const unusedHost = (properties: string, more: Asks = {}): Asks => ({
  command: ok(""),
  disk: NO_DATA,
  settings: ok(properties),
  "unused-sample": ok(""),
  ...more,
});
const ADD: Change = { case: "add", node: n4 };

Deno.test("each of Kafka's samples is read as a file without id, roles, addresses and directories", () => {
  for (const [name, sample] of Object.entries(SAMPLES)) {
    const seen = observed({ n4: unusedHost(sample) });
    assert.equal(service.read(unusedHost(sample), n4).dataPath, undefined, name);
    assert.equal(service.forbids(ADD, seen), undefined, name);
    assert.deepEqual(service.writes?.(ADD, n4, seen), service.writes?.(ADD, n4, observed()), name);
    assert.match(serviceWith({ ids: {} }).forbids(ADD, seen)?.evidence ?? "", /n4 has no node.id/, name);
  }
});

Deno.test("a file is no sample if it was used, names another host or none, or fits the config", () => {
  const { controller } = SAMPLES;
  const fitting = controller.replace(/^(advertised|log.dirs).*\n/gm, "");
  const files = [
    unusedHost(controller, { "unused-sample": NO_DATA }),
    unusedHost(controller.replace("servers=localhost", "servers=localhost:9093,n1")),
    unusedHost(controller.replace("servers=localhost", "servers=${env:SERVERS}")),
    unusedHost(controller.replace(/^.*localhost.*\n/gm, "")),
    unusedHost(fitting),
  ];
  for (const [at, asks] of files.entries()) {
    assert.equal(service.read(asks, n4).settings?.["node.id"], "1", `case ${at}`);
  }
});

Deno.test("a sample does not become the file of a broker, and no member starts with it", () => {
  const sample = unusedHost(SAMPLES.server);
  const combined = withLine(captured.follower, "process.roles=broker,controller");
  assert.match(
    service.forbids(ADD, observed({ n1: combined, n4: sample }))?.evidence ?? "",
    /still Kafka's sample/,
  );
  const bootstrap: Change = { case: "bootstrap", nodes: [n4], token: "" };
  const refusalOfNew = (asks: Asks) => service.forbids(bootstrap, { ...observed({ n4: asks }), members: [] });
  assert.match(refusalOfNew(sample)?.evidence ?? "", /sample for a broker/);
  assert.equal(refusalOfNew(unusedHost(SAMPLES.controller)), undefined);

  const withData = observed({ n4: { ...sample, disk: diskOf(STRANGER) } });
  const restart: Change = { case: "restart", nodes: [n4] };
  assert.match(service.forbids(restart, { ...withData, state: "lost" })?.evidence ?? "", /is Kafka's sample/);
});

Deno.test("a node does not join if its command line decides who votes", () => {
  const refusalWith = (override: string): string => {
    const command = ok(`/etc/kafka/controller.properties\n--override ${override}\n`);
    const properties = `process.roles=controller\n${override}\n`;
    return service.forbids(ADD, observed({ n4: unusedHost(properties, { command }) }))?.evidence ?? "";
  };
  assert.match(refusalWith("controller.quorum.voters=3004@n4:9093"), /--override controller.quorum.voters/);
  assert.match(refusalWith("controller.quorum.voters=$VOTERS"), /--override controller.quorum.voters/);
  assert.match(refusalWith("controller.quorum.auto.join.enable=true"), /would add itself/);
  assert.equal(refusalWith("controller.quorum.voters="), "");
  assert.equal(refusalWith("controller.quorum.auto.join.enable=false"), "");
});
