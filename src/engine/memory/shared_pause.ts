/**
 * Combines `policy.paused` with the pause that an operator has stated, and keeps the copies of that pause alike. A pause only
 * forbids work, so its copies need neither a lock nor a quorum.
 *
 * @module
 */
import type { NodeFacts } from "../../model/facts/node.ts";
import { memberOn, type Observation, type Target } from "../../model/facts/observation.ts";
import { mergedRecord, pauseIn, type PauseRecord } from "../../model/policy/pause.ts";
import { pauseMarkText, readPauses } from "../../node/pause_mark.ts";
import type { PauseCopies, ServiceRun } from "../outside.ts";

type Run = Pick<ServiceRun, "target" | "outside" | "passesPause">;

const HERE = "the management node";

/**
 * The nodes that keep a copy: the members and the spares. Any other host under `nodes:` may belong to another cluster with
 * this service name.
 */
export const pauseKeepers = ({ nodes, desired, spares = [] }: Target, seen: Observation): readonly string[] =>
  nodes.map(({ name }) => name).filter((name) =>
    [...desired, ...spares].some((node) => node.name === name) || memberOn(seen, name) !== undefined
  );

const answering = (target: Target, seen: Observation | undefined): readonly NodeFacts[] =>
  seen === undefined ? [] : pauseKeepers(target, seen).flatMap((name) => {
    const facts = seen.nodes[name];
    return facts?.reached ? [facts] : [];
  });

/** What the state directory and the nodes in `seen` say together, and where a copy is damaged. */
export function knownPauses(
  { target, outside }: Run,
  seen: Observation | undefined,
): { readonly record: PauseRecord; readonly damagedOn: readonly string[] } {
  const copies = [
    { place: HERE, record: readPauses(outside.pauses?.read()) },
    ...answering(target, seen).map(({ node, pauseMark, possibleCopy }) => ({
      place: node,
      // An end on a copied disk may have been meant for the copy of the cluster.
      record: readPauses(pauseMark)?.filter(({ pause }) => pause !== undefined || possibleCopy === undefined),
    })),
  ];
  // A dying disk must not hold back its own repair. So beside a readable majority, such a node is like a silent one.
  const readable = copies.filter(({ place, record }) => place !== HERE && record !== undefined);
  const hasMajority = seen !== undefined && readable.length > pauseKeepers(target, seen).length / 2;
  return {
    record: mergedRecord(copies.map(({ record = [] }) => record)),
    damagedOn: copies.filter(({ place, record }) => record === undefined && (place === HERE || !hasMajority))
      .map(({ place }) => place),
  };
}

/**
 * The run's target, in which a stated pause sets `policy.paused`. So no other code has to know which of the two holds the
 * work back. Without `seen`, only the state directory counts.
 */
export function withStatedPause(run: Run, seen?: Observation): Target {
  const { target, outside } = run;
  if (run.passesPause) return target;
  const { record, damagedOn } = knownPauses(run, seen);
  const pause = pauseIn(record);
  if (pause === undefined && damagedOn.length === 0) return target;
  const isOverdue = pause !== undefined && outside.clock.wall() >= pause.untilMs;
  const isAlsoConfigured = target.policy.pause?.isAlsoConfigured ?? target.policy.paused;
  const stated = { pause, isOverdue, damagedOn, isAlsoConfigured };
  return { ...target, policy: { ...target.policy, paused: true, pause: stated } };
}

/** The nodes that answer, and whose mark is not this record. */
export const outdatedKeepers = (
  target: Target,
  seen: Observation,
  record: PauseRecord,
): readonly NodeFacts[] =>
  answering(target, seen).filter(({ pauseMark }) => pauseMark !== pauseMarkText(record));

/** Passes on what a run learns, so that a pause and its end outlast the host that had them first. */
export class PauseSharing {
  /** A node's facts show the former mark until its next check, so each write is tried only once. */
  readonly #tried = new Set<string>();

  /** Returns a warning for each copy that could not be written. A damaged copy is left to an operator. */
  async share(run: Run, seen: Observation): Promise<readonly string[]> {
    const { target, outside: { pauses } } = run;
    const { record } = knownPauses(run, seen);
    if (pauses === undefined || record.length === 0) return [];
    const text = pauseMarkText(record);
    const nodes = target.policy.readOnly === undefined ? outdatedKeepers(target, seen, record) : [];
    const writes = [
      ...pauses.read() === text ? [] : [{ place: HERE, write: () => addTo(pauses, record) }],
      ...nodes.filter(({ pauseMark, possibleCopy }) => readPauses(pauseMark) && possibleCopy === undefined)
        .map(({ node, pauseMark }) => ({
          place: node,
          write: () => pauses.replaceOn(node, pauseMark, record),
        })),
    ].filter(({ place }) => !this.#tried.has(`${place} ${text}`));
    const warnings = await Promise.all(writes.map(async ({ place, write }) => {
      this.#tried.add(`${place} ${text}`);
      const error = await write();
      // A copy that lacks an end holds nothing back while another copy has that end.
      return error === undefined || !pauseIn(record) ? [] : [`the pause is not stored on ${place}: ${error}`];
    }));
    return warnings.flat();
  }
}

const addTo = (pauses: PauseCopies, record: PauseRecord): Promise<string | undefined> =>
  pauses.update((stored) => stored && mergedRecord([stored, record]));
