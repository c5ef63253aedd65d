/**
 * A server of a static ensemble may have a zoo.cfg that an operator or an installer wrote. A join or a repair changes only the keys in
 * it whose values are wrong. ZooKeeper itself rewrites the zoo.cfg of a dynamic ensemble.
 *
 * A server without data must not vote, which takes `db.autocreate=false`. That matters only while the start guard is removed, so
 * the server gets it for that time (own_file.sh).
 *
 * @module
 */
import { type Command, type HostNode, type Observation, type Settings, sh, voters } from "quorate";
import type { Context } from "../context.ts";
import { detailsOf } from "../details.ts";
import { isStatic, peerAddress, type ZooKeeperOptions } from "../options.ts";
import { isTrue } from "../check/member_list.ts";
import { ownSettings } from "./drift.ts";

const NO_VOTE = "db.autocreate";

/** The settings in the node's zoo.cfg, if that is the file of a static server: the file of a package lists no servers. */
function ownFile(node: HostNode, seen: Observation, options: ZooKeeperOptions): Settings | undefined {
  const facts = seen.nodes[node.name];
  const { noConfig, listed } = detailsOf(facts);
  return isStatic(options) && !noConfig && listed !== undefined ? facts?.settings : undefined;
}

/** Returns the settings of a first start that have to be written into the node's zoo.cfg. */
export function toWrite(
  node: HostNode,
  seen: Observation,
  options: ZooKeeperOptions,
  wanted: Settings,
): Settings {
  const present = ownFile(node, seen, options);
  if (present === undefined) return wanted;
  const isNeeded = (key: string, value: string): boolean => {
    const current = present[key];
    switch (key) {
      case NO_VOTE:
        return false;
      // The start guard also checks the log directory, so a missing key needs no change.
      case "datadir.autocreate":
        return current !== undefined && current !== value;
      case "reconfigEnabled":
        return isTrue(current);
      // ZooKeeper reads this key only if the list has a single voter.
      case "standaloneEnabled":
        return current !== value && voters(seen).length < 2;
      case "clientPort":
        if (current !== undefined) return current !== value;
        // The server's own `server.N` line may already have the client port.
        return !Object.values(present).some((line) =>
          line.startsWith(peerAddress(node, options)) && line.includes(";")
        );
      case "dataDir":
      case "dataLogDir":
        return current?.replace(/\/+$/, "") !== value;
      default:
        return current !== value && (current === undefined || current !== options.settings[key]);
    }
  };
  return Object.fromEntries(Object.entries(wanted).filter(([key, value]) => isNeeded(key, value)));
}

/**
 * Keeps an empty server from voting. This command comes before `myid` is written, because without `myid` no
 * server starts.
 */
export function withoutVote(node: HostNode, { seen, options }: Context): Command {
  const present = ownFile(node, seen, options);
  const value = ownSettings(options)[NO_VOTE];
  return present === undefined || present[NO_VOTE] === value
    ? sh``
    : sh`zk_first_start ${options.unit} ${options.config} ${`${NO_VOTE}=${value}`} && `;
}

/**
 * Removes the temporary settings of a first start. This command follows the latch, which installs the start
 * guard.
 */
export const endFirstStart = ({ options }: Context): Command =>
  isStatic(options) ? sh` && zk_end_first_start ${options.unit} ${options.config}` : sh``;
