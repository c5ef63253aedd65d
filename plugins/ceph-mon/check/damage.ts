/**
 * Which of RocksDB's errors mean that a monitor's store is damaged, and which line of a log says why a monitor exited.
 *
 * @module
 */
import { advise, type Asks, type FatalLine, type Notice } from "quorate";
import { placeOf } from "../options.ts";

/**
 * The errors that prove damage, as Ceph 16.2 to 20.2 print them. The pattern is also passed to `grep -E`.
 *
 * The word "Corruption" alone is no proof: RocksDB also uses it for a store that a newer release has written, and for a
 * table that it has no permission to open.
 */
const DAMAGE = [
  "checksum mismatch",
  "Bad table magic number",
  "file is too short",
  "Sst file size mismatch",
  "truncated block read",
  "bad block contents",
  "entry in (descriptor|MANIFEST)",
  "CURRENT file (corrupted|does not end with newline)",
  "(/[0-9]+[.](sst|ldb)|/MANIFEST-[0-9]+): No such file",
].join("|");

const namesDamage = (error: string): boolean => new RegExp(DAMAGE).test(error);

/**
 * The shell function `ceph_proves_damage`, which matches the error on its standard input against `DAMAGE`.
 */
export const provesDamageShell: string = `ceph_proves_damage() {
	grep -qE '${DAMAGE}'
}
`;

/** The exit code of `ceph_disk_id` and `ceph_scan` for a damaged store. */
const STORE_DAMAGED = 3;

/** The last error line of the command that has found damage, if any. */
export const damageIn = ({ disk, whole }: Asks): string | undefined =>
  [disk, whole].find((asked) => asked?.code === STORE_DAMAGED)?.err.trim().split("\n").at(-1);

/** If Ceph 16 cannot read the file kv_backend, it assumes LevelDB and writes that into the file. The store is intact. */
export function wrongBackendNotices({ leveldb }: Asks, id: string): readonly Notice[] {
  const file = `${placeOf(id).dataDir}/kv_backend`;
  const cure = advise({ shell: `echo rocksdb >${file}` });
  const text = `${file} says leveldb, but the store is RocksDB's, so the monitor cannot open it: ${cure}`;
  return leveldb?.out.trim() === "rocksdb" ? [{ code: "disk", certainty: "proven", text, cure }] : [];
}

/** `2026-01-01T12:00:00.000+0000 7f84c4da8640 -1 TEXT`. After a crash the last lines are repeated, each with a number before it. */
const ERROR = /^\s*(?:-?\d+> )?\d{4}-\S+ [0-9a-f]+ -1 (.*)/;
/** `./src/kv/RocksDBStore.cc: 1934: ceph_abort_msg("TEXT")`, or `FAILED ceph_assert(…)`. */
const ABORT = /^\S+: \d+: (?:ceph_abort_msg\("(.*)"\)|(FAILED .*))/;
/** Lines that Ceph logs as errors, but that name no cause. */
const NOISE = /In function '|\*\*\* (Caught signal|Got Signal)|^received +signal|^WARNING/;
/** Lines that only report a consequence. An earlier line names the cause. */
const EFFECT =
  /^(error opening mon data directory|unable to bind monitor|failed to initialize)|commit suicide!$|bind was unable to bind/;

/** Finds the cause of the last exit in the unit's journal. */
export function fatalLine(log: string): FatalLine | undefined {
  // Use only the last start, because an earlier start may have had another store.
  const lastStart = log.split(/^Started .*$/m).at(-1) ?? "";
  const errors = lastStart.split("\n").flatMap((line) => {
    const [, aborted, asserted] = ABORT.exec(line) ?? [];
    const text = (aborted ?? asserted ?? ERROR.exec(line)?.[1] ?? "").trim();
    // RocksDB also tries the legacy extension .ldb for a missing table, and reports that name instead of the real one.
    return text === "" || NOISE.test(text) ? [] : [text.replace(/(\d)\.ldb\b/, "$1.sst")];
  });
  const damage = errors.findLast(namesDamage);
  const line = damage ?? errors.findLast((text) => !EFFECT.test(text)) ?? errors.at(-1);
  return line === undefined ? undefined : { line, damaged: damage !== undefined };
}
