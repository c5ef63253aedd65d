/**
 * S3: a member is a disk on a machine. Two disks with one id can each cast that member's vote, so two majorities could acknowledge
 * writes. Data that may be a copy is therefore never started, and never gets the member's address (docs/design/copies.md).
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import { serves } from "../../model/quorum/member_lists.ts";
import type { NodeFacts, PossibleCopy } from "../../model/facts/node.ts";
import { memberById, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import type { RuleInput } from "../rule.ts";

const MACHINE_TEXTS: Readonly<Record<PossibleCopy["machine"], string>> = {
  other: "it is on another machine",
  shared: "several members have the id of this machine",
  unknown: "Quorate has no record of its machine",
  same: "Quorate could not test that address",
};

/** Says why the data on a node may be a copy, as a sentence without a full stop. */
export function copyText(node: string, { memberId, recordedAt, machine, original }: PossibleCopy): string {
  const why = original === "answers" ? "that address still answers" : MACHINE_TEXTS[machine];
  return `the data on ${node} may be a copy: member ${memberId} is recorded at ${recordedAt}, and ${why}`;
}

/** The refusal for a node whose data may be a copy; undefined for any other node. */
export function mayBeCopy(
  { service, state }: Observation,
  facts: NodeFacts | undefined,
): Refusal | undefined {
  if (facts?.possibleCopy === undefined) return undefined;
  const { node, possibleCopy } = facts;
  const { memberId, recordedAt, original } = possibleCopy;
  const problem = {
    rule: "S3",
    evidence: copyText(node, possibleCopy),
    reason: { kind: "possibleCopy", node, member: memberId },
  } as const;
  const correction = advise({ if: `the address of ${node} in the config is wrong`, correct: "it" });
  if (original === "untested" && possibleCopy.machine === "same") {
    return {
      ...problem,
      unblock: advise(
        correction,
        "otherwise",
        { note: "the next run repeats the test" },
        { note: "`quorate hosts` shows what the nodes lack" },
      ),
      remedies: [quorate("hosts")],
    };
  }
  if (state !== "held") {
    return {
      ...problem,
      unblock: advise(
        correction,
        { to: "make a cluster of this data", see: `quorate recover ${service} --dry-run` },
      ),
      remedies: [quorate("recover", service, "--dry-run")],
    };
  }
  if (original === "answers") {
    return {
      ...problem,
      unblock: advise(
        correction,
        { if: `${node} is to replace that member`, stopAndDisable: `the service at ${recordedAt}` },
      ),
      preconditions: [{ kind: "configured", key: `nodes.${node}` }],
    };
  }
  return {
    ...problem,
    unblock: advise(
      correction,
      { if: `the machine at ${recordedAt} is gone for good`, run: `quorate rebuild ${service} ${node}` },
    ),
    remedies: [quorate("rebuild", service, node)],
  };
}

/** Forbids a change that would treat a possible copy as the member. */
export function usesPossibleCopy({ seen }: RuleInput, change: Change): Refusal | undefined {
  const refusalOn = ({ name }: { readonly name: string }): Refusal | undefined =>
    mayBeCopy(seen, seen.nodes[name]);
  switch (change.case) {
    case "restart":
      return change.nodes.flatMap((node) => refusalOn(node) ?? [])[0];
    case "repairCrashed":
    case "repairConfig":
    case "upgrade":
    case "downgrade":
      return refusalOn(change.node);
    case "rebuild":
    case "repairWiped":
      // These changes treat the member as down, and some services give the node the same id again. So refuse them while
      // the original still answers.
      return seen.nodes[change.node.name]?.possibleCopy?.original === "answers"
        ? refusalOn(change.node)
        : undefined;
    default:
      return undefined;
  }
}

/** Forbids a single step, of any playbook, that would start data which may be a copy. */
export function startsPossibleCopy(seen: Observation, effect: Effect): Refusal | undefined {
  if (effect.does === "updatesPeerUrl") {
    return mayBeCopy(seen, seen.nodes[memberById(seen, effect.member)?.node ?? ""]);
  }
  const starts = effect.does === "restarts" || (effect.does === "starts" && effect.as === "itself");
  return starts ? mayBeCopy(seen, seen.nodes[effect.node]) : undefined;
}

/**
 * Whether this node runs a copy of a member. Such a copy can connect to the original's cluster and report that
 * cluster's quorum, so its report must not permit any change. A member on its own machine is no copy, even if it
 * answers at the recorded address through NAT.
 */
export const isRunningCopy = ({ possibleCopy, view }: NodeFacts): boolean =>
  possibleCopy !== undefined && view?.identity !== undefined &&
  (possibleCopy.machine === "other" || possibleCopy.original === "silent");

/** The conflicts for copies that run at the same time as their originals, or that are the only nodes which serve. */
export function runningCopies(nodes: readonly NodeFacts[]): readonly Refusal[] {
  const serving = nodes.filter(({ view }) => serves(view));
  const onlyCopiesServe = serving.every(({ possibleCopy }) => possibleCopy !== undefined);
  return nodes.flatMap((facts): readonly Refusal[] => {
    const { node, possibleCopy } = facts;
    if (possibleCopy === undefined) return [];
    const runsTwice = isRunningCopy(facts) && possibleCopy.original === "answers";
    if (!runsTwice && !(onlyCopiesServe && serving.includes(facts))) return [];
    const problem = {
      rule: "S3",
      evidence: `${copyText(node, possibleCopy)}. It runs with that member's id`,
      reason: { kind: "possibleCopy", node, member: possibleCopy.memberId },
    } as const;
    // The recorded address may lead to this same process, as with NAT. Do not simply advise a stop, because stopping
    // all such members would lose the quorum.
    if (possibleCopy.machine !== "other" && possibleCopy.original !== "silent") {
      return [{
        ...problem,
        unblock: advise(
          { findOut: `whether ${possibleCopy.recordedAt} leads to ${node} itself, as with NAT` },
          { if: "it does", set: `it as the \`address\` of ${node} in the config` },
          { if: "it is another machine", stop: "the service", on: "the copy" },
        ),
        preconditions: [{ kind: "configured", key: `nodes.${node}` }],
      }];
    }
    return [{
      ...problem,
      unblock: advise({ stopAndDisable: "the service", on: node }, "and", { run: "quorate status" }),
      remedies: [{ do: "unit", node, verb: "stop" }],
    }];
  });
}
