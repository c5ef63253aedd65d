/**
 * What the steps and the prompt of a recovery need to know about the history on a disk or in a backup.
 *
 * @module
 */
import type { ServerHistory } from "../history/history.ts";
import { type DataFile, oldestFirst, zxidText } from "../history/zxid.ts";

/** The `details` of a survey, or of a backup. */
export interface HistoryDetails {
  /** The words of `zk_history`; see history/files.sh. Without them, the steps copy nothing. */
  readonly copyArguments?: readonly string[];
  readonly epochEnds?: readonly string[];
}

export function historyDetails(
  { snapshot, cut, epochEnds }: ServerHistory,
  all: readonly DataFile[],
): HistoryDetails {
  const newest = oldestFirst(all.filter(({ kind }) => kind === "snapshot")).at(-1);
  if (snapshot === undefined || newest === undefined) return {};
  const cutArguments = cut === undefined ? [] : [cut.log, String(cut.offset), cut.identity];
  return { copyArguments: [snapshot.name, newest.name, ...cutArguments], epochEnds: epochEnds.map(zxidText) };
}
