/** Each service as an operator installs it, up to its first start. The shell texts run on a host, with its `$name` and `$id`. */
import { type LabHost, type LabOptions, SMALL_JVM, TLS_CLASSES } from "../../hosts/mod.ts";
import type { Settings } from "./draw.ts";

export interface Installation {
  readonly lab: Partial<LabOptions>;
  readonly unit: string;
  readonly file: string;
  readonly header?: string;
  settings(host: LabHost, id: number, all: readonly LabHost[]): Settings;
  /** Runs once, with the correct settings. */
  install(all: readonly LabHost[]): string;
  /** The folder that holds all data. It is restored before each start. */
  readonly home: string;
  /** Shell text that succeeds if this member is in a quorum. */
  readonly serves: string;
}

const unitFile = (name: string, command: string): string =>
  `printf '%s\\n' [Service] User=${name} 'ExecStart=${command}' [Install] WantedBy=multi-user.target \\
    >/etc/systemd/system/${name}.service`;

export const etcd: Installation = {
  lab: { etcd: "3.5" },
  unit: "etcd",
  file: "/etc/default/etcd",
  settings: ({ name, address }, _id, all) => ({
    ETCD_NAME: name,
    ETCD_DATA_DIR: "/var/lib/etcd/data",
    ETCD_LISTEN_PEER_URLS: `http://${address}:2380`,
    ETCD_LISTEN_CLIENT_URLS: `http://${address}:2379`,
    ETCD_INITIAL_ADVERTISE_PEER_URLS: `http://${address}:2380`,
    ETCD_ADVERTISE_CLIENT_URLS: `http://${address}:2379`,
    ETCD_INITIAL_CLUSTER: all.map((peer) => `${peer.name}=http://${peer.address}:2380`).join(),
    ETCD_INITIAL_CLUSTER_STATE: "new",
    ETCD_INITIAL_CLUSTER_TOKEN: "first",
    ETCD_ELECTION_TIMEOUT: "2000",
  }),
  install: () => "install -d -o etcd /var/lib/etcd",
  home: "/var/lib/etcd",
  serves: "etcdctl --command-timeout 2s --endpoints $name:2379,127.0.0.1:2379 get key",
};

export const zookeeper: Installation = {
  lab: { zookeeper: "3.8" },
  unit: "zookeeper",
  file: "/etc/zk/zoo.cfg",
  settings: (_host, _id, all) => ({
    dataDir: "/srv/zk/data",
    clientPort: "2181",
    tickTime: "2000",
    initLimit: "10",
    syncLimit: "5",
    ...Object.fromEntries(all.map(({ address }, index) => [`server.${index + 1}`, `${address}:2888:3888`])),
  }),
  install: () =>
    "install -d -o zookeeper /srv/zk /srv/zk/data; echo $id >/srv/zk/data/myid; " + unitFile(
      "zookeeper",
      `/usr/bin/java -Xmx96m ${SMALL_JVM} -Dzookeeper.admin.enableServer=false -cp ${TLS_CLASSES} ` +
        "org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zk/zoo.cfg",
    ),
  home: "/srv/zk",
  serves: "bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; timeout 3 cat <&3' | grep ^Mode",
};

const FSID = "7d1f0c52-3a44-4e0b-9d55-0c2f6b1e8a90";
/** A fixed key, so that each host can create its store alone. */
const MONITOR_KEY = "AQAAAAAAAAAAABAAAQIDBAUGBwgJCgsMDQ4PEA==";

export const ceph: Installation = {
  lab: { ceph: true },
  unit: "ceph-mon@$name",
  file: "/etc/ceph/ceph.conf",
  header: "[global]",
  settings: ({ name, address }, _id, all) => ({
    fsid: FSID,
    mon_host: all.map((peer) => peer.address).join(),
    mon_initial_members: all.map((peer) => peer.name).join(),
    public_bind_addr: address,
    mon_data: `/var/lib/ceph/mon/ceph-${name}`,
    auth_cluster_required: "cephx",
  }),
  install: (all) =>
    `cd /tmp; ceph-authtool --create-keyring keyring -n mon. --add-key ${MONITOR_KEY} --cap mon 'allow *'
    monmaptool --create --fsid ${FSID} map \\
      ${all.map(({ name, address }) => `--addv ${name} [v2:${address}:3300,v1:${address}:6789]`).join(" ")}
    chown ceph keyring map
    ceph-mon --mkfs -i $name --monmap map --keyring keyring --setuser ceph --setgroup ceph`,
  home: "/var/lib/ceph/mon",
  serves: `timeout 3 perl -MIO::Socket::UNIX -e '$socket = IO::Socket::UNIX->new(shift) or exit;
    print $socket qq({"prefix":"mon_status"}\\0); print <$socket>' /run/ceph/ceph-mon.$name.asok |
    grep -aE '"state": *"(leader|peon)"'`,
};

export const kafka: Installation = {
  lab: { kafka: "3.9" },
  unit: "kafka",
  file: "/etc/kafka/server.properties",
  settings: ({ address }, id, all) => ({
    "process.roles": "controller",
    "node.id": String(id),
    "listeners": `CONTROLLER://${address}:9093`,
    "controller.listener.names": "CONTROLLER",
    "listener.security.protocol.map": "CONTROLLER:PLAINTEXT",
    "controller.quorum.voters": all.map((peer, index) => `${index + 1}@${peer.address}:9093`).join(),
    "log.dirs": "/var/lib/kafka/data",
  }),
  install: () =>
    `useradd -r kafka; install -d -o kafka /var/lib/kafka
    runuser -u kafka -- /opt/kafka/bin/kafka-storage.sh format -t brokenSettingsOfKafkaA -c /etc/kafka/server.properties
    ${unitFile("kafka", "/opt/kafka/bin/kafka-server-start.sh /etc/kafka/server.properties")}`,
  home: "/var/lib/kafka",
  // Only an elected leader writes records.
  serves: "systemctl is-active kafka && find /var/lib/kafka -name '0*.log' -size +0 | grep .",
};

export const installations: Readonly<Record<string, Installation>> = { etcd, zookeeper, ceph, kafka };
