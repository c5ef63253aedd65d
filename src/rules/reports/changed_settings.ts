/**
 * Compares what a member runs with after a change with what it ran with before, and reports what the plan did not show.
 *
 * @module
 */
import type { Notice } from "../../model/node.ts";
import type { Memory, Observation } from "../../model/observation.ts";
import {
  type EffectiveSettings,
  type SettingChange,
  settingChanges,
  settingChangeText,
} from "../../model/settings.ts";

/** One text for each difference. */
export function unplannedDifferences(
  before: EffectiveSettings,
  after: EffectiveSettings,
  shown: readonly SettingChange[],
): readonly string[] {
  const { values: old } = before, { values: now } = after;
  const changed = old && now ? settingChanges(old, now, new Set(Object.keys({ ...old, ...now }))) : [];
  // A plan that restores a lost file cannot show the value that the file had.
  const isShown = (one: SettingChange, by: SettingChange): boolean =>
    by.key === one.key && (by.from !== undefined || one.from === undefined || by.secret === true);
  const unplanned = changed.filter((one) => !shown.some((by) => isShown(one, by)));
  const explaining = shown.filter((by) => by.from !== undefined || (old !== undefined && !(by.key in old)));
  const numbers = new Set(explaining.flatMap((by) => `${by.from} ${by.to}`.match(/\d+/g) ?? []));
  // The plan has shown a change of an address if one of its values has that port.
  const isNamed = (address: string): boolean => numbers.has(/(\d+)\D*$/.exec(address)?.[1] ?? "");
  const addresses = (what: string, from: readonly string[], to: readonly string[]): readonly string[] => {
    const differing = [...new Set(from).symmetricDifference(new Set(to))];
    return differing.every(isNamed)
      ? []
      : [`${what} ${to.join(" ") || "nothing"} instead of ${from.join(" ")}`];
  };
  return [
    ...addresses("it listens on", before.sockets, after.sockets),
    ...addresses("it advertises", before.advertised, after.advertised),
    ...unplanned.map(settingChangeText),
  ];
}

/** The same for a new member: ports that it opens on all addresses, although no other member does. */
export function widerThanPeers(
  own: EffectiveSettings,
  peers: readonly EffectiveSettings[],
): readonly string[] {
  const wider = own.sockets.filter((socket) =>
    isWide(socket) && peers.every(({ sockets }) =>
      !sockets.includes(socket) &&
      // Members may have different ports.
      sockets.filter(isWide).length < own.sockets.filter(isWide).length
    )
  );
  return peers.length === 0 || wider.length === 0
    ? []
    : [`it listens on ${wider.join(" ")}, and no other member does`];
}
const isWide = (socket: string): boolean => socket.startsWith("*:");

export const reportText = (node: string, change: string, differences: readonly string[]): string =>
  `after "${change}", the member on ${node} differs in ways that the plan did not show: ${
    differences.join("; ")
  }. ` +
  `If that is wrong, correct its settings on ${node}, and restart it with \`quorate restart\``;

/** For so long `status` repeats a report, unless the member is restarted. */
const REPEAT_MS = 86_400_000;

export const changedSettingsNotices = (
  { settings = {} }: Memory,
  seen: Observation,
  wallMs: number,
): readonly Notice[] =>
  Object.entries(settings).flatMap(([node, { run, reported }]) =>
    reported !== undefined && run === seen.nodes[node]?.activity?.run && wallMs - reported.atMs < REPEAT_MS
      ? [{ code: "unit", text: reported.text }]
      : []
  );
