/**
 * Builds `etcdctl` command lines for a member's node.
 *
 * @module
 */
import {
  type Command,
  type HostNode,
  type Late,
  type Member,
  type Observation,
  sh,
  takesPart,
} from "quorate";
import { detailsOf } from "./details.ts";
import { clientUrl, type EtcdOptions, isSelfSigned, tlsFor, TRANSITION, withScheme } from "./options.ts";

const loopback = /^https?:\/\/(localhost|127\.|\[::1\])/;

/**
 * The member's client URL from the member list. If that has only loopback URLs, or URLs that no longer lead to the member's
 * host, the URL from its node's options.
 */
export function ownEndpoint(
  member: Member,
  host: HostNode | undefined,
  options: EtcdOptions,
  seen: Observation,
): string | undefined {
  const advertised = member.clientUrls.find((url) => !loopback.test(url));
  if (host === undefined) return advertised ?? member.clientUrls[0];
  if (detailsOf(seen.nodes[host.name]).advertisesElsewhere) return clientUrl(host, options);
  return advertised ?? clientUrl(host, options);
}

/**
 * The client URL of a member that runs with etcd's defaults, as after the loss of its settings. Only the
 * member's own node can reach that URL.
 */
export const localEndpoint = ({ clientUrls: [url, ...more] }: Member): string | undefined =>
  more.length === 0 && url?.startsWith("http:") && loopback.test(url) ? url : undefined;

/**
 * The client URLs of the healthy voters, without the member that is `leaving`. etcdctl tries them in turn, and
 * finds the leader among them if it needs it.
 */
export const endpoints = (
  { seen, nodes, options }: {
    readonly seen: Observation;
    readonly nodes: readonly HostNode[];
    readonly options: EtcdOptions;
  },
  leaving?: Member,
): readonly string[] =>
  withOneScheme(seen.members.flatMap((member) => {
    if (member.role !== "voter" || member.health !== "healthy" || member.id === leaving?.id) return [];
    return ownEndpoint(member, nodes.find((n) => n.name === member.node), options, seen) ?? [];
  }));

/**
 * Gives all URLs the same scheme, because etcdctl uses the scheme of its first endpoint for all. Members have
 * different schemes only while all of them serve https.
 */
export const withOneScheme = (urls: readonly string[]): readonly string[] =>
  urls.some((url) => url.startsWith("https:")) ? urls.map((url) => withScheme(url, "https")) : urls;

/**
 * Builds an etcdctl command with its endpoints and credentials. The credentials in `ctlEnv` are read on the
 * node, and never leave it. With `ctlEnv`, everything is passed in variables, because etcdctl rejects a flag
 * whose variable is also set. In a step, `etcdctl` is the function in tools.sh.
 */
export function etcdctl(options: EtcdOptions, targets: readonly string[] | Late, prints?: "json"): Command {
  const urls = "late" in targets ? targets : targets.join(",");
  // Pass the format as a variable, because etcdctl rejects a flag if the environment also has its variable.
  const format = prints === undefined ? sh`ETCDCTL_API=3` : sh`ETCDCTL_API=3 ETCDCTL_WRITE_OUT=${prints}`;
  const isPlain = !("late" in targets) && targets.length > 0 &&
    targets.every((url) => url.startsWith("http:"));
  const variables = isSelfSigned(options, "clients") && !isPlain
    ? sh`${format} ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true ETCDCTL_INSECURE_TRANSPORT=false`
    : format;
  // Before TLS is on, a node may not have the files yet.
  const tls = isPlain && options[TRANSITION] ? undefined : tlsFor(options, "clients");
  const files = tls && { ca: tls.ca, cert: tls.clientCert ?? tls.cert, key: tls.clientKey ?? tls.key };
  if (options.ctlEnv === undefined) {
    const flags = files ? sh` --cacert=${files.ca} --cert=${files.cert} --key=${files.key}` : sh``;
    return sh`${variables} etcdctl --endpoints=${urls}${flags}`;
  }
  const exportFiles = files
    ? sh`set -a && ETCDCTL_CACERT=${files.ca} && ETCDCTL_CERT=${files.cert} && ETCDCTL_KEY=${files.key} && set +a && `
    : sh``;
  return sh`${exportFiles}quorate_load_variables ${options.ctlEnv} ETCDCTL_ && ${variables} ETCDCTL_ENDPOINTS=${urls} etcdctl`;
}

/** The client URL of the current leader. */
export const leaderUrl = (
  seen: Observation,
  nodes: readonly HostNode[],
  options: EtcdOptions,
): string | undefined => {
  const leader = seen.members.find((m) => m.leader && takesPart(m));
  return leader && ownEndpoint(leader, nodes.find((n) => n.name === leader.node), options, seen);
};
