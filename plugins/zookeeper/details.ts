import type { DetailsOf, PluginDetails } from "quorate";

/** The facts that the node check reads about a ZooKeeper server, besides its settings. */
interface Own {
  /** The version of the newest member list, in hexadecimal. */
  readonly listVersion: string;
  /** The highest server id that was ever given, from `/quorate`. */
  readonly highest: string;
  /** The highest id in the list in the node's files, which an operator may have extended since the last run. */
  readonly listed: string;
  /** That list has only one server. */
  readonly listsOne: true;
  /** The ensemble has no name yet, so this server is reported under the name from the options. */
  readonly unnamed: true;
  /** The node of a running server has no credentials that may reconfigure (`zk_with`). */
  readonly noSuperUser: true;
  /** The super user's credentials on the node are a digest. */
  readonly logsInByDigest: true;
  /** The running server's login for the other servers has a password, and not a Kerberos principal. */
  readonly hasPeerPassword: true;
  /** No server could start with zoo.cfg: it is gone, or names no data directory. */
  readonly noConfig: true;
  /** Why the login to the running server failed from its node (`zk_login`). */
  readonly loginError: string;
  /** The server leads, and takes no clients (`leaderServes=no`). */
  readonly takesNoClients: true;
  /** zoo.cfg has changed since the server started. */
  readonly restartDue: true;
  /**
   * The list that a static server runs with, in the format of `listText`. The next two fields have the list
   * in zoo.cfg and the list in `/quorate`.
   */
  readonly running: string;
  readonly written: string;
  readonly servers: string;
  /** The server has answered that the word `conf` is not allowed. */
  readonly rejectsConf: true;
  /** How the running server counts votes: `KEY=VALUE` words; "" with plain majorities. */
  readonly counts: string;
  /**
   * How the next start would count votes according to zoo.cfg, in the format of `votesIn`. It is set only in
   * a static ensemble, whose list is in zoo.cfg.
   */
  readonly nextCounts: string;
  /** The wildcard address in the server's own line, such as `0.0.0.0`. */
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
