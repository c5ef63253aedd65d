/**
 * Compares the settings of the running members with the config, with each other, and with the service's table.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Warning } from "../../model/problems/assessment.ts";
import {
  equalNames,
  groupsByValue,
  groupsText,
  harmOf,
  type RunningVoter,
  runningVoters,
  valueText,
} from "../../model/settings/joiner_settings.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn } from "../../model/facts/observation.ts";
import { isSecret, mayBeSecret } from "../../model/text/secret.ts";
import type { SettingsTable } from "../../model/settings/settings_table.ts";
import type { RuleInput } from "../rule.ts";
import { namesToApply, namesToApplyIfApproved } from "../policy/settings_to_apply.ts";

/** All warnings about settings. Identical warnings of several nodes are not merged yet. */
export function settingWarnings(input: RuleInput): readonly Warning[] {
  const { judge: { settingsTable: table }, seen, target } = input;
  if (table === undefined || seen.state !== "held") return [];
  const members = runningVoters(seen);
  const unmet = target.desired.flatMap((node) => notInEffect(input, table, node));
  return [
    ...unmet,
    ...unequal(input, table, members),
    ...members.flatMap((member) => withoutRow(table, member)),
  ];
}

/** The keys of the config that a healthy member lacks, and that Quorate will not apply. */
function notInEffect(input: RuleInput, table: SettingsTable, node: HostNode): readonly Warning[] {
  const { judge, seen } = input;
  const facts = seen.nodes[node.name];
  const member = memberOn(seen, node.name);
  if (!facts?.reached || member?.role !== "voter" || member.health !== "healthy") return [];
  // A member's own values, such as its addresses, may differ from those that a new member would get.
  const configured = Object.entries(judge.configured?.(node) ?? {})
    .filter(([name]) => table.rowOf(name)?.kind !== "own");
  const { running } = facts;
  if (running === undefined) {
    return configured.length > 0 && facts.hasUnreadSettings ? [unverified(node)] : [];
  }
  const differing = configured.filter(([name, value]) => {
    // The plugin has reported it, with a more specific cure.
    if (facts.notices.some(({ code, about }) => code === "notInEffect" && about === name)) return false;
    const given = running[name]?.value;
    // The node hides the value of a secret, so only its presence can be verified.
    if (given !== undefined && isSecret(name, given)) return false;
    return !table.isSame(name, value, given);
  });
  const toApply = differing.length === 0 ? [] : namesToApply(input, node);
  return differing.filter(([name]) => !toApply.includes(name)).map(([name, value]) => {
    const given = running[name];
    const actual = given?.value ? `has ${shown(name, given.value)} from ${given.source}` : "does not set it";
    return {
      code: "notInEffect",
      about: name,
      nodes: [node.name],
      certainty: "proven",
      evidence: `${name} is ${shown(name, value)} in the config, but the running member ${actual}, ` +
        "and Quorate will not change that",
      unblock: namesToApplyIfApproved(input, node).includes(name)
        ? advise(
          { to: "use the config's value", run: ["apply", seen.service, "--allow", "settings"] },
          { to: "keep the member's value", correct: "the config" },
        )
        : advise({ correct: "the config" }, "or", { manual: ["changes.md", "If a setting has no effect"] }),
    };
  });
}

const shown = (name: string, value: string): string =>
  mayBeSecret(name, value) ? "a secret" : valueText(value);

const unverified = ({ name }: HostNode): Warning => ({
  code: "notInEffect",
  nodes: [name],
  certainty: "unknown",
  evidence:
    "the settings of the running member could not be read, so it is unknown whether they match the config",
});

/** The settings that must be equal, but differ between the members. A key of the config is compared with the config instead. */
function unequal(
  { judge, target }: RuleInput,
  table: SettingsTable,
  members: readonly RunningVoter[],
): readonly Warning[] {
  const isConfigured = (name: string): boolean =>
    target.desired.some((node) => judge.configured?.(node)[name] !== undefined);
  return equalNames(table, members.map(({ running }) => running)).flatMap((name): Warning[] => {
    const groups = groupsByValue(table, name, members);
    if (groups.length < 2 || isConfigured(name)) return [];
    return [{
      code: "setting",
      about: name,
      nodes: [],
      certainty: "proven",
      evidence: `the members disagree on ${name} (${groupsText(name, groups)}). ${harmOf(table, name)}`,
      unblock: advise({ give: ["all members", `the same ${name}`] }),
    }];
  });
}

function withoutRow(table: SettingsTable, { node, running }: RunningVoter): readonly Warning[] {
  const unknown = Object.keys(running).filter((name) => table.rowOf(name) === undefined).sort();
  const names = [...Map.groupBy(unknown, (name) => running[name]?.source)]
    .map(([source, group]) => `${group.join(", ")} (in ${source})`);
  return names.length === 0 ? [] : [{
    code: "setting",
    nodes: [node],
    certainty: "unknown",
    minor: true,
    evidence: `the member has settings that Quorate does not know, and does not compare: ${names.join(", ")}`,
    unblock: advise({ findOut: "whether a new member needs them" }),
  }];
}
