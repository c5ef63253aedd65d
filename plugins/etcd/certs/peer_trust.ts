/**
 * The trust between two members. Each connects to the other, so it has two directions. A member that accepts no connection
 * still follows the leader, but two such members cannot elect one. `peer_trust.sh` makes the connections.
 *
 * Since 3.5, a member may connect with a separate certificate (`--peer-client-cert-file`). Its peer certificate then needs
 * no clientAuth (`GetClientCertificate` in client/pkg/transport/listener.go).
 *
 * A joiner's own restrictions show only when it runs, so a voter connects to the learner before the promotion
 * (`check-trust`). One voter stands for all, and the tests need `openssl`. They connect from the node's address and
 * with OpenSSL's own ciphers, so they do not cover `SetMemberLocalAddr` or `cipher-suites`. A static pod is tested only
 * before its start. With `peer-auto-tls`, members verify no certificate, and nothing is tested.
 *
 * @module
 */
import {
  type Command,
  given,
  type HostNode,
  minorOf,
  node as onNode,
  type NodeFacts,
  nothing,
  type Observation,
  parseVersion,
  quote,
  run,
  type Settings,
  sh,
  step,
  voter,
  voters,
} from "quorate";
import { type EtcdOptions, hostIn, isIp, optionsOn, peerUrl, tlsFor } from "../options.ts";
import { inEffect } from "../settings/effective.ts";
import { configFileOf, overriding, UNREAD } from "../settings/sources.ts";
import type { SettingsContext } from "../settings/member_settings.ts";

/** The files with which a member connects to its peers. */
interface Caller {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** The value that etcd gets on a node, after a join has written `written` into its environment file. */
export function valueAfter(facts: NodeFacts | undefined, written: Settings, key: string): string | undefined {
  const present = facts?.settings ?? {};
  const ignoresFile = configFileOf(present) !== undefined || present[UNREAD] !== undefined;
  const own = inEffect(present, key)?.value;
  return ignoresFile ? own : overriding(present, key) ?? written[key] ?? own;
}

/** The files that the config names for connections to peers. Undefined unless the peers have certificates from a CA. */
export function configuredCaller(options: EtcdOptions): Caller | undefined {
  const tls = tlsFor(options, "peers");
  const { ETCD_PEER_CLIENT_CERT_FILE: cert, ETCD_PEER_CLIENT_KEY_FILE: key } = options.env;
  if (tls === undefined) return undefined;
  const ca = tls.peerCa ?? tls.ca;
  // In a container, these variables have the container's paths.
  if (cert !== undefined && key !== undefined && !options.container) return { ca, cert, key };
  return { ca, cert: tls.peerCert ?? tls.cert, key: tls.peerKey ?? tls.key };
}

/** The files that etcd on this node uses for connections to peers. Its own settings win over the config. */
export function callerOn(
  facts: NodeFacts | undefined,
  options: EtcdOptions,
  written: Settings = {},
): Caller | undefined {
  const tls = tlsFor(optionsOn(facts?.node ?? "", options), "peers");
  if (tls === undefined) return undefined;
  function file(name: string): string | undefined {
    const path = valueAfter(facts, options.container ? {} : written, `ETCD_PEER_${name}_FILE`);
    // A relative path depends on the unit's working directory.
    return path?.startsWith("/") ? path : undefined;
  }
  const ca = file("TRUSTED_CA") ?? tls.peerCa ?? tls.ca;
  const [cert, key] = [file("CLIENT_CERT"), file("CLIENT_KEY")];
  const version = parseVersion(facts?.view?.version ?? facts?.installed);
  const ignoresThem = version !== undefined && minorOf(version) < 305;
  if (cert !== undefined && key !== undefined && !ignoresThem) return { ca, cert, key };
  return { ca, cert: file("CERT") ?? tls.peerCert ?? tls.cert, key: file("KEY") ?? tls.peerKey ?? tls.key };
}

/** The address from which etcd connects to its peers, if it chooses one (`InferLocalAddr`, since 3.6). */
function sourceOf(facts: NodeFacts | undefined, node: HostNode, written: Settings): string | undefined {
  const gates = valueAfter(facts, written, "ETCD_FEATURE_GATES") ?? "";
  return gates.includes("SetMemberLocalAddr=true") && isIp(node.address) ? node.address : undefined;
}

/**
 * The variables with which `etcd_trusted` connects as etcd on a joining node will. They are left out if that node connects
 * with its peer certificate, and from any address.
 */
export function callerVariables(
  node: HostNode,
  { seen, options }: SettingsContext,
  start: Settings,
): Command {
  const facts = seen.nodes[node.name];
  const caller = callerOn(facts, options, start);
  const source = sourceOf(facts, node, start);
  const isSeparate = caller !== undefined && caller.cert !== start.ETCD_PEER_CERT_FILE;
  const files = isSeparate ? sh`caller_cert=${caller.cert} caller_key=${caller.key} ` : sh``;
  return source === undefined ? files : sh`${files}caller_address=${source} `;
}

/** The peer URLs of the healthy voters, except the one on `node`. Commas separate the members, and `|` the URLs of one. */
export const peerUrlsBeside = (node: HostNode, seen: Observation): string =>
  voters(seen).filter((member) => member.health === "healthy" && member.node !== node.name)
    .map(({ peerUrls }) => peerUrls.join("|")).filter((urls) => urls !== "").join(",");

/** Tests the other direction before the promotion: a voter connects to the learner, which has to run for that. */
export function checkAccepts(learner: HostNode, { seen, nodes, options }: SettingsContext) {
  const url = peerUrl(learner, options);
  const [member] = voters(seen).filter(({ health, node = "" }) =>
    health === "healthy" && node !== learner.name && seen.nodes[node]?.reached
  ).toSorted((one, other) => Number(other.leader) - Number(one.leader));
  const from = nodes.find(({ name }) => name === member?.node);
  const facts = seen.nodes[from?.name ?? ""];
  const caller = callerOn(facts, options);
  if (from === undefined || caller === undefined) return [];
  const words = [from.name, url, caller.ca, caller.cert, caller.key, sourceOf(facts, from, {}) ?? []].flat();
  return given(url.startsWith("https:"), () => [
    step(`check-trust:${learner.name}`, run(sh`etcd_accepts ${words}`), {
      title: `check that ${learner.name} accepts a TLS connection from ${from.name}`,
      on: onNode(from),
      effect: nothing,
      unless: voter(learner),
    }),
  ]);
}

/** The handshake of the diagnosis, from a running member to a peer at `HOST:PORT`. */
export const etcdHandshake = (options: EtcdOptions) => (from: NodeFacts, endpoint: string) => {
  const caller = callerOn(from, options);
  const host = hostIn(`https://${endpoint}`);
  if (caller === undefined || host === undefined) return undefined;
  const port = endpoint.slice(endpoint.lastIndexOf(":") + 1);
  return ["peer_handshake", host, port, caller.ca, caller.cert, caller.key, "address"].map(quote).join(" ");
};
