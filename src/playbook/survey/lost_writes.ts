/**
 * Decides whether a new cluster may lack acknowledged writes, and names the other data that it drops.
 *
 * @module
 */
import type { Beginning } from "../../model/runs/change.ts";
import { meetsEveryMajority } from "../../model/quorum/quorum.ts";
import type { Consequences, Surveyed } from "../contract/capabilities/recovery.ts";
import type { FromDisk } from "./source.ts";
import { isAhead } from "./survivors.ts";

/** The nodes whose logs go further than the chosen one. */
export function nodesAhead({ node, survivors }: FromDisk): readonly string[] {
  const chosen = survivors.find((survivor) => survivor.node.name === node.name);
  if (chosen === undefined) return [];
  return survivors.filter(({ log }) => isAhead(log, chosen.log)).map((survivor) => survivor.node.name);
}

/** The voters whose disks count as evidence of what was acknowledged. */
export const intactVoters = (
  { voters, survivors }: Pick<FromDisk, "voters" | "survivors">,
): readonly string[] =>
  voters.filter((voter) => survivors.some(({ node, isDoubted }) => node.name === voter && !isDoubted));

/**
 * Whether the chosen disk has every acknowledged write, provided that the intact disks load completely. The argument is
 * in docs/design/rollbacks.md. `unloaded`: the disks that the service has failed to load.
 */
export function hasEveryWrite(source: FromDisk, unloaded: readonly string[] = []): boolean {
  const { voters, later, diverged, damagedAhead } = source;
  const intact = intactVoters(source).filter((voter) => !unloaded.includes(voter));
  const isNewest = !later && !diverged && !damagedAhead && nodesAhead(source).length === 0;
  return isNewest && meetsEveryMajority(intact.length, voters.length);
}

/** Undefined if the chosen disk has every acknowledged write. */
export const behindOf = (
  source: FromDisk,
  surveyed: Readonly<Record<string, Surveyed>>,
  unloaded: readonly string[] = [],
): Beginning["behind"] =>
  hasEveryWrite(source, unloaded)
    ? undefined
    : { ageMs: Math.max(0, surveyed[source.node.name]?.ageMs ?? 0) };

/** What a recovery loses if `hasEveryWrite` holds. */
export function noLossText(source: FromDisk): string {
  const disks = new Set([source.node.name, ...intactVoters(source)]);
  return `no acknowledged write, if the data on ${[...disks].join(", ")} loads completely`;
}

/** The dropped data that exists or may exist. */
export const droppedData = ({ drops = [] }: Consequences): readonly string[] =>
  drops.filter(({ present }) => present !== "no")
    .map(({ what, present }) => present === "yes" ? what : `${what}, if there are any`);
