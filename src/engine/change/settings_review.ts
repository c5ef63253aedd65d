/**
 * Warns if a change has altered a member's settings in a way that its plan did not show.
 *
 * A member is often down by the time of its repair. So each process is queried once while it is healthy, and its
 * settings are kept in the manager's memory. A change also records there which members it starts, so that the next run
 * can compare the settings if this run is interrupted.
 *
 * @module
 */
import { type Change, changeTitle, namedChange } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { EffectiveSettings, SettingChange, SettingsRecord } from "../../model/settings/settings.ts";
import { plannedSettings } from "../../plan/setting_changes.ts";
import { startedBy } from "../../plan/steps.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { reportText, unplannedDifferences, widerThanPeers } from "../../rules/reports/changed_settings.ts";
import { readEffectiveSettings } from "../probes/effective_settings.ts";
import { afterCheck, beforeWrite } from "../memory/reverts.ts";
import type { RunState } from "../run_state.ts";

type Reviewing = Pick<RunState, "run" | "stored" | "emit" | "request">;

/** A process that was younger than this when it was queried is queried again once it reaches this age. */
const SETTLED_MS = 60_000;

/**
 * Before the steps of a change: records the current settings of the members that it will start, and the setting changes
 * that its plan shows.
 */
export async function awaitSettings(
  state: Reviewing,
  change: Change,
  steps: readonly Step[],
  seen: Observation,
): Promise<void> {
  const { run: { service, target, outside }, stored } = state;
  await stored.write(beforeWrite(stored.now, service, change, seen, state.request?.do === "retry"));
  const started = target.nodes.filter(({ name }) => steps.some(({ effect }) => startedBy(effect) === name));
  if (outside.ask === undefined || started.length === 0 || change.case === "bootstrap") return;
  await review(state, started, seen);
  const title = changeTitle(namedChange(change));
  const planned = plannedSettings(service, change, seen)
    .map((setting) => ({ ...setting, key: service.effective?.nameOf?.(setting.key) ?? setting.key }));
  const records = stored.now.settings ?? {};
  const noted = started.map(({ name }): readonly [string, SettingsRecord] => {
    // A new or reinstalled host has no latch. The record then describes a process on another machine.
    const isNewHost = seen.nodes[name]?.latch === "none" && seen.nodes[name].data.state !== "present";
    const record = isNewHost ? undefined : records[name];
    const shown = expectedChanges(record, change, planned);
    return [name, { ...record, awaited: { change: title, shown } }];
  });
  await stored.write({ ...stored.now, settings: { ...records, ...Object.fromEntries(noted) } });
}

/** The changes of settings that the next start of a member may bring without a warning. */
function expectedChanges(
  record: SettingsRecord | undefined,
  change: Change,
  planned: readonly SettingChange[],
): readonly SettingChange[] {
  // An earlier change may have written its settings without a successful start.
  const earlier = record?.awaited?.shown ?? [];
  // A running member may have a value from elsewhere, such as its unit, which the plan also replaces.
  const running = change.case === "repairConfig" ? record?.effective?.values ?? {} : {};
  const further = planned.filter(({ key }) => earlier.every((setting) => setting.key !== key)).map(
    (setting) => {
      const from = running[setting.key];
      return from && !setting.secret ? { from, ...setting } : setting;
    },
  );
  return [...earlier, ...further];
}

/**
 * Compares the settings of new processes after a check of the nodes. While work is pending, it queries only the members
 * that an earlier change has started.
 */
export async function reviewSettings(state: Reviewing, seen: Observation, isBusy: boolean): Promise<void> {
  const { run: { service, target, outside }, stored } = state;
  await stored.write(afterCheck(stored.now, service, target, seen));
  if (outside.ask === undefined || seen.state !== "held") return;
  const nodes = target.nodes.filter(({ name }) => !isBusy || stored.now.settings?.[name]?.awaited);
  await review(state, nodes, seen);
  if (!isBusy) await forgetMissedRestarts(state, seen);
}

/**
 * Stops expecting a restart of members that still have their old process, because their change was refused. A later
 * restart may be an operator's.
 */
async function forgetMissedRestarts({ stored }: Reviewing, seen: Observation): Promise<void> {
  const records = stored.now.settings ?? {};
  const notRestarted = Object.entries(records).flatMap(([name, { awaited, ...record }]) =>
    awaited && record.run !== undefined && record.run === seen.nodes[name]?.activity?.run
      ? [[name, record]]
      : []
  );
  if (notRestarted.length > 0) {
    await stored.write({ ...stored.now, settings: { ...records, ...Object.fromEntries(notRestarted) } });
  }
}

/** Records the settings of each new process, and warns about unplanned differences from the process before it. */
async function review(state: Reviewing, nodes: readonly HostNode[], seen: Observation): Promise<void> {
  const { run, stored, emit } = state;
  const before = stored.now.settings ?? {};
  const answers = await Promise.all(
    nodes.filter(({ name }) => isDue(before[name], seen, name))
      .map(async (node) => ({ node: node.name, effective: await readEffectiveSettings(run, node, seen) })),
  );
  const found = answers.flatMap(({ node, effective }): readonly (readonly [string, SettingsRecord])[] => {
    const { activity } = seen.nodes[node] ?? {};
    const former = before[node];
    if (effective === undefined || activity === undefined) return [];
    const record = { run: activity.run, effective, ...isYoung(activity.ageMs) && { isEarly: true as const } };
    // `run` identifies the process. This process was already queried once, while it was still starting.
    if (former?.run === activity.run) {
      const { isEarly: _, ...kept } = former;
      return [[node, { ...kept, ...record }]];
    }
    const peers = seen.members.flatMap((member) =>
      member.node === node ? [] : before[member.node ?? ""]?.effective ?? []
    );
    const text = former && reportOn(node, former, effective, peers);
    if (text === undefined) return [[node, record]];
    emit({ event: "warned", text, unplanned: true });
    return [[node, { ...record, reported: { text, atMs: run.outside.clock.wall() } }]];
  });
  if (found.length === 0) return;
  const kept = Object.entries(before).filter(([name]) => name in seen.nodes);
  await stored.write({ ...stored.now, settings: Object.fromEntries([...kept, ...found]) });
}

const isYoung = (ageMs = Infinity): boolean => ageMs < SETTLED_MS;

function isDue(record: SettingsRecord | undefined, seen: Observation, node: string): boolean {
  const activity = seen.nodes[node]?.activity;
  const member = memberOn(seen, node);
  if (activity === undefined || member?.role !== "voter" || member.health !== "healthy") return false;
  return record?.run !== activity.run || (record.isEarly === true && !isYoung(activity.ageMs));
}

/**
 * The warning about a new process with unplanned settings. There is none if an operator or the supervisor has started
 * the process.
 */
function reportOn(
  node: string,
  { awaited, effective: before }: SettingsRecord,
  now: EffectiveSettings,
  peers: readonly EffectiveSettings[],
): string | undefined {
  if (awaited === undefined) return undefined;
  const differences = before ? unplannedDifferences(before, now, awaited.shown) : widerThanPeers(now, peers);
  return differences.length === 0 ? undefined : reportText(node, awaited.change, differences);
}
