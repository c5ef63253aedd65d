/**
 * Shell functions of the ZooKeeper playbook's own steps. They call those that every node check and step can call
 * (`quorate_…`), and are sent along with them.
 *
 * - `zk_unit UNIT USER CONTENT` writes a unit where there is none, and its user; after `zk_wanted UNIT` it starts at boot.
 * - `zk_stage SERVICE UNIT DIR CONFIG JAVA CLASSPATH MEMBERSHIP [AUTH]` is `quorate_stage` for ZooKeeper; it also makes this
 *   node's own super user, whose password never leaves the node, or the one that AUTH names.
 * - `zk_can_login` sees that a node has a user for servers that take only clients who log in.
 * - `zk_try NODE SERVICE UNIT DIR CONFIG QUORUMPORT SERVER PEERS DEFAULTS KEY=VALUE…` sees that ZooKeeper would start as this server
 *   with these settings, and reaches one of PEERS.
 * - `zk_configure SERVICE UNIT DIR CONFIG MYID ENSEMBLE SERVERS KEY=VALUE…` writes what a first start needs; `zk_configure_static` the
 *   same with the list in zoo.cfg.
 * - `zk_defaults CONFIG KEY=VALUE…` sets those of which zoo.cfg says nothing; `zk_weigh CONFIG [KEY=VALUE…]` replaces all groups and
 *   weights of votes.
 * - `zk_set` and `zk_restart` keep zoo.cfg, and see that what it says comes into effect.
 * - `zk_with SERVICE PORT JAVA CLASSPATH [AUTH]` goes before `zk_name`, `zk_register`, `zk_promote`, `zk_remove`, which change
 *   the ensemble through the server of the node that they run on; `zk_keep_id` writes down that an id was given. What became of a change they read back, in a session of
 *   their own: a reply that was lost says nothing.
 * - `zk_near` is `zk_with` for a static ensemble, whose list is in the files: it goes before `zk_note VERSION TEXT`, which writes
 *   the list that is meant into `/quorate`, `zk_reload SERVICE UNIT ID SERVERS`, which restarts this node's server with the list
 *   that `zk_servers CONFIG SERVERS` wrote, if the others can spare it, and `zk_yield UNIT`, after which another one leads.
 * - `zk_backup DIR FILE` packs the data as it is now.
 * - `zk_log_end DIR` says how far data goes; `zk_answers HOST PORT` whether anything listens there.
 * - `zk_ready_disk SERVICE UNIT DIR CONFIG JAVA CLASSPATH JVM SPEC TOKEN KNOWN KEY=VALUE…` and `zk_ready_snapshot FILE …` make
 *   data ready with which an ensemble begins again, of a server that is none of the former ones (S19). KNOWN: the highest id
 *   that is known to have been given.
 * - `zk_start UNIT DIR CONFIG` is `quorate_start_own` for a server with data: the list that came with such data is put in force.
 * - `zk_disk_id DIR` prints `ENSEMBLE ID` of the data in a directory; 1: there is none, 2: it cannot be
 *   told, 3: only the latch names its owner, 4: no name is written beside it.
 * - `zk_replace_list VERSION SERVERS` replaces the whole list of a dynamic ensemble; `zk_with` goes before it.
 * - `zk_log_gap DIR` finds damage in the middle of a log. `zk_compare HOST PORT WRITES OTHER…` reads what data is compared by.
 *
 * @module
 */
import { quote } from "quorate";
import { checkShell } from "./check/check.ts";
import type { ZooKeeperOptions } from "./options.ts";
import { loginShell } from "./check/sasl_login.ts";
import again from "./recovery/recovery.sh" with { type: "text" };
import comparison from "./check/comparison.sh" with { type: "text" };
import failure from "./check/damage.sh" with { type: "text" };
import ownLine from "./settings/wildcard_address.sh" with { type: "text" };
import txnLog from "./recovery/txn_log.sh" with { type: "text" };
import list from "./static/server_list.sh" with { type: "text" };
import restart from "./restart.sh" with { type: "text" };
import steps from "./steps.sh" with { type: "text" };
import upgrade from "./upgrade/install.sh" with { type: "text" };
import trial from "./preflight/preflight.sh" with { type: "text" };

export const zookeeperShell: string = [
  checkShell,
  failure,
  comparison,
  steps,
  restart,
  trial,
  list,
  ownLine,
  txnLog,
  again,
  upgrade,
].join("\n");

/** The functions for a service with these options; a replay has a port of its own, without TLS and logins. */
export const shellOf = (
  { clientTls, clientSasl, config }: Pick<ZooKeeperOptions, "clientTls" | "clientSasl" | "config">,
): string =>
  [
    zookeeperShell,
    ...(clientTls ? [unlessReplaying("zk_by_tls", `zk_tls=${quote(config)}`)] : []),
    ...(clientSasl === undefined
      ? []
      : [loginShell, unlessReplaying("zk_by_login", `zk_jaas=${quote(clientSasl)}`)]),
  ].join("\n");
const unlessReplaying = (name: string, sets: string): string =>
  `${name}() {\n\t${sets}\n\t[ -z "\${zk_replaying-}" ]\n}\n`;
