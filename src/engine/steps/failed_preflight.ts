/**
 * Handles a failed preflight: a node that cannot start the service must not become a member (S12).
 *
 * @module
 */
import type { Judge } from "../../classify/input.ts";
import { type AdviceText, asAdvice } from "../../model/advice_text.ts";
import type { Change } from "../../model/change.ts";
import { caseKey, tryKey } from "../../model/change_key.ts";
import type { Reply } from "../../model/fleet.ts";
import type { Refusal } from "../../model/refusal.ts";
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

/**
 * The nodes that have failed their preflight in this run. They are not tested again, and no member is removed to make
 * room for them. Changes that do not need these nodes continue.
 */
export class FailedPreflights {
  readonly #nodes = new Map<string, Refusal>();
  readonly #changes = new Map<string, Refusal>();
  /** Set once this run has refused to adopt the cluster (S3). */
  adoption: Refusal | undefined;

  /** Records the refusal if it concerns a single node (S12). Returns whether it does. */
  note(change: Change, refusal: Refusal): boolean {
    const { rule, reason } = refusal;
    if (rule !== "S12" || reason?.kind !== "unsupported" || reason.node === undefined) return false;
    this.refuse(change, reason.node, refusal);
    return true;
  }

  /** Excludes the change for the rest of this run, because this node cannot join. */
  refuse(change: Change, node: string, refusal: Refusal): void {
    this.#changes.set(tryKey(change), refusal);
    if (change.case === "add" || change.case === "replace") this.#nodes.set(node, refusal);
  }

  /** Forgets a node's failures after it has been provisioned, so that all its tests run again. */
  forget(node: string): void {
    this.#nodes.delete(node);
    for (const kind of ["add", "repairWiped"] as const) this.#changes.delete(caseKey(kind, node));
  }

  /** Wraps the plugin's `judge`, so that it also reports the recorded refusals. */
  judge(judge: Judge): Judge {
    return {
      ...judge,
      refused: (change) => this.#changes.get(tryKey(change)),
      unable: (node) => this.#nodes.get(node.name),
      forbids: (change, seen) => this.#changes.get(tryKey(change)) ?? judge.forbids(change, seen),
    };
  }
}
