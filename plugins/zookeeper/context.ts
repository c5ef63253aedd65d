/**
 * The context from which ZooKeeper's steps are built.
 *
 * @module
 */
import {
  type CaseContext,
  type Command,
  derived,
  type HostNode,
  type Late,
  type PlanContext,
  planContext,
  type ServiceLayout,
  sh,
} from "quorate";
import { isStatic, type ZooKeeperOptions } from "./options.ts";
import { skipsAcls } from "./settings/given.ts";
import { boundAsFound } from "./settings/like_peers.ts";

/** The options of one service, and the hosts that they are for. A custom playbook finds this as `options`. */
export interface Bound {
  readonly zookeeper: ZooKeeperOptions;
  readonly nodes: readonly HostNode[];
}

export type Context = PlanContext<ZooKeeperOptions>;

export const contextOf = (facts: CaseContext<Bound>): Context =>
  planContext(facts, boundAsFound(facts.options.zookeeper, facts.seen));

export const layout = ({ service, options }: Context): ServiceLayout => ({
  service,
  unit: options.unit,
  dataDir: options.dataDir,
  process: "java",
  called: "ZooKeeper",
  diskId: "zk_disk_id",
});

export const authWord = (options: ZooKeeperOptions): Command =>
  options.auth === undefined ? sh`` : sh` ${options.auth}`;

/** The arguments of `zk_near` and `zk_with`. */
export const clientWords = ({ service, options }: Context): Command =>
  sh`${service} ${options.clientPort} ${options.java} ${options.classPath}${authWord(options)}`;

/** Lets a command reach the ensemble through the server of its own node, with the credentials of that node. */
export const through = (context: Context, command: Command): Command =>
  sh`${needsSuperUser(context) ? sh`zk_with` : sh`zk_near`} ${clientWords(context)} && ${command}`;

const needsSuperUser = ({ options, seen }: Context): boolean =>
  !isStatic(options) && !Object.values(seen.nodes).some(skipsAcls);

/** The list of servers that the server of a node should use. */
export const listFor = (node: HostNode): Late => derived(`servers:${node.name}`);
