/**
 * Surveys an ensemble that has lost its quorum (S19). The last transaction of each server is read without Java, because a
 * server that finds no majority answers nothing. It also finds out whether something still listens on hosts that the
 * management node cannot reach.
 *
 * @module
 */
import {
  type Asked,
  askHosts,
  type Asks,
  type HostNode,
  hostsProbed,
  type LogEnd,
  outputOf,
  quote,
  readyIn,
  type Survey,
  type Surveyed,
} from "quorate";
import { filesOn } from "../history/files.ts";
import { droppedText, type Files, highestIn, historyOf, holesText } from "../history/history.ts";
import { epochOf, highestOf, zxidText } from "../history/zxid.ts";
import { historyDetails } from "./history_details.ts";
import { UNKNOWN_AGE } from "./load.ts";
import { peerAddress, type ZooKeeperOptions } from "../options.ts";
import { addressing, listedIn } from "../settings/wildcard_address.ts";

export const zookeeperSurvey = (options: ZooKeeperOptions, nodes: readonly HostNode[] = []): Survey => {
  const ports = [options.clientPort, options.electionPort];
  return {
    ask: (node, silent) =>
      [
        'ask age 0 zk_log_age "$dir"',
        `ask list 0 zk_list_of ${quote(options.config)}`,
        'ask myid 0 cat -- "$dir/myid"',
        `ask node 0 echo ${quote(node.name)}`,
        'ask ready 0 quorate_ready "$dir" zk_disk_id &',
        ...askHosts(silent, ports),
        "wait",
      ].join("\n"),
    read: (asks, silent) => ({
      log: "unknown",
      ...ageOf(asks.age),
      ...membersOf(asks, options, nodes),
      ready: readyIn(asks.ready),
      ...hostsProbed(asks, silent),
    }),
    readDisk: async (read) => await surveyOf(await filesOn(read)),
  };
};

/** What a recovery would find in these files. */
export async function surveyOf(files: Files): Promise<Partial<Surveyed>> {
  const history = await historyOf(files);
  const details = historyDetails(history, files.all);
  const highest = highestIn(history);
  if (highest < 0n) return { log: "none" };
  const caveat = holesText(history);
  const found = { revision: highest, details, ...caveat !== undefined && { caveat } };
  // ZooKeeper's own load will fail. Until then, the disk counts with all that it has, so that a prompt can name that loss.
  if (history.isUnloadable || history.dropped.length === 0) {
    // Logs are ordered by epoch, then by their last transaction, as in an election (FastLeaderElection).
    return { ...found, log: logEnd(highestOf([files.currentEpoch, epochOf(highest)]), highest) };
  }
  // A log with a gap counts only up to the gap, so that an intact disk with more transactions is preferred.
  return {
    ...found,
    log: logEnd(epochOf(history.end), history.end),
    // The time of a log file says nothing about the last write before a gap.
    ageMs: UNKNOWN_AGE,
    gap: `transactions are missing after zxid ${zxidText(history.end)}; ${
      droppedText(history)
    }, cannot be recovered from this disk`,
  };
}

const logEnd = (term: bigint, index: bigint): LogEnd => ({
  term,
  index,
  called: `epoch ${term}, zxid ${zxidText(index)}`,
});

function ageOf(asked: Asked | undefined): Pick<Surveyed, "ageMs"> {
  const seconds = /^(\d+)\n$/.exec(outputOf(asked) ?? "")?.[1];
  // Report at least 1 ms, because the age 0 would mean that the age is unknown.
  return seconds === undefined ? {} : { ageMs: Math.max(1, Number(seconds) * 1_000) };
}

/** The list with which the server would start. */
function membersOf(
  asks: Asks,
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
): Pick<Surveyed, "members"> {
  const node = nodes.find((n) => n.name === outputOf(asks.node)?.trim());
  const listed = listedIn(
    asks,
    options.clientPort,
    (address) => nodes.some((n) => peerAddress(n, options) === address),
  );
  const members = addressing(asks, node)(listed);
  return members === undefined ? {} : { members };
}
