/**
 * What has failed a test on the hosts in this run: an inspection, a preflight, or the requirements of a joining node (S12). It
 * is not tested again, and no member is removed to make room for it. Changes that do not depend on it continue.
 *
 * An exclusion can only forbid a change, and it is never stored, so the next run tests again.
 *
 * @module
 */
import type { Change } from "./change.ts";
import { caseKey, tryKey } from "./change_key.ts";
import type { Refusal } from "../problems/refusal.ts";

export interface Exclusions {
  /** By `tryKey`: why the change has failed its test. */
  readonly changes?: ReadonlyMap<string, Refusal>;
  /** By node: why a join that needs this node has failed its test. */
  readonly joiners?: ReadonlyMap<string, Refusal>;
  /** By node: the requirements that it lacks, if they were tested before any change was chosen. */
  readonly lacking?: Readonly<Record<string, Refusal>>;
}

interface WithExclusions {
  readonly exclusions?: Exclusions | undefined;
}

export const exclusionOf = ({ exclusions }: WithExclusions, change: Change): Refusal | undefined =>
  exclusions?.changes?.get(tryKey(change));

/** Why this node cannot become a new member. */
export const joinExclusionOf = ({ exclusions }: WithExclusions, node: string): Refusal | undefined =>
  exclusions?.joiners?.get(node) ?? exclusions?.lacking?.[node];

/** Adds a change. If it is a join, `node` is at fault, by default the joining one. */
export function excluding(before: Exclusions, change: Change, refusal: Refusal, node?: string): Exclusions {
  const changes = new Map(before.changes).set(tryKey(change), refusal);
  if (change.case !== "add" && change.case !== "replace") return { ...before, changes };
  return { ...before, changes, joiners: new Map(before.joiners).set(node ?? change.node.name, refusal) };
}

/** The node, if the refusal is a failed test of only that node. Changes without it may then still be made. */
export const unfitNodeIn = ({ rule, reason }: Refusal): string | undefined =>
  rule === "S12" && reason?.kind === "unsupported" ? reason.node : undefined;

/** Forgets the failures of a node that has been provisioned, so that all its tests run again. */
export function afterProvision(before: Exclusions, node: string): Exclusions {
  const [changes, joiners] = [new Map(before.changes), new Map(before.joiners)];
  for (const kind of ["add", "repairWiped"] as const) changes.delete(caseKey(kind, node));
  joiners.delete(node);
  const { [node]: _, ...lacking } = before.lacking ?? {};
  return { changes, joiners, ...before.lacking && { lacking } };
}
