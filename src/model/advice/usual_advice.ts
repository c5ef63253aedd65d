/**
 * Advice that many rules share.
 *
 * @module
 */
import type { AdviceText } from "./advice_text.ts";
import { type AdviceStep, advise } from "./advise.ts";
import type { Trouble } from "../io/fleet.ts";
import type { NodeFacts } from "../facts/node.ts";
import { dataAside } from "./procedures.ts";

/** Ends advice that needs no command afterwards. */
export const NEXT_RUN: AdviceStep = { note: "the next run continues" };
/** Ends advice for an edit that takes effect without a restart. */
export const NO_RESTART: AdviceStep = { note: "no restart is needed" };
export const FROM_CURRENT_STATE: AdviceStep = { note: "the next run continues from the current state" };
export const SEE_STATUS: AdviceText = advise({ see: "quorate status" });

export const fixAndRetry = (node: string): AdviceText =>
  advise({ findCause: node }, ",", { fix: "it" }, "and", { run: "quorate apply --retry" });

/**
 * The advice after a version has failed on a node. `mark` is the path of Quorate's record of that failure.
 *
 * ```ts
 * import { afterFailedUpgrade } from "quorate";
 * console.assert(afterFailedUpgrade("/opt/db.quorate-failed", "n1").endsWith("on n1"));
 * ```
 */
export const afterFailedUpgrade = (mark: `${string}failed`, node: string): AdviceText =>
  advise(
    { see: "quorate journal", which: "shows the error" },
    "and",
    { choose: "another version or package" },
    { to: "retry the same version", shell: `rm ${mark}`, on: node },
  );

export const LEAVE_SERVICE: AdviceText = advise({ unset: ["the node", "this service"] });

export const toReadFiles = (facts: NodeFacts): AdviceText =>
  advise({ make: ["the files", "readable"] }, "or", { if: "nobody needs them", do: dataAside([facts]) });

export const toFindData = (node: string): AdviceText =>
  advise(
    { make: ["the data directory", "readable"] },
    ",",
    { mount: "its disk" },
    "or",
    { set: "the same directory in the options and in the service's own settings", on: node },
  );

/**
 * The advice if the service's port is in use, although its unit runs nothing. The holder may be a member under another name, so
 * the unit's state is no reason to stop it.
 */
export const toIdentifyHolder = (node: string): AdviceText =>
  advise(
    { identify: "that process", on: node, with: "`ss -ltnp`" },
    { if: "it is a member of this service", correct: "its unit and its data directory under `options:`" },
    "otherwise",
    { choose: "another host or other ports" },
  );

export function toReach(node: string, trouble: Trouble | undefined): AdviceText {
  if (trouble === undefined) return advise({ reach: node });
  return advise({ for: trouble.unblock.includes(node) ? undefined : node, restoreAccess: trouble });
}

/** Why a host that has answered could not be checked. Undefined if it was checked, or gave no sign of life. */
export function failedLoginOf(facts: NodeFacts | undefined): Trouble | undefined {
  const trouble = facts?.trouble;
  return facts?.heard || trouble?.hasAnswered || trouble?.code !== "unreachable" ? trouble : undefined;
}
