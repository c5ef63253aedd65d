/**
 * Tests that Quorate will be able to check a learner on a node. Otherwise that learner would never be promoted, and a
 * member that was removed for it would stay missing.
 *
 * @module
 */
import { type HostNode, type Member, type Need, type Observation, type Settings, sh, voters } from "quorate";
import { valueAfter } from "../certs/peer_trust.ts";
import { askingShell } from "../check/check.ts";
import { type EtcdOptions, tlsFor } from "../options.ts";
import { inEffect } from "../settings/effective.ts";
import { needsGateway } from "../settings/learner_auth.ts";
import { isLocalOnly } from "../settings/listen_like_peers.ts";
import { flagOf, isOn } from "../settings/sources.ts";
import { versionForJoin } from "../upgrade/version_to_install.ts";

const HTTP_URLS = "ETCD_LISTEN_CLIENT_HTTP_URLS";
const WHITELIST = "ETCD_HOST_WHITELIST";
const ALLOWED_HOSTNAME = "ETCD_CLIENT_CERT_ALLOWED_HOSTNAME";
const GATEWAY = "ETCD_ENABLE_GRPC_GATEWAY";

/**
 * The settings that can keep a gateway from answering, with their remedies. Over TLS, the gateway verifies its own
 * server with the allowed names, but without a chain, and so always rejects it (`grpcGatewayDial`, 3.7.1).
 */
const OBSTACLES: Readonly<Record<string, string>> = {
  [GATEWAY]: "remove enable-grpc-gateway",
  [HTTP_URLS]:
    "give listen-client-http-urls an address that this node can reach, with the same port as on this node",
  [WHITELIST]: "add the voter's own address to host-whitelist",
  [ALLOWED_HOSTNAME]: "remove client-cert-allowed-hostname",
};

const otherVoters = (node: HostNode, seen: Observation): readonly Member[] =>
  voters(seen).filter((member) => member.health === "healthy" && member.node !== node.name);

/** The URLs at which the check of a learner asks this voter (`voters` in gateway.sh). */
const urlsOf = ({ peerUrls: [peerUrl = ""], clientUrls }: Member): readonly string[] =>
  clientUrls.flatMap((url) => {
    const peerHost = /\/\/(.+):/.exec(peerUrl)?.[1] ?? "";
    const atPeerHost = url.replace(/\/\/.+:/, () => `//${peerHost}:`);
    return isLocalOnly([url]) || /\/\/(0\.0\.0\.0|\[::\]):/.test(url) ? [atPeerHost] : [atPeerHost, url];
  });

/** With passwords, a learner is checked with a token from a voter's gateway. `start` has the settings that a join writes. */
export function tokenNeeds(
  options: EtcdOptions,
  node: HostNode,
  seen: Observation,
  start: Settings,
  neededFor: Need["neededFor"],
): readonly Need[] {
  const facts = seen.nodes[node.name];
  const others = otherVoters(node, seen);
  const program = facts?.installed ?? versionForJoin(options, node, seen);
  if (options.ctlEnv === undefined || others.length === 0 || !needsGateway(options, program, seen)) return [];
  const isObstacle = (key: string): boolean =>
    others.some((member) => {
      const value = inEffect(seen.nodes[member.node ?? ""]?.settings ?? {}, key)?.value;
      return value !== undefined && !(key === GATEWAY && isOn(value));
    });
  const obstacles = Object.keys(OBSTACLES).filter(isObstacle);
  const names = obstacles.map((key) => flagOf(key).slice(2)).join(", ");
  const why =
    `a new member on ${node.name} could not be promoted. With password authentication on etcd 3.6 ` +
    `or later, its check needs a token from the HTTP gateway of a voter${names && ` (they have ${names})`}`;
  const onNode = `check that ${node.name} has bash, openssl for TLS, and a route to these ports`;
  const fix = obstacles.length === 0
    ? onNode
    : `on one voter, ${obstacles.map((key) => OBSTACLES[key]).join(", or ")}. Otherwise ${onNode}`;
  const urls = [...new Set(others.flatMap(urlsOf))].map((url) => `=${url}`).join(",");
  const own = [HTTP_URLS, WHITELIST].map((key) => valueAfter(facts, start, key) ?? "");
  const tls = tlsFor(options, "clients");
  const files = tls ? [tls.ca, tls.clientCert ?? tls.cert, tls.clientKey ?? tls.key] : [];
  const test = sh`etcd_needs_token ${urls} ${own} ${why} ${fix} ${options.ctlEnv} ${files}`;
  return [{ id: "gateway", neededFor, test: sh`eval ${askingShell(options)} && ${test}` }];
}

/** Quorate checks a learner with the node's own certificate by default, and a shared list of names may lack a new node. */
export function allowedNameNeeds(
  options: EtcdOptions,
  node: HostNode,
  seen: Observation,
  start: Settings,
  neededFor: Need["neededFor"],
): readonly Need[] {
  const tls = tlsFor(options, "clients");
  const valueOf = (key: string): string => valueAfter(seen.nodes[node.name], start, key) ?? "";
  const asksForCertificates = tls?.clientCertAuth === true || valueOf("ETCD_TRUSTED_CA_FILE") !== "";
  if (tls === undefined || !asksForCertificates || valueOf(ALLOWED_HOSTNAME) === "") return [];
  const test = sh`etcd_needs_allowed_name ${valueOf(ALLOWED_HOSTNAME).split(",")}`;
  return [{ id: "allowed-name", neededFor, test: sh`eval ${askingShell(options)} && ${test}` }];
}
