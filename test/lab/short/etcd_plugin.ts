/**
 * Plain etcd in the short form: a service with learners, whose settings are variables, and whose files show no id.
 *
 * @module
 */
import { type Command, type RaftService, raftService, sh } from "quorate";

export const etcdctl = (address: string): Command =>
  sh`etcdctl --endpoints ${address}:2379 --command-timeout 2s`;
const hex = (id: string): string => BigInt(id).toString(16);

type Node = Pick<Parameters<RaftService["join"]>[0], "name" | "address" | "url" | "members">;

export const settings = ({ name, address, url, members }: Node, state: string): Record<string, string> => ({
  ETCD_NAME: name,
  ETCD_LISTEN_PEER_URLS: url,
  ETCD_INITIAL_ADVERTISE_PEER_URLS: url,
  ETCD_LISTEN_CLIENT_URLS: "http://0.0.0.0:2379",
  ETCD_ADVERTISE_CLIENT_URLS: `http://${address}:2379`,
  ETCD_INITIAL_CLUSTER: members.map((member) => `${member.name}=${member.url}`).join(),
  ETCD_INITIAL_CLUSTER_STATE: state,
});

export const plainEtcd: RaftService = {
  name: "plain-etcd",
  process: "etcd",
  unit: "etcd.service",
  port: 2380,
  url: (host, port) => `http://${host}:${port}`,
  envFile: "/etc/default/etcd",
  data: { dir: "/var/lib/etcd/default", file: "member/wal/*.wal" },

  // A learner lists the members only on its peer port.
  status: ({ address, url }) => sh`${etcdctl(address)} endpoint status -w json && curl -fsS ${url}/members`,
  parse(output) {
    // Quote the numbers before parsing, because the ids have 64 bits.
    const [[{ Status }], members] = output.trim().replaceAll(/":(\d+)/g, '":"$1"').split("\n").map((line) =>
      JSON.parse(line)
    );
    return {
      clusterId: hex(Status.header.cluster_id),
      memberId: hex(Status.header.member_id),
      leaderId: Status.leader ? hex(Status.leader) : null,
      term: Status.raftTerm,
      index: Status.raftAppliedIndex,
      members: members.map((
        member: { id: string; name?: string; peerURLs: string[]; isLearner?: boolean },
      ) => ({
        id: hex(member.id),
        url: member.peerURLs[0],
        isLearner: member.isLearner,
        hasStarted: member.name !== undefined,
      })),
    };
  },
  quorumRead: ({ address }) => sh`${etcdctl(address)} get health`,

  createsTogether: true,
  create: (node) => ({ env: { ...settings(node, "new"), ETCD_INITIAL_CLUSTER_TOKEN: node.token } }),
  join: (node) => ({ env: settings(node, "existing") }),
  peerSettings: (node) => ({ env: settings(node, "existing") }),
  register: ({ address, member }) =>
    sh`${etcdctl(address)} member add ${member.name} --learner --peer-urls ${member.url}`,
  promote: ({ address, member }) => sh`${etcdctl(address)} member promote ${member.id}`,
  remove: ({ address, member }) => sh`${etcdctl(address)} member remove ${member.id}`,
  transfer: ({ leaderAddress, member }) => sh`${etcdctl(leaderAddress)} move-leader ${member.id}`,
  backup: ({ address, file }) => sh`${etcdctl(address)} snapshot save ${file}`,
};

export default raftService(plainEtcd);
