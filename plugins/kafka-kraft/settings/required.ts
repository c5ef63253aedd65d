/**
 * Refuses a node that lacks a setting which only an operator can provide, such as the authorizer or a policy. The active controller
 * applies these to the changes that brokers forward. So a voter without one works until it leads.
 *
 * @module
 */
import { advise, allObjections, type GivenSettings, type HostNode, type Objection } from "quorate";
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
