/**
 * Searches the logs of the serving voters for a committed position (S32).
 *
 * @module
 */
import type { PositionRecord, Rollback } from "../../model/history/position.ts";
import type { PositionReading } from "../../observe/position.ts";
import { readerUntil } from "../view/node_reader.ts";
import type { View } from "../view/view.ts";

const LOG_SEARCH_MS = 20_000;

/**
 * Searches the voters' logs for the recorded position, and returns the rollback if they lack it. Comparing counters is
 * not enough, because a counter may have passed its recorded value after a rollback. One damaged log must not outweigh
 * the logs that have the position.
 */
export async function rollbackInLogs(
  view: View,
  { position, atMs }: Pick<PositionRecord, "position" | "atMs">,
  reading: PositionReading,
  wallMs: number,
): Promise<Rollback | "unanswered" | undefined> {
  const { service, target, outside: { checks, clock } } = view.run;
  const search = service.logSearch?.(position, reading.highest);
  const committed = search && position[search.counter];
  if (search === undefined || committed === undefined || checks.logs === undefined) return undefined;
  const nodes = target.nodes.filter(({ name }) => reading.nodes.includes(name));
  const answers = await Promise.all(nodes.map(async (node) => {
    const read = checks.reader?.(service, node, LOG_SEARCH_MS);
    const deadline = clock.now() + LOG_SEARCH_MS;
    const asks = await checks.logs?.(service, node, search.question, LOG_SEARCH_MS);
    if (asks === undefined) return "unanswered";
    const answer = search.isInLog(asks);
    if (answer !== "unknown" || read === undefined) return answer;
    // A repair may be waiting, so the whole search has a time limit.
    return await search.readLogs?.(readerUntil(read, clock, deadline)).catch(() => "unanswered") ?? answer;
  }));
  const { yes = [], no = [] } = Object.groupBy(answers, (answer) => answer);
  if (yes.length === no.length && answers.includes("unanswered")) return "unanswered";
  if (no.length <= yes.length) return undefined;
  return { counter: search.counter, committed, committedMs: atMs, foundMs: wallMs };
}
