/**
 * A server that runs standalone, although it belongs to an ensemble.
 *
 * It commits writes alone, and continues with the zxids of the ensemble's epoch. A leader compares only zxids, so it never notices that
 * such a server has other transactions. For the same reason, Quorate opens no session there (`zk_read_member`).
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  type Asks,
  decide,
  linesOf,
  type NodeReading,
  type Notice,
  outputOf,
} from "quorate";
import type { ZooKeeperOptions } from "../options.ts";
import { zxidOf } from "./srvr.ts";

/** The exit code of `zk_read_member` at a standalone server. */
export const STANDALONE = 6;

export const isStandalone = ({ srvr }: Asks): boolean => /^Mode: standalone$/m.test(outputOf(srvr) ?? "");

/** Adds the last transaction of a standalone server, which no other server has to have. */
export function withStandalonePosition(reading: NodeReading, asks: Asks): NodeReading {
  const zxid = isStandalone(asks) ? zxidOf(asks.srvr) : undefined;
  return zxid === undefined
    ? reading
    : { ...reading, unshared: { position: { zxid: `0x${zxid.toString(16)}` } } };
}

/** The cause and the risk. `lines` are the `server.N` lines of `config`. */
export function standaloneRisk(config: string, lines: readonly string[]): string {
  const cause = standaloneCause(config, lines);
  return `${cause}, so it accepts writes on its own. If clients have used it, its data has diverged under the same zxids, and ` +
    "must not rejoin the ensemble: ZooKeeper would not notice the difference";
}

function standaloneCause(config: string, lines: readonly string[]): string {
  const keys = new Set(lines.flatMap((line) => /^server\.\d+/.exec(line) ?? []));
  if (keys.size > 1) return "it was started before its list of servers was complete";
  if (lines.length > 1) {
    return `all ${lines.length} server lines in ${config} have the key ${[...keys].join()}`;
  }
  return `${config} lists no other server`;
}

/**
 * A disabled unit keeps a reboot and `apply` from starting the server, and lets `recover --from` choose a disk. Even without clients,
 * the server uses zxids to expire sessions. On its return it would skip the ensemble's writes with those zxids.
 *
 * The disk of a stopped server does not always show that it ran standalone. So the other histories are moved aside before the lists are
 * corrected: otherwise the next check could take them for copies of one history, and advise starting them.
 */
export const rejoinSafely = (unit: string): AdviceText =>
  decide(
    advise(
      { stop: "the clients" },
      ",",
      { write: ["the zxids that `srvr` reports", "your notes"] },
      "and",
      { shell: `systemctl disable --now ${unit}` },
      ".",
      { note: "Quorate cannot always see this fault on a stopped server, so the decision is due now" },
    ),
    OTHER_HISTORIES,
    [
      "the others have a quorum",
      advise({ correct: "the list" }, "and", { run: "quorate rebuild SERVICE NODE" }),
    ],
    [
      "they have had none, and no client has opened a session on any server meanwhile",
      advise(
        { add: ["all servers, each under the id in its myid,", "each zoo.cfg"] },
        ",",
        { enable: "the unit" },
        "and",
        { start: "it" },
      ),
    ],
    [
      "a client has",
      advise(
        { choose: "one NODE" },
        "and",
        { procedure: ["move-data-aside", "for the dataDir and dataLogDir of all other servers"] },
        { onlyIf: "that is done", correct: "the lists" },
        "and",
        { run: "quorate recover SERVICE --from NODE" },
      ),
    ],
  ).unblock;

const OTHER_HISTORIES = "the writes of each history that is not kept";

/**
 * Reports a member that runs standalone. A package starts a standalone server on any new host, so only a
 * latch or a list shows that the server is a member.
 */
export function standaloneNotices(asks: Asks, { config, unit }: ZooKeeperOptions): readonly Notice[] {
  const lines = linesOf(outputOf(asks.list));
  return isStandalone(asks) && (asks.latch?.code === 0 || lines.length > 1)
    ? [{
      code: "unit",
      certainty: "proven",
      text: standaloneRisk(config, lines),
      cure: rejoinSafely(unit),
      loses: OTHER_HISTORIES,
    }]
    : [];
}
