/**
 * Follows each key of the config through the runs: whether it was edited, and whether it has been in effect.
 * src/rules/policy/settings_to_apply.ts explains why.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { settingsWait } from "../../classify/in_force.ts";
import { allows } from "../../model/policy/allowed_work.ts";
import { planToApply, settingsWork } from "../../model/policy/approved_plan.ts";
import type { HostNode } from "../../model/facts/node.ts";
import {
  memberOn,
  type Memory,
  type Observation,
  type SettingsState,
} from "../../model/facts/observation.ts";
import {
  type ConfiguredSetting,
  type ConfiguredSettings,
  HIDDEN_VALUE,
  isSecret,
} from "../../model/settings/settings.ts";
import { namesToApply, recordIfApproved } from "../../rules/policy/settings_to_apply.ts";
import type { ServiceRun } from "../outside.ts";
import type { View } from "../view/view.ts";

type NodeRecord = ConfiguredSettings[string];
type Run = Pick<ServiceRun, "service" | "target">;

/** Adds the updated record to this observation, and to all later ones of the view. It stores nothing. */
export function withConfigured(view: View, seen: Observation, memory: Memory): Observation {
  const { service: judge, target, outside } = view.run;
  const configured = nextRecord(view.run, seen, memory.configured);
  const isWaiting = settingsWait({ judge, target, seen, memory, wallMs: outside.clock.wall() });
  const settings: SettingsState = { ...configured && { configured }, ...isWaiting && { settingsWait: true } };
  view.includeSettings(settings);
  const { settingsWait: _, ...rest } = seen;
  return { ...rest, ...settings };
}

/** The memory with the record of this observation. Returns the same object if nothing changed. */
export const withRecord = (memory: Memory, { configured }: Observation): Memory =>
  configured === undefined || configured === memory.configured ? memory : { ...memory, configured };

/** The record after a check. Returns the same object if nothing changed. */
function nextRecord(
  run: Run,
  seen: Observation,
  before: ConfiguredSettings | undefined,
): ConfiguredSettings | undefined {
  if (run.service.configured === undefined) return undefined;
  const { desired, spares = [] } = run.target;
  const nodes = [...desired, ...spares.filter(({ name }) => memberOn(seen, name) !== undefined)];
  const forEach = (next: (node: HostNode) => NodeRecord): ConfiguredSettings =>
    Object.fromEntries(nodes.map((node) => [node.name, next(node)]));
  const edited = forEach((node) => afterEdits(run, node, withoutApparentEffects(run, node, seen, before)));
  const approved = forEach((node) => afterApproval(run, node, { ...seen, configured: edited }));
  const record = forEach((node) => afterCheck(run, node, { ...seen, configured: approved }));
  return JSON.stringify(record) === JSON.stringify(before) ? before : record;
}

/** A key that only seems to be in effect is not enforced: its correction would restart a member that nobody has changed. */
function withoutApparentEffects(
  { service: { settingsTable: table } }: Run,
  node: HostNode,
  seen: Observation,
  before: ConfiguredSettings | undefined,
): NodeRecord | undefined {
  const record = before?.[node.name];
  if (record === undefined || table === undefined) return record;
  const entries = Object.entries(record).map(([name, { value, state }]) => {
    const given = seen.nodes[node.name]?.running?.[name];
    const isOnlyApparent = given?.apparent !== undefined && table.isSame(name, value, given.apparent) &&
      !table.isSame(name, value, given.value);
    return [name, { value, state: state === "inEffect" && isOnlyApparent ? "found" : state }];
  });
  return Object.fromEntries(entries);
}

function afterEdits({ service }: Run, node: HostNode, before: NodeRecord | undefined): NodeRecord {
  const entries = Object.entries(service.configured?.(node) ?? {}).map(([name, text]) => {
    const value = isSecret(name, text) ? checksumOf(text) : text;
    const last = before?.[name];
    const isEdited = before !== undefined && last?.value !== value;
    return [name, { value, state: isEdited ? "ordered" : last?.state ?? "found" }];
  });
  return Object.fromEntries(entries);
}

/** Stands for a secret in the record. It is long enough to show an edit, and too short to confirm a guess. */
const checksumOf = (secret: string): string =>
  `${HIDDEN_VALUE} ${createHash("sha256").update(secret).digest("hex").slice(0, 4)}`;

function afterApproval({ service: judge, target }: Run, node: HostNode, seen: Observation): NodeRecord {
  const plan = planToApply(seen, target);
  const isInPlan = plan?.isFinished === false && plan.work.includes(settingsWork(node.name));
  return isInPlan || target.policy.approved?.includes("settings")
    ? recordIfApproved({ judge, target, seen }, node)
    : seen.configured?.[node.name] ?? {};
}

function afterCheck({ service, target }: Run, node: HostNode, seen: Observation): NodeRecord {
  const record = seen.configured?.[node.name] ?? {};
  const { settingsTable: table } = service;
  const running = seen.nodes[node.name]?.running;
  if (!running || !table || memberOn(seen, node.name)?.health !== "healthy") return record;
  // The node hides the value of a secret, so that never counts as in effect.
  const differing = Object.entries(record)
    .filter(([name, { value }]) => !table.isSame(name, value, running[name]?.value))
    .map(([name]) => name);
  const mayApply = differing.length > 0 && allows(target.policy, "settings");
  const toApply = mayApply ? namesToApply({ judge: service, target, seen }, node) : [];
  const next = (name: string, last: ConfiguredSetting): ConfiguredSetting => {
    if (!differing.includes(name)) return { ...last, state: "inEffect" };
    return toApply.includes(name) ? { ...last, isDue: true } : last;
  };
  return Object.fromEntries(Object.entries(record).map(([name, last]) => [name, next(name, last)]));
}
