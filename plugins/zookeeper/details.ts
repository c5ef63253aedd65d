import type { DetailsOf, PluginDetails } from "quorate";

/** What a check reads of a ZooKeeper server besides its settings. */
interface Own {
  /** The version of the newest member list, in hexadecimal. */
  readonly listVersion: string;
  /** The highest server id that was ever given, from `/quorate`. */
  readonly highest: string;
  /** The highest id in the list in the node's files, which an operator may have extended since the last run. */
  readonly listed: string;
  /** The ensemble has no name yet, and this server uses the one that the options would give it. */
  readonly unnamed: true;
  /** The node of a running server has no credentials that may reconfigure (`zk_with`). */
  readonly noSuperUser: true;
  /** No server could start with zoo.cfg: it is gone, or names no data directory. */
  readonly noConfig: true;
  /** Why the login to the running server failed from its node (`zk_login`). */
  readonly loginError: string;
  /** zoo.cfg has changed since the server started. */
  readonly restartDue: true;
  /** The lists of a static ensemble, as `listText` writes them: the one that the server runs with, that of zoo.cfg, and that of `/quorate`. */
  readonly running: string;
  readonly written: string;
  readonly servers: string;
  /** How the running server counts votes: `KEY=VALUE` words; "" with plain majorities. */
  readonly counts: string;
  /** How its next start would count them by zoo.cfg, as `votesIn` writes it; only of a static ensemble, whose list is there. */
  readonly nextCounts: string;
  /** The wildcard in the server's own line, as a list spells it. */
  readonly wildcard: string;
  /** The server's own line binds its client port to one address. */
  readonly boundInList: true;
  /** The server's own line has a TLS port. */
  readonly tlsPortInList: true;
  /** Why the server could not listen on the node's address. */
  readonly unusable: "loopback" | "foreign" | "unresolved";
}
export type ZooKeeperDetails = PluginDetails<Own>;

export const detailsOf: DetailsOf<Own> = (facts) => facts?.details ?? {};
