/**
 * Refuses a change if etcd on a node would not take the settings that the change has to write. This is checked before the
 * change begins: `replace` and `repairWiped` remove a member first, and would leave the cluster smaller.
 *
 * A member that joins an existing cluster can be configured in any form (join_wrapper.ts), and the preflight checks that
 * it starts. Members of a new cluster need the state `new` first and `existing` from then on, which Quorate writes only as
 * variables.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  allObjections,
  type Change,
  type HostNode,
  minorOf,
  type Observation,
  parseVersion,
  type Precondition,
  type Problem,
  type Refusal,
} from "quorate";
import { sharedAdvice } from "../certs/shared.ts";
import { ownSettings } from "./desired_settings.ts";
import { discoveryIn, inEffect, placeOf } from "./effective.ts";
import { type EtcdOptions, memberName, peerUrl } from "../options.ts";
import { configFileOf, type EtcdSettings, flagged, flagOf } from "./sources.ts";
import { detailsOf } from "../details.ts";
import { startOf } from "../versions/rules.ts";

/** Nodes whose etcd gets settings for a first start. */
function nodesToConfigure(change: Change, seen: Observation): readonly HostNode[] {
  if (change.case === "bootstrap") return change.nodes;
  if (change.case === "restore") {
    // A host that was a member keeps its settings.
    const facts = seen.nodes[change.node.name];
    return facts?.latch === "none" && facts.data.state !== "present" ? [change.node] : [];
  }
  const start = startOf(change);
  return start?.how === "join" ? [start.node] : [];
}

/** Why these nodes would not take their settings, or would exit at their start; undefined where nothing is known. */
export function unwritableSettings(
  options: EtcdOptions,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  return allObjections(
    nodesToConfigure(change, seen).map((node): Refusal | undefined => {
      const settings = seen.nodes[node.name]?.settings;
      if (settings === undefined) return undefined;
      // With a signer, `apply` issues the certificates first.
      const isIssued = options.tls?.issue !== undefined && change.case !== "restore";
      const why = sharedName(node, options, seen) ?? startsAsProxy(node, options, seen) ??
        (isIssued || options.tls === undefined ? undefined : withoutCertificate(node, seen)) ??
        (change.case === "bootstrap" ? obstacleToBootstrap(node, options, settings) : undefined);
      if (why === undefined) return undefined;
      const { what, ...text } = why;
      return { rule: "node", ...text, reason: { kind: "unsupported", what, node: node.name } };
    }),
  );
}

interface StartProblem extends Problem {
  /** What keeps the settings from taking effect. */
  readonly what: "certificate" | "configFile" | "flag" | "setting";
  readonly unblock: AdviceText;
  readonly preconditions: readonly [Precondition];
}

/** Finds a member name that two nodes share. etcd would treat them as one member with two addresses. */
function sharedName(
  { name }: HostNode,
  options: EtcdOptions,
  { nodes }: Observation,
): StartProblem | undefined {
  const own = memberName(name, options);
  const other = Object.keys(nodes).find((node) => node !== name && memberName(node, options) === own);
  return other === undefined ? undefined : {
    what: "setting",
    evidence: `the members on ${name} and ${other} would both be called ${own}`,
    unblock: advise(
      { add: ["{node}", "options.memberName"] },
      "or",
      { give: ["each node", "its own name under nodeOptions"] },
    ),
    preconditions: [{ kind: "configured", key: "options.memberName" }],
  };
}

/** Up to 3.5, `proxy` decides what etcd becomes on an empty disk. A member with data ignores it. */
function startsAsProxy(
  { name }: HostNode,
  options: EtcdOptions,
  seen: Observation,
): StartProblem | undefined {
  const { settings = {}, installed } = seen.nodes[name] ?? {};
  const proxy = inEffect(settings, "ETCD_PROXY");
  const version = parseVersion(installed);
  if (proxy === undefined || proxy.value === "off" || (version && minorOf(version) >= 306)) return undefined;
  return {
    what: "setting",
    evidence: `on an empty disk, etcd on ${name} would start as a proxy and not as a member (${proxy.name})`,
    unblock: advise({ unset: [proxy.name, placeOf(proxy, settings, options)], on: name }),
    preconditions: [{ kind: "hostSetting", node: name, setting: proxy.name, value: null }],
  };
}

function withoutCertificate({ name }: HostNode, seen: Observation): StartProblem | undefined {
  const certificate = detailsOf(seen.nodes[name]).noCertificate;
  return certificate === undefined ? undefined : {
    what: "certificate",
    evidence: `${name} has no certificate ${certificate} (options.tls)`,
    unblock: advise(
      {
        install: "the certificate, its key and the CA's certificate at the paths set in options.tls",
        on: name,
      },
      sharedAdvice(seen) ??
        { to: "let Quorate issue them with the CA's key", set: "options.tls.issue (docs/certificates.md)" },
    ),
    preconditions: [{ kind: "certificateValid", node: name, paths: [certificate] }],
  };
}

const obstacleToBootstrap = (
  node: HostNode,
  options: EtcdOptions,
  settings: EtcdSettings,
): StartProblem | undefined =>
  usesConfigFile(node, options, settings) ?? usesDiscovery(node, options, settings) ??
    conflictingFlag(node, options, settings);

function usesConfigFile(
  node: HostNode,
  { unit, envFile }: EtcdOptions,
  settings: EtcdSettings,
): StartProblem | undefined {
  const file = configFileOf(settings);
  if (file === undefined) return undefined;
  return {
    what: "configFile",
    evidence: `${unit} on ${node.name} starts etcd with the config file ${file}, so etcd ignores ` +
      `the variables in ${envFile}. Those variables tell etcd which cluster to start`,
    unblock: advise(
      { add: [`the settings of ${file}`, envFile], on: node.name },
      "and",
      { unset: ["the config file setting", unit] },
    ),
    preconditions: [{ kind: "hostSetting", node: node.name, setting: "--config-file", value: null }],
  };
}

function usesDiscovery(
  node: HostNode,
  options: EtcdOptions,
  settings: EtcdSettings,
): StartProblem | undefined {
  const discovery = discoveryIn(settings);
  if (discovery === undefined) return undefined;
  const place = placeOf(discovery, settings, options);
  return {
    what: "setting",
    evidence:
      `etcd on ${node.name} finds its cluster by discovery (${discovery.name}), and would exit beside the list of ` +
      "members that Quorate gives it",
    unblock: advise({ unset: [discovery.name, place] }, ":", { note: "that list needs no discovery" }),
    preconditions: [{ kind: "hostSetting", node: node.name, setting: discovery.name, value: null }],
  };
}

function conflictingFlag(
  node: HostNode,
  options: EtcdOptions,
  settings: EtcdSettings,
): StartProblem | undefined {
  const { unit } = options;
  const wanted: Readonly<Record<string, string | undefined>> = {
    ETCD_NAME: memberName(node.name, options),
    ETCD_DATA_DIR: options.dataDir,
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrl(node, options),
    // These settings change during the bootstrap, so a flag with any fixed value is an obstacle.
    ETCD_INITIAL_CLUSTER: undefined,
    ETCD_INITIAL_CLUSTER_STATE: undefined,
    ETCD_INITIAL_CLUSTER_TOKEN: undefined,
    // A flag may override `options.env`, because a member can start without those settings.
    ...ownSettings({ ...options, env: {} }, node),
  };
  const clashes = Object.entries(wanted).filter(([key, value]) =>
    (flagged(settings, key) ?? value) !== value
  );
  const [first] = clashes;
  if (first === undefined) return undefined;
  const [key, value] = first;
  const passed = `${flagOf(key)}=${flagged(settings, key)}`;
  const flags = clashes.map(([name]) => flagOf(name)).join(", ");
  return {
    what: "flag",
    evidence: `${unit} on ${node.name} passes ${passed} to etcd, but ${node.name} needs ` +
      `${key}=${value ?? "…"} to start. ` +
      "Quorate cannot set that variable, because etcd exits when a setting is both a flag and a variable",
    unblock: advise({ unset: [flags, `${unit} on ${node.name}, and from the files that the unit reads`] }),
    preconditions: [{ kind: "hostSetting", node: node.name, setting: flagOf(key), value: null }],
  };
}
