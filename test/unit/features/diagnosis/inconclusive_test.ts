/** A difference is a suspect only if it separates healthy members from unhealthy ones. */
import assert from "node:assert/strict";
import { differencesOf } from "../../../../src/features/diagnosis/differences.ts";
import type { Fact } from "../../../../src/features/diagnosis/fact.ts";
import { expiredLead, leadOf } from "../../../../src/features/diagnosis/ranking.ts";
import { type HealthyState, varyingFacts } from "../../../../src/features/diagnosis/record.ts";
import { probableCause } from "../../../../src/report/cause.ts";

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
  const differences = differencesOf({ own: state(fact), peers: [], errors: "", nowMs: 1000, ...more });
  assert.equal(differences.length, 1);
  return leadOf(differences, [], "failed")?.suspect !== undefined;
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

Deno.test("a unit setting that acts after the exit is no suspect, even if no error was read", () => {
  const suspects = ["Restart", "PrivateTmp"].filter((name) =>
    isSuspect({ topic: "unit", name, value: "no" }, { peers: two({ topic: "unit", name, value: "yes" }) })
  );
  assert.deepEqual(suspects, ["PrivateTmp"]);
});

Deno.test("a changed setting is no suspect once a healthy peer has started with it", () => {
  const healthy = state(setting("1"));
  assert.equal(isSuspect(setting("2"), { healthy, peers: two(setting("2"), 300) }), false);
  assert.equal(isSuspect(setting("2"), { healthy, peers: two(setting("2"), 100) }), true);
});

Deno.test("without a healthy peer, a difference is a suspect only if the healthy state lacked it", () => {
  const outage = { isOutage: true, peers: two(setting("1")) };
  assert.equal(isSuspect(setting("2"), outage), false);
  assert.equal(isSuspect(setting("2"), { ...outage, errors: "tick is wrong" }), false);
  assert.equal(isSuspect(setting("2"), { ...outage, healthy: state(setting("1")) }), true);
});

Deno.test("a setting that merely differs is no suspect beside an error that does not point to it", () => {
  const peers = two(setting("1"));
  assert.equal(isSuspect(setting("2"), { peers }), true);
  assert.equal(isSuspect(setting("2"), { peers, errors: "cluster ID mismatch" }), false);
  assert.equal(isSuspect(setting("2"), { peers, errors: "the tick is too short" }), true);
});

Deno.test("a value that has varied between healthy starts is no suspect, unless an operator sets it", () => {
  const afterTwoStarts = (file: string): boolean => {
    const last = state(setting("2", file));
    const varying = varyingFacts(state(setting("1", file)), last, "/srv/kv");
    return isSuspect(setting("3", file), { healthy: { ...last, varying } });
  };
  assert.equal(afterTwoStarts("/srv/kv/state.properties"), false);
  assert.equal(afterTwoStarts("/etc/kv.conf"), true);
});

Deno.test("probableCause() says that an error has expired", () => {
  const lead = expiredLead(
    [{ kind: "says", topic: "log", text: "", brief: "bad flag", score: 80 }],
    "/etc/kv.conf",
  );
  assert.equal(
    probableCause([{ node: "n1", findings: [], peers: [], gaps: [], lead }]),
    "On n1, /etc/kv.conf has changed since the service failed, so the cause may be gone.",
  );
});
