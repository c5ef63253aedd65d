/**
 * Says beforehand which files of another tool a change edits, and what to change in that tool.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import { memberOn, type Observation } from "../model/facts/observation.ts";
import { type Generated, generatedOn, generatedText, toolOf } from "../model/facts/owner.ts";
import { settingChanges } from "../model/settings/settings.ts";
import type { Service } from "../playbook/contract/plugin.ts";

export function ownerWarnings(service: Service, change: Change, seen: Observation): readonly string[] {
  return [...editedSettings(service, change, seen), ...editedLists(service, change, seen)];
}

function editedSettings(service: Service, change: Change, seen: Observation): readonly string[] {
  if (!["repairConfig", "repairWiped", "repairCrashed", "add", "replace"].includes(change.case)) return [];
  const node = "node" in change ? change.node : undefined;
  const facts = seen.nodes[node?.name ?? ""];
  if (node === undefined || facts === undefined) return [];
  return generatedOn([facts]).flatMap(([generated, nodes]) => {
    const written = service.writes?.(change, node, seen) ?? {};
    const edits = settingChanges(facts.settings ?? {}, written, Object.keys(written))
      .map(({ key, to = "", secret }) => secret ? key : `${key}=${to}`);
    return edits.length === 0 ? [] : [
      `${generatedText(generated, nodes)}, and this change edits that file. Set ${edits.join(", ")} in ${
        toolOf(generated)
      } too, ` +
      "or its next run undoes the edit",
    ];
  });
}

function editedLists(service: Service, change: Change, seen: Observation): readonly string[] {
  const restoresList = change.case === "repairConfig" && restoresMembers(service, change, seen);
  if (!restoresList && !["add", "remove", "replace"].includes(change.case)) return [];
  const members = Object.values(seen.nodes).filter(({ node }) => memberOn(seen, node) !== undefined);
  const isListChanged = ([{ listsMembers }]: readonly [Generated, unknown]): boolean =>
    listsMembers || change.case !== "repairConfig";
  return generatedOn(members).filter(isListChanged).map(([generated, nodes]) =>
    `${generatedText(generated, nodes)}${
      generated.listsMembers ? ", and this change edits the list of servers in that file" : ""
    }. ` +
    `Before the next run of ${
      toolOf(generated)
    }, give it the new members and their ids: \`quorate inventory\` prints them`
  );
}

function restoresMembers(
  service: Service,
  { node, member, settings }: Change & { case: "repairConfig" },
  seen: Observation,
): boolean {
  const facts = seen.nodes[node.name];
  return facts !== undefined &&
    Object.keys(service.drift(facts, node, member, seen).found ?? {}).some((key) => key in settings);
}
