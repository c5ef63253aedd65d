/**
 * Set-ups of etcd. In their files `@PEERS@` is the initial cluster of the first three hosts.
 *
 * @module
 */
import { installContainers } from "../hosts/containers.ts";
import { type EtcdVersion, installTls, type Lab } from "../hosts/mod.ts";
import { bracketed } from "../drivers/driver.ts";
import { begin, TheirEtcd } from "../lab/adopt_etcd.ts";
import { THREE } from "../lab/adopt_kit.ts";
import { connect, filled, type Fleet, type SetUp, write } from "./files.ts";

export interface EtcdFleet extends Fleet {
  readonly etcd: EtcdVersion;
  /** A member's name. @default "@NAME@" */
  readonly member?: string;
  /**
   * For a set-up with TLS, the flags that `etcdctl` needs to connect. The certificates are in `/etc/etcd/tls`
   * (see test/hosts/tls.ts).
   */
  readonly tls?: string;
  /** The scheme of the peer URLs. @default the scheme of the client URLs */
  readonly peers?: string;
  /**
   * The client port and the peer port of the first three hosts. Other hosts get the ports from the config.
   */
  readonly ports?: readonly [string, string];
}

export async function setUpEtcd(name: string, fleet: EtcdFleet, hosts = 5): Promise<SetUp> {
  const { at = "@ADDRESS@", member = "@NAME@", tls } = fleet;
  const scheme = tls === undefined ? "http" : "https";
  const { peers: peerScheme = scheme, ports: [clientPort, peerPort] = ["2379", "2380"] } = fleet;
  const portOn = (port: string, host: string, lab: Lab) =>
    filled(port, THREE.includes(host) ? host : "n1", lab);
  const site = await TheirEtcd.up(
    `f${name.replaceAll("-", "").slice(0, 7)}`,
    fleet.etcd,
    (lab, host) =>
      filled(
        `--endpoints=${scheme}://${bracketed(filled(at, host, lab))}:${portOn(clientPort, host, lab)} ${
          tls ?? ""
        }`,
        host,
        lab,
      ),
    (lab, host) => filled(at, host, lab),
    { hosts },
  );
  const { lab } = site;
  try {
    await connect(site, fleet);
    if (tls !== undefined || peerScheme === "https") await installTls(lab);
    if (fleet.container !== undefined) {
      await installContainers(lab, fleet.container, "etcd");
      const hide =
        "mkdir /opt/witness && mv /usr/bin/etcdctl /opt/witness/ && rm /usr/bin/etcd /usr/bin/etcdutl /etc/init.d/etcd /lib/systemd/system/etcd.service";
      await Promise.all(lab.hosts.map(({ name }) => lab.must(name, hide)));
    }
    const peers = THREE.map((h) =>
      `${filled(member, h, lab)}=${peerScheme}://${bracketed(site.address(h))}:${portOn(peerPort, h, lab)}`
    )
      .join(",");
    await write(lab, name, fleet, "etcd", (text) => text.replaceAll("@PEERS@", peers));
  } catch (error) {
    await lab.down();
    throw error;
  }
  return {
    site,
    begin: () => begin(site, fleet.unit),
    adoption: {},
  };
}
