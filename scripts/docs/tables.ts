/**
 * The tables of the built-in playbooks, with the names of their phases.
 *
 * @module
 */
import { cephMonPhases } from "../../plugins/ceph-mon/operations.ts";
import cephMon from "../../plugins/ceph-mon/playbook.ts";
import { kubeadmPhases } from "../../plugins/etcd/kubeadm/operations.ts";
import kubeadm from "../../plugins/etcd/kubeadm/playbook.ts";
import { etcdPhases } from "../../plugins/etcd/operations.ts";
import etcd from "../../plugins/etcd/playbook.ts";
import { kafkaKraftPhases } from "../../plugins/kafka-kraft/operations.ts";
import kafkaKraft from "../../plugins/kafka-kraft/playbook.ts";
import { zookeeperPhases } from "../../plugins/zookeeper/operations.ts";
import zookeeper from "../../plugins/zookeeper/playbook.ts";
import { staticPhases } from "../../plugins/zookeeper/static/operations.ts";
import zookeeperStatic from "../../plugins/zookeeper/static/playbook.ts";
import { rowOf, type TableCase } from "../../src/playbook/standard/table.ts";

export interface BuiltInTable {
  readonly playbook: Readonly<Record<string, unknown>>;
  readonly phases: object;
}

/** The tables, by the playbook names that `quorate playbook` accepts. */
export const builtInTables: Readonly<Record<string, BuiltInTable>> = {
  "etcd": { playbook: etcd, phases: etcdPhases },
  "etcd-kubeadm": { playbook: kubeadm, phases: kubeadmPhases },
  "zookeeper": { playbook: zookeeper, phases: zookeeperPhases },
  "zookeeper-static": { playbook: zookeeperStatic, phases: staticPhases },
  "ceph-mon": { playbook: cephMon, phases: cephMonPhases },
  "kafka-kraft": { playbook: kafkaKraft, phases: kafkaKraftPhases },
};

interface NamedList {
  readonly variant: string;
  /** The phases of an inner list run in parallel. */
  readonly order: readonly (readonly string[])[];
}

/** The lists of a case; none if the service does not have the case. */
export function listsOf({ playbook, phases }: BuiltInTable, kind: TableCase): readonly NamedList[] {
  const nameOf = (phase: unknown): string => {
    const name = Object.entries(phases).find(([, one]) => one === phase)?.[0];
    if (name === undefined) throw new Error(`${kind} has a phase that its plugin does not export`);
    return name;
  };
  return (rowOf(playbook[kind])?.lists ?? []).map(({ variant, order }) => ({
    variant,
    order: order.map((one) => [one].flat().map(nameOf)),
  }));
}
