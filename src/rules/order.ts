/**
 * Rules on the order of a playbook's steps, asked before the first of them runs: a customised playbook is held to them
 * as the built-in one is.
 *
 * - S8 join before the vote: a node is promoted only after the steps that register and start it.
 * - S12 stage before registering: what is registered and cannot start counts against the quorum, so the node is made
 *   ready first; and the initial-cluster list is written after the registration, from the live list. A node that tries whether
 *   it can start does so before any member gives its seat up for it.
 * - S15 remove before setting aside: the data of a member that leaves is set aside only after its removal.
 * - S16 fence before the irreversible: data is set aside only after its process is stopped and cannot come back.
 * - S18 one snapshot for a membership change, fetched before it. `s18_snapshot.ts` may then postpone or reuse it.
 *
 * @module
 */
import { type Effect, preflightNodeOf } from "../playbook/dsl/effect.ts";
import { changesMembership, votesByItself } from "../playbook/dsl/effect_traits.ts";
import type { Step } from "../playbook/dsl/step.ts";
import type { Refusal } from "../model/refusal.ts";

/** A step that breaks one of these rules. */
interface Misplaced {
  readonly rule: Refusal["rule"];
  readonly step: Step;
  readonly what: string;
  readonly unblock: string;
}

/** The first of these rules that a list of steps breaks, as the refusal that it comes to. */
export function badOrder(steps: readonly Step[], backup: boolean): Refusal | undefined {
  const bad = misplaced(steps, backup);
  return bad && {
    rule: bad.rule,
    evidence: `step ${bad.step.id} of the playbook: ${bad.what}`,
    unblock: bad.unblock,
    reason: { kind: "wrongStep", step: bad.step.id },
  };
}

/** The first step that stands where it must not, or has the id of another one. */
export function misplaced(steps: readonly Step[], backup: boolean): Misplaced | undefined {
  const seen: { readonly effect: Effect; readonly part: number; readonly lane: string | undefined }[] = [];
  let part = 0;
  let former: string | undefined;
  const ids = new Set<string>();
  let fetchedIn: { readonly part: number; readonly lane: string | undefined } | undefined;
  for (const step of steps) {
    const e = step.effect;
    const { lane } = step;
    // Steps in a row that have lanes run side by side: of them only those of the same lane come before.
    if (lane === undefined || former === undefined) part++;
    former = lane;
    const isBefore = (x: { readonly part: number; readonly lane: string | undefined }): boolean =>
      x.part < part || x.lane === lane;
    const fetched = fetchedIn !== undefined && isBefore(fetchedIn);
    const earlier = (does: Effect["does"], node: string) =>
      seen.some((x) => isBefore(x) && x.effect.does === does && "node" in x.effect && x.effect.node === node);
    const comesLater = (matches: (other: Effect) => boolean): boolean =>
      steps.some((other, at) => matches(other.effect) && (seen[at] === undefined || !isBefore(seen[at])));
    if (ids.has(step.id)) {
      return broken("playbook", step, "an earlier step has the same id", "give each step its own id");
    }
    const joins = e.does === "registersLearner" || votesByItself(e);
    if (joins && !earlier("unfences", e.node) && !earlier("configures", e.node)) {
      return broken(
        "S12",
        step,
        `no earlier step prepares ${e.node}`,
        "first add a step that prepares the node, such as stageNode",
      );
    }
    if (e.does === "promotes" && comesLater((other) => joinerOf(other) === e.node)) {
      return broken(
        "S8",
        step,
        `${e.node} would get its vote before it has joined and is in sync`,
        "move this step after the steps that register and start the node",
      );
    }
    if (preflightNodeOf(e) !== undefined && seen.some((x) => changesMembership(x.effect))) {
      return broken(
        "S12",
        step,
        `the preflight of ${preflightNodeOf(e)} runs only after the members have been changed`,
        "move this step before the steps that register or remove a member",
      );
    }
    if ((e.does === "setsAside" || e.does === "succeeds") && !earlier("fences", e.node)) {
      return broken("S16", step, `no earlier step fences ${e.node}`, "first add a step that fences the node");
    }
    // A node that joins again in this change has lost its data, and only the remains are set aside.
    const leaves = e.does === "setsAside" && !e.rebuilds &&
      !comesLater((other) => joinerOf(other) === e.node);
    if (leaves && comesLater((other) => other.does === "removes" && other.member === e.whose)) {
      return broken(
        "S15",
        step,
        `the data on ${e.node} would be set aside while its member is still in the member list`,
        "move this step after the step that removes the member",
      );
    }
    if (changesMembership(e) && backup && !fetched) {
      return broken(
        "S18",
        step,
        "no earlier step fetches a snapshot",
        "move the snapshot steps before this step, or set policy.backup: false",
      );
    }
    seen.push({ effect: e, part, lane });
    ids.add(step.id);
    if (step.action.do === "fetch") fetchedIn ??= { part, lane };
  }
  return undefined;
}

const joinerOf = (e: Effect): string | undefined =>
  e.does === "registersLearner" || (e.does === "starts" && e.as === "existing") ? e.node : undefined;

const broken = (rule: Refusal["rule"], step: Step, what: string, unblock: string): Misplaced => ({
  rule,
  step,
  what,
  unblock,
});
