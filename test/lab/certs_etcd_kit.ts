/**
 * An etcd cluster with TLS on real hosts.
 *
 * @module
 */
import type { EtcdVersion } from "../hosts/mod.ts";
import { EtcdDriver } from "../drivers/etcd.ts";
import { THREE } from "./certs_kit.ts";
import { Site } from "./kit.ts";

export const DIR = "/etc/etcd/pki";
export const tls = {
  ca: `${DIR}/ca.crt`,
  cert: `${DIR}/server.crt`,
  key: `${DIR}/server.key`,
  peerCert: `${DIR}/peer.crt`,
  peerKey: `${DIR}/peer.key`,
};

export async function cluster(etcd: EtcdVersion, hosts: number) {
  const site = await Site.up(`certs${Deno.pid}`, { hosts, etcd });
  const { lab } = site;
  const config = site.config(THREE.slice(0, hosts), {
    options: { tls },
    policy: { replaceAfter: "2s" },
  });
  const url = (host: string) => site.url(host).replace("http:", "https:");
  const flags = (host: string) =>
    `--endpoints=${url(host)} --cacert=${tls.ca} --cert=${tls.cert} --key=${tls.key}`;
  return {
    site,
    driver: new EtcdDriver(lab, { scheme: "https", flags }),
    config,
    run: (line: string, code = 0) => site.exits(config, code, line),
    urls: THREE.map(url),
    ctl: (host: string, line: string) => lab.must(host, `etcdctl ${flags(host)} ${line}`),
    starts: () => lab.each(THREE, "systemctl show -p InvocationID etcd"),
    [Symbol.asyncDispose]: () => lab.down(),
  };
}
