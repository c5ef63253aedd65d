/**
 * What backups, repairs, recoveries and spares of etcd need on a node.
 *
 * @module
 */
import {
  type HostNode,
  memberOn,
  type Need,
  type Observation,
  type ReadinessCapability,
  sh,
  voters,
} from "quorate";
import { ownEndpoint } from "../etcdctl.ts";
import { clientUrl, type EtcdOptions, peerUrl, tlsFor, TRANSITION } from "../options.ts";
import foreign from "../preflight/foreign_files.sh" with { type: "text" };
import { inTransition } from "../settings/tls_transition.ts";
import { clientText } from "../tasks/client.ts";
import { etcdOutlook } from "./outlook.ts";
import tests from "./tests.sh" with { type: "text" };

export const readinessShell: string = `${foreign}\n${tests}`;

export const etcdReadiness = (options: EtcdOptions, nodes: readonly HostNode[]): ReadinessCapability => ({
  memberNeeds: (node, seen) => memberNeeds(inTransition(options, seen), node, seen),
  spareNeeds: (node, seen) => spareNeeds(inTransition(options, seen), nodes, node, seen),
  outlook: (_node, facts, seen) => etcdOutlook(options, facts, seen),
});

const hasRoot = (o: EtcdOptions, url: string, neededFor: Need["neededFor"]): Need => ({
  id: "root-role",
  neededFor,
  test: sh`etcd_needs_root ${clientText(o, url)}`,
});

/** The kubelet runs a static pod, and the runtime amends the command of a container. */
const unitFits = (o: EtcdOptions, neededFor: Need["neededFor"]): readonly Need[] =>
  o.manifest !== undefined ? [] : [{
    id: "unit",
    neededFor,
    test: o.container ? sh`etcd_needs_unit ${o.envFile}` : sh`etcd_needs_amendable_unit ${o.envFile}`,
  }];

function memberNeeds(o: EtcdOptions, node: HostNode, seen: Observation): readonly Need[] {
  const member = memberOn(seen, node.name), { installed } = seen.nodes[node.name] ?? {};
  const inImage = o.manifest !== undefined || o.container === true;
  const restorer = o.manifest !== undefined
    ? "use an image that has etcdutl. Kubernetes' etcd:3.6.4-0 lacks it, and etcd:3.6.5-0 has it"
    : inImage
    ? "use an image that has etcdutl beside etcd"
    : "install the etcdutl of this etcd release on the PATH, or in options.toolsDir";
  const data = [`${o.dataDir}/member`, ...o.walDir === undefined ? [] : [o.walDir]];
  return [
    hasRoot(o, (member && ownEndpoint(member, node, o)) ?? clientUrl(node, o), [
      "backup",
      "repair",
      "replace",
    ]),
    {
      id: "restore-tool",
      neededFor: ["verify", "recover", "restore"],
      test: sh`etcd_needs_restorer ${restorer}`,
    },
    ...inImage || installed === member?.version ? [] : [
      {
        id: "binary",
        neededFor: ["verify", "recover", "restore"],
        ofRunningMember: true,
        test: sh`etcd_needs_own_binary ${o.binary}`,
      } as const,
    ],
    { id: "awk", neededFor: ["recover"], test: sh`quorate_needs_programs '' awk` },
    { id: "recovery-room", neededFor: ["recover"], test: sh`quorate_needs_room ${o.dataDir} 2 0 ${data}` },
    { id: "own-files", neededFor: ["repair"], test: sh`etcd_needs_own_files` },
    ...unitFits(o, ["repair"]),
  ];
}

function spareNeeds(
  o: EtcdOptions,
  nodes: readonly HostNode[],
  node: HostNode,
  seen: Observation,
): readonly Need[] {
  const members = voters(seen), { installed, missing = [] } = seen.nodes[node.name] ?? {};
  // Certificates that Quorate issues, and tools that it installs, come with the join.
  const hasFiles = o.tls?.issue === undefined && o[TRANSITION] === undefined;
  const peers = hasFiles ? tlsFor(o, "peers") : undefined;
  const files = !hasFiles ? [] : [
    tlsFor(o, "clients")?.cert ?? "",
    ...peers ? [peers.peerCert ?? peers.cert, peers.peerKey ?? peers.key, peers.peerCa ?? peers.ca] : [],
  ];
  const [url] = members.flatMap((m) => ownEndpoint(m, nodes.find(({ name }) => name === m.node), o) ?? []);
  const hasClient = hasFiles && installed !== undefined && missing.length === 0 && o.manifest === undefined;
  return [
    ...unitFits(o, ["replace"]),
    {
      id: "members",
      neededFor: ["replace"],
      test: sh`etcd_needs_members ${clientUrl(node, o)} ${peerUrl(node, o)} ${
        members.flatMap((m) => m.peerUrls).join(",")
      } ${files}`,
    },
    ...hasClient && url !== undefined ? [hasRoot(o, url, ["replace"])] : [],
  ];
}
