// OVN's northbound database, as Debian's package ovn-central runs it. docs/plugins.md explains this file.
import { raftService, sh } from "quorate";

const DB = "OVN_Northbound";
const FILE = "ovnnb_db.db";
const appctl = sh`ovs-appctl -t /run/ovn/ovnnb_db.ctl`;

export default raftService({
  name: "ovsdb",
  process: "ovsdb-server",
  unit: "ovn-ovsdb-server-nb.service",
  port: 6643,
  url: (host, port) => `tcp:${host}:${port}`,
  programs: ["ovs-appctl", "ovsdb-client", "ovsdb-tool"],

  data: {
    dir: "/var/lib/ovn",
    file: FILE,
    // The southbound database is in the same directory.
    sharesDir: true,
    clusterId: sh`ovsdb-tool db-cid ${FILE}`,
    // The member list shows only four digits of each id.
    memberId: sh`ovsdb-tool db-sid ${FILE} | cut -c 1-4`,
    // A vote also has a term, so only the term of a snapshot or of an entry counts.
    logEnd: sh`log=$(ovsdb-tool show-log ${FILE}) && printf '%s' "$log" | awk '
      /^ (prev_)?term:/ { seen = $2 }
      /^ (prev_)?index:/ { last = $2 }
      /^ (prev_term|index):/ { term = seen }
      END { print term, last }'`,
  },

  status: () => sh`${appctl} cluster/status ${DB}`,
  parse(output) {
    const field = (pattern: RegExp) => pattern.exec(output)?.[1];
    const memberId = field(/^Server ID: (\w{4})/m);
    const leader = field(/^Leader: (\w+)/m);
    const electionMs = Number(field(/^Election timer: (\d+)/m));
    const servers = output.matchAll(/^ +(\w{4}) \(\w{4} at (\S+)\)(?:.*last msg (\d+))?/gm);
    return {
      clusterId: field(/^Cluster ID: \w+ \((.+)\)/m),
      memberId,
      leaderId: leader === "unknown" ? null : leader === "self" ? memberId : leader,
      term: field(/^Term: (\d+)/m),
      index: field(/^Log: \[\d+, (\d+)/m),
      // A leader that is cut off still answers reads, so its contacts have to prove the quorum.
      members: [...servers].map(([, id, url, ms]) => ({ id, url, isInContact: Number(ms) < electionMs })),
    };
  },

  create: ({ url }) => sh`ovsdb-tool create-cluster ${FILE} /usr/share/ovn/ovn-nb.ovsschema ${url}`,
  // With --cid, the server cannot join another cluster by mistake.
  join: ({ url, peers, clusterId }) =>
    sh`ovsdb-tool ${clusterId ? ["--cid", clusterId] : []} join-cluster ${FILE} ${DB} ${url} ${peers}`,
  remove: ({ member }) => sh`${appctl} cluster/kick ${DB} ${member.id}`,

  backup: ({ file }) => sh`ovsdb-client --no-leader-only backup unix:/run/ovn/ovnnb_db.sock ${DB} >${file}`,
  backupOffline: ({ file }) => sh`ovsdb-tool cluster-to-standalone ${file} ${FILE}`,
  restore: ({ file, url }) => sh`ovsdb-tool create-cluster ${FILE} ${file} ${url}`,
});
