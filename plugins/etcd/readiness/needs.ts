/**
 * What backups, repairs, recoveries and joins of etcd need on a node.
 *
 * @module
 */
import { type Command, type HostNode, memberOn, type Need, type Observation, sh, voters } from "quorate";
import { callerOn, callerVariables, peerUrlsBeside, valueAfter } from "../certs/peer_trust.ts";
import { sharedAdvice } from "../certs/shared.ts";
import { ownEndpoint } from "../etcdctl.ts";
import { clientUrl, type EtcdOptions, tlsFor, TRANSITION } from "../options.ts";
import foreign from "../preflight/foreign_files.sh" with { type: "text" };
import { logFileTests } from "../preflight/log_files.ts";
import { settingsAtStart } from "../preflight/preflight.ts";
import { clientText } from "../tasks/client.ts";
import { allowedNameNeeds, tokenNeeds } from "./learner_access.ts";
import tests from "./tests.sh" with { type: "text" };

export const readinessShell: string = `${foreign}\n${tests}`;

const rootRoleNeed = (options: EtcdOptions, url: string, neededFor: Need["neededFor"]): Need => ({
  id: "root-role",
  neededFor,
  test: sh`etcd_needs_root ${clientText(options, url)}`,
});

/**
 * A join must be able to pass its settings through the unit. A static pod has no unit, and a container gets
 * its settings in its command.
 */
const unitNeeds = (options: EtcdOptions, neededFor: Need["neededFor"]): readonly Need[] =>
  options.manifest !== undefined ? [] : [{
    id: "unit",
    neededFor,
    test: options.container
      ? sh`etcd_needs_unit ${options.envFile}`
      : sh`etcd_needs_amendable_unit ${options.envFile}`,
  }];

function howToGetEtcdutl({ manifest, container }: EtcdOptions): string {
  if (manifest !== undefined) {
    return "use an image that has etcdutl. Kubernetes' etcd:3.6.4-0 lacks it, and etcd:3.6.5-0 has it";
  }
  if (container === true) return "use an image that has etcdutl beside etcd";
  return "install the etcdutl of this etcd release on the PATH, or in options.toolsDir";
}

/** The readiness requirements of a healthy member. */
export function memberNeeds(options: EtcdOptions, node: HostNode, seen: Observation): readonly Need[] {
  const member = memberOn(seen, node.name);
  const { installed } = seen.nodes[node.name] ?? {};
  const inImage = options.manifest !== undefined || options.container === true;
  const url = (member && ownEndpoint(member, node, options, seen)) ?? clientUrl(node, options);
  const data = [`${options.dataDir}/member`, ...options.walDir === undefined ? [] : [options.walDir]];
  const needs: Need[] = [
    rootRoleNeed(options, url, ["backup", "repair", "replace"]),
    {
      id: "restore-tool",
      neededFor: ["verify", "recover", "restore"],
      test: sh`etcd_needs_restorer ${howToGetEtcdutl(options)}`,
    },
  ];
  const runsOtherBinary = !inImage && installed !== member?.version;
  if (runsOtherBinary) {
    needs.push({
      id: "binary",
      neededFor: ["verify", "recover", "restore"],
      ofRunningMember: true,
      test: sh`etcd_needs_own_binary ${options.binary}`,
    });
  }
  needs.push(
    { id: "awk", neededFor: ["recover"], test: sh`quorate_needs_programs '' awk` },
    // Room for 2 copies of the data, and 0 KiB more.
    {
      id: "recovery-room",
      neededFor: ["recover"],
      test: sh`quorate_needs_room ${options.dataDir} 2 0 ${data}`,
    },
    { id: "own-files", neededFor: ["repair"], test: sh`etcd_needs_own_files` },
    ...unitNeeds(options, ["repair"]),
    ...tokenNeeds(options, node, seen, {}, ["repair"]),
  );
  return needs;
}

/**
 * The readiness requirements of a joining node. Missing binaries and an incompatible release are reported by
 * the rules instead.
 */
export function joinNeeds(
  options: EtcdOptions,
  nodes: readonly HostNode[],
  node: HostNode,
  seen: Observation,
): readonly Need[] {
  const others = voters(seen).filter((member) => member.health === "healthy" && member.node !== node.name);
  const { installed, missing = [] } = seen.nodes[node.name] ?? {};
  const start = settingsAtStart(node, { seen, nodes, options });
  const [peer = ""] = start.ETCD_INITIAL_ADVERTISE_PEER_URLS?.split(",") ?? [];
  const [client = clientUrl(node, options)] = start.ETCD_ADVERTISE_CLIENT_URLS?.split(",") ?? [];
  // Certificates that Quorate issues, and tools that it installs, need not exist before the join.
  const hasFiles = options.tls?.issue === undefined && options[TRANSITION] === undefined;
  const file = (key: string): string => hasFiles ? start[`ETCD_${key}_FILE`] ?? "" : "";
  const peerFiles = ["PEER_CERT", "PEER_KEY", "PEER_TRUSTED_CA"].map(file);
  const tls = tlsFor(options, "clients");
  const clientFiles = tls ? [tls.ca, tls.clientCert ?? tls.cert, tls.clientKey ?? tls.key] : [];
  const caller = hasFiles ? callerOn(seen.nodes[node.name], options, start) : undefined;
  const callerFiles = caller === undefined ? [] : [caller.cert, caller.key];
  const files = new Set([
    ...hasFiles ? clientFiles : [],
    file("CERT"),
    file("KEY"),
    ...peerFiles,
    ...callerFiles,
  ]);
  const paths = [...files].filter((path) => path.startsWith("/"));
  const login = [...clientFiles, ...options.ctlEnv === undefined ? [] : [options.ctlEnv]];
  const [voterUrl] = others.flatMap((member) =>
    ownEndpoint(member, nodes.find(({ name }) => name === member.node), options, seen) ?? []
  );
  const hasClient = installed !== undefined && missing.length === 0 && options.manifest === undefined;

  const needs = [...unitNeeds(options, JOINS)];
  const addForEveryStart = (id: string, test: Command) =>
    needs.push({ id, neededFor: JOINS, atBootstrap: true, test });
  const addForJoin = (id: string, test: Command) => needs.push({ id, neededFor: JOINS, test });
  if (options.ctlEnv !== undefined) {
    const advice = `copy ${options.ctlEnv} (options.ctlEnv) from a member`;
    addForEveryStart("ctl-env", sh`quorate_needs_files ${advice} ${options.ctlEnv}`);
  }
  if (paths.length > 0) {
    addForEveryStart("certificates", sh`quorate_needs_files ${howToGetCertificates(seen)} ${paths}`);
    addForEveryStart(
      "certificate-names",
      sh`etcd_needs_names ${client} ${peer} ${file("CERT")} ${file("PEER_CERT")}`,
    );
  }
  // etcd starts without its revocation list, but then closes every connection from a peer.
  const crl = valueAfter(seen.nodes[node.name], options.container ? {} : start, "ETCD_PEER_CRL_FILE");
  if (crl?.startsWith("/") && peer.startsWith("https:")) {
    const advice = "copy that revocation list (peer-crl-file) from a member";
    addForEveryStart("revocation-list", sh`quorate_needs_files ${advice} ${crl}`);
  }
  // etcd allocates the first segment of its log at once: 62,500 KiB. No data is copied, hence 0 copies of /dev/null.
  addForEveryStart("log-room", sh`quorate_needs_room ${options.walDir ?? options.dataDir} 0 62500 /dev/null`);
  const runsOnHost = !options.container && options.manifest === undefined;
  if (runsOnHost) addForEveryStart("data-dir", sh`quorate_needs_data_dir ${options.user}`);
  if (runsOnHost && options.walDir !== undefined) {
    addForEveryStart("wal-parent", sh`etcd_needs_wal_parent ${options.user}`);
  }
  for (const { id, test } of logFileTests(node, { seen, nodes, options })) addForEveryStart(id, test);
  addForEveryStart("ports", sh`etcd_needs_ports ${client} ${peer}`);
  if (others.length > 0) {
    const variables = callerVariables(node, { seen, nodes, options }, start);
    addForJoin(
      "members",
      sh`${variables}etcd_needs_members ${peer} ${peerUrlsBeside(node, seen)} ${peerFiles}`,
    );
  }
  needs.push(...allowedNameNeeds(options, node, seen, start, JOINS));
  if (hasClient && voterUrl !== undefined) {
    const origin = hasFiles ? "own" : "issued";
    addForJoin(
      "root-role",
      sh`etcd_needs_login ${clientText(options, voterUrl)} ${voterUrl} ${origin} ${login}`,
    );
  }
  return [...needs, ...tokenNeeds(options, node, seen, start, JOINS)];
}

const JOINS: Need["neededFor"] = ["replace", "repair"];
function howToGetCertificates(seen: Observation): string {
  const shared = sharedAdvice(seen);
  const install = "install these certificates and keys";
  return shared === undefined
    ? `${install}, or let Quorate issue them with options.tls.issue`
    : `${install}. ${shared}`;
}
