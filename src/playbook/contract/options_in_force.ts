/**
 * Keeps an edit of the settings out of every other change, for as long as the policy holds that edit back
 * (`Observation.settingsWait`). The plugin is bound again, to the options that the node would have without the edit. So
 * its steps, and an operator's playbook, need no code for this.
 *
 * The values come from the nodes' files, so a new state directory gives the same result.
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, type Observation, voters } from "../../model/facts/observation.ts";
import { mayBeSecret } from "../../model/text/secret.ts";
import type { Settings } from "../../model/settings/settings.ts";
import type { SettingsTable } from "../../model/settings/settings_table.ts";
import { type NodeTest, testsFor } from "./node_tests.ts";
import type { Service } from "./plugin.ts";

/** What a plugin needs in order to take a waiting edit out of its options, for one node. */
export interface InForce {
  readonly seen: Observation;
  /**
   * These settings of the config, with the values that are in force on the node. `valueIn` finds a key in
   * `NodeFacts.settings`; by default it has the same name there.
   */
  settings(configured: Settings, valueIn?: (ofNode: Settings, key: string) => string | undefined): Settings;
}

/** `bindTo` binds the plugin to the options in force. */
export function withOptionsInForce(
  service: Service,
  nodes: readonly HostNode[],
  bindTo: (inForce: InForce) => Service,
): Service {
  const { joiner, writes, neededFirst, nodeTests } = service;
  const on = (node: HostNode | undefined, seen: Observation): Service =>
    node !== undefined && seen.settingsWait && hasEdit(service, nodes, seen)
      ? bindTo(inForceOn(service, node, seen))
      : service;
  const of = (change: Change, seen: Observation): Service => on(nodeToConfigure(change), seen);
  const joinTests: NodeTest = {
    when: "join",
    on: (node, seen) => testsFor({ nodeTests: on(node, seen).nodeTests ?? [] }, "join", node, seen).flat(),
  };
  return {
    ...service,
    steps: (change, context) => of(change, context.seen).steps(change, context),
    forbids: (change, seen) => of(change, seen).forbids(change, seen),
    ...joiner && { joiner: (node, seen) => (on(node, seen).joiner ?? joiner)(node, seen) },
    ...writes && { writes: (change, node, seen) => of(change, seen).writes?.(change, node, seen) ?? {} },
    ...neededFirst && { neededFirst: (change, seen) => of(change, seen).neededFirst?.(change, seen) ?? [] },
    ...nodeTests && { nodeTests: [...nodeTests.filter(({ when }) => when !== "join"), joinTests] },
  };
}

/** Whether an approval would change the settings of a voter. Otherwise the config's settings are only meant for joiners. */
function hasEdit(service: Service, nodes: readonly HostNode[], seen: Observation): boolean {
  return nodes.some((node) => {
    const member = memberOn(seen, node.name);
    const facts = seen.nodes[node.name];
    if (member?.role !== "voter" || !facts?.reached) return false;
    const configured = service.configured?.(node) ?? {};
    const ordered = Object.entries(configured).map(([name, value]) => [name, { value, state: "ordered" }]);
    const approved = {
      ...seen,
      configured: { ...seen.configured, [node.name]: Object.fromEntries(ordered) },
    };
    const { settings, shared } = service.drift(facts, node, member, approved);
    return Object.keys(settings).some((key) => !shared || key in configured);
  });
}

/** The node that a join or a start may configure. A `repairConfig` names its settings itself. */
function nodeToConfigure(change: Change): HostNode | undefined {
  switch (change.case) {
    case "add":
    case "replace":
    case "repairWiped":
    case "repairCrashed":
      return change.node;
    default:
      return undefined;
  }
}

function inForceOn({ joiner, settingsTable: table }: Service, node: HostNode, seen: Observation): InForce {
  const facts = seen.nodes[node.name];
  const hasVoted = memberOn(seen, node.name)?.role === "voter" || typeof facts?.latch === "object";
  const own = hasVoted && joiner?.(node, seen).hasOwnFile ? facts?.settings : undefined;
  const peers = voters(seen).filter((peer) => peer.health === "healthy" && peer.node !== node.name)
    .map((peer) => seen.nodes[peer.node ?? ""]?.settings).filter((ofPeer) => ofPeer !== undefined);
  const settings: InForce["settings"] = (configured, valueIn = (ofNode, key) => ofNode[key]) => {
    const entries = Object.entries(configured).flatMap(([key, wanted]) => {
      const value = own === undefined
        ? valueOfPeers(table, key, wanted, peers.map((peer) => valueIn(peer, key)))
        : ownValue(key, wanted, valueIn(own, key));
      // A key that is left out stays as it is in the node's file.
      return value === undefined ? [] : [[key, value]];
    });
    return Object.fromEntries(entries);
  };
  return { seen, settings };
}

/** A secret of the node must not get into a command, because the journal records commands. */
const ownValue = (key: string, wanted: string, value: string | undefined): string | undefined =>
  value === undefined || (value !== wanted && mayBeSecret(key, value)) ? undefined : value;

/** The config's value is in force as soon as one peer has it. */
function valueOfPeers(
  table: SettingsTable | undefined,
  key: string,
  wanted: string,
  values: readonly (string | undefined)[],
): string | undefined {
  const isWanted = (value: string | undefined): boolean =>
    table?.isSame(key, value, wanted) ?? value === wanted;
  if (values.length === 0 || values.some(isWanted)) return wanted;
  const [first] = values;
  const isShared = first !== undefined && values.every((value) => value === first);
  return isShared && mayBeCopied(table, key, first) ? first : undefined;
}

/** A path, a setting for TLS or a secret may be wrong on another node, or must not leave its own. */
const mayBeCopied = (table: SettingsTable | undefined, key: string, value: string): boolean =>
  table?.rowOf(key)?.kind !== "own" && !mayBeSecret(key, value) &&
  !value.startsWith("/") && !/ssl|tls|cert|cipher/i.test(key);
