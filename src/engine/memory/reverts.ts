/**
 * Counts in the manager's memory how often a setting that Quorate has corrected is reverted
 * (`rules/steps/reverted_settings.ts`). A revert counts only if a check has seen the written value first, so a write that had
 * no effect does not count.
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import { memberOn, type Memory, type Observation, type Target } from "../../model/facts/observation.ts";
import { storedValue, type WrittenSetting } from "../../model/settings/settings.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { differencesOn } from "../../rules/steps/reverted_settings.ts";

type Judge = Pick<Service, "drift" | "writes">;

/**
 * Records the values that a change is about to write, and counts a revert for each value that an earlier check had
 * already found in place. `isRetry`: an operator has asked for the change, so the count begins again. Returns the same
 * object if nothing changed.
 */
export function beforeWrite(
  memory: Memory,
  judge: Judge,
  change: Change,
  seen: Observation,
  isRetry: boolean,
): Memory {
  const { written, ...rest } = memory;
  // After a membership change, a setting that lists the members may need a former value again. That does not count as a
  // revert.
  if (["add", "remove", "replace"].includes(change.case)) return written === undefined ? memory : rest;
  if (change.case !== "repairConfig" && change.case !== "repairCrashed") return memory;
  const { name } = change.node;
  const keys = judge.writes?.(change, change.node, seen) ?? {};
  const entries = (differencesOn(judge, change, seen) ?? [])
    .filter(({ key, found }) =>
      key in keys || (change.case === "repairConfig" && key in change.settings && found !== undefined)
    )
    .map(({ key, wanted }): readonly [string, WrittenSetting] => {
      const last = written?.[name]?.[key];
      const value = storedValue(key, wanted);
      if (isRetry || last?.value !== value) return [key, { value, reverts: 0 }];
      return [key, { value, reverts: last.wasInPlace ? last.reverts + 1 : last.reverts }];
    });
  if (entries.length === 0) return memory;
  const ofNode = { ...written?.[name], ...Object.fromEntries(entries) };
  return { ...rest, written: { ...written, [name]: ofNode } };
}

/**
 * After a check of the nodes: records which written values are in place on healthy members. Returns the same object if
 * nothing changed.
 */
export function afterCheck(
  stored: Memory,
  judge: Judge,
  { nodes }: Pick<Target, "nodes">,
  seen: Observation,
): Memory {
  const memory = withoutClearSecrets(stored);
  const updated = nodes.flatMap((node) => {
    const keys = memory.written?.[node.name];
    const member = memberOn(seen, node.name);
    if (keys === undefined || member?.health !== "healthy") return [];
    const differing = differencesOn(judge, { node, member }, seen);
    const placed = Object.entries(keys)
      .filter(([key, { wasInPlace }]) => !wasInPlace && differing?.every((one) => one.key !== key))
      .map(([key, last]) => [key, { ...last, wasInPlace: true }] as const);
    return placed.length === 0 ? [] : [[node.name, { ...keys, ...Object.fromEntries(placed) }] as const];
  });
  return updated.length === 0
    ? memory
    : { ...memory, written: { ...memory.written, ...Object.fromEntries(updated) } };
}

/** Replaces the secrets that a record has in clear text. Returns the same object if it has none. */
function withoutClearSecrets(memory: Memory): Memory {
  if (memory.written === undefined) return memory;
  const written = Object.fromEntries(
    Object.entries(memory.written).map(([node, keys]) => [
      node,
      Object.fromEntries(
        Object.entries(keys).map(([key, last]) => [key, { ...last, value: storedValue(key, last.value) }]),
      ),
    ]),
  );
  return JSON.stringify(written) === JSON.stringify(memory.written) ? memory : { ...memory, written };
}
