/**
 * Compares a member's settings after a change with its settings before, and reports the differences that the plan did
 * not show.
 *
 * It compares the listening TCP sockets and the settings, but no secrets. Without a former process, it compares only
 * the sockets, with those of the other members. `status` shows a difference for a day, and the exit code stays 0.
 *
 * @module
 */
import type { Notice } from "../../model/facts/node.ts";
import type { Memory, Observation } from "../../model/facts/observation.ts";
import {
  type EffectiveSettings,
  type SettingChange,
  settingChanges,
  settingChangeText,
} from "../../model/settings/settings.ts";

/** One text for each difference. `shown`: the changes that the plan showed. */
export function unplannedDifferences(
  before: EffectiveSettings,
  after: EffectiveSettings,
  shown: readonly SettingChange[],
): readonly string[] {
  const plannedPorts = numbersIn(shown, before);
  const unplanned = changedValues(before, after).filter((actual) =>
    !shown.some((planned) => explains(planned, actual))
  );
  return [
    ...changedAddresses("it listens on", before.sockets, after.sockets, plannedPorts),
    ...changedAddresses("it advertises", before.advertised, after.advertised, plannedPorts),
    ...unplanned.map(settingChangeText),
  ];
}

function changedValues(
  { values: before }: EffectiveSettings,
  { values: after }: EffectiveSettings,
): readonly SettingChange[] {
  if (before === undefined || after === undefined) return [];
  return settingChanges(before, after, new Set(Object.keys({ ...before, ...after })));
}

/**
 * Whether a planned change of a setting accounts for an actual one. A plan that restores a lost file shows its settings
 * as new, which does not account for a change from a former value.
 */
const explains = (planned: SettingChange, actual: SettingChange): boolean =>
  planned.key === actual.key &&
  (planned.from !== undefined || actual.from === undefined || planned.secret === true);

/** The numbers in the planned setting changes, any of which may be a port. The settings of a restored file are left out. */
function numbersIn(shown: readonly SettingChange[], { values }: EffectiveSettings): ReadonlySet<string> {
  const complete = shown.filter(({ key, from }) =>
    from !== undefined || (values !== undefined && !(key in values))
  );
  return new Set(complete.flatMap(({ from, to }) => `${from} ${to}`.match(/\d+/g) ?? []));
}

/** Describes the changed addresses. A change counts as planned, and is left out, if the plan showed its port. */
function changedAddresses(
  label: string,
  before: readonly string[],
  after: readonly string[],
  plannedPorts: ReadonlySet<string>,
): readonly string[] {
  const portOf = (address: string): string => /(\d+)\D*$/.exec(address)?.[1] ?? "";
  const differing = [...new Set(before).symmetricDifference(new Set(after))];
  if (differing.every((address) => plannedPorts.has(portOf(address)))) return [];
  return [`${label} ${after.join(" ") || "nothing"} instead of ${before.join(" ")}`];
}

/** Reports the ports that a new member opens on all addresses, although no other member does. */
export function widerThanPeers(
  own: EffectiveSettings,
  peers: readonly EffectiveSettings[],
): readonly string[] {
  const wider = own.sockets.filter((socket) =>
    isWildcard(socket) && peers.every(({ sockets }) =>
      !sockets.includes(socket) &&
      // Also compare the number of wildcard sockets, because members may use different ports.
      sockets.filter(isWildcard).length < own.sockets.filter(isWildcard).length
    )
  );
  if (peers.length === 0 || wider.length === 0) return [];
  return [`it listens on ${wider.join(" ")}, and no other member does`];
}

const isWildcard = (socket: string): boolean => socket.startsWith("*:");

export const reportText = (node: string, change: string, differences: readonly string[]): string =>
  `after "${change}", the member on ${node} differs in ways that the plan did not show: ` +
  `${differences.join("; ")}. If that is wrong, correct its settings on ${node}, and ` +
  "restart it with `quorate restart`";

/** How long `status` repeats a report, unless the member is restarted. */
const REPEAT_MS = 86_400_000;

export const changedSettingsNotices = (
  { settings = {} }: Memory,
  seen: Observation,
  wallMs: number,
): readonly Notice[] =>
  Object.entries(settings).flatMap(([node, { run, reported }]) =>
    reported !== undefined && run === seen.nodes[node]?.activity?.run && wallMs - reported.atMs < REPEAT_MS
      ? [{ code: "unit", certainty: "proven", text: reported.text }]
      : []
  );
