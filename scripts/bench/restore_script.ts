/**
 * The documented way to start a new etcd cluster from a file.
 *
 * @module
 */
import { DATA } from "../../test/lab/kit.ts";
import type { Cluster } from "./cluster.ts";

export const sshFlags = ({ site: { lab } }: Cluster): string =>
  `-F none -i ${lab.dir}/id_ed25519 -o UserKnownHostsFile=${lab.dir}/known_hosts`;

/** A bash script that restores all members at the same time, from `file` on the management side. `flags` are for etcdutl. */
export function restoreScript(cluster: Cluster, file: string, flags = ""): string {
  const { site, members } = cluster;
  const ssh = sshFlags(cluster);
  const peerUrl = (host: string): string => `http://${site.address(host)}:2380`;
  const onMember = (host: string): string =>
    `(scp ${ssh} ${file} ${host}:/root/snapshot.db
    ssh ${ssh} ${host} 'set -e
      etcdutl snapshot restore /root/snapshot.db ${flags} --data-dir ${DATA} --name ${host} \\
        --initial-cluster ${members.map((name) => `${name}=${peerUrl(name)}`).join(",")} \\
        --initial-advertise-peer-urls ${peerUrl(host)}
      rm /root/snapshot.db; chown -R etcd: ${DATA}; systemctl enable --now etcd
      until etcdctl --endpoints=${site.url(host)} get witness; do sleep 0.05; done') & pids+=($!)`;
  return `${members.map(onMember).join("\n")}
    for pid in "\${pids[@]}"; do wait "$pid"; done`;
}
