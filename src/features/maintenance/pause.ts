/**
 * Begins and ends an operator's pause of a service. It needs no lock and no quorum, because it is most needed during an outage.
 *
 * @module
 */
import { knownPauses, outdatedKeepers, pauseKeepers } from "../../engine/memory/shared_pause.ts";
import type { PauseCopies, ServiceRun } from "../../engine/outside.ts";
import { viewOf } from "../../engine/view/view.ts";
import type { Observation } from "../../model/facts/observation.ts";
import {
  afterEnd,
  afterPause,
  mergedRecord,
  type Pause,
  pauseIn,
  type PauseRecord,
} from "../../model/policy/pause.ts";
import { withoutElectionWait } from "../../node/check.ts";

export interface PauseResult {
  /** Whether the copies that were read had a pause, or were damaged. */
  readonly wasPaused: boolean;
  /** Why the state directory lacks the result. */
  readonly stateError: string | undefined;
  /** The nodes that have the result. */
  readonly storedOn: readonly string[];
  /** The nodes that lack it. `error` is undefined for a node that does not answer. */
  readonly lacking: readonly { readonly node: string; readonly error: string | undefined }[];
  /** A run holds the lock of a node, so a change may be in progress. */
  readonly isRunActive: boolean;
}

/** States a pause, which replaces the earlier ones. Without `pause`, ends them. A dry run writes nothing. */
export async function setPause(
  run: ServiceRun,
  pause: Pause | undefined,
  isDryRun = false,
): Promise<PauseResult> {
  const { target, outside } = run;
  const pauses = isDryRun ? UNWRITTEN : outside.pauses;
  if (pauses === undefined) throw new TypeError(`Cannot pause ${target.service}: it has no state directory`);
  const id = outside.token().slice(0, 16);
  const changed = (record: PauseRecord) => pause ? afterPause(record, id, pause) : afterEnd(record);
  // Dead hosts delay the check, and the operator may interrupt it. The runs of this management node obey at once.
  if (pause !== undefined) await pauses.update((stored = []) => changed(stored));

  const seen = await check(run);
  const known = knownPauses(run, seen);
  const record = changed(known.record);
  const wasPaused = pauseIn(known.record) !== undefined || known.damagedOn.length > 0;
  const isNeeded = wasPaused || record.length > 0;
  const stateError = isNeeded
    ? await pauses.update((stored = []) => mergedRecord([stored, record]))
    : undefined;
  const errors = isNeeded ? await storeOnNodes(run, pauses, seen, record) : new Map<string, string>();
  const keepers = pauseKeepers(target, seen);
  const isStored = (node: string): boolean => seen.nodes[node]?.reached === true && !errors.has(node);
  return {
    wasPaused,
    stateError,
    storedOn: keepers.filter(isStored),
    lacking: keepers.filter((node) => !isStored(node)).map((node) => ({ node, error: errors.get(node) })),
    isRunActive: keepers.some((node) => seen.nodes[node]?.lock === "held"),
  };
}

const UNWRITTEN: PauseCopies = {
  read: () => undefined,
  update: () => Promise.resolve(undefined),
  replaceOn: () => Promise.resolve(undefined),
};

const check = (run: ServiceRun): Promise<Observation> =>
  viewOf({ ...run, service: withoutElectionWait(run.service) }).observe();

/** Returns the errors by node. A write fails if a run has changed the mark since the check, so it is tried once more. */
async function storeOnNodes(
  run: ServiceRun,
  pauses: PauseCopies,
  seen: Observation,
  record: PauseRecord,
  isRetry = false,
): Promise<ReadonlyMap<string, string>> {
  const outdated = outdatedKeepers(run.target, seen, record);
  if (run.target.policy.readOnly !== undefined) {
    return new Map(outdated.map(({ node }) => [node, "policy.readOnly forbids writing there"]));
  }
  const results = await Promise.all(outdated.map(async ({ node, pauseMark }) => {
    const error = await pauses.replaceOn(node, pauseMark, record);
    return error === undefined ? [] : [[node, error] as const];
  }));
  const errors = new Map(results.flat());
  if (errors.size === 0 || isRetry) return errors;
  const again = await check(run);
  const merged = mergedRecord([knownPauses(run, again).record, record]);
  const silent = [...errors].filter(([node]) => !again.nodes[node]?.reached);
  return new Map([...silent, ...await storeOnNodes(run, pauses, again, merged, true)]);
}
