/** A difference is a suspect only if an error refers to it, and it separates healthy members from unhealthy ones. */
import assert from "node:assert/strict";
import { differencesOf } from "../../../../src/features/diagnosis/differences.ts";
import type { Fact } from "../../../../src/features/diagnosis/fact.ts";
import { expiredLead, leadOf } from "../../../../src/features/diagnosis/ranking.ts";
import type { HealthyState } from "../../../../src/features/diagnosis/record.ts";
import { memberStates } from "../../../../src/report/member_states.ts";

const state = (fact: Fact, startedMs = 100): HealthyState => ({
  node: "n1",
  ownNames: [],
  topics: [],
  facts: [fact],
  startedMs,
  atMs: startedMs,
});
const two = (fact: Fact, startedMs?: number) => [state(fact, startedMs), state(fact, startedMs)];
const setting = (value: string, source = "/etc/kv.conf"): Fact => ({
  topic: "setting",
  name: "tick",
  value,
  source,
  changedMs: 200,
});

function isSuspect(fact: Fact, more: Partial<Parameters<typeof differencesOf>[0]>): boolean {
  const { errors = "the tick is too short" } = more;
  const differences = differencesOf({ own: state(fact), peers: [], nowMs: 1000, ...more, errors });
  assert.equal(differences.length, 1);
  const says = { kind: "says", topic: "log", text: errors, brief: errors, score: 80 } as const;
  return leadOf(differences, [says], "failed")?.suspect !== undefined;
}

Deno.test("the content of a data file is a suspect only if an error names the file", () => {
  const file = (value: string): Fact => ({
    topic: "content",
    name: "/srv/kv/CURRENT",
    value,
    changedMs: 200,
    isSecret: true,
    isIndividual: true,
  });
  const peers = two(file("a"));
  assert.equal(isSuspect(file("b"), { peers }), false);
  assert.equal(isSuspect(file("b"), { peers, errors: "cannot parse /srv/kv/CURRENT" }), true);
});

Deno.test("a changed setting is no suspect once a healthy peer has started with it", () => {
  const healthy = state(setting("1"));
  assert.equal(isSuspect(setting("2"), { healthy, peers: two(setting("2"), 300) }), false);
  assert.equal(isSuspect(setting("2"), { healthy, peers: two(setting("2"), 100) }), true);
});

Deno.test("without a healthy peer, a difference is a suspect only if the healthy state lacked it", () => {
  const outage = { isOutage: true, peers: two(setting("1")) };
  assert.equal(isSuspect(setting("2"), outage), false);
  assert.equal(isSuspect(setting("2"), { ...outage, healthy: state(setting("1")) }), true);
});

Deno.test("a setting that merely differs is no suspect, unless an error points to it", () => {
  const peers = two(setting("1"));
  assert.equal(isSuspect(setting("2"), { peers, errors: "" }), false);
  assert.equal(isSuspect(setting("2"), { peers, errors: "cluster ID mismatch" }), false);
  assert.equal(isSuspect(setting("2"), { peers, errors: "the tick is too short" }), true);
});

Deno.test("memberStates() says that an error has expired", () => {
  const lead = expiredLead(
    [{ kind: "says", topic: "log", text: "", brief: "bad flag", score: 80 }],
    "/etc/kv.conf",
  );
  assert.equal(
    memberStates([{ node: "n1", findings: [], peers: [], gaps: [], lead }], []).join(),
    "On n1, /etc/kv.conf has changed since the service failed, so the cause may be gone.",
  );
});
