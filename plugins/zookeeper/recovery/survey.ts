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
  noLogEnd,
  outputOf,
  quote,
  readyIn,
  type Survey,
  type Surveyed,
} from "quorate";
import { peerAddress, type ZooKeeperOptions } from "../options.ts";
import { addressing, listedIn } from "../settings/wildcard_address.ts";

/** The answer of `zk_log_end`, with the epoch and the last zxid (transaction id): `1 4294967301`. */
const LOG_END = /^(\d+) (\d+)\n$/;
/** The answer of `zk_log_gap`, with a file, an offset, and the zxids around the gap: `log.100000001 512 4294967301 4294967309`. */
const LOG_GAP = /^(log\.[0-9a-f]+) \d+ (\d+) (\d+)\n$/;

export const zookeeperSurvey = (options: ZooKeeperOptions, nodes: readonly HostNode[] = []): Survey => {
  const ports = [options.clientPort, options.electionPort];
  return {
    ask: (node, silent) =>
      [
        'ask log 0 zk_log_end "$dir" &',
        'ask gap 0 zk_log_gap "$dir" &',
        'ask age 0 zk_log_age "$dir"',
        `ask list 0 zk_list_of ${quote(options.config)}`,
        'ask myid 0 cat -- "$dir/myid"',
        `ask node 0 echo ${quote(node.name)}`,
        'ask ready 0 quorate_ready "$dir" zk_disk_id &',
        ...askHosts(silent, ports),
        "wait",
      ].join("\n"),
    read: (asks, silent) => ({
      // The time of a log file says nothing about the last write before a gap.
      ...gapOf(asks.gap) ?? { ...logOf(asks.log), ...ageOf(asks.age) },
      ...membersOf(asks, options, nodes),
      ready: readyIn(asks.ready),
      ...hostsProbed(asks, silent),
    }),
  };
};

/** Logs are ordered by epoch, then by their last transaction, as in an election (FastLeaderElection). */
function logOf(asked: Asked | undefined): Pick<Surveyed, "log" | "why" | "revision"> {
  const [, epoch, zxid] = LOG_END.exec(outputOf(asked) ?? "") ?? [];
  if (epoch === undefined || zxid === undefined) return noLogEnd(asked);
  const index = BigInt(zxid);
  return {
    log: { term: BigInt(epoch), index, called: `epoch ${epoch}, zxid 0x${index.toString(16)}` },
    revision: index,
  };
}

function ageOf(asked: Asked | undefined): Pick<Surveyed, "ageMs"> {
  const seconds = /^(\d+)\n$/.exec(outputOf(asked) ?? "")?.[1];
  // Report at least 1 ms, because the age 0 would mean that the age is unknown.
  return seconds === undefined ? {} : { ageMs: Math.max(1, Number(seconds) * 1_000) };
}

/** A log with a gap counts only up to the gap, so that an intact disk with more transactions is preferred. */
function gapOf(asked: Asked | undefined): Pick<Surveyed, "log" | "gap"> | undefined {
  const [, file, last, later] = LOG_GAP.exec(outputOf(asked) ?? "") ?? [];
  if (last === undefined || later === undefined) return undefined;
  const index = BigInt(last);
  // The upper half of a zxid is its epoch.
  const term = index >> 32n;
  return {
    log: { term, index, called: `epoch ${term}, zxid 0x${index.toString(16)}` },
    gap:
      `transactions are missing after zxid 0x${index.toString(16)} (${file}); the later writes, up to zxid ` +
      `0x${BigInt(later).toString(16)} or beyond, cannot be recovered from this disk`,
  };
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
