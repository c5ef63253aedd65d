/**
 * Finds the change that accepts the cluster's present data (S32). It is due even if this manager knows of no rollback, because
 * another manager may. Afterwards, the voters whose history was given up are rebuilt.
 *
 * @module
 */
import { caseKey, completionsOf } from "../../model/runs/change_key.ts";
import type { Identity } from "../../model/facts/node.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import { ACCEPT_ROLLBACK } from "../../model/history/position.ts";
import { allObjections } from "../../model/problems/refusal.ts";
import { newestAcceptance } from "../../observe/position.ts";
import { dataOwner } from "../repairs/data_fault.ts";
import {
  backoff,
  due,
  dueUnless,
  type Finding,
  hostNode,
  type Input,
  isChangeOf,
  isDesired,
  refused,
} from "../input.ts";
import { nodeObjection } from "../objections.ts";
import { memberOrNone, requestedTask, withoutQuorum } from "./requests.ts";
import { findLatchesAndSettings } from "./settings_drift.ts";
import { cannotStartAgain } from "../repairs/start_objection.ts";

export function findAcceptance(input: Input, sinceMs: number): readonly Finding[] {
  const { seen, memory, target, wallMs } = input;
  if (completionsOf(memory, ACCEPT_ROLLBACK).some((ms) => sinceMs <= ms && ms <= wallMs)) {
    // The acceptance is done, so update the latches. They record which members have served the accepted history, and
    // replace any latches with a former cluster id.
    return findLatchesAndSettings(input).filter((finding) =>
      isChangeOf(finding, "repairConfig") && finding.change.latchOnly
    );
  }

  const nodes = target.nodes.filter(({ name }) => memberOn(seen, name)?.role === "voter");
  const objections = nodes.map((node) => nodeObjection(node, seen.nodes[node.name]));
  const writable = nodes.filter((_node, index) => objections[index] === undefined);
  const [first] = writable;
  // The mark must be written on a majority of the nodes, so that every manager that can make a change finds it.
  if (first === undefined || writable.length < seen.quorum.needed) {
    return [refused(allObjections(objections) ?? withoutQuorum(input))];
  }
  // Use the current time as the serial number. It exceeds that of any earlier mark, even one that the rollback has
  // erased and only other managers remember.
  const serial = Math.max(Math.round(wallMs), newestAcceptance(seen, memory.committed) + 1);
  const work = { do: "acceptRollback", serial, nodes: writable, givenUp: laterData(seen) } as const;
  return [due(requestedTask(ACCEPT_ROLLBACK, memberOrNone(seen, first), first, "requested", work))];
}

/** By node: the ids of the data that the acceptance gives up. The new mark replaces that of an earlier acceptance. */
function laterData({ rollback, givenUp = [], nodes }: Observation): Readonly<Record<string, Identity>> {
  return Object.fromEntries([...rollback?.holders ?? [], ...givenUp].flatMap((node) => {
    const identity = nodes[node]?.data.identity;
    return typeof identity === "object" ? [[node, identity]] : [];
  }));
}

/** Finds the voters whose later history the operator has discarded. They are rebuilt without a test for damage. */
export function findGivenUpVoters(input: Input): readonly Finding[] {
  const { seen } = input;
  return (seen.givenUp ?? []).flatMap((name) => {
    const member = memberOn(seen, name);
    const node = hostNode(input, name);
    const facts = seen.nodes[name];
    if (member?.role !== "voter" || member.health !== "unhealthy" || member.maintenance) return [];
    if (node === undefined || facts === undefined || !isDesired(input, name)) return [];
    // `findStrandedMembers` handles the data of a member that the cluster does not list.
    if (dataOwner(facts) !== member.id) return [];
    const refusal = cannotStartAgain(node, facts) ?? backoff(input, caseKey("rebuild", name));
    const why = `it has writes that \`quorate ${ACCEPT_ROLLBACK}\` has given up`;
    return dueUnless(refusal, { case: "rebuild", member, node, requested: true, why });
  });
}
