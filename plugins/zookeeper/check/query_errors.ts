/**
 * Explains why a running server did not answer the node check.
 *
 * @module
 */
import type { Asks, Identity } from "quorate";
import { isStandalone } from "./standalone.ts";
import { NO_LOGIN } from "./sasl_login.ts";
import type { ZooKeeperOptions } from "../options.ts";
import type { Ensemble } from "./member_list.ts";
import type { ClientSession } from "./session.ts";
import { otherPortIn } from "./access.ts";
import { hasStoppedServing, isNotServing, modeOf } from "./srvr.ts";

/** The exit code of the question `port` if nothing listens on the client port. */
const NOT_LISTENING = 1;
/** Captures the reason in `error:0A00010B:SSL routines:ssl3_get_record:wrong version number`. */
const OPENSSL_ERROR = /:SSL routines:\w*:([^:\n]+)/;
const MAX_QUOTED_LENGTH = 200;

/** The first problem, in the order of the check: the port, the status command `srvr`, the session, and the znodes. */
export function troubleOf(
  asks: Asks,
  session: ClientSession | undefined,
  ensemble: Ensemble | undefined,
  identity: Identity | undefined,
  { clientPort, quorumPort, electionPort }: ZooKeeperOptions,
): string | undefined {
  if (asks.port === undefined) {
    return `a process outside this service listens on port ${clientPort}, ${quorumPort} or ${electionPort}`;
  }
  const otherPort = otherPortIn(asks);
  if (otherPort !== undefined) return `ZooKeeper listens on port ${otherPort}, not on ${clientPort}`;
  if (asks.port.code === NOT_LISTENING) return "ZooKeeper does not listen yet";
  if (isNotServing(asks.srvr)) return "ZooKeeper finds no majority";
  if (isStandalone(asks)) return "ZooKeeper runs as a standalone server, which is no member of an ensemble";
  const answer = asks.srvr?.out.trim() ?? "";
  if (answer.includes("not in the whitelist")) {
    return "the four-letter command 'srvr' is not allowed: add it to 4lw.commands.whitelist in zoo.cfg";
  }
  const tlsError = OPENSSL_ERROR.exec(asks.srvr?.err ?? "")?.[1];
  if (modeOf(asks.srvr) === undefined) {
    if (tlsError !== undefined) return `no TLS connection to ZooKeeper: ${tlsError}`;
    if (closesAtOnce(asks)) {
      return "ZooKeeper closes new connections without an answer: it may have reached maxCnxns or maxClientCnxns";
    }
    return asks.srvr?.code === "timedOut"
      ? "ZooKeeper did not answer in time"
      : `ZooKeeper did not answer srvr: ${
        lastLine(asks.srvr?.err) || answer.slice(0, MAX_QUOTED_LENGTH) || "no answer"
      }`;
  }
  if (session === undefined) {
    if (asks.read?.code === NO_LOGIN) return lastLine(asks.read.err);
    return asks.read?.code === "timedOut"
      ? "no session could be opened in time"
      : `no session could be opened: ${lastLine(asks.read?.err) || "the server closed it"}`;
  }
  if (hasStoppedServing(asks)) return "ZooKeeper stopped serving while it was asked";
  if (ensemble === undefined) {
    return "/zookeeper/config is not readable by all clients: give that znode the ACL world:anyone:r";
  }
  if (identity !== undefined) return undefined;
  const highest = Math.max(...ensemble.members.map((m) => Number(m.id)));
  return session.own === "none"
    ? `the ensemble has no name yet: set options.ensemble to "NAME ${highest}", as \`quorate init --from HOST\` does. NAME is ` +
      "letters and digits that no other ensemble has. The next apply stores it in /quorate"
    : '/quorate does not hold "NAME HIGHEST-ID", or not everybody may read it';
}

/** Depending on the moment of the close, the query succeeds, gets a reset, or is ended by SIGPIPE without a message. */
const closesAtOnce = ({ srvr }: Asks): boolean =>
  srvr?.out === "" && srvr.code !== "timedOut" && /^$|reset by peer|Broken pipe/.test(srvr.err);

export const lastLine = (text: string | undefined): string =>
  text?.trim().split("\n").at(-1)?.slice(0, MAX_QUOTED_LENGTH) ?? "";
