/**
 * Finds the change that accepts the cluster's present data (S32). It is due even if this manager knows of no rollback, because
 * another manager may.
 *
 * @module
 */
import { completionsOf } from "../model/change_key.ts";
import { memberOn } from "../model/observation.ts";
import { ACCEPT_ROLLBACK } from "../model/position.ts";
import { allObjections } from "../model/refusal.ts";
import { newestAcceptance } from "../observe/position.ts";
import { due, type Finding, type Input, isChangeOf, refused } from "./input.ts";
import { nodeObjection } from "./objections.ts";
import { memberOrNone, requestedTask, withoutQuorum } from "./requests.ts";
import { findLatchesAndSettings } from "./settings_drift.ts";

export function findAcceptance(input: Input, sinceMs: number): readonly Finding[] {
  const { seen, memory, target, wallMs } = input;
  if (completionsOf(memory, ACCEPT_ROLLBACK).some((ms) => sinceMs <= ms && ms <= wallMs)) {
    // These replace the latches of the former cluster, if the restore has changed its id.
    return findLatchesAndSettings(input).filter((finding) =>
      isChangeOf(finding, "repairConfig") && finding.change.latchOnly &&
      seen.nodes[finding.change.node.name]?.latch === "none"
    );
  }

  const nodes = target.nodes.filter(({ name }) => memberOn(seen, name)?.role === "voter");
  const objections = nodes.map((node) => nodeObjection(node, seen.nodes[node.name]));
  const writable = nodes.filter((_node, index) => objections[index] === undefined);
  const [first] = writable;
  // Any manager that can make a change reaches a majority, and so finds the mark.
  if (first === undefined || writable.length < seen.quorum.needed) {
    return [refused(allObjections(objections) ?? withoutQuorum(input))];
  }
  // The rollback may have erased an earlier mark that only other managers remember. The time is higher than its number.
  const serial = Math.max(Math.round(wallMs), newestAcceptance(seen, memory.committed) + 1);
  const work = { do: "acceptRollback", serial, nodes: writable } as const;
  return [due(requestedTask(ACCEPT_ROLLBACK, memberOrNone(seen, first), first, "requested", work))];
}
