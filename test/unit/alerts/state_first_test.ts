/** Each alert, and the headline of the status page, begins with the state of the service. */
import assert from "node:assert/strict";
import { joined, messageOf } from "../../../src/alerts/message.ts";
import { add, type RunSummary } from "../../../src/alerts/run_summary.ts";
import { observedEvent } from "../../../src/engine/view/observed_event.ts";
import { pageHeadline } from "../../../src/features/status/headline.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import type { Member } from "../../../src/model/facts/member.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import { stateAtCheck } from "../../../src/model/problems/service_state.ts";
import { serviceStateText } from "../../../src/report/state_text.ts";
import { assessed } from "../report/assessed.ts";
import { events, facts, host, observation, runs, target } from "../report/samples.ts";

function withThird(member: Partial<Member>, node: Partial<NodeFacts>): Observation {
  const { members, nodes } = observation();
  return observation({
    members: members.map((one) => one.node === "n3" ? { ...one, health: "unhealthy", ...member } : one),
    nodes: { ...nodes, n3: facts("n3", node) },
    quorum: quorumOf(3, 2),
  });
}

const deadHost = withThird({}, { reached: false, process: "unknown" });
const stateOf = (seen: Observation) => stateAtCheck(observedEvent(seen, "wait", 0));

const faults = [
  { fault: "n3 is down", seen: deadHost },
  { fault: "n3 is unhealthy", seen: withThird({}, { process: "yes" }) },
  { fault: "n3 is in maintenance", seen: withThird({ maintenance: true }, { process: "no" }) },
  {
    fault: "n3 cannot be reached",
    seen: withThird({ health: "unknown" }, { reached: false, process: "unknown" }),
  },
];

for (const { fault, seen } of faults) {
  Deno.test(`serviceStateText() says that ${fault}, and what the cluster tolerates`, () => {
    assert.equal(
      serviceStateText(stateOf(seen)),
      `serving, with 2 of 3 voters healthy: ${fault}. It tolerates no failure.`,
    );
  });
}

Deno.test("serviceStateText() names only the stopped members of a lost quorum", () => {
  const lost = observation({
    state: "lost",
    quorum: quorumOf(3, 0),
    members: observation().members.map((one) => ({ ...one, health: "unhealthy" })),
    nodes: {
      n1: facts("n1", { process: "yes" }),
      n2: facts("n2", { process: "no" }),
      n3: facts("n3", { process: "no" }),
    },
  });
  assert.equal(
    serviceStateText(stateOf(lost)),
    "not serving, because the quorum is lost: n2 and n3 are down.",
  );
});

function alertOf(service: string, happenings: readonly Happening[]) {
  const summary = events(service, happenings).reduce<RunSummary | undefined>(add, undefined);
  assert.ok(summary !== undefined);
  return messageOf("failure", summary, { host: "mg", fingerprint: "f" });
}

const failedLeaving = (seen: Observation): readonly Happening[] =>
  runs.failed.map((one) => one.event === "runEnded" ? { ...one, leaves: stateOf(seen) } : one);

Deno.test("the alert for a failed change begins with the state after that change", () => {
  assert.match(
    alertOf("db", failedLeaving(deadHost)).text,
    /^db: serving, with 2 of 3 voters healthy: n3 is down\. It tolerates no failure\. Add n4 failed /,
  );
});

Deno.test("the alert for a failed change does not pass an earlier check for the present state", () => {
  assert.match(
    alertOf("db", runs.failed).text,
    /^db: state not checked since the last step\. Before it: serving/,
  );
});

Deno.test("one alert about several services has the state of each", () => {
  const healthy = failedLeaving(observation());
  assert.match(
    joined([alertOf("a", healthy), alertOf("b", failedLeaving(deadHost)), alertOf("c", healthy)]).text,
    /^a, c: serving, with 3 of 3 [^:]* b: serving, with 2 of 3 voters healthy: n3 is down\. [^:]* Add n4 failed /,
  );
});

const pending = (service: string, seen: Observation) =>
  assessed({
    plugin: "etcd",
    target,
    seen: { ...seen, service },
    verdict: { kind: "change", change: { case: "add", node: host("n4") } },
  });

Deno.test("pageHeadline() names a dead member, although a change is pending", () => {
  assert.deepEqual(pageHeadline([pending("a", observation()), pending("b", deadHost)]), [
    ["yellow", "b: serving, with 2 of 3 voters healthy: n3 is down. It tolerates no failure."],
  ]);
});

Deno.test("pageHeadline() sums up healthy services", () => {
  assert.deepEqual(pageHeadline([pending("a", observation()), pending("b", observation())]), [
    ["green", "All 2 services are serving, with all voters healthy."],
  ]);
});
