/**
 * Turns TLS on in a running cluster, one member at a time. Each phase is ordinary drift, and follows from what the members run
 * now, so any manager can continue it:
 *
 * 1. Each member gets its certificates, and serves https beside http on its client port. It can call peers over https from then on.
 * 2. Once all members can, each gets an https peer URL.
 * 3. With `plainClients: false`, and once all members serve https, each stops serving http.
 *
 * Phase 1 begins only once the config states `plainClients`, because a port that stays open must be the operator's choice.
 *
 * Two members stay connected while one of them can call the other, so a member that nobody can call still looks healthy. That is why
 * a member first proves that it can call each member that has switched before it.
 *
 * @module
 */
import {
  type AdviceStep,
  advise,
  type Change,
  type Changes,
  type Drift,
  given,
  type Member,
  memberOn,
  node as onNode,
  nothing,
  type Notice,
  type Observation,
  type Refusal,
  run,
  sh,
  step,
} from "quorate";
import { configuredCaller } from "../certs/peer_trust.ts";
import { type EtcdOptions, isSelfSigned, tlsFor, TRANSITION } from "../options.ts";
import { startOf } from "../versions/rules.ts";
import { inEffect } from "./effective.ts";
import { type EtcdSettings, isOn } from "./sources.ts";

const PLAIN_CLIENTS = "options.tls.plainClients";

const isPlain = (url: string): boolean => url.startsWith("http:");
const allPlain = (urls: readonly string[]): boolean => urls.length > 0 && urls.every(isPlain);
const valueOn = (member: Member, { nodes }: Observation, key: string): string | undefined =>
  inEffect(nodes[member.node ?? ""]?.settings ?? {}, key)?.value;

/** The options for the next change. They equal the config's options, unless members still use http. */
export function inTransition(options: EtcdOptions, seen: Observation | undefined): EtcdOptions {
  if (options.tls === undefined || !options.configureMembers || seen === undefined) return options;
  if (seen.state !== "held") return asConfigured(options, seen);
  const { members } = seen;
  const plainPeers = tlsFor(options, "peers") ? members.filter((member) => allPlain(member.peerUrls)) : [];
  const plainClients = tlsFor(options, "clients")
    ? members.filter((member) => allPlain(member.clientUrls))
    : [];
  // Sample observations, such as those for `explain`, have http URLs and no settings.
  const isObserved = members.some((member) => valueOn(member, seen, "ETCD_LISTEN_CLIENT_URLS") !== undefined);
  if (plainPeers.length + plainClients.length === 0 || !isObserved) return options;
  const allCallTls = members.every((member) =>
    member.health === "healthy" && valueOn(member, seen, "ETCD_PEER_CERT_FILE") &&
    valueOn(member, seen, "ETCD_PEER_TRUSTED_CA_FILE")
  );
  const mayDropHttp = options.tls.plainClients === false &&
    members.every((member) => valueOn(member, seen, "ETCD_LISTEN_CLIENT_URLS")?.includes("https:"));
  /** `plain`: the members that use http now. */
  function keepsHttp(name: string, plain: readonly Member[], maySwitch: boolean): boolean {
    const member = seen && memberOn(seen, name);
    // A joining node starts with http while any member uses http, and switches once it is a voter.
    if (member === undefined) return plain.length > 0;
    return plain.includes(member) && (!maySwitch || member.role === "learner");
  }
  return {
    ...options,
    [TRANSITION]: {
      hasPlainPeerUrl: (name) => keepsHttp(name, plainPeers, allCallTls),
      hasPlainClients(name) {
        const hasNeverStarted = memberOn(seen, name)?.clientUrls.length === 0;
        return hasNeverStarted ? plainClients.length > 0 : keepsHttp(name, plainClients, mayDropHttp);
      },
    },
  };
}

/** Whether the config turns TLS on, and no member has begun with that. */
export const awaitsTls = (options: EtcdOptions, seen: Observation): boolean =>
  seen.state === "held" && inTransition(options, seen) !== options &&
  seen.members.every((member) =>
    allPlain(member.peerUrls) && !valueOn(member, seen, "ETCD_CERT_FILE") &&
    !valueOn(member, seen, "ETCD_PEER_CERT_FILE")
  );

/** Without a quorum, no member switches: a recovery starts a former member with the settings that it has. */
function asConfigured(options: EtcdOptions, { nodes }: Observation): EtcdOptions {
  const listensPlain = (key: string) => (name: string): boolean => {
    const facts = nodes[name];
    if (facts === undefined || (facts.latch === "none" && facts.data.state !== "present")) return false;
    return allPlain(inEffect(facts.settings ?? {}, key)?.value.split(",") ?? []);
  };
  const hasPlainPeerUrl = listensPlain("ETCD_LISTEN_PEER_URLS");
  const hasPlainClients = listensPlain("ETCD_LISTEN_CLIENT_URLS");
  const isUnfinished = Object.keys(nodes).some((name) =>
    (tlsFor(options, "peers") && hasPlainPeerUrl(name)) ||
    (tlsFor(options, "clients") && hasPlainClients(name))
  );
  return isUnfinished ? { ...options, [TRANSITION]: { hasPlainPeerUrl, hasPlainClients } } : options;
}

/** Checks a member's files and connections before the restart that depends on them. No steps unless TLS is being turned on. */
export function preflightTls(
  { node, settings, peerUrl }: Changes["repairConfig"],
  options: EtcdOptions,
  seen: Observation,
) {
  const clients = tlsFor(options, "clients");
  const peers = tlsFor(options, "peers");
  const usable = (use: string, ca: string, cert: string, key: string) =>
    sh`etcd_tls_usable ${[options.unit, node.address, use, ca, cert, key]}`;
  const checks = [];
  if (clients !== undefined && "ETCD_CERT_FILE" in settings) {
    const { ca, cert, key, clientCert = cert, clientKey = key } = clients;
    checks.push(usable("server", ca, cert, key));
    if (clients.clientCertAuth) checks.push(usable("client", ca, clientCert, clientKey));
  }
  if (peers !== undefined && ("ETCD_PEER_CERT_FILE" in settings || peerUrl !== undefined)) {
    const { peerCa = peers.ca, peerCert = peers.cert, peerKey = peers.key } = peers;
    const switched = seen.members.flatMap((member) =>
      member.node === node.name ? [] : member.peerUrls.filter((url) => !isPlain(url))
    );
    const { cert = peerCert, key = peerKey } = configuredCaller(options) ?? {};
    if (cert === peerCert) checks.push(usable("peer", peerCa, peerCert, peerKey));
    else checks.push(usable("server", peerCa, peerCert, peerKey), usable("client", peerCa, cert, key));
    if (switched.length > 0) checks.push(sh`etcd_tls_calls ${[peerCa, cert, key, ...switched]}`);
  }
  return given(options[TRANSITION] !== undefined && checks.length > 0 && checks, (all) => [
    step(`check-tls:${node.name}`, run(all.reduce((before, check) => sh`${before} && ${check}`)), {
      title: `check the certificates of ${node.name}, and its TLS connections to the other members`,
      on: onNode(node),
      effect: nothing,
      idempotent: true,
    }),
  ]);
}

/**
 * Refuses a switch from self-signed peer certificates to a CA. A member with a peer CA can neither call nor
 * accept a self-signed peer, so the members cannot switch one by one.
 */
export function besideSelfSigned(
  options: EtcdOptions,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  const writes = startOf(change)?.how === "join" || (change.case === "repairConfig" && !change.latchOnly);
  if (!writes || tlsFor(options, "peers") === undefined) return undefined;
  const found = seen.members.find((member) =>
    !allPlain(member.peerUrls) && isOn(valueOn(member, seen, "ETCD_PEER_AUTO_TLS")) &&
    !valueOn(member, seen, "ETCD_PEER_CERT_FILE")
  );
  const autoTlsEdit: AdviceStep = isSelfSigned(options, "clients")
    ? { set: "options.autoTls: clients" }
    : { removeKey: "options.autoTls" };
  return found?.node === undefined ? undefined : {
    rule: "node",
    evidence:
      `${found.node} signs its own peer certificate, and a member with a peer CA would reject that certificate`,
    unblock: advise(
      { to: "move the peers to http first", set: "options.tls.only: clients" },
      ",",
      autoTlsEdit,
      "and",
      { run: "quorate apply" },
      "then",
      { removeKey: "options.tls.only" },
    ),
    reason: { kind: "unsupported", what: "certificate", node: found.node },
    remedies: [{ do: "set", key: "options.tls.only", value: "clients" }],
  };
}

const DECIDE_PLAIN_CLIENTS = advise(
  { to: "close the http port once all members serve https", set: "options.tls.plainClients: false" },
  { to: "keep it open for clients that still use http", set: "options.tls.plainClients: true" },
);

const isUndecided = (options: EtcdOptions): boolean =>
  tlsFor(options, "clients") !== undefined && options.tls?.plainClients === undefined;

/** Whether this member would begin to serve https, although the config does not say what becomes of http. */
const awaitsDecision = (options: EtcdOptions, member: Member, seen: Observation): boolean =>
  isUndecided(options) && allPlain(member.clientUrls) &&
  allPlain(valueOn(member, seen, "ETCD_LISTEN_CLIENT_URLS")?.split(",") ?? []);

/** The drift of a member. While TLS awaits the decision, the other settings come first, so that they are not refused with it. */
export function beforeDecision(
  options: EtcdOptions,
  member: Member,
  seen: Observation,
  driftWith: (options: EtcdOptions) => Drift,
): Drift {
  const drift = driftWith(options);
  const { tls, ...withoutTls } = options;
  if (tls === undefined || !awaitsDecision(options, member, seen)) return drift;
  const others = driftWith(
    allPlain(member.peerUrls) ? withoutTls : { ...options, tls: { ...tls, only: "peers" } },
  );
  return Object.keys(others.settings).length > 0 || others.peerUrl !== undefined ? others : drift;
}

/** Refuses to turn TLS on for a member until the config states `plainClients`. It never refuses a repair or a join. */
export function undecidedPlainClients(
  options: EtcdOptions,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  if (change.case !== "repairConfig" || change.latchOnly) return undefined;
  const addsHttps = change.settings.ETCD_LISTEN_CLIENT_URLS?.includes("https:") === true;
  if (!addsHttps || !awaitsDecision(options, change.member, seen)) return undefined;
  return {
    rule: "S22",
    evidence:
      "options.tls turns TLS on, but does not say whether clients may still use http without a certificate",
    unblock: DECIDE_PLAIN_CLIENTS,
    reason: { kind: "unsupported", what: "undecided", setting: PLAIN_CLIENTS },
    remedies: [{ do: "set", key: PLAIN_CLIENTS, value: true }],
  };
}

/** Reports a member that serves both ways, unless the config states `plainClients`. */
export function plainClientsNotice(
  options: EtcdOptions,
  settings: EtcdSettings | undefined,
): readonly Notice[] {
  const urls = inEffect(settings ?? {}, "ETCD_LISTEN_CLIENT_URLS")?.value.split(",") ?? [];
  const hasBoth = urls.some((url) => isPlain(url) && urls.includes(url.replace("http:", "https:")));
  return !isUndecided(options) || !hasBoth ? [] : [{
    code: "certificate",
    certainty: "proven",
    text: "etcd still serves clients without TLS, and so without a certificate",
    undecided: { key: PLAIN_CLIENTS, unblock: DECIDE_PLAIN_CLIENTS },
  }];
}
