/**
 * Decides whether a new cluster may lack acknowledged writes, and names the other data that it drops.
 *
 * @module
 */
import type { Beginning } from "../../model/change.ts";
import { quorumOf } from "../../model/quorum.ts";
import type { Consequences, Surveyed } from "../contract/capabilities/recovery.ts";
import type { FromDisk } from "./source.ts";
import { isAhead } from "./survivors.ts";

/** The nodes whose logs go further than the chosen one. */
export function nodesAhead({ node, survivors }: FromDisk): readonly string[] {
  const chosen = survivors.find((survivor) => survivor.node.name === node.name);
  if (chosen === undefined) return [];
  return survivors.filter(({ log }) => isAhead(log, chosen.log)).map((survivor) => survivor.node.name);
}

/**
 * Undefined if the chosen disk has every acknowledged write. Each such write is on a majority of the voters. So if the
 * voters whose logs are unknown are too few for a majority, one of the known logs has the write, and so does the most
 * advanced log. `unloaded`: the disks that the service has failed to load.
 */
export function behindOf(
  source: FromDisk,
  surveyed: Readonly<Record<string, Surveyed>>,
  unloaded: readonly string[] = [],
): Beginning["behind"] {
  const { node, voters, survivors, later, diverged, damagedAhead } = source;
  const known = survivors.filter(({ gap }) => gap === undefined).map((survivor) => survivor.node.name);
  const unknown = voters.filter((voter) => !known.includes(voter) || unloaded.includes(voter));
  const isNewest = !later && !diverged && !damagedAhead && nodesAhead(source).length === 0;
  const isComplete = isNewest && voters.length > 0 && unknown.length < quorumOf(voters.length, 0).needed;
  return isComplete ? undefined : { ageMs: Math.max(0, surveyed[node.name]?.ageMs ?? 0) };
}

/** The dropped data that exists or may exist. */
export const droppedData = ({ drops = [] }: Consequences): readonly string[] =>
  drops.filter(({ present }) => present !== "no")
    .map(({ what, present }) => present === "yes" ? what : `${what}, if there are any`);
