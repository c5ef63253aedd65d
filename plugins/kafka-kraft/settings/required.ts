/**
 * Refuses a node that lacks a setting which only an operator can provide, such as the authorizer or a policy. The active controller
 * applies these to the changes that brokers forward. So a voter without one works until it leads.
 *
 * @module
 */
import {
  advise,
  allObjections,
  type GivenSettings,
  type HostNode,
  type Objection,
  type Settings,
} from "quorate";
import { detailsOf } from "../details.ts";
import { runningPeers } from "./joiner.ts";
import type { PeersContext } from "./like_peers.ts";
import { kafkaKraftSettings as table, namesWith } from "./table.ts";

const AUTHORIZER = "authorizer.class.name";
/** The values that turn such a setting off, or that are its default. */
const NO_EFFECT = /^(false|.*\.DefaultKafkaPrincipalBuilder)?$/i;

const has = (settings: GivenSettings | undefined, name: string): boolean =>
  !NO_EFFECT.test(settings?.[name]?.value ?? "");

/** Refuses a node that would lack such a setting, although all healthy voters have it. */
export function missingRequired(node: HostNode, cluster: PeersContext): Objection | undefined {
  const { seen, options: { config, settings } } = cluster;
  const { name } = node;
  const facts = seen.nodes[name];
  const peers = runningPeers(node, seen);
  // A member that returns with its own file has voted with it before. Only the lack of the ACLs is worse than a missing voter.
  const keepsItsFile = typeof facts?.latch === "object" && facts.settings?.["process.roles"] !== undefined;
  const missing = (keepsItsFile ? [AUTHORIZER] : namesWith("required")).filter((key) =>
    peers.length > 0 && peers.every(({ running }) => has(running, key)) &&
    !has(detailsOf(facts).given, key) && !Object.hasOwn(settings, key)
  );
  return allObjections(missing.map((key) => ({
    rule: "S22",
    evidence: `${config} sets ${key} on ${
      peers.map((peer) => peer.node).join(", ")
    }, but not on ${name}, and ${table.rowOf(key)?.why}`,
    unblock: advise({ add: [`the others' ${key}`, "that file"], on: name }),
    reason: {
      kind: "unsupported",
      what: key === AUTHORIZER ? "listenerSecurity" : "unequalSetting",
      node: name,
      setting: key,
    },
    preconditions: [{ kind: "hostSetting", node: name, setting: key, file: config }],
  })));
}

const BUILDER = "principal.builder.class";
const CLASSES = namesWith("required").filter((name) => /\.class(\.name)?$/.test(name));

/** Refuses a node that would use another class than the one that all healthy voters have. */
export function otherClasses(node: HostNode, { seen, options }: PeersContext): Objection | undefined {
  // A builder for the controller's listener overrides the general one (`ChannelBuilders`).
  const ofListener = `listener.name.${options.listener.toLowerCase()}.${BUILDER}`;
  const keyIn = (settings: Settings, name: string): string =>
    name === BUILDER && settings[ofListener] ? ofListener : name;
  const classIn = (settings: Settings, name: string): string =>
    (settings[keyIn(settings, name)] ?? "").trim().replace(NO_EFFECT, "");
  const peers = runningPeers(node, seen);
  const theirs = peers.map(({ running }) => valuesOf(running));
  const own = { ...valuesOf(detailsOf(seen.nodes[node.name]).given), ...options.settings };
  return allObjections(CLASSES.map((name): Objection | undefined => {
    const [first = {}] = theirs;
    const [wanted, found, key] = [classIn(first, name), classIn(own, name), keyIn(first, name)];
    // The config is an order for all controllers, and `${…}` is known only to a config provider.
    const isDecidedElsewhere = Object.hasOwn(options.settings, keyIn(own, name)) ||
      `${wanted}${found}`.includes("${");
    const isShared = wanted !== "" && theirs.every((settings) => classIn(settings, name) === wanted);
    // `missingRequired` reports that one.
    const isMissing = found === "" && theirs.every((settings) => keyIn(settings, name) === name);
    if (!isShared || found === wanted || isDecidedElsewhere || isMissing) return undefined;
    return {
      rule: "S12",
      evidence: `${key} is ${wanted} on ${peers.map((peer) => peer.node).join(", ")}, ` +
        `but ${found || "not set"} on ${node.name}, and ${table.rowOf(name)?.why}`,
      unblock: advise({ set: `${key} to ${wanted}`, in: options.config, on: node.name }),
      reason: { kind: "unsupported", what: "unequalSetting", node: node.name, setting: key },
      preconditions: [{ kind: "hostSetting", node: node.name, setting: key, file: options.config }],
    };
  }));
}

const valuesOf = (given: GivenSettings = {}): Settings =>
  Object.fromEntries(Object.entries(given).map(([name, { value }]) => [name, value]));
