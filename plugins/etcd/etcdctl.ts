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
import { clientUrl, type EtcdOptions, isSelfSigned, tlsFor, TRANSITION, withScheme } from "./options.ts";

const loopback = /^https?:\/\/(localhost|127\.|\[::1\])/;

/** Where a member serves clients: as the record says, or as its node's options do where that says only localhost. */
export const ownEndpoint = (
  member: Member,
  host: HostNode | undefined,
  options: EtcdOptions,
): string | undefined =>
  member.clientUrls.find((u) => !loopback.test(u)) ??
    (host === undefined ? member.clientUrls[0] : clientUrl(host, options));

/** The only client URL of a member that runs with etcd's defaults, as after the loss of its settings. Only its own node reaches it. */
export const localEndpoint = ({ clientUrls: [url, ...more] }: Member): string | undefined =>
  more.length === 0 && url?.startsWith("http:") && loopback.test(url) ? url : undefined;

/**
 * The client URLs of the voters that serve now; `not` leaves out the member that is about to go. etcdctl tries them
 * in turn, and finds the leader among them where it needs the leader.
 */
export const endpoints = (
  { seen, nodes, options }: {
    readonly seen: Observation;
    readonly nodes: readonly HostNode[];
    readonly options: EtcdOptions;
  },
  not?: Member,
): readonly string[] =>
  withOneScheme(seen.members.flatMap((member) => {
    if (member.role !== "voter" || member.health !== "healthy" || member.id === not?.id) return [];
    return ownEndpoint(member, nodes.find((n) => n.name === member.node), options) ?? [];
  }));

/** etcdctl uses the scheme of its first endpoint for all. Members only differ in it while all of them serve https. */
export const withOneScheme = (urls: readonly string[]): readonly string[] =>
  urls.some((url) => url.startsWith("https:")) ? urls.map((url) => withScheme(url, "https")) : urls;

/**
 * etcdctl with its endpoints and credentials. Those of `ctlEnv` are read on the node and never leave it; then all goes
 * by environment, because etcdctl refuses a flag for what a variable says. In a step, `etcdctl` is the function of tools.sh.
 */
export function etcdctl(options: EtcdOptions, to: readonly string[] | Late, prints?: "json"): Command {
  const urls = "late" in to ? to : to.join(",");
  // As a variable, because etcdctl refuses a flag beside one that the environment may have.
  const format = prints === undefined ? sh`ETCDCTL_API=3` : sh`ETCDCTL_API=3 ETCDCTL_WRITE_OUT=${prints}`;
  const isPlain = !("late" in to) && to.length > 0 && to.every((url) => url.startsWith("http:"));
  const api = isSelfSigned(options, "clients") && !isPlain
    ? sh`${format} ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true ETCDCTL_INSECURE_TRANSPORT=false`
    : format;
  // Before TLS is on, a node may not have the files yet.
  const tls = isPlain && options[TRANSITION] ? undefined : tlsFor(options, "clients");
  const ca = tls?.ca;
  const cert = tls?.clientCert ?? tls?.cert;
  const key = tls?.clientKey ?? tls?.key;
  const known = ca !== undefined && cert !== undefined && key !== undefined && { ca, cert, key };
  if (options.ctlEnv === undefined) {
    const flags = known ? sh` --cacert=${known.ca} --cert=${known.cert} --key=${known.key}` : sh``;
    return sh`${api} etcdctl --endpoints=${urls}${flags}`;
  }
  const first = known
    ? sh`set -a && ETCDCTL_CACERT=${known.ca} && ETCDCTL_CERT=${known.cert} && ETCDCTL_KEY=${known.key} && set +a && `
    : sh``;
  return sh`${first}quorate_load_variables ${options.ctlEnv} ETCDCTL_ && ${api} ETCDCTL_ENDPOINTS=${urls} etcdctl`;
}

/** Where the leader of now serves clients. */
export const leaderUrl = (
  seen: Observation,
  nodes: readonly HostNode[],
  options: EtcdOptions,
): string | undefined => {
  const leads = seen.members.find((m) => m.leader && takesPart(m));
  return leads && ownEndpoint(leads, nodes.find((n) => n.name === leads.node), options);
};
