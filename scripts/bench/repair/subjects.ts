/**
 * What the repair benchmark needs of each service: a cluster of three with a spare, a witness and a writing client.
 *
 * @module
 */
import { quorumOf } from "../../../test/hosts/ceph/witness.ts";
import { labUp, SMALL_JVM } from "../../../test/hosts/mod.ts";
import type { Writer } from "../../../test/drivers/writer.ts";
import { ZooKeeperDriver } from "../../../test/drivers/zookeeper.ts";
import { Monitors } from "../../../test/lab/ceph_kit.ts";
import { Controllers } from "../../../test/lab/kafka_kit.ts";
import { type Managed, THREE } from "../../../test/lab/managed.ts";
import { Ensemble } from "../../../test/lab/zookeeper_kit.ts";
import { acceptsChanges, Cluster } from "../cluster.ts";
import { type Kind, withoutRestarts } from "../faults.ts";
import { Witness } from "../witness.ts";
import type { ServiceName } from "./selection.ts";

type Hosts = readonly string[];

export interface Subject extends AsyncDisposable {
  readonly site: Managed;
  /** The faults for which the fastest script differs from the documented commands. */
  readonly hasShortcutFor: readonly Kind[];
  /** Environment variables with the facts that the script gets beforehand. */
  readonly env?: Readonly<Record<string, string>>;
  config(policy: object): string | Promise<string>;
  /** Raises the size of the database. */
  fill?(members: Hosts, fromMb: number, toMb: number): Promise<void>;
  /** Boots a lost host on an empty disk, with the service installed. */
  reinstall(host: string): Promise<void>;
  /** Waits until the service accepts a change of its members again. */
  acceptsChanges?(members: Hosts): Promise<void>;
  /** The time of day at which this host's member serves as a voter. */
  serves(host: string): Promise<number>;
  write(members: Hosts): Promise<Writer>;
}

const WRITE_EVERY_MS = 100;
const POLICY = { deadline: "30m", replaceLimit: 1000, backup: { keep: 1 } };

async function etcd(labName: string): Promise<Subject> {
  const cluster = await Cluster.up(labName);
  const { site } = cluster;
  return {
    site,
    hasShortcutFor: ["wiped", "lost"],
    config: (policy) => cluster.config(policy),
    fill(members, _from, to) {
      cluster.members = members;
      return cluster.fill(to);
    },
    reinstall: (host) => cluster.reinstall(host),
    acceptsChanges: (members) => acceptsChanges(site.lab, members),
    serves: (host) => cluster.serves(host),
    async write([first = ""]) {
      await site.etcdctl(first, "del --prefix writer/");
      return await site.driver.writer(WRITE_EVERY_MS);
    },
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}

async function zookeeper(labName: string): Promise<Subject> {
  const auth = "/etc/zookeeper/super";
  const options = { auth, jvm: `-Xmx2g ${SMALL_JVM}` };
  const site = await Ensemble.up(labName, 4, "dynamic", "3.8", options);
  const { lab } = site;
  const config = (policy = {}): string =>
    site.config(THREE, { spares: ["n4"], policy: { ...POLICY, ...policy } });
  const prepare = `mkdir -p /etc/zookeeper; echo digest super:benchmark >${auth}\n${
    withoutRestarts(site.unit)
  }`;
  await lab.each(THREE, prepare);
  await site.apply(config());
  // A spare has the members' unit and a template of zoo.cfg, as configuration management would leave them.
  const files = await lab.must(
    "n1",
    `grep -v ^dynamicConfigFile /etc/zookeeper/quorate/zoo.cfg >/root/zoo.cfg
    tar -C / -c root/zoo.cfg usr/lib/systemd/system/zookeeper.service var/lib/quorate/${site.service}/java.env | base64`,
  );
  const install = (host: string) => lab.must(host, `base64 -d | tar -C / -x && ${prepare}`, { stdin: files });
  await install("n4");
  const witness = new Witness(lab);
  return {
    site,
    hasShortcutFor: ["lost"],
    config,
    fill: async (members, from, to) =>
      await witness.fill("zookeeper", site.address(await site.leader(members)), from, to),
    async reinstall(host) {
      await lab.freshDisk(host);
      await install(host);
    },
    serves: (host) => witness.serves("zookeeper", site.address(host)),
    // A short timeout keeps the client from adding to the measured stall.
    write: () => new ZooKeeperDriver(lab, { answerMs: 1_000 }).writer(WRITE_EVERY_MS),
    [Symbol.asyncDispose]: () => site[Symbol.asyncDispose](),
  };
}

/** Waits until the host's monitor is in a quorum, and prints its name. Each `ceph` command would cost 0.3 s of CPU time. */
const IN_QUORUM = String.raw`perl -MIO::Socket::UNIX -e '
  $SIG{PIPE} = "IGNORE";
  for (;; select undef, undef, undef, 0.05) {
    my ($path) = glob "/run/ceph/ceph-mon.*.asok" or next;
    my $socket = IO::Socket::UNIX->new(Peer => $path) or next;
    print $socket "{\"prefix\":\"mon_status\"}\0";
    my ($length, $text);
    4 == read $socket, $length, 4 or next;
    read $socket, $text, unpack "N", $length;
    next unless $text =~ /"state": *"(leader|peon)"/;
    print $path =~ /ceph-mon\.(.+)\.asok/;
    exit;
  }'`;

/** A lost host is reinstalled, and is the next spare. Quorate then gives its monitor a new name, such as `n2_gen2`. */
class RenamedMonitors extends Monitors {
  readonly names = new Map<string, string>();

  override unitOn(host: string): string {
    return super.unitOn(this.names.get(host) ?? host);
  }
  override dataOn(host: string): string {
    return super.dataOn(this.names.get(host) ?? host);
  }
}

async function cephMon(labName: string): Promise<Subject> {
  const site = new RenamedMonitors(await labUp({ name: labName, hosts: 4, ceph: true }));
  const { lab } = site;
  const prepare = withoutRestarts("ceph-mon@");
  const config = (policy = {}): string =>
    site.config(THREE, { spares: ["n4"], policy: { ...POLICY, ...policy } });
  await lab.each([...THREE, "n4"], prepare);
  await site.apply(config());
  const env: Record<string, string> = { FSID: (await quorumOf(lab, "n1"))?.fsid ?? "" };
  return {
    site,
    hasShortcutFor: ["wiped", "lost"],
    env,
    config,
    async reinstall(host) {
      await lab.freshDisk(host);
      await lab.must(host, prepare);
      delete env[`MONITOR_${host}`];
    },
    async serves(host) {
      const name = await lab.must(host, IN_QUORUM, { timeoutMs: 600_000 });
      site.names.set(host, name);
      env[`MONITOR_${host}`] = name;
      return Date.now();
    },
    write: ([member]) => site.driver.writer(WRITE_EVERY_MS, member),
    [Symbol.asyncDispose]: () => site[Symbol.asyncDispose](),
  };
}

async function kafkaKraft(labName: string): Promise<Subject> {
  const lab = await labUp({ name: labName, hosts: 3, kafka: "4.4" });
  const site = new Controllers(lab, { spawn: await lab.clientSide() });
  const config = (policy = {}): string => site.config(THREE, { policy: { ...POLICY, ...policy } });
  await lab.each(THREE, withoutRestarts(site.unit));
  await site.apply(config());
  return {
    site,
    hasShortcutFor: ["wiped"],
    env: { CLUSTER: await site.meta("n1", "cluster.id") },
    config,
    reinstall: (host) => lab.freshDisk(host),
    async serves(host) {
      while (await site.driver.ask(host) === undefined) {
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
      return Date.now();
    },
    write: () => site.driver.writer(400),
    [Symbol.asyncDispose]: () => site[Symbol.asyncDispose](),
  };
}

export const subjects: Readonly<Record<ServiceName, (labName: string) => Promise<Subject>>> = {
  etcd,
  zookeeper,
  "ceph-mon": cephMon,
  "kafka-kraft": kafkaKraft,
};
