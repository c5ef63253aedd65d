/**
 * The source text of the built-in playbooks, which an executable carries for `quorate playbook`.
 *
 * @module
 */
import cephMon from "../../plugins/ceph-mon/playbook.ts" with { type: "text" };
import kubeadm from "../../plugins/etcd/kubeadm/playbook.ts" with { type: "text" };
import etcd from "../../plugins/etcd/playbook.ts" with { type: "text" };
import kafkaKraft from "../../plugins/kafka-kraft/playbook.ts" with { type: "text" };
import zookeeper from "../../plugins/zookeeper/playbook.ts" with { type: "text" };
import zookeeperStatic from "../../plugins/zookeeper/static/playbook.ts" with { type: "text" };

export interface PlaybookSource {
  readonly name: string;
  readonly plugin: string;
  readonly text: string;
}

export const playbookSources: readonly PlaybookSource[] = [
  { name: "etcd", plugin: "etcd", text: etcd },
  { name: "etcd-kubeadm", plugin: "etcd", text: kubeadm },
  { name: "zookeeper", plugin: "zookeeper", text: zookeeper },
  { name: "zookeeper-static", plugin: "zookeeper", text: zookeeperStatic },
  { name: "ceph-mon", plugin: "ceph-mon", text: cephMon },
  { name: "kafka-kraft", plugin: "kafka-kraft", text: kafkaKraft },
];
