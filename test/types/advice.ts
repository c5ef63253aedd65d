/**
 * Advice that must not compile. `deno task types` checks this file together with the executable, and fails if it accepts
 * one of the marked lines.
 */
import type { Action, Obstacle } from "../../src/classify/advice/candidate.ts";
import type { Compiled } from "../../src/model/advice/advice_text.ts";
import { advise } from "../../src/model/advice/advise.ts";
import { decide } from "../../src/model/advice/decision.ts";
import type { Failure } from "../../src/model/runs/event.ts";
import type { ManualEffect } from "../../src/model/advice/manual_work.ts";
import type { Notice } from "../../src/model/problems/notice.ts";
import type { FailedTest } from "../../src/model/problems/problem.ts";
import type { Refusal } from "../../src/model/problems/refusal.ts";
import type { ServiceView, WriteFault } from "../../src/model/facts/service_view.ts";
import type { SetupProblem } from "../../src/playbook/contract/adopt.ts";
import type { Judgement } from "../../src/playbook/contract/capabilities/inspection.ts";
import type { must } from "../../src/playbook/dsl/step.ts";

const sentence = "reinstall the host";
const unblock = advise({ bringBack: "n1" });
const finding = { rule: "S3", evidence: "n1 has failed", unblock } as const;
const contested = { ...finding, reason: { kind: "holdsData", node: "n1" } } as const;
const curable = { ...finding, preconditions: [{ kind: "hostUp", node: "n1" }] } as const;
const decision = decide(unblock, "nothing", ["it is needed", unblock], ["it is not", unblock]);

// @ts-expect-error There is no such step.
advise({ reinstall: "the host" });
// @ts-expect-error No step deletes data.
advise({ delete: "/var/lib/etcd", on: "n1" });
// @ts-expect-error A step has one verb.
advise({ stop: "etcd", start: "etcd" });
// @ts-expect-error A condition is not a step.
advise({ if: "n1 is gone" });
// @ts-expect-error A note states a fact, and gives no instruction.
advise({ note: sentence });
// @ts-expect-error Only Quorate's commands are run without a host.
advise({ run: "kubeadm reset" });
// @ts-expect-error The manual has no such procedure.
advise({ procedure: ["wipe", "on n1"] });

export const actions: readonly Action[] = [
  { kind: "rejoin", node: "n1" },
  // @ts-expect-error There is no such kind of action.
  { kind: "reinstall", node: "n1" },
  // @ts-expect-error An action takes no sentence in place of a refusal.
  { kind: "follow", sentence },
  // @ts-expect-error An action takes no sentence beside its facts.
  { kind: "readLog", nodes: ["n1"], sentence },
  // @ts-expect-error A cure needs the evidence of its failed test.
  { kind: "cure", tests: [{ unblock, preconditions: [] }] },
  // @ts-expect-error A guess is no failed test.
  { kind: "cure", tests: [{ ...curable, nodes: ["n1"], certainty: "probable" }] },
  // @ts-expect-error A failed test names its nodes.
  { kind: "cure", tests: [{ ...curable, certainty: "proven" }] },
  { kind: "cure", tests: [{ ...curable, nodes: ["n1"], certainty: "proven" }] },
  // @ts-expect-error A failed test needs its cure.
  { kind: "cure", tests: [{ evidence: "the port is closed" }] },
];

// @ts-expect-error An obstacle takes no sentence.
export const obstacle: Obstacle = { kind: "refused", node: "n1", sentence };

/** True if the value does not have the type. The check of the whole tree permits any advice (test/loose_refusals.ts). */
type Rejected<Value, Type> = Value extends Type ? IsLoose : true;
type IsLoose = "tests" extends keyof Compiled ? true : false;
type Sentence = typeof sentence;

export const sentences: readonly [
  Rejected<Sentence, Parameters<typeof advise>[number]>,
  Rejected<Sentence, Parameters<typeof decide>[0]>,
  Rejected<Sentence, Parameters<typeof decide>[2][1]>,
  Rejected<Sentence, Parameters<typeof must>[2]>,
  Rejected<Sentence, Refusal["unblock"]>,
  Rejected<Sentence, Refusal["firstStep"]>,
  Rejected<Sentence, FailedTest["unblock"]>,
  Rejected<Sentence, ManualEffect["otherwise"]>,
  Rejected<Sentence, Notice["cure"]>,
  Rejected<Sentence, NonNullable<Notice["alarm"]>["unblock"]>,
  Rejected<Sentence, ServiceView["toQuery"]>,
  Rejected<Sentence, WriteFault["fix"]>,
  Rejected<Sentence, Failure["next"]>,
  Rejected<{ is: "refused"; evidence: string; unblock: Sentence }, Judgement>,
  Rejected<{ kind: "stop"; evidence: string; unblock: Sentence }, SetupProblem>,
] = [true, true, true, true, true, true, true, true, true, true, true, true, true, true, true];

export const refusalsWithoutData: readonly [
  Rejected<typeof finding, Refusal>,
  Rejected<typeof finding & { remedies: [] }, Refusal>,
  Rejected<typeof finding & { preconditions: [] }, Refusal>,
  Rejected<typeof contested, Refusal>,
  Rejected<typeof contested & { loses: string }, Refusal>,
] = [true, true, true, true, true];

export const accepted: readonly Refusal[] = [
  { ...finding, remedies: [{ do: "quorate", args: ["apply"] }] },
  curable,
  { ...contested, ...decision },
];
