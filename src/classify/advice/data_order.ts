/**
 * Decides where the options that start from a disk stand beside a restore.
 *
 * @module
 */
import { logsDamage } from "../../model/facts/member_process.ts";
import { survivorsOf } from "../../playbook/survey/survivors.ts";
import { dataSources, mayBackupBeNewest, orderOn } from "../no_quorum/data_sources.ts";
import type { Input } from "../input.ts";
import type { CandidateWay } from "./candidate.ts";
import { type Copies, surveyOf } from "./copies.ts";

/** Whether this option starts from a disk whose data is older than a backup. Without a node, that is every disk. */
export function isBehindBackup(input: Input, copies: Copies, { source, node }: CandidateWay): boolean {
  if (source !== "disk" && source !== "database") return false;
  const { disks } = dataSources(input, copies.surveyed);
  const meant = disks.filter((disk) => disk.node === (node ?? disk.node));
  return meant.length > 0 &&
    meant.every(({ comesFirst, ofDatabase }) => source === "disk" ? !comesFirst : ofDatabase === "older");
}

/**
 * Whether an intact disk of the present cluster has at least the writes of the newest snapshot. Without a survey, a
 * member that still runs stands for such a disk, because `recover` reads the disks before it asks for confirmation.
 */
export function hasDiskAsNewAsSnapshot(input: Input, copies: Copies): boolean {
  const { target, seen, memory } = input;
  const sources = dataSources(input, copies.surveyed);
  const hasNoBackup = copies.hasSnapshot === false || seen.storedBackups?.found.length === 0;
  // A backup at a target that cannot be listed may be later.
  if (seen.storedBackups?.isComplete === false) return false;
  return survivorsOf(target, seen, surveyOf(input, copies), memory).current.some(({ node: { name } }) => {
    const facts = seen.nodes[name];
    if (logsDamage(facts)) return false;
    if (hasNoBackup || orderOn(sources, name) === "newer") return true;
    if (copies.surveyed !== undefined) return sources.backups.length === 0;
    return facts?.process === "yes" && !mayBackupBeNewest(input);
  });
}
