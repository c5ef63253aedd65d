/**
 * What `recover` and `restore` would find on the disks. Both are judged as if every host that does not answer were gone.
 *
 * @module
 */
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { toDeclareGone, unaccounted } from "../../rules/recovery/s19_split_brain.ts";
import { withStoredMembers } from "../../rules/recovery/s19_stored_member_list.ts";
import type { Input } from "../input.ts";

/** What is known about the copies of the data, beyond the node checks. */
export interface Copies {
  /** The survey of the disks. If omitted, the disks are not ranked, and the choice is left to `recover`. */
  readonly surveyed?: Readonly<Record<string, Surveyed>>;
  /** Whether a snapshot is stored. Omitted if that is unknown. */
  readonly hasSnapshot?: boolean;
}

/** The survey of the disks. Without one, data that the node check has identified counts as readable. */
export function surveyOf({ seen }: Input, copies: Copies): Readonly<Record<string, Surveyed>> {
  if (copies.surveyed !== undefined) return copies.surveyed;
  const presumed: Record<string, Surveyed> = {};
  for (const { node, reached, data, logEnd = { term: 0n, index: 0n } } of Object.values(seen.nodes)) {
    if (reached) presumed[node] = { log: data.state === "present" ? logEnd : "none", answering: [] };
  }
  return presumed;
}

/** The hosts whose data is unknown. The command runs only if the operator names them with `--gone`. */
export function hostsToGiveUp(
  input: Input,
  copies: Copies,
  command: "recover" | "restore",
): readonly string[] {
  const { target, seen, memory } = input;
  const surveyed = surveyOf(input, copies);
  const withMembers = withStoredMembers(target, seen, surveyed, memory);
  return toDeclareGone(unaccounted(target, withMembers, surveyed, [], command === "recover"));
}

/**
 * Removes `--dry-run` from the suggested command. `recover` and `restore` both ask for confirmation before they change
 * anything.
 */
export const withoutDryRun = (args: readonly string[]): readonly string[] =>
  args.filter((word) => word !== "--dry-run");
