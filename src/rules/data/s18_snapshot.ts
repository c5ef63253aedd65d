/**
 * S18: a member that has data is removed only after a verified snapshot exists. A snapshot must not delay a repair, because its
 * duration grows with the database, and the cluster may tolerate no further failure meanwhile.
 *
 * - A change that removes no data, and restores redundancy, takes its snapshot last. It only adds a copy of the data. A snapshot
 *   in parallel would load the disk of a voter that every write has to wait for.
 * - The removal of a dead member can use a snapshot that was taken while that member was down. The snapshot follows a
 *   linearizable read, so it holds every committed write that the member has.
 * - The retry of a change can use the snapshot of its earlier try. Otherwise a change that keeps failing would push the
 *   snapshots of earlier repairs out of the retention.
 * - The joins after a recovery take one snapshot, at the end. The data that the new cluster started from still exists.
 *
 * A custom step directly before the snapshot, or anywhere after it, may rely on the snapshot, and turns these
 * exceptions off.
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Memory, Observation } from "../../model/facts/observation.ts";
import type { Step } from "../../playbook/dsl/step.ts";

/** A snapshot older than this is not reused. */
const RECENT_MS = 3_600_000;

/** The two steps that take and download the snapshot; none if the playbook does that in another way. */
export function standardSnapshotIn(steps: readonly Step[]): readonly Step[] {
  const index = steps.findIndex(({ id }) => id === "snapshot");
  const pair = index < 0 ? [] : steps.slice(index, index + 2);
  const isStandard = pair[1]?.id === "fetch-snapshot" && pair[1].action.do === "fetch" &&
    pair.every(({ effect, custom }) => effect.does === "nothing" && !custom);
  return isStandard ? pair : [];
}

/**
 * The same steps, if they may be moved. Custom steps after them may rely on the snapshot, for example to copy it to
 * another site before a member is removed.
 */
export function snapshotStepsIn(steps: readonly Step[]): readonly Step[] {
  const index = steps.findIndex(({ id }) => id === "snapshot");
  return steps.slice(Math.max(0, index - 1)).some(({ custom }) => custom) ? [] : standardSnapshotIn(steps);
}

/** Returns the steps in the order in which they run, with the snapshot moved to the end if that is allowed. Pure. */
export function inRunOrder(steps: readonly Step[], change: Change, seen: Observation): readonly Step[] {
  const snapshot = snapshotStepsIn(steps);
  const wiped = change.case === "repairWiped" ? change.member.id : undefined;
  const restoresRedundancy = wiped !== undefined ||
    (change.case === "add" && seen.quorum.margin === 0 && seen.quorum.voters > 1);
  const removesData = steps.some(({ effect }) => effect.does === "removes" && effect.member !== wiped);
  if (!restoresRedundancy || removesData || separatesLanes(steps, snapshot)) return steps;
  return postponed(steps, snapshot);
}

/** Like `inRunOrder`, for the changes that follow a `recover` or `restore` in the same run. */
export function inOrderAfterRecovery(
  steps: readonly Step[],
  change: Change,
  seen: Observation,
  desired: readonly HostNode[],
): readonly Step[] {
  const snapshot = snapshotStepsIn(steps);
  if (
    change.case !== "add" || steps.some(({ effect }) => effect.does === "removes") ||
    separatesLanes(steps, snapshot)
  ) {
    return inRunOrder(steps, change, seen);
  }
  const willJoin = ({ name }: HostNode): boolean =>
    name !== change.node.name && seen.nodes[name]?.reached === true &&
    !seen.members.some((member) => member.node === name);
  return desired.some(willJoin)
    ? steps.filter((step) => !snapshot.includes(step))
    : postponed(steps, snapshot);
}

/**
 * Moves the snapshot to the end. The hook `afterChange` still comes last, so that its failure cannot prevent the
 * snapshot.
 */
const postponed = (steps: readonly Step[], snapshot: readonly Step[]): readonly Step[] => [
  ...steps.filter((step) => !snapshot.includes(step) && step.hook?.hook !== "afterChange"),
  ...snapshot.map(({ lane: _, ...step }) => step),
  ...steps.filter((step) => step.hook?.hook === "afterChange"),
];

/** Whether the snapshot steps separate two groups of lanes, which would run in parallel if the snapshot were moved. */
function separatesLanes(steps: readonly Step[], snapshot: readonly Step[]): boolean {
  const index = steps.findIndex((step) => snapshot.includes(step));
  return snapshot.some((step) => step.lane === undefined) && steps[index - 1]?.lane !== undefined &&
    steps[index + 2]?.lane !== undefined;
}

/** Whether a snapshot that was taken at `takenMs` can be reused for this change. Both times are wall-clock times. */
export function isReusable(takenMs: number, change: Change, memory: Memory, wallMs: number): boolean {
  const down = change.case === "replace" && change.dead ? memory.down?.[change.member.node ?? ""] : undefined;
  return takenMs >= (down?.sinceMs ?? Infinity) && isRecent(takenMs, wallMs);
}

export const isRecent = (takenMs: number, wallMs: number): boolean =>
  takenMs <= wallMs && wallMs - takenMs <= RECENT_MS;
