/**
 * Which keys of the config Quorate applies to an existing member.
 *
 * `init` copies shared settings into the config. If an operator later changes them on the members, the config is
 * outdated, and must not win. If the operator edits the config, it must. The two cases look the same, so the manager
 * records a state of each key for each desired node:
 *
 * - `found`: the config had this value when the manager first saw it, and it has not been in effect.
 * - `ordered`: the key was edited since, or `--allow settings` has made Quorate apply it.
 * - `inEffect`: the member was seen to run with this value.
 *
 * A plugin can hold back the keys that are only `found` (`isOrdered`). It then restarts no member for them, and reverts
 * no edit that is older than the record.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn } from "../../model/facts/observation.ts";
import type { ConfiguredSettings } from "../../model/settings/settings.ts";
import { namesIn } from "../../playbook/contract/capabilities/configuration.ts";
import type { RuleInput } from "../rule.ts";

type Situation = Pick<RuleInput, "judge" | "target" | "seen">;

/** The names of the table that Quorate is going to change on this node's member. */
export function namesToApply({ judge, target, seen }: Situation, node: HostNode): readonly string[] {
  const facts = seen.nodes[node.name];
  const member = memberOn(seen, node.name);
  if (!facts?.reached || member === undefined || target.policy.readOnly !== undefined) return [];
  return namesIn(judge.drift(facts, node, member, seen));
}

/**
 * The node's record of the config's keys after an approval. That orders only the keys that it makes Quorate apply. Otherwise
 * `--allow all` for a join would give the joiner an outdated value of the config, while its peers keep theirs.
 */
export function recordIfApproved(situation: Situation, node: HostNode): ConfiguredSettings[string] {
  const names = namesToApplyIfApproved(situation, node);
  const record = Object.entries(situation.seen.configured?.[node.name] ?? {});
  return Object.fromEntries(
    record.map(([name, last]) => [name, names.includes(name) ? { ...last, state: "ordered" } : last]),
  );
}

/** The names that Quorate would change with `--allow settings`. */
export function namesToApplyIfApproved(situation: Situation, node: HostNode): readonly string[] {
  const { seen } = situation;
  const own = Object.entries(seen.configured?.[node.name] ?? {})
    .map(([name, { value }]) => [name, { value, state: "ordered" }] as const);
  const configured = { ...seen.configured, [node.name]: Object.fromEntries(own) };
  return namesToApply({ ...situation, seen: { ...seen, configured } }, node);
}
