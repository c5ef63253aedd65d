/**
 * Handles a failed preflight: a node that cannot start the service must not become a member (S12).
 *
 * @module
 */
import { type AdviceText, asAdvice } from "../../model/advice/advice_text.ts";
import type { Reply } from "../../model/io/fleet.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { preflightNodeOf } from "../../playbook/dsl/effect.ts";
import type { Step } from "../../playbook/dsl/step.ts";

/** A preflight that refuses ends its standard error with three lines: this marker, the evidence, and the advice. */
export const REFUSES = "quorate-refuses";
/** Matches the optional line before the marker `quorate-refuses`, which names a setting that has to be removed. */
const REMOVE = /^quorate-remove (\S+)$/;

/** The refusal in the reply of a preflight, if it has one. A refusal does not count as a failed try of the change. */
export function preflightRefusal({ effect }: Step, reply: Reply): Refusal | undefined {
  const node = preflightNodeOf(effect);
  if (reply.kind !== "exited" || reply.code === 0 || node === undefined) return undefined;
  const lines = new TextDecoder().decode(reply.stderr).trimEnd().split("\n");
  const [mark, evidence, unblock] = lines.slice(-3);
  if (mark !== REFUSES || evidence === undefined || unblock === undefined) return undefined;
  const refusal = cannotStart(node, evidence, asAdvice(unblock));
  const [, setting] = REMOVE.exec(lines.at(-4) ?? "") ?? [];
  return setting === undefined
    ? refusal
    : { ...refusal, preconditions: [{ kind: "hostSetting", node, setting, value: null }] };
}

/** The warnings that a preflight has printed with `quorate_warn`, about what it could not test. */
export const warningsOf = ({ effect }: Step, output = ""): readonly string[] =>
  preflightNodeOf(effect) === undefined ? [] : output.match(/(?<=^warning: ).+/gm) ?? [];

/** S12: a service would not start on this node. */
export const cannotStart = (node: string, evidence: string, unblock: AdviceText): Refusal => ({
  rule: "S12",
  evidence,
  unblock,
  reason: { kind: "unsupported", what: "start", node },
  preconditions: [{ kind: "serviceWorks", node }],
});
