/**
 * Real OSDs, with Debian's units and BlueStore in a sparse file.
 *
 * @module
 */
import type { Lab } from "../mod.ts";

const CREATE = `set -e
  uuid=$(cat /proc/sys/kernel/random/uuid); id=$(ceph osd new $uuid)
  mkdir -p /var/lib/ceph/osd/ceph-$id; cd /var/lib/ceph/osd/ceph-$id
  ceph auth get-or-create osd.$id mon 'allow profile osd' osd 'allow *' >keyring
  truncate -s 1G block; chown -R ceph: ..
  ceph-osd -i $id --mkfs --osd-uuid $uuid --no-mon-config --setuser ceph --setgroup ceph
  systemctl enable --now ceph-osd@$id`;

/** Starts osd.0 on the first host, osd.1 on the second, and so on. Each host needs `ceph.conf` and the admin key. */
export async function createOsds(lab: Lab, hosts: readonly string[]): Promise<void> {
  await lab.unpack(hosts, ["ceph-osd"]);
  for (const host of hosts) await lab.must(host, CREATE, { timeoutMs: 180_000 });
}
