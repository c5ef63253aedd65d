/**
 * Decides what a server's files hold. `recover`, `restore` and the test before a restart all use this one answer.
 *
 * ZooKeeper loads the newest snapshot that is sealed, and replays all later records that it can reach
 * (FileTxnSnapLog.restore). Before 3.9.4 it never tests that they are consecutive, so it may serve a state that has never existed.
 *
 * 1. A "gap" is proven: zxids after that snapshot are missing, and the loader would continue behind them. The next record is in the
 *    middle of its epoch, or a snapshot that does not load is named after a missing zxid. The history ends before the gap.
 * 2. After a hole (log.ts), a server fetches from its leader what was committed, into a new log. If that log begins a new epoch, the
 *    stranded records were never committed, or the hole appeared only afterwards. The files do not show which. The server has served
 *    the later epoch, so the history keeps it, and reports the hole.
 * 3. The last records of an epoch may never have been committed. A leader tells a returning server to drop those, unless it sends a
 *    snapshot. So the history reports where each earlier epoch ends.
 *
 * @module
 */
import type { LogContents, RecordRun } from "./log.ts";
import {
  beginsEpochAfter,
  counterOf,
  type DataFile,
  epochOf,
  highestOf,
  oldestFirst,
  zxidText,
} from "./zxid.ts";

/** The files of one server. They are read only as far as needed. */
export interface Files {
  readonly all: readonly DataFile[];
  /** The epoch of the last leader with which the server was in sync, or 0 if it is unknown. */
  readonly currentEpoch: bigint;
  isSealed(snapshot: DataFile): Promise<boolean>;
  readLog(log: DataFile): Promise<LogContents>;
}

/** The place at which a copy of the logs must end, so that ZooKeeper does not replay across a gap. */
interface Cut {
  readonly log: string;
  readonly offset: number;
  readonly identity: string;
}

interface Hole {
  /** The damaged log, or a damaged snapshot that may have replaced the end of that epoch. */
  readonly file: string;
  /** The last transaction before the hole. */
  readonly after: bigint;
  /** For each epoch that the hole may have: the first zxid that the history lacks. */
  readonly lacks: readonly bigint[];
}

interface EpochChange {
  readonly after: bigint;
  readonly next: bigint;
}

export interface ServerHistory {
  /** The newest snapshot that loads. */
  readonly snapshot: DataFile | undefined;
  /** The last transaction up to which the history is complete, or -1 without any. */
  readonly end: bigint;
  /** The later transactions that the files have, or that a damaged snapshot proves. */
  readonly dropped: readonly Pick<RecordRun, "first" | "last">[];
  readonly cut: Cut | undefined;
  /** The holes after which the history continues in a later epoch. */
  readonly holes: readonly Hole[];
  /** The transactions before and after each change of the epoch. The first one may be that of the snapshot. */
  readonly epochChanges: readonly EpochChange[];
  /** The last replayed record of each epoch before the server's current one. */
  readonly epochEnds: readonly bigint[];
  /** Why ZooKeeper does not start on these files. */
  readonly fault: string | undefined;
  /** The fault is in a file that the history needs, so a copy does not load either. */
  readonly isUnloadable: boolean;
}

/** `FileSnap.deserialize` tries no more snapshots. */
const MOST_SNAPSHOTS = 100;

type ReadLog = DataFile & LogContents;

export async function historyOf(files: Files): Promise<ServerHistory> {
  const { snapshot, rejected } = await newestSnapshot(files);
  const logs: ReadLog[] = [];
  for (const log of logsAfter(snapshot?.zxid ?? -1n, files.all)) {
    logs.push({ ...log, ...await files.readLog(log) });
  }
  const { end, cut, holes, epochChanges, isUnloadable } = replay(snapshot?.zxid, logs, rejected);
  const faulty = logs.find(({ fault }) => fault !== undefined);
  const isReplayed = (zxid: bigint): boolean => zxid > (snapshot?.zxid ?? -1n);
  const ofSnapshots = rejected.map(({ zxid }) => ({ first: zxid, last: zxid }));
  return {
    snapshot,
    end,
    dropped: [...logs.flatMap(({ runs, stranded }) => [...runs, ...stranded]), ...ofSnapshots]
      // A snapshot with the counter 0 is named after no transaction.
      .filter(({ last }) => last > end && counterOf(last) > 0n),
    cut,
    holes,
    epochChanges,
    epochEnds: [...epochChanges.map(({ after }) => after), ...epochOf(end) < files.currentEpoch ? [end] : []]
      .filter(isReplayed),
    fault: snapshot === undefined
      ? "no snapshot is intact"
      : faulty && `${faulty.name} is damaged: ${faulty.fault}`,
    isUnloadable: snapshot === undefined || isUnloadable,
  };
}

async function newestSnapshot(
  { all, isSealed }: Files,
): Promise<{ readonly snapshot?: DataFile; readonly rejected: readonly DataFile[] }> {
  const newestFirst = oldestFirst(all.filter(({ kind }) => kind === "snapshot")).toReversed();
  const rejected: DataFile[] = [];
  for (const snapshot of newestFirst.slice(0, MOST_SNAPSHOTS)) {
    if (await isSealed(snapshot)) return { snapshot, rejected };
    rejected.push(snapshot);
  }
  return { rejected };
}

/** The logs that ZooKeeper opens: the last one that begins at the snapshot or before it, and all later ones. */
function logsAfter(snapshot: bigint, all: readonly DataFile[]): readonly DataFile[] {
  const logs = oldestFirst(all.filter(({ kind }) => kind === "log"));
  return logs.slice(Math.max(0, logs.findLastIndex(({ zxid }) => zxid <= snapshot)));
}

type Replay = Pick<ServerHistory, "end" | "cut" | "holes" | "epochChanges" | "isUnloadable">;

function replay(
  snapshot: bigint | undefined,
  logs: readonly ReadLog[],
  rejected: readonly DataFile[],
): Replay {
  let end = snapshot ?? (logs[0]?.zxid ?? 0n) - 1n;
  const holes: Hole[] = [];
  const epochChanges: EpochChange[] = [];
  for (const [index, log] of logs.entries()) {
    for (const { first, last, offset } of log.runs) {
      if (last <= end) continue;
      if (first > end + 1n) {
        const skipped = rejected.filter(({ zxid }) => end < zxid && zxid < first);
        if (!beginsEpochAfter(end, first) || skipped.some(({ zxid }) => counterOf(zxid) > 0n)) {
          return {
            end,
            cut: { log: log.name, offset, identity: log.identity },
            holes,
            epochChanges,
            isUnloadable: false,
          };
        }
        holes.push(...holeBetween(end, first, logs, skipped));
        epochChanges.push({ after: end, next: first });
      }
      end = last;
    }
    // A copy leaves out a log that ends where the snapshot begins (`zk_logs_since`).
    const isCopied = snapshot === undefined || logs[index + 1]?.zxid !== snapshot + 1n;
    if (log.fault !== undefined && isCopied) {
      return { end, cut: undefined, holes, epochChanges, isUnloadable: true };
    }
  }
  return { end, cut: undefined, holes, epochChanges, isUnloadable: false };
}

/** The hole between two replayed transactions of different epochs, if the files show one. `skipped` are the damaged snapshots there. */
function holeBetween(
  after: bigint,
  next: bigint,
  logs: readonly ReadLog[],
  skipped: readonly DataFile[],
): readonly Hole[] {
  const isBetween = ({ first, last }: RecordRun): boolean => last > after && first < next;
  const damaged = logs.find(({ stranded }) => stranded.some(isBetween)) ?? skipped[0];
  if (damaged === undefined) return [];
  const epochStarts = logs.flatMap(({ stranded }) => stranded).filter(isBetween)
    .map(({ first }) => epochOf(first) << 32n | 1n)
    .filter((zxid) => zxid > after);
  return [{ file: damaged.name, after, lacks: [...new Set([after + 1n, ...epochStarts])] }];
}

/** The highest zxid that the files have or prove. */
export const highestIn = ({ end, dropped }: ServerHistory): bigint =>
  highestOf([end, ...dropped.map(({ last }) => last)]);

/** Names the writes that a history drops: "the later writes of epochs 1 and 2, up to zxid 0x200000005". */
export function droppedText(history: ServerHistory): string {
  const epochs = [...new Set(history.dropped.map(({ last }) => Number(epochOf(last))))].sort((a, b) => a - b);
  const list = new Intl.ListFormat("en").format(epochs.map(String));
  return `the later writes of ${epochs.length > 1 ? "epochs" : "epoch"} ${list}, up to zxid ${
    zxidText(highestIn(history))
  }`;
}

/** What an operator must know about the holes of a history that is served. */
export function holesText({ holes }: ServerHistory): string | undefined {
  const texts = holes.map(({ file, after }) =>
    file.startsWith("log.")
      ? `${file} is unreadable after zxid ${
        zxidText(after)
      }. A power loss leaves such a hole only among writes that were ` +
        "never acknowledged, but later damage can hide acknowledged ones"
      : `${file} is damaged, and may have had acknowledged writes after zxid ${
        zxidText(after)
      } that no log has`
  );
  return texts.length === 0
    ? undefined
    : [...texts, "The history continues in a later epoch, which is kept"].join(". ");
}
