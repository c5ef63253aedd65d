/** What Quorate does about controllers that can add themselves to the voters. */
import assert from "node:assert/strict";
import type { Change, NodeFacts, Observation } from "quorate";
import { autoJoinNotices } from "../../../plugins/kafka-kraft/auto_join/setting.ts";
import { afterStarts } from "../../../src/plan/forecast.ts";
import { AUTO_JOIN, memberOf, N3, n3, n4, quorumOf, serviceWith, withFacts } from "./quorum.ts";

const RUNS_WITH_IT: Partial<NodeFacts> = { details: { runsWithAutoJoin: true } };
const IN_FILE = { "process.roles": "controller", [AUTO_JOIN]: "true" };
const service = serviceWith({ ids: { n4: "3003" } });

const silentN3 = withFacts(quorumOf(), { n3: { reached: false } });
const replaceN3: Change = { case: "replace", member: memberOf(silentN3, "n3"), node: n4, dead: true };

Deno.test("the id of a silent Kafka host is refused only if another voter has auto-join", () => {
  assert.equal(service.forbids(replaceN3, silentN3), undefined);
  for (const n1 of [RUNS_WITH_IT, { settings: IN_FILE }]) {
    const seen = withFacts(silentN3, { n1 });
    assert.match(service.forbids(replaceN3, seen)?.evidence ?? "", /auto\.join\.enable is true on n1/);
    assert.deepEqual(service.forbids({ case: "add", node: n4 }, seen), service.forbids(replaceN3, seen));
    assert.equal(serviceWith({ ids: { n4: "3004" } }).forbids(replaceN3, seen), undefined);
    assert.equal(service.forbids(replaceN3, withFacts(seen, { n3: { reached: true } })), undefined);
  }
});

Deno.test("a provision command does not get the id of a silent Kafka host that may have auto-join", () => {
  const idOn = (seen: Observation) => serviceWith({}).installerIds?.toJoin(n4, seen, memberOf(seen, "n3"));
  assert.equal(idOn(silentN3), "3003");
  assert.equal(idOn(withFacts(silentN3, { n1: RUNS_WITH_IT })), undefined);
});

const SUCCESSOR = "3003:BBBBBBBBBBBBBBBBBBBBBA";
function latchOf(seen: Observation, memberId: string, known: readonly string[]): NodeFacts["latch"] {
  const roster = known.map((member) => ({ member, node: "n3", peerUrl: "n3:9093", machine: "m", disks: [] }));
  return { clusterId: seen.clusterId ?? "", memberId, dataPath: "/data", fsId: "1", voters: [], roster };
}

Deno.test("the id of a removed Kafka voter is refused while its host is listed and silent", () => {
  const members = silentN3.members.filter(({ id }) => id !== N3);
  const n1 = { ...RUNS_WITH_IT, latch: latchOf(silentN3, "3001:x", [N3]) };
  const seen = { ...withFacts(silentN3, { n1 }), members };
  assert.match(service.forbids({ case: "add", node: n4 }, seen)?.evidence ?? "", /node\.id 3003 of n3/);
  assert.equal(
    service.forbids({ case: "add", node: n4 }, withFacts(seen, { n3: { reached: true } })),
    undefined,
  );
});

Deno.test("a Kafka node is protected from a fence only if its own predecessor has taken its id", () => {
  const seen = quorumOf();
  const refusalWith = (known: readonly string[], id = "3003") =>
    serviceWith({ ids: { n4: id } }).selfJoin
      ?.displaced(n4, withFacts(seen, { n4: { latch: latchOf(seen, SUCCESSOR, known) } }))?.evidence;
  assert.match(refusalWith([SUCCESSOR, N3]) ?? "", /n4 has lost its vote to n3.*auto\.join\.enable/);
  assert.equal(refusalWith([SUCCESSOR]), undefined);
  assert.equal(refusalWith([SUCCESSOR, N3], "3004"), undefined);
});

Deno.test("a healthy controller with auto-join is restarted without it before its removal", () => {
  const outcomeOf = (facts: Partial<NodeFacts>, seen = quorumOf({ isHealthy: true })) => {
    const changed = withFacts(seen, { n3: facts });
    const change: Change = { case: "remove", member: memberOf(seen, "n3"), node: n3 };
    const needed = service.neededFirst?.(change, changed).map(({ settings }) => settings);
    return service.forbids(change, changed)?.reason ?? needed;
  };
  const refused = { kind: "unsupported", what: "autoJoin", node: "n3" };
  assert.deepEqual(outcomeOf({}), []);
  assert.deepEqual(outcomeOf(RUNS_WITH_IT), [{ [AUTO_JOIN]: "false" }]);
  assert.deepEqual(outcomeOf({ settings: IN_FILE }), [{ [AUTO_JOIN]: "false" }]);
  assert.deepEqual(outcomeOf({ details: { votingOverrides: { [AUTO_JOIN]: "true" } } }), refused);

  const three = quorumOf({ isHealthy: true });
  const two = { ...three, members: three.members.slice(1), quorum: { ...three.quorum, healthy: 2 } };
  assert.deepEqual(outcomeOf(RUNS_WITH_IT, two), refused);
});

Deno.test("a plan expects one restart to turn auto-join off", () => {
  const seen = withFacts(quorumOf({ isHealthy: true }), { n3: { ...RUNS_WITH_IT, settings: IN_FILE } });
  const onN3 = { member: memberOf(seen, "n3"), node: n3 };
  const neededIn = (state: Observation) => service.neededFirst?.({ case: "remove", ...onN3 }, state) ?? [];
  const { settings } = neededIn(seen)[0] ?? assert.fail();
  const restart: Change = { case: "repairConfig", ...onN3, settings, latchOnly: false };
  assert.deepEqual(neededIn(afterStarts(service, [n3], restart, seen, seen).seen), []);

  const withoutEdit = afterStarts(service, [n3], { ...restart, settings: {} }, seen, seen);
  assert.equal(neededIn(withoutEdit.seen).length, 1);
});

Deno.test("a refused removal asks only for a restart if the file already turns auto-join off", () => {
  const three = quorumOf({ isHealthy: true });
  const two = { ...three, members: three.members.slice(1), quorum: { ...three.quorum, healthy: 2 } };
  const change: Change = { case: "remove", member: memberOf(two, "n3"), node: n3 };
  const adviceFor = (n3: Partial<NodeFacts>) =>
    service.forbids(change, withFacts(two, { n3 }))?.unblock ?? "";
  assert.match(adviceFor(RUNS_WITH_IT), /^restart \S+ on n3/);
  assert.match(adviceFor({ settings: IN_FILE }), /enable=false/);
});

Deno.test("auto-join is turned off before the latch is written, so that a killed run is repeated", () => {
  const seen = withFacts(quorumOf({ isHealthy: true }), { n3: { settings: IN_FILE } });
  const member = memberOf(seen, "n3");
  const change: Change = { case: "repairConfig", member, node: n3, settings: {}, latchOnly: true };
  const steps = service.steps(change, { seen, desired: [n3], backup: false, joinTimeoutMs: 1 });
  assert.deepEqual(steps.map(({ id }) => id), ["no-auto-join:n3", "latch:n3"]);
});

Deno.test("a latch turns auto-join off in the file, unless another tool generates that", () => {
  const writesOf = (facts: Partial<NodeFacts>) => {
    const seen = withFacts(quorumOf({ isHealthy: true }), { n3: facts });
    const member = memberOf(seen, "n3");
    return service.writes?.(
      { case: "repairConfig", member, node: n3, settings: {}, latchOnly: true },
      n3,
      seen,
    );
  };
  assert.deepEqual(writesOf({}), {});
  assert.deepEqual(writesOf({ settings: IN_FILE }), { [AUTO_JOIN]: "false" });
  assert.deepEqual(writesOf({ settings: IN_FILE, details: { generated: { by: "Ansible" } } }), {});
});

Deno.test("auto-join at the next start is a warning, and in the process alone only a remark", () => {
  const minorOf = (...input: Parameters<typeof autoJoinNotices>) =>
    autoJoinNotices(...input).map(({ minor = false }) => minor);
  assert.deepEqual([minorOf(IN_FILE, false), minorOf({}, true), minorOf({}, false)], [[false], [true], []]);
});
