/**
 * The context from which the monitors' steps are planned.
 *
 * @module
 */
import {
  type CaseContext,
  derived,
  type HostNode,
  type PlanContext,
  planContext,
  type ServiceLayout,
} from "quorate";
import { type CephMonOptions, monitorOn, placeOf } from "./options.ts";
import { withNewNames } from "./settings/new_name.ts";

/** The options of one service, and the hosts that they are for. A custom playbook finds this as `options`. */
export interface Bound {
  readonly ceph: CephMonOptions;
  readonly nodes: readonly HostNode[];
}

export type Context = PlanContext<CephMonOptions>;

/**
 * Builds the context for the steps. A joining monitor does not open the v1 port if the cluster has turned
 * that protocol off.
 */
export function contextOf(facts: CaseContext<Bound>): Context {
  const urls = facts.seen.members.flatMap((m) => [...m.peerUrls, ...m.clientUrls]);
  const isV2Only = urls.length > 0 && urls.every((url) => url.startsWith("v2:"));
  const options = withNewNames(facts.options.ceph, facts.seen);
  return planContext(facts, isV2Only ? { ...options, legacyPort: 0 } : options);
}

/** The unit and the data directory are named after the monitor. */
export const layout = ({ service, options }: Context, node: HostNode): ServiceLayout => {
  const { unit, dataDir } = placeOf(monitorOn(node, options));
  return { service, unit, dataDir, process: "ceph-mon", called: "the monitor", diskId: "ceph_disk_id" };
};

/** The addresses of all monitors. Any of them answers for the cluster. */
export const monitors = derived("monitors");
/** The election epoch of the quorum that the rules have judged. A step fails if another election has followed. */
export const election = derived("election");
/** The names of the healthy monitors that may lead, separated by commas. */
export const leaders = derived("leaders");

/** Retries a command during an election. After a monitor has died, the others take 15 s to elect a leader. */
export const duringElection = { forMs: 60_000, everyMs: 1_000, unserved: true } as const;
