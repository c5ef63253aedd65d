/**
 * Follows each key of the config through the runs: whether it was edited, and whether it has been in effect. See "What the config
 * orders" in docs/design/settings.md.
 *
 * @module
 */
import { createHash } from "node:crypto";
import type { HostNode } from "../../model/node.ts";
import { memberOn, type Memory, type Observation } from "../../model/observation.ts";
import {
  type ConfiguredSetting,
  type ConfiguredSettings,
  HIDDEN_VALUE,
  isSecret,
} from "../../model/settings.ts";
import { namesIn } from "../../playbook/contract/capabilities/configuration.ts";
import type { ServiceRun } from "../outside.ts";
import type { View } from "./view.ts";

type NodeRecord = ConfiguredSettings[string];

/** Adds the updated record to this observation, and to all later ones of the view. It stores nothing. */
export function withConfigured(view: View, seen: Observation, memory: Memory): Observation {
  const configured = nextRecord(view.run, seen, memory.configured);
  if (configured === undefined) return seen;
  view.includeConfigured(configured);
  return { ...seen, configured };
}

/** The memory with the record of this observation. Returns the same object if nothing changed. */
export const withRecord = (memory: Memory, { configured }: Observation): Memory =>
  configured === undefined || configured === memory.configured ? memory : { ...memory, configured };

/** The record after a check. Returns the same object if nothing changed. */
function nextRecord(
  run: Pick<ServiceRun, "service" | "target">,
  seen: Observation,
  before: ConfiguredSettings | undefined,
): ConfiguredSettings | undefined {
  if (run.service.configured === undefined) return undefined;
  const { desired, spares = [] } = run.target;
  const nodes = [...desired, ...spares.filter(({ name }) => memberOn(seen, name) !== undefined)];
  const forEach = (next: (node: HostNode) => NodeRecord): ConfiguredSettings =>
    Object.fromEntries(nodes.map((node) => [node.name, next(node)]));
  const edited = forEach((node) => afterEdits(run, node, before?.[node.name]));
  const record = forEach((node) => afterCheck(run, node, { ...seen, configured: edited }));
  return JSON.stringify(record) === JSON.stringify(before) ? before : record;
}

function afterEdits(
  { service, target }: Pick<ServiceRun, "service" | "target">,
  node: HostNode,
  before: NodeRecord | undefined,
): NodeRecord {
  const isApproved = target.policy.approved?.includes("settings") === true;
  const entries = Object.entries(service.configured?.(node) ?? {}).map(([name, text]) => {
    const value = isSecret(name, text) ? checksumOf(text) : text;
    const last = before?.[name];
    const isEdited = before !== undefined && last?.value !== value;
    return [name, { value, state: isEdited || isApproved ? "ordered" : last?.state ?? "found" }];
  });
  return Object.fromEntries(entries);
}

/** Stands for a secret in the record. It is long enough to show an edit, and too short to confirm a guess. */
const checksumOf = (secret: string): string =>
  `${HIDDEN_VALUE} ${createHash("sha256").update(secret).digest("hex").slice(0, 4)}`;

function afterCheck({ service }: Pick<ServiceRun, "service">, node: HostNode, seen: Observation): NodeRecord {
  const record = seen.configured?.[node.name] ?? {};
  const facts = seen.nodes[node.name];
  const member = memberOn(seen, node.name);
  const { settingsTable: table } = service;
  const running = facts?.running;
  if (!facts || !running || !table || member?.health !== "healthy") return record;
  // The node hides the value of a secret, so that never counts as in effect.
  const differing = Object.entries(record)
    .filter(([name, { value }]) => !table.isSame(name, value, running[name]?.value))
    .map(([name]) => name);
  const toApply = differing.length === 0 ? [] : namesIn(service.drift(facts, node, member, seen));
  const stateOf = (name: string, { state }: ConfiguredSetting): ConfiguredSetting["state"] => {
    if (!differing.includes(name)) return "inEffect";
    return toApply.includes(name) ? "ordered" : state;
  };
  return Object.fromEntries(
    Object.entries(record).map(([name, last]) => [name, { ...last, state: stateOf(name, last) }]),
  );
}
