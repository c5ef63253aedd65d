/**
 * Compares the installed version of a member with those of all other members. One upgraded member can make the others fail.
 *
 * @module
 */
import type { Observation } from "../../model/facts/observation.ts";
import { INSTALLED_VERSION } from "./fact.ts";
import type { Ranked } from "./ranking.ts";

/**
 * The scores of version differences. Another patch version scores less, because members of one minor version usually
 * work together.
 */
const SCORES = { otherMinor: 68, otherPatch: 46, checksum: 20 } as const;

const minorOf = (version: string): string => version.split(".", 2).join(".");

/**
 * Adds a finding for `node` if the members run different versions. Checksums that differ only because of the version
 * are ranked last.
 */
export function withVersions(
  differs: readonly Ranked[],
  node: string,
  members: readonly string[],
  seen: Observation,
): readonly Ranked[] {
  const mixed = mixedVersions(node, members, seen);
  const own = differs.find(({ about }) => about?.name === INSTALLED_VERSION);
  const version = mixed === undefined ? own : { ...mixed, score: Math.max(mixed.score, own?.score ?? 0) };
  if (version === undefined) return differs;
  const isProgram = ({ about }: Ranked): boolean => about?.topic === "content" && !about.isSecret;
  const others = differs.filter((one) => one !== own);
  return [version, ...others.map((one) => isProgram(one) ? { ...one, score: SCORES.checksum } : one)];
}

function mixedVersions(node: string, members: readonly string[], seen: Observation): Ranked | undefined {
  const versionOn = (name = ""): string => seen.nodes[name]?.installed ?? "";
  const own = versionOn(node);
  const byVersion = [...Map.groupBy(new Set([...members, node].filter(versionOn)), versionOn)];
  if (own === "" || byVersion.length < 2) return undefined;
  // Report nothing if a healthy member runs the same version, which shows that it works in this cluster.
  if (seen.members.some((member) => member.health === "healthy" && versionOn(member.node) === own)) {
    return undefined;
  }
  const listed = byVersion.map(([version, nodes]) => `${nodes.join(", ")}: ${version}`).join("; ");
  return {
    kind: "differs",
    topic: "version",
    text: `the installed versions differ (${listed})`,
    score: byVersion.every(([version]) => minorOf(version) === minorOf(own))
      ? SCORES.otherPatch
      : SCORES.otherMinor,
  };
}
