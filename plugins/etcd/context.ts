/**
 * The context from which etcd's steps are built.
 *
 * @module
 */
import { type CaseContext, type HostNode, type PlanContext, planContext, type ServiceLayout } from "quorate";
import type { EtcdOptions } from "./options.ts";
import { inTransition } from "./settings/tls_transition.ts";

/** The options of one service, and the hosts that they are for. A custom playbook finds this as `options`. */
export interface Bound {
  readonly etcd: EtcdOptions;
  readonly nodes: readonly HostNode[];
  /** `version:` of the service. */
  readonly version?: string | undefined;
}

export type Context = PlanContext<EtcdOptions> & Pick<Bound, "version">;

/** While TLS is being switched on, the options are those of the current phase. kubeadm's static pods have no such phases. */
export function contextOf(facts: CaseContext<Bound>): Context {
  const { etcd, version } = facts.options;
  return {
    ...planContext(facts, etcd.manifest === undefined ? inTransition(etcd, facts.seen) : etcd),
    version,
  };
}

export const layout = ({ service, options }: Context): ServiceLayout => ({
  service,
  unit: options.unit,
  dataDir: options.dataDir,
  process: "etcd",
  diskId: options.manifest === undefined ? "etcd_disk_id" : "etcd_pod_disk_id",
});
