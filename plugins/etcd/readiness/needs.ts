/**
 * What backups, repairs, recoveries and joins of etcd need on a node.
 *
 * @module
 */
import { type Command, type HostNode, memberOn, type Need, type Observation, sh, voters } from "quorate";
import { sharedAdvice } from "../certs/shared.ts";
import { ownEndpoint } from "../etcdctl.ts";
import { clientUrl, type EtcdOptions, tlsFor, TRANSITION } from "../options.ts";
import foreign from "../preflight/foreign_files.sh" with { type: "text" };
import { settingsAtStart } from "../preflight/preflight.ts";
import { clientText } from "../tasks/client.ts";
import tests from "./tests.sh" with { type: "text" };

export const readinessShell: string = `${foreign}\n${tests}`;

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

/** The needs of a healthy member. */
export function memberNeeds(o: EtcdOptions, node: HostNode, seen: Observation): readonly Need[] {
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

/** The needs of a node that joins. The rules report missing binaries, and a release that does not fit. */
export function joinNeeds(
  o: EtcdOptions,
  nodes: readonly HostNode[],
  node: HostNode,
  seen: Observation,
): readonly Need[] {
  const others = voters(seen).filter((m) => m.health === "healthy" && m.node !== node.name);
  const { installed, missing = [] } = seen.nodes[node.name] ?? {};
  const start = settingsAtStart(node, { seen, nodes, options: o });
  const [peer = ""] = start.ETCD_INITIAL_ADVERTISE_PEER_URLS?.split(",") ?? [];
  const [client = clientUrl(node, o)] = start.ETCD_ADVERTISE_CLIENT_URLS?.split(",") ?? [];
  // Certificates that Quorate issues, and tools that it installs, come with the join.
  const hasFiles = o.tls?.issue === undefined && o[TRANSITION] === undefined;
  const file = (key: string): string => hasFiles ? start[`ETCD_${key}_FILE`] ?? "" : "";
  const ofPeer = ["PEER_CERT", "PEER_KEY", "PEER_TRUSTED_CA"].map(file), tls = tlsFor(o, "clients");
  const ofClient = tls ? [tls.ca, tls.clientCert ?? tls.cert, tls.clientKey ?? tls.key] : [];
  const files = new Set([...hasFiles ? ofClient : [], file("CERT"), file("KEY"), ...ofPeer]);
  const paths = [...files].filter((path) => path.startsWith("/"));
  const login = [...ofClient, ...o.ctlEnv === undefined ? [] : [o.ctlEnv]];
  const [url] = others.flatMap((m) => ownEndpoint(m, nodes.find(({ name }) => name === m.node), o) ?? []);
  const hasClient = installed !== undefined && missing.length === 0 && o.manifest === undefined;
  const need = (id: string, test: Command): Need => ({ id, neededFor: JOINS, atBootstrap: true, test });
  return [
    ...unitFits(o, JOINS),
    ...o.ctlEnv === undefined ? [] : [
      need(
        "ctl-env",
        sh`quorate_needs_files ${`copy ${o.ctlEnv} (options.ctlEnv) from a member`} ${o.ctlEnv}`,
      ),
    ],
    ...paths.length === 0 ? [] : [
      need("certificates", sh`quorate_needs_files ${noCertificates(seen)} ${paths}`),
      need("certificate-names", sh`etcd_needs_names ${client} ${peer} ${file("CERT")} ${file("PEER_CERT")}`),
    ],
    // etcd allocates the first segment of its log at once.
    need("log-room", sh`quorate_needs_room ${o.walDir ?? o.dataDir} 0 62500 /dev/null`),
    ...o.container || o.manifest !== undefined
      ? []
      : [need("data-dir", sh`quorate_needs_data_dir ${o.user}`)],
    need("ports", sh`etcd_needs_ports ${client} ${peer}`),
    ...others.length === 0 ? [] : [{
      id: "members",
      neededFor: JOINS,
      test: sh`etcd_needs_members ${peer} ${others.flatMap((m) => m.peerUrls).join(",")} ${ofPeer}`,
    }],
    ...!hasClient || url === undefined ? [] : [{
      id: "root-role",
      neededFor: JOINS,
      test: sh`etcd_needs_login ${clientText(o, url)} ${url} ${hasFiles ? "own" : "issued"} ${login}`,
    }],
  ];
}

const JOINS: Need["neededFor"] = ["replace", "repair"];
function noCertificates(seen: Observation): string {
  const shared = sharedAdvice(seen);
  return `install these certificates and keys${
    shared === undefined ? ", or let Quorate issue them with options.tls.issue" : `. ${shared}`
  }`;
}
