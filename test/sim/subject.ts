/**
 * The subjects of the simulated schedules. Each is a service on five hosts, of which three are members at
 * first.
 */
import assert from "node:assert/strict";
import { cephMon, type CephMonOptions } from "../../plugins/ceph-mon/mod.ts";
import { etcd } from "../../plugins/etcd/mod.ts";
import type { EtcdOptions } from "../../plugins/etcd/options.ts";
import { kafkaKraft } from "../../plugins/kafka-kraft/mod.ts";
import { zookeeper } from "../../plugins/zookeeper/mod.ts";
import type { ZooKeeperOptions } from "../../plugins/zookeeper/options.ts";
import type { ServiceConfig } from "../../src/config/config.ts";
import { modelOf } from "../../src/manager/simulator_models.ts";
import type { Policy, Target } from "../../src/model/facts/observation.ts";
import type { Service } from "../../src/playbook/contract/plugin.ts";
import { givenByFile } from "../../src/sim/facts.ts";
import { withoutInput } from "../../src/sim/input.ts";
import { onDefaultModel } from "../../src/sim/raft/declared_effects.ts";
import type { FileDetails } from "../../src/sim/raft/model.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { bound, withDefaults } from "../../src/authoring/testing/subject.ts";
import { target } from "../unit/core_samples.ts";

/** A simulated service, with what its config would say. */
export interface Subject extends SimulatedService, Pick<ServiceConfig, "plugin" | "options"> {
  /** Adapts the plugin's service for another config to the model. If omitted, no adaptation is needed. */
  fit?(service: Service, target: Target): Service;
}

export const etcdOptions = {
  unit: "etcd.service",
  dataDir: "/var/lib/etcd/default",
  envFile: "/etc/default/etcd",
  clientPort: 2379,
  peerPort: 2380,
  user: "etcd",
  binary: "/usr/bin/etcd",
  configureMembers: true,
  env: {},
  archives: Object.fromEntries(
    ["3.5.33", "3.6.17", "3.7.4"].map((v) => [v, `${"0".repeat(64)}  /srv/etcd-${v}.tar.gz`]),
  ),
} as const satisfies EtcdOptions;

const onFive = (more: Partial<Policy> = {}): Target =>
  target("n1 n2 n3", "n1 n2 n3 n4 n5", {
    ...more,
    stabilizeMs: 2_000,
    deadlineMs: 300_000,
    joinTimeoutMs: 60_000,
    restartAfterMs: 20_000,
    backup: { keep: 2 },
  });

const etcdAs = (more: { readonly ctlEnv?: string; readonly manifest?: string } = {}) => (): Subject => {
  // Allow downgrades only without passwords, because with passwords a config that names an earlier version is
  // refused.
  const t = onFive(more.ctlEnv === undefined ? { upgrade: { downgrade: true } } : {});
  const options = { ...etcdOptions, ...more };
  return {
    plugin: etcd,
    options,
    service: etcd.bind({ name: t.service, options, nodes: t.nodes }),
    target: t,
    model: modelOf({ plugin: etcd, options }) ?? assert.fail(),
  };
};
export const etcdOnFive = etcdAs();
/** etcd with authentication on. */
export const passwordsOnFive = etcdAs({ ctlEnv: "/etc/etcdctl.env" });
/** etcd in kubeadm's static pods. */
export const podsOnFive = etcdAs({ manifest: "/etc/kubernetes/manifests/etcd.yaml" });

export const zookeeperOptions = {
  unit: "zookeeper.service",
  dataDir: "/var/lib/zookeeper/data",
  config: "/etc/zookeeper/quorate/zoo.cfg",
  clientPort: 2181,
  quorumPort: 2888,
  electionPort: 3888,
  user: "zookeeper",
  java: "/usr/bin/java",
  classPath: "/etc/zookeeper/conf:/usr/share/java/zookeeper.jar",
  jvm: "-Xmx512m",
  membership: "dynamic",
  configureMembers: true,
  settings: { tickTime: "2000" },
  archives: Object.fromEntries(
    ["3.8.0", "3.9.3", "3.9.6"].map((v) => [v, `${"0".repeat(64)}  /srv/zookeeper-${v}.deb`]),
  ),
} as const satisfies ZooKeeperOptions;

const zookeeperAs = (
  membership: "dynamic" | "static",
  more: Partial<ZooKeeperOptions> = {},
) =>
(): Subject => {
  const t = onFive();
  const options = { ...zookeeperOptions, ...more, membership };
  return {
    plugin: zookeeper,
    options,
    service: zookeeper.bind({ name: t.service, options, nodes: t.nodes }),
    target: t,
    model: modelOf({ plugin: zookeeper, options }) ?? assert.fail(),
  };
};
export const zookeeperOnFive = zookeeperAs("dynamic");
/** ZooKeeper with static server lists. */
export const staticOnFive = zookeeperAs("static");
/** A static ensemble whose hosts fail just when a change needs them. */
export const worstOnFive = (): Subject => {
  const { target: t, ...subject } = staticOnFive();
  return { ...subject, target: { ...t, desired: t.nodes.slice(0, 4) }, worst: true };
};
/** A static ensemble that may pause for a change of its list. */
export const pausingOnFive = zookeeperAs("static", { allowPause: true });
/** ZooKeeper with its log on a separate disk. Either disk can be lost alone. */
export const twoDisksOnFive = zookeeperAs("dynamic", { dataLogDir: "/srv/txnlog" });
/** ZooKeeper that was built without TLS between its servers, and whose config now asks for it. */
export const tlsOnFive = zookeeperAs("dynamic", {
  settings: { tickTime: "2000", sslQuorum: "true", portUnification: "false" },
});
/** ZooKeeper that was built by hand, and gets its ensemble name from the config. */
export const adoptedOnFive = zookeeperAs("dynamic", { ensemble: "adopted 3" });

export const cephOptions = {
  ids: {},
  createCluster: true,
  port: 3300,
  legacyPort: 6789,
  archives: Object.fromEntries(
    ["16.2.15", "18.2.7", "20.2.4"].map((v) => [v, `${"0".repeat(64)}  /srv/ceph-mon-${v}.deb`]),
  ),
} as const satisfies CephMonOptions;

export const monitorsOnFive = (): Subject => {
  const t = onFive();
  return {
    plugin: cephMon,
    options: cephOptions,
    fit: withoutInput,
    service: withoutInput(cephMon.bind({ name: t.service, options: cephOptions, nodes: t.nodes })),
    target: t,
    model: modelOf({ plugin: cephMon, options: cephOptions }) ?? assert.fail(),
  };
};

/** The check of a controller reports the properties that its next start would get. */
export const controllerFiles: FileDetails = ({ env }) => ({ given: givenByFile(Object.fromEntries(env)) });

const controllersOnFive = (): Subject => ({
  plugin: kafkaKraft,
  options: withDefaults(kafkaKraft.options, {}),
  fit: (service, target) => onDefaultModel(service, target).service,
  ...onDefaultModel(bound({ plugin: kafkaKraft, spares: ["n4", "n5"] }).service, onFive(), controllerFiles),
});

/**
 * The subjects by plugin name. `passwords` and `pods` are variants of etcd. `static`, `pausing`, `worst`,
 * `disks`, `tls` and `adopted` are variants of ZooKeeper.
 */
export const subjects = {
  etcd: etcdOnFive,
  passwords: passwordsOnFive,
  pods: podsOnFive,
  zookeeper: zookeeperOnFive,
  static: staticOnFive,
  pausing: pausingOnFive,
  worst: worstOnFive,
  disks: twoDisksOnFive,
  tls: tlsOnFive,
  adopted: adoptedOnFive,
  "ceph-mon": monitorsOnFive,
  "kafka-kraft": controllersOnFive,
} as const;

export const isSubject = (name: string): name is keyof typeof subjects => Object.hasOwn(subjects, name);

/** Of a thousand seeds, at least this many end as the config asks. The others end in a justified refusal. */
const AS_DESIRED: Readonly<Record<string, number>> = {
  etcd: 890,
  zookeeper: 850,
  static: 625,
  disks: 840,
  tls: 670,
  adopted: 710,
  "ceph-mon": 875,
  "kafka-kraft": 900,
};

/**
 * The minimum number of `count` seeds that must end as the config asks. By chance alone, fewer do so only
 * once in 30,000 times.
 */
export function leastAsDesired(name: keyof typeof subjects, count: number): number {
  const share = (AS_DESIRED[name] ?? 0) / 1000;
  return count * share - 4 * Math.sqrt(count * share * (1 - share));
}
