/**
 * Steps that several cases share.
 *
 * @module
 */
import * as q from "quorate";
import { type HostNode, type Member, node, nothing, run, sh, step } from "quorate";
import { type Context, duringElection, election, layout, monitors } from "./context.ts";
import { monitorOn } from "./options.ts";

/** Archives a store before a change (S18). That helps only if a majority of the disks is lost, since clients and OSDs are ahead of any older store. */
export const snapshot = (context: Context, leaving?: Member) =>
  q.snapshotSteps(context, leaving, "store.tgz", (file, host) => ({
    title: `archive a copy of the monitor store of ${host.name}`,
    command: sh`ceph_backup ${monitorOn(host, context.options)} ${file}`,
  }));

/**
 * Tests whether the others can spare this monitor. They still report the former quorum for 10 s after a failure, so the
 * command makes a write, which needs every member of that quorum.
 */
export const isSpare = (node: HostNode, context: Context) =>
  sh`ceph_is_spare ${monitorOn(node, context.options)} ${monitors} ${election}`;
export const untilSpare = { ...duringElection, when: "cannot spare" } as const;

export const mustBeSpare = (host: HostNode, context: Context) =>
  step(`spare:${host.name}`, run(isSpare(host, context)), {
    title: `check that the other monitors answer; writes pause for about 15 s when ${host.name} stops`,
    on: node(host),
    effect: nothing,
    idempotent: true,
    retry: untilSpare,
  });

/** Writes the latch. A monitor's name can be reused, so the latch also has the id of the store. */
export function latch(node: HostNode, context: Context) {
  const place = layout(context, node);
  const standard = q.latch(node, place, [...q.formerClusters(context.seen.nodes)]);
  const { action } = standard;
  if (action.do !== "run") return [standard];
  const store = sh`"store=$(ceph_store ${place.dataDir})"`;
  return [{ ...standard, action: run(sh`${action.command} ${store}`) }];
}
