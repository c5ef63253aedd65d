/**
 * etcd's part of the node check, and the queries with which healthy members check other members (S4).
 *
 * The check asks a member for its status, then for a linearizable read, and only then for the member list,
 * because before 3.5 etcd returns that list from local state (S2). It uses HTTP (gateway.ts), and falls back
 * to etcdctl. It sends no query if no process runs.
 *
 * @module
 */
import { type HostNode, quote, type RecordedMember, terse } from "quorate";
import { configuredCaller } from "../certs/peer_trust.ts";
import { gatewayShell } from "./gateway.ts";
import { clientUrl, type EtcdOptions, isSelfSigned, peerUrl, tlsFor } from "../options.ts";
import { flagOf } from "../settings/sources.ts";
import { toolsPath } from "../tools_dir.ts";

/** Shell text of etcd's part of the check on a node. `version` is that of the config. */
export function etcdCheck(options: EtcdOptions, node: HostNode, version = "", call = "etcd_look"): string {
  const checkArguments = [
    node.address,
    options.clientPort,
    clientUrl(node, options),
    options.envFile,
    options.binary,
    options.peerPort,
    peerUrl(node, options),
    version,
  ];
  // A node that joins gets these files from the config.
  const crls = [options.env.ETCD_PEER_CRL_FILE ?? [], options.env.ETCD_CLIENT_CRL_FILE ?? []].flat();
  // The token of the cluster and the kind of authentication token have to be the same on all members.
  const comparedKeys = ["ETCD_INITIAL_CLUSTER_TOKEN", "ETCD_AUTH_TOKEN", ...Object.keys(options.env)];
  const comparedPattern = comparedKeys.flatMap((key) => [key, flagOf(key)]).join("|");
  const enablesTls = options.configureMembers && tlsFor(options, "clients") !== undefined;
  const tlsVariable = enablesTls ? "etcd_turns_on=yes " : "";
  const quotedArguments = checkArguments.map((word) => quote(String(word))).join(" ");
  const checkRevocationLists = crls.length === 0 ? "" : `etcd_check_crl ${crls.map(quote).join(" ")}\n`;
  // A node that joins gets this value from the config.
  const tokens = `"$etcd_auth_token" ${quote(options.env.ETCD_AUTH_TOKEN ?? "")}`;
  return `${askingShell(options)}
${tlsVariable}${call} ${quotedArguments}
[ -n "$etcd_urls" ] || look_unconfigured=yes
etcd_check_tokens ${tokens}
etcd_check_later ${quote(options.envFile)}
quorate_mask_answers ${quote(comparedPattern)} env.out told.out next.out later-files.out config.out
${checkRevocationLists}${askCertificates(options)}`;
}

/** The functions that the check of a healthy voter does not call. `version` is that of the config. */
export const rareFunctions = ({ ctlEnv }: EtcdOptions, version: string | undefined): readonly string[] => [
  // These are needed only if the member is stopped, or the gateway does not prove its health.
  "etcd_asked",
  "etcd_election_age",
  "etcd_find_voters",
  "etcd_leader_metrics",
  "etcd_listens_elsewhere",
  "etcd_without_leader",
  "quorate_listening",
  "quorate_pids",
  // These are needed only if the data is missing, or has never been part of a cluster.
  "etcd_blank",
  "etcd_no_data",
  "etcd_unwritten",
  // These are needed only if the member is alone, has unusual or wrong settings, or is being upgraded.
  "etcd_check_advertised",
  "etcd_check_alone",
  "etcd_forced",
  "etcd_from_config",
  "etcd_unproven",
  "etcd_version",
  ...ctlEnv === undefined ? ["quorate_read"] : [],
  ...version === undefined ? ["etcd_told_unit"] : [],
];

/** Prints the name of each file (sed's `1F`), and then only its certificates, because the same file may contain a key. */
function askCertificates(options: EtcdOptions): string {
  const files = certificates(options).map(quote).join(" ");
  const pem = "/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p";
  return files === "" ? "" : `ask certificates 0 sed -n -s -e 1F -e '${pem}' -- ${files}\n`;
}

/** The paths of a service's certificates, without duplicates. */
export const certificates = (options: EtcdOptions): readonly string[] =>
  options.tls === undefined ? [] : [
    ...new Set([
      options.tls.cert,
      options.tls.peerCert ?? options.tls.cert,
      options.tls.clientCert ?? options.tls.cert,
    ]),
  ];

/**
 * Shell text with which one member's node checks whether other members answer. It sends a linearizable read
 * to each voter, and a status request to a learner, which serves no reads. A member that has never started
 * has no client URL, and is skipped.
 */
export function etcdAskPeers(
  options: EtcdOptions,
  members: readonly RecordedMember[],
  from: HostNode,
): string {
  const asks = members.filter((m) => m.clientUrls.length > 0).map((member) => {
    const urls = quote(member.clientUrls.join(","));
    const question = member.role === "voter"
      ? `etcd_ctl ${urls} 2 get quorate --keys-only -w json`
      : `etcd_far_learner ${urls} ${quote(clientUrl(from, options))} 2`;
    return `ask ${quote(`peer.${member.id}`)} 0 ${question} &`;
  });
  return asks.length === 0 ? "" : `${askingShell(options)}\n${asks.join("\n")}\nwait\n`;
}

const gateway = `etcd_talk=${quote(terse(gatewayShell))}\n`;

/** The definitions that the functions of check.sh need, such as `etcd_ctl ENDPOINTS SECONDS ARGUMENT…`. */
export const askingShell = (options: EtcdOptions): string =>
  `${toolsPath(options)}${credentials(options)}\n${peerCredentials(options)}\n${gateway}`;

/** The certificates that the peer port accepts. */
function peerCredentials(options: EtcdOptions): string {
  const caller = configuredCaller(options);
  const files = caller === undefined ? ":" : [
    `ETCDCTL_CACERT=${quote(caller.ca)}`,
    `ETCDCTL_CERT=${quote(caller.cert)}`,
    `ETCDCTL_KEY=${quote(caller.key)}`,
  ].join(" ");
  return `etcd_peer_credentials() {\n${files}\n}`;
}

/** Loads the credentials from the options, and then from the node's own file, which never leaves the node. */
function credentials(options: EtcdOptions): string {
  const { ctlEnv } = options;
  const tls = tlsFor(options, "clients");
  const lines: string[] = [];
  if (isSelfSigned(options, "clients")) {
    lines.push("ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true ETCDCTL_INSECURE_TRANSPORT=false");
  }
  if (tls !== undefined) {
    lines.push(
      `ETCDCTL_CACERT=${quote(tls.ca)}`,
      `ETCDCTL_CERT=${quote(tls.clientCert ?? tls.cert)} ETCDCTL_KEY=${quote(tls.clientKey ?? tls.key)}`,
    );
  }
  if (ctlEnv !== undefined) {
    const error = quote(`cannot read ${ctlEnv}`);
    lines.push(
      `[ -r ${quote(ctlEnv)} ] || { echo ${error} >&2; return 1; }`,
      `quorate_load_variables ${quote(ctlEnv)} ETCDCTL_ || return`,
    );
  }
  // A shell function must not be empty.
  lines.push(":");
  return `etcd_credentials() {\n${lines.join("\n")}\n}`;
}
