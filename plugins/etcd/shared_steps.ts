/**
 * Steps that the playbook shares with upgrades, recoveries and the preflight.
 *
 * @module
 */
import {
  type Command,
  configures,
  derived,
  given,
  type HostNode,
  type Member,
  node as onNode,
  run,
  sh,
  snapshotSteps,
  startOwn,
  step,
  takesPart,
  transferSteps,
} from "quorate";
import { type Context, layout } from "./context.ts";
import { endpoints, etcdctl, localEndpoint, ownEndpoint, withOneScheme } from "./etcdctl.ts";
import { clientUrl, type EtcdOptions } from "./options.ts";
import { unitFile } from "./settings/first_start.ts";

/** S18: the snapshot follows a linearizable read through the same member. */
export const snapshot = (context: Context, leaving?: Member) =>
  snapshotSteps(context, leaving, "snapshot.db", (file, host, from) => {
    const here = etcdctl(context.options, [
      ownEndpoint(from, host, context.options, context.seen) ?? clientUrl(host, context.options),
    ]);
    const folder = `/var/lib/quorate/${context.service}`;
    return {
      title: "take a snapshot after a linearizable read",
      command: sh`mkdir -p ${folder} && ${here} get quorate >/dev/null && ${here} snapshot save ${file}`,
    };
  });

/**
 * Transfers leadership away from the member. etcdctl needs the leader among its endpoints, so the leader is
 * added even if it does not count as healthy.
 */
export function transfer(member: Member, context: Context) {
  const host = context.nodes.find((node) => node.name === member.node);
  const own = ownEndpoint(member, host, context.options, context.seen);
  const unhealthy = member.health !== "healthy" && takesPart(member) && own !== undefined ? [own] : [];
  // The step runs on the leader's own node if that answers.
  const local = context.seen.nodes[member.node ?? ""]?.reached ? localEndpoint(member) : undefined;
  const ctl = etcdctl(
    context.options,
    local === undefined ? withOneScheme([...endpoints(context), ...unhealthy]) : [local],
  );
  return transferSteps(member, context.seen, sh`${ctl} move-leader ${derived("heir")}`);
}

/** Writes a unit if the node has only the binary. */
export const writeUnit = (node: HostNode, { seen, options }: Context) =>
  given(seen.nodes[node.name]?.unit.load === "not-found", () => [
    step(`unit:${node.name}`, run(sh`etcd_unit ${options.unit} ${options.user} ${unitFile(options)}`), {
      title: `write ${options.unit} on ${node.name}`,
      on: onNode(node),
      effect: configures(node, "unchanged"),
      idempotent: true,
    }),
  ]);

/** A start that does not wait for a quorum. A unit of `Type=notify` is not up before the other members are. */
export const startTogether = (node: HostNode, context: Context) =>
  startOwn(
    node,
    context.seen,
    layout(context),
    afterLogMove(context.options, sh`quorate_start_together ${context.options.unit}`),
  );

/** A recovery may have left a separate log inside the data directory (settings/separate_log.sh). */
export const afterLogMove = (options: EtcdOptions, start: Command): Command =>
  options.walDir === undefined ? start : sh`etcd_move_log ${options.unit} ${options.dataDir} && ${start}`;
