/**
 * Cleans up after an interrupted upgrade, while the member keeps running.
 *
 * @module
 */
import { given, type HostNode, type Member, type NodeFacts, type Observation } from "quorate";
import type { Context } from "../context.ts";
import { reinstallRunningVersion } from "./cancel.ts";
import { deleteFormerBinary, recordUpgradeSuccess } from "./steps.ts";
import { runsFormerVersion } from "./rollback.ts";
import { detailsOf } from "../details.ts";

/** The drift key for the leftovers of an upgrade. Its value says what is to be done. */
export const FORMER = "former";
const KEEP_FORMER = "is what runs";
const RECORD_SUCCESS = "is not needed by this member";
const DELETE_FORMER = "is not needed";

/**
 * The drift that an interrupted upgrade has left on the node of a healthy member.
 *
 * If the installed version differs from the running version, the next crash would start the installed version
 * with no rollback. `findBegunUpgrade` comes first, and continues the upgrade if it can. Otherwise the
 * upgrade starts over later.
 */
export function leftover(
  { details, installed }: Pick<NodeFacts, "details" | "installed">,
  { node, version, health }: Member,
  seen: Observation,
): Readonly<Record<string, string>> {
  const { former, age } = detailsOf({ details });
  if (former === undefined || installed === undefined || version === undefined || health !== "healthy") {
    return {};
  }
  if (installed !== version) return former === version ? { [FORMER]: KEEP_FORMER } : {};
  // The check reports the age of the process only while the new version is not yet recorded as working.
  if (age !== undefined) return { [FORMER]: RECORD_SUCCESS };
  const isOver = seen.members.every((member) =>
    member.health === "healthy" && member.version !== undefined &&
    (member.node === node || !runsFormerVersion(member.version, former, version))
  );
  return isOver ? { [FORMER]: former === version ? KEEP_FORMER : DELETE_FORMER } : {};
}

/** The steps for what {@linkcode leftover} has found. */
export function removeLeftovers(node: HostNode, context: Context, drift: string | undefined) {
  const facts = context.seen.nodes[node.name];
  const installed = facts?.installed;
  switch (drift) {
    case KEEP_FORMER:
      return installed === detailsOf(facts).former
        ? [deleteFormerBinary(node, context)]
        : reinstallRunningVersion(node, context);
    case RECORD_SUCCESS:
      return given(installed, (version) => [recordUpgradeSuccess(node, version, context)]);
    case DELETE_FORMER:
      return [deleteFormerBinary(node, context)];
    default:
      return [];
  }
}
