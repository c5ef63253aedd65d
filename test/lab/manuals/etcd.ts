/**
 * etcd from Debian's package, bootstrapped with a static list of members, as in etcd's clustering guide.
 *
 * @module
 */
import type { EtcdVersion } from "../../hosts/mod.ts";
import { Site } from "../kit.ts";
import { DOMAIN, Manual, STEP_MS, textOf } from "./manual.ts";

export class EtcdManual extends Manual<Site> {
  static async up(name: string, hosts: number, etcd: EtcdVersion): Promise<EtcdManual> {
    return new EtcdManual(await Site.up(name, { hosts, etcd, domain: DOMAIN }));
  }

  /** The package enables its unit, which serves a cluster of one member on localhost. */
  async install(host: string): Promise<void> {
    await this.lab.must(host, "systemctl enable -q --now etcd");
  }

  protected async build(members: readonly string[]): Promise<void> {
    const { lab } = this;
    const peerUrl = (host: string): string => `http://${lab.dnsName(host)}:2380`;
    await Promise.all(members.map((host) => {
      const settings = [
        `ETCD_NAME="${host}"`,
        // etcd does not accept a DNS name in the URLs on which it listens.
        'ETCD_LISTEN_PEER_URLS="http://0.0.0.0:2380"',
        'ETCD_LISTEN_CLIENT_URLS="http://0.0.0.0:2379"',
        `ETCD_INITIAL_ADVERTISE_PEER_URLS="${peerUrl(host)}"`,
        `ETCD_ADVERTISE_CLIENT_URLS="${this.site.url(host)}"`,
        `ETCD_INITIAL_CLUSTER="${members.map((member) => `${member}=${peerUrl(member)}`).join()}"`,
        'ETCD_INITIAL_CLUSTER_TOKEN="built-by-hand"',
        'ETCD_INITIAL_CLUSTER_STATE="new"',
      ];
      // The unit's start ends when the member serves.
      return lab.must(host, "cat >>/etc/default/etcd && systemctl enable -q --now etcd", {
        stdin: textOf(settings),
        timeoutMs: STEP_MS,
      });
    }));
  }
}
