/**
 * Stops Quorate and another tool from overwriting each other's value of a setting forever (S8). Each round may restart
 * the member twice, so Quorate stops writing a value that has been reverted twice.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { generatedOn, generatedText } from "../../model/facts/owner.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { isSecret, type Settings, storedValue } from "../../model/settings/settings.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { RETRY } from "./retry_backoff.ts";
import type { RuleInput } from "../rule.ts";

/** A setting that differs on a node. */
interface Difference {
  readonly key: string;
  readonly wanted: string;
  readonly found: string | undefined;
}

/** The settings on a member's node that differ from the config. Undefined if its settings were not read. */
export function differencesOn(
  judge: Pick<Service, "drift">,
  { node, member }: Pick<Change & { case: "repairConfig" }, "node" | "member">,
  seen: Observation,
): readonly Difference[] | undefined {
  const facts = seen.nodes[node.name];
  if (facts?.settings === undefined) return undefined;
  const { settings, firstStart, found } = judge.drift(facts, node, member, seen);
  const current: Settings = { ...facts.settings, ...found };
  return Object.entries({ ...firstStart, ...settings }).filter(([key, wanted]) => current[key] !== wanted)
    .map(([key, wanted]) => ({ key, wanted, found: current[key] }));
}

export function revertedTwice(
  { judge, seen, request, memory: { written = {} } }: RuleInput,
  change: Change,
): Refusal | undefined {
  if (request?.do === "retry") return undefined;
  if (change.case !== "repairConfig" && change.case !== "repairCrashed") return undefined;
  const { name } = change.node;
  const facts = seen.nodes[name];
  if (written[name] === undefined || facts === undefined) return undefined;
  const reverted = differencesOn(judge, change, seen)?.find(({ key, wanted }) => {
    const lastWrite = written[name]?.[key];
    // Only a setting that this change would write counts. The repair of a crashed member usually keeps the other tool's
    // value, and overwrites it only if the member cannot start with it.
    const wouldWrite = change.case === "repairConfig"
      ? key in change.settings
      : key in (judge.writes?.(change, change.node, seen) ?? {});
    // `reverts` counts the earlier reverts. If the last write took effect and differs now, that is one more.
    return wouldWrite && lastWrite?.value === storedValue(key, wanted) && lastWrite.wasInPlace &&
      lastWrite.reverts >= 1;
  });
  if (reverted === undefined) return undefined;
  const { key, wanted, found } = reverted;
  const [owner] = generatedOn([facts]);
  const values = isSecret(key, wanted) || isSecret(key, found)
    ? "Its value is a secret"
    : `Quorate set ${wanted || "an empty value"}, and the node has ${found || "none"}`;
  return {
    rule: "S8",
    evidence: `${key} on ${name} was reverted twice, so Quorate does not set it again. ` +
      `${values}` +
      (owner ? `. ${generatedText(...owner)}` : ""),
    unblock: advise(
      { give: [owner?.[0].by ?? "the tool that writes it", "the same value as Quorate"] },
      "or",
      { removeKey: "the setting" },
      ".",
      { note: "`quorate apply --retry` sets it once more" },
    ),
    reason: { kind: "reverted", node: name, setting: key },
    remedies: [RETRY],
  };
}
