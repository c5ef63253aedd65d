/**
 * The pauses that operators state with `maintain --pause`. The state directory and each node have a copy of one record, and
 * any of them may have missed an update.
 *
 * Each pause and each end gets the next serial number, and the later of a pause and its end wins. The number alone is not
 * enough: a pause that is made while the newer copies are away gets a lower number than an end that knows nothing of it. So
 * each pause also has a random id, and an end counts only for the pauses that it names. No clock takes part in this order.
 *
 * @module
 */

export interface Pause {
  /** The operator, such as "ops@mgmt". */
  readonly by: string;
  /** The operator's own text. */
  readonly reason: string;
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** A pause, or without `pause` the end of the pause with this id. */
export interface PauseEntry {
  readonly id: string;
  readonly serial: number;
  readonly pause?: Pause;
}

/** One entry for each id, the latest first. */
export type PauseRecord = readonly PauseEntry[];

/** What the copies of the record mean for a decision. There is a `pause`, a damaged copy, or both. */
export interface StatedPause {
  readonly pause: Pause | undefined;
  /** The time of `pause` is over. */
  readonly isOverdue: boolean;
  /** Where a copy cannot be read: the names of nodes, or "the management node". Such a copy may have had a pause. */
  readonly damagedOn: readonly string[];
  /** The config has `policy.paused` as well. */
  readonly isAlsoConfigured: boolean;
}

/** A host that has missed more ends than this may bring its pause back, which an operator then ends again. */
const KEPT_ENDS = 50;

/** Of two entries with the same number, the pause comes first. */
const latestFirst = (one: PauseEntry, other: PauseEntry): number =>
  other.serial - one.serial || Number(!one.pause) - Number(!other.pause) || (one.id < other.id ? -1 : 1);

/** What the copies say together. Their order does not matter. */
export function mergedRecord(copies: readonly PauseRecord[]): PauseRecord {
  const latest = new Map<string, PauseEntry>();
  for (const entry of copies.flat().toSorted(latestFirst)) latest.getOrInsert(entry.id, entry);
  let ends = 0;
  return [...latest.values()].filter(({ pause }) => pause !== undefined || ++ends <= KEPT_ENDS);
}

const nextSerial = (record: PauseRecord): number => Math.max(0, ...record.map(({ serial }) => serial)) + 1;

/** The record after an operator has ended all of its pauses. */
export function afterEnd(record: PauseRecord): PauseRecord {
  const serial = nextSerial(record);
  return mergedRecord([record.map((entry) => entry.pause ? { id: entry.id, serial } : entry)]);
}

/** The record after a new pause, which replaces the earlier ones. */
export const afterPause = (record: PauseRecord, id: string, pause: Pause): PauseRecord =>
  mergedRecord([afterEnd(record), [{ id, serial: nextSerial(record), pause }]]);

/** The pause in force. If two operators have paused without knowing of each other, it is the one that lasts longer. */
export const pauseIn = (record: PauseRecord): Pause | undefined =>
  record.flatMap(({ pause }) => pause ?? []).toSorted((one, other) => other.untilMs - one.untilMs)[0];

/** With a `reason`, which must be one word, the command can be run as it is. */
export const pauseCommand = (service: string, reason?: string): `quorate maintain ${string}` =>
  `quorate maintain ${service} --pause --for ${reason ? `2h --reason ${reason}` : "DURATION --reason TEXT"}`;
export const resumeCommand = (service: string): `quorate maintain ${string}` =>
  `quorate maintain ${service} --resume`;

/** A pause as the end of a sentence that begins with "db is paused". */
export function pauseText({ pause, isOverdue, damagedOn }: Omit<StatedPause, "isAlsoConfigured">): string {
  const damage = `the record of pauses on ${damagedOn.join(", ")} cannot be read`;
  if (pause === undefined) return `because ${damage}`;
  const time = `${new Date(pause.untilMs).toISOString().slice(0, 16)}Z`;
  const stated = `${isOverdue ? "past its end at" : "until"} ${time} (set by ${pause.by}: ${pause.reason})`;
  return damagedOn.length === 0 ? stated : `${stated}, and ${damage}`;
}

/** What an operator does so that a paused service is no longer paused, as a clause. */
export function endOfPause(
  { service, policy: { pause } }: {
    readonly service: string;
    readonly policy: { readonly pause?: StatedPause };
  },
): string {
  const inConfig = pause?.isAlsoConfigured === false ? [] : ["remove `policy.paused` from the config"];
  return [...inConfig, ...pause ? [`run \`${resumeCommand(service)}\``] : []].join(", and ");
}
