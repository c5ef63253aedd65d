/**
 * Reads the position that the quorum has committed (S32). An idle leader appends two records a second, so the high watermark soon
 * passes its former value after a rollback. Each controller's list of leader epochs still shows where the histories part.
 *
 * @module
 */
import { type LogSearch, outputOf, type Position, type Tri } from "quorate";
import type { DescribedQuorum } from "./answers.ts";

const WATERMARK = "high watermark";
const EPOCH = "leader epoch";

/** The leader must have committed a record during the check. The record before the high watermark then has its epoch. */
export const committedPosition = ({ highWatermark, epoch }: DescribedQuorum): Position => ({
  [WATERMARK]: String(highWatermark),
  [EPOCH]: String(epoch),
});

/**
 * The positions that the disk of a leaderless controller proves to be committed. `logEnds` is the output of
 * `kafka_log_ends`. Its last line may be the uncommitted end of the log, which proves only its epoch. A
 * snapshot has only committed records.
 */
export function storedPositions(logEnds: string): readonly Position[] {
  const ends = [...logEnds.matchAll(/^(\d+) (\d+)$/gm)]
    .map(([, epoch = "", offset = ""]) => ({ epoch: String(BigInt(epoch)), offset: String(BigInt(offset)) }));
  const [last, snapshot] = ends.toReversed();
  if (last === undefined) return [];
  // `format` writes a snapshot at offset 0.
  const hasSnapshot = snapshot !== undefined && snapshot.offset !== "0";
  return [
    { [EPOCH]: last.epoch },
    ...hasSnapshot ? [{ [WATERMARK]: snapshot.offset, [EPOCH]: snapshot.epoch }] : [],
  ];
}

export function logSearch(recorded: Position, current: Position): LogSearch | undefined {
  const { [WATERMARK]: watermark, [EPOCH]: epoch } = recorded;
  if (watermark === undefined || epoch === undefined || epoch === current[EPOCH]) return undefined;
  return {
    counter: WATERMARK,
    // The manager limits the time, and repeats a search that has timed out.
    question: 'ask epochs 0 tail -n 5000 -- "$dir/__cluster_metadata-0/leader-epoch-checkpoint"',
    isInLog: (asks) => hasRecord(outputOf(asks.epochs) ?? "", BigInt(watermark) - 1n, BigInt(epoch)),
  };
}

/** `checkpoint`: a line `EPOCH FIRST_OFFSET` for each epoch that has records in the log. */
function hasRecord(checkpoint: string, offset: bigint, epoch: bigint): Tri {
  const entries = [...checkpoint.matchAll(/^(\d+) (\d+)\n/gm)]
    .map(([, number = "", start = ""]) => ({ epoch: BigInt(number), start: BigInt(start) }));
  const covering = entries.findLast(({ start }) => start <= offset);
  if (covering === undefined) return "unknown";
  if (covering.epoch === epoch) return "yes";
  return entries.some((entry) => entry.epoch > epoch) ? "no" : "unknown";
}
