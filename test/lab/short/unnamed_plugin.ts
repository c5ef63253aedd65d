/**
 * A plugin for the same etcd that pretends to have no cluster id, names its members after their addresses,
 * and takes a whole file of settings. Its cluster begins with one member.
 *
 * @module
 */
import { type Command, raftService, sh } from "quorate";
import { etcdctl, plainEtcd, settings } from "./etcd_plugin.ts";

const hostOf = (url: string | undefined): string | undefined => url && new URL(url).hostname;

const idAt = (address: string, url: string): Command =>
  sh`"$(${etcdctl(address)} member list | grep -F ${`${url},`} | cut -d , -f 1)"`;

const fileOf = (variables: Record<string, string>): Record<string, string> => ({
  "/etc/default/etcd": Object.entries(variables).map(([name, value]) => `${name}=${value}\n`).join(""),
});

const { createsTogether: _, ...fromOneMember } = plainEtcd;

export default raftService({
  ...fromOneMember,
  hasClusterId: false,
  idOf: ({ address }) => address,
  parse(output, on) {
    const { members = [], leaderId, term, index } = plainEtcd.parse(output, on);
    return {
      memberId: on.address,
      leaderId: leaderId && hostOf(members.find(({ id }) => id === leaderId)?.url),
      term,
      index,
      members: members.map((member) => ({ ...member, id: hostOf(member.url) })),
    };
  },
  create: (node) => ({ files: fileOf(settings(node, "new")) }),
  join: (node) => ({
    files: fileOf(settings(node, "existing")),
    afterStart: sh`${etcdctl(node.address)} endpoint status`,
  }),
  peerSettings: (node) => ({ files: fileOf(settings(node, "existing")) }),
  promote: ({ address, member }) => sh`${etcdctl(address)} member promote ${idAt(address, member.url)}`,
  remove: ({ address, member }) => sh`${etcdctl(address)} member remove ${idAt(address, member.url)}`,
  transfer: ({ leaderAddress, member }) =>
    sh`${etcdctl(leaderAddress)} move-leader ${idAt(leaderAddress, member.url)}`,
  restore: (node) => ({
    files: fileOf(settings({ ...node, members: [node] }, "existing")),
    beforeStart: sh`etcdctl snapshot restore ${node.file} --data-dir new --name ${node.name} \
      --initial-cluster ${node.name}=${node.url} --initial-advertise-peer-urls ${node.url} && mv new/member . && rmdir new`,
  }),
});
