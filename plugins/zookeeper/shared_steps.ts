/**
 * Steps that several cases share.
 *
 * @module
 */
import * as q from "quorate";
import {
  type Command,
  derived,
  type HostNode,
  type Member,
  memberId,
  node,
  restarts,
  run,
  sh,
  step,
} from "quorate";
import { type Context, layout, through } from "./context.ts";
import { clientAddress, isStatic } from "./options.ts";
import { endFirstStart } from "./settings/own_file.ts";
import { reload } from "./static/rolling_restart.ts";

/** S18: the read in a new session brings the server up to date before its files are archived. */
export const snapshot = (context: Context, leaving?: Member) =>
  q.snapshotSteps(context, leaving, "snapshot.tgz", (file) => ({
    title: "do a linearizable read, then archive the newest snapshot and the transaction logs that follow it",
    command: through(context, sh`zk_backup ${context.options.dataDir} ${file}`),
  }));

/** Starts a server on its own data. After a recovery, the server list is taken from that data. */
export const startCommand = ({ options }: Context): Command =>
  sh`zk_start ${options.unit} ${options.dataDir} ${options.config}`;

export const startOwn = (node: HostNode, context: Context) =>
  q.startOwn(node, context.seen, layout(context), startCommand(context));

/**
 * Restarts a server. A leader stays down until the others have elected a new leader. A static server first
 * checks that the others keep the quorum without it.
 */
export const restart = (host: HostNode, context: Context) =>
  isStatic(context.options) ? reload(`restart:${host.name}`, host, context) : step(
    `restart:${host.name}`,
    run(sh`zk_restart ${context.service} ${context.options.unit} ${clientAddress(host, context.options)}`),
    {
      title: `restart ZooKeeper on ${host.name}`,
      on: node(host),
      effect: restarts(host, { elects: true }),
      timeoutMs: 90_000,
      idempotent: true,
    },
  );

/** Writes the latch. In an adopted ensemble, the ensemble's name is written beside the data first. */
export function latch(node: HostNode, context: Context) {
  const writeName = sh`zk_named ${context.options.dataDir} ${derived("clusterId")} ${
    memberId({ node: node.name })
  }`;
  const latchStep = q.latch(node, layout(context), [...q.formerClusters(context.seen.nodes)]);
  return [
    latchStep.action.do === "run"
      ? {
        ...latchStep,
        action: run(sh`${writeName} && ${latchStep.action.command}${endFirstStart(context)}`),
      }
      : latchStep,
  ];
}
