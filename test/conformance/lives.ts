/**
 * The clusters of the release gate. Each is built by hand and adopted. It then plays its scenarios in turn, while a client
 * writes and an unrelated second cluster must stay unchanged.
 *
 * @module
 */
import assert from "node:assert/strict";
import { etcdArchive } from "../hosts/mod.ts";
import { Site } from "../lab/kit.ts";
import { changeMachineId } from "../lab/machines/kit.ts";
import { CephManual } from "../lab/manuals/ceph.ts";
import { EtcdManual } from "../lab/manuals/etcd.ts";
import { KafkaManual } from "../lab/manuals/kafka.ts";
import { DOMAIN, type Manual } from "../lab/manuals/manual.ts";
import { ZooKeeperManual } from "../lab/manuals/zookeeper.ts";
import type { Adapter } from "./adapter.ts";
import { cephAdapter } from "./adapters/ceph.ts";
import { etcdAdapter } from "./adapters/etcd.ts";
import { combinedKafka, kafkaAdapter } from "./adapters/kafka.ts";
import { newestStaticZooKeeper, newestZooKeeper } from "./adapters/zookeeper.ts";
import { RealHosts } from "./real_hosts.ts";
import * as step from "./steps.ts";
import { becomes, config, converges, exits, inTurn, scenario, type Scenarios, withSite } from "./steps.ts";

export interface Life {
  readonly adapter: Adapter;
  /** Boots the hosts, instead of the adapter. */
  up(lab: string, hosts: number): Promise<Manual>;
  /** The keys of the scenarios, with spaces between them. */
  readonly plays: string;
  /** Scenarios that only this cluster plays. They run after the shared scenarios. */
  readonly own?: Scenarios;
}

const changesEtcdTo = (version: string, kind: "upgrade" | "downgrade") =>
  withSite(Site, async (site, scene) => {
    const archives = { [version]: await etcdArchive(version, site.lab.dir) };
    const policy = { upgrade: { downgrade: kind === "downgrade" } };
    await inTurn(config({ version, options: { archives }, policy }), converges(kind))(scene);
    for (const host of scene.members) {
      const { out } = await site.etcdctl(host, "endpoint status -w json");
      assert.equal(JSON.parse(out)[0].Status.version, version, host);
    }
  });

/**
 * The spare boots from a copy of the follower's disk, with its own name, address, machine id and SSH key. As docs/changes.md
 * says, the operator stops its member before it is connected.
 */
const clonesFollower = withSite(Site, async (site, scene) => {
  const { lab } = site;
  const clone = scene.host("spare");
  const paths = "/var/lib/etcd/default /etc/default/etcd /etc/systemd/system /var/lib/quorate";
  const image = await lab.must(scene.host("follower"), `tar -cS ${paths} 2>/dev/null | gzip -1 | base64`);
  await lab.freshDisk(clone);
  await changeMachineId(site, clone);
  await lab.must(clone, "base64 -d | tar -xz -C /", { stdin: image });
  await lab.cut(clone);
  await lab.reboot(clone);
  await lab.must(clone, "systemctl stop etcd");
  await lab.heal(clone);
  scene.newestAside.delete(clone);
});

/** The follower's host gets a new address and a new DNS name, which the operator writes into the config. */
const movesFollower = withSite(Site, async ({ lab, adopted }, scene) => {
  const host = scene.host("follower");
  await lab.changeDnsName(host, `${host}.moved.${DOMAIN}`);
  await lab.renumber(host);
  (adopted ?? assert.fail()).nodes[host] = { host: lab.dnsName(host) };
});

const hasNewPeerUrl = (role: string) =>
  withSite(Site, async (site, scene) => {
    const host = scene.host(role);
    const member = (await site.members(scene.host("leader"))).find(({ name }) => name === host);
    assert.equal(member?.peerUrl, `http://${site.lab.dnsName(host)}:2380`);
  });

/** Deletes the data of all members, and then the latches that remember it. */
const forgetsCluster = withSite(Site, async ({ lab, data, service }, scene) => {
  const latch = `/var/lib/quorate/${service}/latch`;
  const clusterId = await lab.must(scene.host("leader"), `sed -n s/^clusterId=//p ${latch}`);
  const forget = `forget $service --yes --cluster-id ${clusterId}`;
  await step.leavesAlone(3, forget)(scene);
  await lab.each(scene.members, `systemctl stop etcd; rm -rf ${data}/*`);
  await exits(0, forget)(scene);
  await lab.each(scene.members, `test ! -e ${latch}`);
});

/** Takes back `existing: true`, which the adoption has written into the config. */
const permitsBootstrap = withSite(Site, (site, scene) => {
  const adopted = site.adopted ?? assert.fail("the cluster is not adopted");
  site.adopted = { ...adopted, service: { ...adopted.service, existing: false } };
  scene.configure(scene.members, scene.more);
});

const bootstrapsDespiteBackups = withSite(Site, async (site, scene) => {
  const { text } = await scene.bed.run(["bootstrap", site.service]);
  const [, backup] = /--despite (\S+)/.exec(text) ?? assert.fail(text);
  await exits(0, `bootstrap $service --despite ${backup}`)(scene);
  assert.equal((await site.noted(scene.host("leader"))).size, 0, "the cluster is empty");
});

const etcdOnly: Scenarios = {
  "versions: the cluster is downgraded, and upgraded again": scenario(
    changesEtcdTo("3.6.17", "downgrade"),
    changesEtcdTo("3.7.4", "upgrade"),
  ),
  "clone: a copy of a member's disk joins as a new member": scenario(
    step.remember,
    clonesFollower,
    step.members("all spare"),
    converges("add"),
    step.serve("all spare"),
    step.hasDataAside("spare"),
    becomes("all", "remove"),
    step.restarted(""),
  ),
  "renumber: a member keeps its id at a new address": scenario(
    movesFollower,
    step.members("all"),
    converges("repairConfig"),
    hasNewPeerUrl("follower"),
  ),
  "forget: a destroyed cluster is forgotten, and an empty one needs a confirmation": {
    losesWrites: true,
    ...scenario(
      exits(0, "backup $service"),
      forgetsCluster,
      step.refuses("S1", "is expected to exist"),
      permitsBootstrap,
      step.refuses("S1", '"kind":"backupsExist"'),
      bootstrapsDespiteBackups,
      step.newCluster,
      ({ bed }) => (bed instanceof RealHosts ? bed : assert.fail()).givesUpAllWrites(),
    ),
  },
};

/**
 * The lifecycle tests, by job name. The default run and test/lab/clients cover the oldest etcd, ZooKeeper and
 * Ceph, and the default run bootstraps each service.
 */
export const lives: Readonly<Record<string, Life>> = {
  "etcd": {
    adapter: etcdAdapter({ etcd: "3.7" }),
    up: (lab, hosts) => EtcdManual.up(lab, hosts, "3.7"),
    plays: `add replace startedEmpty latch restart prune killed maintain rollingRestart moveLeader rebuild
      failback defrag backup reboot peerUrl recover restore`,
    own: etcdOnly,
  },
  "zookeeper": {
    adapter: newestZooKeeper,
    up: (lab, hosts) => ZooKeeperManual.up(lab, hosts, "dynamic", "3.10"),
    plays: "startedEmpty restart maintain rebuild failback settings recover restore",
  },
  "zookeeper-static": {
    adapter: newestStaticZooKeeper,
    up: (lab, hosts) => ZooKeeperManual.up(lab, hosts, "static", "3.10"),
    plays: "replaceDead repairWiped recover",
  },
  "ceph-mon": {
    adapter: cephAdapter({ base: "forky" }),
    up: (lab, hosts) => CephManual.up(lab, hosts, { base: "forky" }),
    plays: "replaceStopped rebuild recover restore",
  },
  "kafka-kraft": {
    adapter: kafkaAdapter("4.4"),
    up: (lab, hosts) => KafkaManual.withBroker(lab, hosts, "4.4"),
    plays: "startedEmpty restart rebuild drift",
  },
  "kafka-combined": {
    adapter: combinedKafka("3.9"),
    up: (lab, hosts) => KafkaManual.combined(lab, hosts, "3.9"),
    plays: "replaceStopped repairWiped",
  },
};
