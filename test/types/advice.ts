/**
 * Advice that must not compile. `deno task types` checks this file together with the executable, and fails if it accepts
 * one of the marked lines.
 */
import type { Action, Obstacle } from "../../src/classify/advice/candidate.ts";
import { decide } from "../../src/model/decision.ts";
import type { Compiled, Refusal } from "../../src/model/refusal.ts";

const advice = "reinstall the host";
const sentence = { rule: "S3", evidence: "n1 has failed", unblock: advice } as const;
const contested = { ...sentence, reason: { kind: "holdsData", node: "n1" } } as const;
const decision = decide("ask its owner", "nothing", ["it is needed", "keep it"], ["it is not", "stop it"]);

export const actions: readonly Action[] = [
  { kind: "rejoin", node: "n1" },
  // @ts-expect-error There is no such kind of action.
  { kind: "reinstall", node: "n1" },
  // @ts-expect-error An action takes no sentence in place of a refusal.
  { kind: "follow", advice },
  // @ts-expect-error An action takes no sentence beside its facts.
  { kind: "readLog", nodes: ["n1"], advice },
  // @ts-expect-error A cure needs the evidence of its failed test.
  { kind: "cure", tests: [{ unblock: advice, preconditions: [] }] },
  // @ts-expect-error A failed test needs its cure.
  { kind: "cure", tests: [{ evidence: "the port is closed" }] },
];

// @ts-expect-error An obstacle takes no sentence.
export const obstacle: Obstacle = { kind: "refused", node: "n1", advice };

/** True if the value is not a refusal. The check of the whole tree permits any refusal (test/loose_refusals.ts). */
type Rejected<Value> = Value extends Refusal ? IsLoose : true;
type IsLoose = "tests" extends keyof Compiled ? true : false;

export const rejected: readonly [
  Rejected<typeof sentence>,
  Rejected<typeof sentence & { remedies: [] }>,
  Rejected<typeof sentence & { preconditions: [] }>,
  Rejected<typeof contested>,
  Rejected<typeof contested & { loses: string }>,
] = [true, true, true, true, true];

export const accepted: readonly Refusal[] = [
  { ...sentence, remedies: [{ do: "quorate", args: ["apply"] }] },
  { ...sentence, preconditions: [{ kind: "hostUp", node: "n1" }] },
  { ...contested, ...decision },
];
