/**
 * The settings that a change writes for an existing member, with their old and new values.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import type { Observation } from "../model/facts/observation.ts";
import { type SettingChange, settingChanges } from "../model/settings/settings.ts";
import type { Service } from "../playbook/contract/plugin.ts";

export function plannedSettings(
  service: Service,
  change: Change,
  seen: Observation,
): readonly SettingChange[] {
  if (change.case !== "repairConfig" && change.case !== "repairWiped" && change.case !== "repairCrashed") {
    return [];
  }
  const { node, member } = change;
  const isDrift = change.case === "repairConfig";
  const written = service.writes?.(change, node, seen) ?? (isDrift ? change.settings : {});
  const facts = seen.nodes[node.name];
  const present = { ...facts?.settings, ...facts && service.drift(facts, node, member, seen).found };
  return [
    ...settingChanges(present, written, Object.keys(written)),
    ...isDrift && change.peerUrl !== undefined
      ? [{ key: "peer URL", from: member.peerUrls.join(","), to: change.peerUrl }]
      : [],
  ];
}
