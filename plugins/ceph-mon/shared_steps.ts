/**
 * Steps that several cases share.
 *
 * @module
 */
import * as q from "quorate";
import { type HostNode, type Member, node, nothing, run, sh, step } from "quorate";
import { type Context, duringElection, election, layout, monitors } from "./context.ts";
import { monitorOn } from "./options.ts";

/** S18: it helps only if a majority of the disks is lost, since clients and OSDs are ahead of any older store. */
export const snapshot = (context: Context, leaving?: Member) =>
  q.snapshotSteps(context, leaving, "store.tgz", (file, host) => ({
    title: `archive a copy of the monitor store of ${host.name}`,
    command: sh`ceph_backup ${monitorOn(host, context.options)} ${file}`,
  }));

/** For 10 s after a death the monitors still report the former quorum. A write needs all of that quorum, so it shows the truth. */
export const isSpare = (node: HostNode, context: Context) =>
  sh`ceph_is_spare ${monitorOn(node, context.options)} ${monitors} ${election}`;
export const untilSpare = { ...duringElection, when: "cannot spare" } as const;

export const mustBeSpare = (n: HostNode, context: Context) =>
  step(`spare:${n.name}`, run(isSpare(n, context)), {
    title: `check that the other monitors answer; writes pause for about 15 s when ${n.name} stops`,
    on: node(n),
    effect: nothing,
    idempotent: true,
    retry: untilSpare,
  });

/** A monitor's name can be used again, so the latch also has the id of the store. */
export function latch(node: HostNode, context: Context) {
  const own = q.latch(node, layout(context, node), [...q.formerClusters(context.seen.nodes)]);
  const store = sh`"store=$(ceph_store ${layout(context, node).dataDir})"`;
  return [own.action.do === "run" ? { ...own, action: run(sh`${own.action.command} ${store}`) } : own];
}
