/**
 * `--accept` overrides only a refusal that protects availability, and only the refusal that the operator has
 * seen.
 */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import { subjectOf } from "../../../src/model/runs/change.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { Acceptances, ruleKinds } from "../../../src/model/problems/risk.ts";
import type { Effect } from "../../../src/playbook/dsl/effect.ts";
import { forbidsChange } from "../../../src/rules/quorum/changes.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { withConfig } from "../cli/run.ts";
import { cluster, idOf, input, sick, target } from "../../unit/core_samples.ts";

const THREE = "n1 n2 n3";
const FIVE = "n1 n2 n3 n4 n5";
const SEVEN = `${FIVE} n6 n7`;
const restart = (node: string): Effect => ({ does: "restarts", node });
const withDown = (names: string, ...down: readonly string[]): Observation =>
  cluster(target(names), names, { members: Object.fromEntries(down.map((node) => [node, sick])) });

/** Returns the observation `later`, with the risk accepted that `effect` has in the observation `shown`. */
function accepting(shown: Observation, effect: Effect, later = shown): Observation {
  const risk = forbidsEffect(shown, effect)?.risk;
  assert.ok(risk);
  return { ...later, accepted: [risk] };
}

Deno.test("only rules that protect availability have risks, and all of them do", () => {
  for (const [rule, { protects, risks }] of Object.entries(ruleKinds)) {
    assert.equal(risks !== undefined, protects.includes("availability"), rule);
  }
});

Deno.test("an acceptance covers neither another node, nor another step, nor a worse state", () => {
  const shown = withDown(SEVEN, "n7");
  const seen = accepting(shown, restart("n2"));
  assert.equal(forbidsEffect(seen, restart("n2")), undefined);
  assert.equal(forbidsEffect(seen, restart("n3"))?.rule, "S7");
  assert.equal(forbidsEffect(seen, { does: "removes", member: idOf(seen, "n2") })?.rule, "S7");
  for (const worse of [withDown(SEVEN, "n6", "n7"), withDown(SEVEN, "n6"), withDown(`${FIVE} n7`, "n7")]) {
    assert.equal(forbidsEffect(accepting(shown, restart("n2"), worse), restart("n2"))?.rule, "S7");
  }
});

Deno.test("S6 may be passed for a restart, but not for a removal, a fence or an upgrade", () => {
  const seen = accepting(withDown(THREE, "n3"), restart("n2"));
  const [, member] = seen.members;
  assert.equal(forbidsEffect(seen, restart("n2")), undefined);
  const node = target(THREE).nodes[1];
  assert.ok(member && node);
  const objections = [
    forbidsEffect(seen, { does: "removes", member: member.id }),
    forbidsEffect(seen, { does: "fences", node: "n2" }),
    forbidsChange(seen, { case: "upgrade", member, node, from: "3.4.0", to: "3.5.0" }),
  ];
  for (const one of objections) assert.deepEqual([one?.rule, one?.risk], ["S6", undefined]);
});

Deno.test("an accepted objection hides no other", () => {
  const shown = withDown(FIVE, "n5");
  const { n1 } = shown.nodes;
  assert.ok(n1);
  const busy = { ...shown, nodes: { ...shown.nodes, n1: { ...n1, otherTool: "kubeadm" } } };
  assert.equal(
    forbidsEffect(accepting(shown, restart("n2"), busy), restart("n2"))?.reason?.kind,
    "unsupported",
  );
});

/**
 * Returns the rules that the operator must accept, in order, followed by the node of the change that then
 * runs.
 */
function acceptedUntilChange(first: Input): readonly string[] {
  const path: string[] = [];
  for (let i = first;;) {
    const verdict = classify(i);
    if (verdict.kind === "change") return [...path, subjectOf(verdict.change)];
    const risk = verdict.kind === "refused" ? verdict.refusals[0]?.risk : undefined;
    assert.ok(risk && path.length < 5, JSON.stringify(verdict));
    path.push(`${risk.rule} ${risk.name}`);
    i = { ...i, seen: { ...i.seen, accepted: [...i.seen.accepted ?? [], risk] } };
  }
}

Deno.test("a rolling restart skips an unhealthy member, and needs a confirmation for each stop", () => {
  const i = input(target(FIVE), withDown(FIVE, "n2"), { request: { do: "restart", sinceMs: 0 } });
  assert.deepEqual(acceptedUntilChange(i), ["S7 partialRestart", "S7 lowerMargin", "restart on n3"]);
});

Deno.test("a removal beyond the limit that stops another unit needs both confirmations", () => {
  const t = target("n1 n2", THREE);
  const seen = cluster(t, THREE);
  const { n3 } = seen.nodes;
  assert.ok(n3);
  const nodes = { ...seen.nodes, n3: { ...n3, unit: { ...n3.unit, dependents: ["patroni.service"] } } };
  const i = input(t, { ...seen, nodes }, { removals: { done: 1, votersAtStart: 4 } });
  assert.deepEqual(acceptedUntilChange(i), ["S29 stoppedDependents", "S9 quickRemoval", "n3"]);
});

Deno.test("an accepted risk permits only one stop of its node", () => {
  const accepted = new Acceptances();
  const risk = forbidsEffect(withDown(FIVE, "n5"), restart("n2"))?.risk;
  assert.ok(risk);
  accepted.add(risk);
  assert.deepEqual([accepted.spendStopOf("n3"), accepted.spendStopOf("n2"), accepted.risks], [
    false,
    true,
    [],
  ]);
});

withConfig.test("--accept takes no rule about data or identity, and watch does not have it", async ({ run }) => {
  for (
    const line of [
      "apply --accept S15",
      "apply --accept S7,S3",
      "watch --accept S7",
      "recover metadata --accept S7",
    ]
  ) {
    assert.equal((await run(...line.split(" "))).code, 64, line);
  }
  assert.match((await run("apply", "--accept", "s19")).err, /S19 can never be passed/);
});

Deno.test("an unstable service needs a confirmation for planned stops, but not for a join or a repair", () => {
  const stability = { checkedMs: 0, recent: [], added: [], unstable: { sinceMs: 0, untilMs: 900_000 } };
  const path = (desired: string, more: Partial<Input> = {}, over = {}): readonly string[] => {
    const t = target(desired, FIVE, { stabilizeMs: 5_000 });
    return acceptedUntilChange(input(t, { ...cluster(t, THREE, over), stability }, { wallMs: 0, ...more }));
  };
  assert.deepEqual(path(THREE, { request: { do: "restart", sinceMs: 0 } }), [
    "S30 instability",
    "restart on n2",
  ]);
  assert.deepEqual(path("n1 n2 n4"), ["S30 instability", "n3→n4"]);
  assert.deepEqual(path("n1 n2 n4", {}, { members: { n3: sick }, nodes: { n3: { process: "no" } } }), [
    "n3→n4",
  ]);
  assert.deepEqual(path(`${THREE} n4`), ["n4"]);
});
