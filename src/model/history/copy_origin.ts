/**
 * What the latches of a copy record about its data and its original, as `copy-data:NAME:SERIAL:TIME:STATE:ID`. TIME is
 * from the name of the snapshot, because a file's modification time proves nothing. STATE says whether the original was
 * silent, and ID is its id. A successor inherits the entry, and new foreign data adds one with a higher serial number.
 *
 * @module
 */

export interface CopyOrigin {
  /** When the snapshot was taken from which the copy has its data. Undefined if that is unknown. */
  readonly dataMs: number | undefined;
  /** Whether the original was silent when the copy got that data. */
  readonly wasSilent: boolean;
  readonly originalId: string | undefined;
}

/** `copy-data:NAME:SERIAL:TIME:STATE:ID`. An unknown time or id is empty. */
const ENTRY = /^copy-data:([^:]*):(\d+):(\d*):(\w*):(.*)$/;

/** The entries of this copy, the newest last. A joining member inherits them in any order, so each has a serial number. */
const entriesOf = (former: Iterable<string>, name: string): readonly RegExpExecArray[] =>
  [...former].flatMap((entry) => {
    const fields = ENTRY.exec(entry);
    return fields?.[1] === name ? [fields] : [];
  }).toSorted((one, other) => Number(one[2]) - Number(other[2]));

/** The entry for a latch's list of former clusters, when the copy `name` gets its original's data. */
export function originEntry(former: readonly string[], name: string, origin: CopyOrigin): string {
  const { dataMs = "", wasSilent, originalId = "" } = origin;
  const serial = entriesOf(former, name).length;
  return ["copy-data", name, serial, dataMs, wasSilent ? "silent" : "other", originalId].join(":");
}

/** Undefined if the latches record nothing, as for clones, and for a copy without `copy-data`. */
export function latchedOrigin(former: Iterable<string>, name: string): CopyOrigin | undefined {
  const newest = entriesOf(former, name).at(-1);
  if (newest === undefined) return undefined;
  const [, , , time, state, originalId] = newest;
  return {
    dataMs: time ? Number(time) : undefined,
    wasSilent: state === "silent",
    originalId: originalId || undefined,
  };
}
