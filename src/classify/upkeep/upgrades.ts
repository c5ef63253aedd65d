/**
 * Finds the next member to upgrade, if the config names a version.
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import { tryKey } from "../../model/runs/change_key.ts";
import { allObjections, allPlain } from "../../model/problems/refusal.ts";
import type { Upgrade } from "../../playbook/contract/plugin.ts";
import { leaderToTheEnd } from "../../rules/membership/s11_leader_last.ts";
import { pausedAfterFirst, pausedBefore } from "../../rules/policy/s23_paused.ts";
import { forbidsUpgrade } from "../../rules/membership/s26_upgrade.ts";
import { backoff, dueUnless, type Finding, type Input, isChangeOf, refused, wait } from "../input.ts";
import { nodeObjection, objectionsTo } from "../objections.ts";

/**
 * Finds the pending upgrades. A member whose new binary is already installed comes first, even if it leads, because its
 * next start upgrades it, and only one node may be in that state (S26). Otherwise the leader comes last (S11). If the
 * upgrade of any member is refused, none begins, so that no member gets a version that another one cannot run.
 */
export function findUpgrades(input: Input): readonly Finding[] {
  const { version } = input.target;
  if (version === undefined) return [];
  const upgrades =
    input.judge.upgrades?.(version, input.seen, input.target.policy.upgrade?.downgrade === true) ?? [];
  if ("rule" in upgrades) return [refused(upgrades)];
  const [first] = upgrades;
  const unhealthy = first && forbidsUpgrade(input.seen, first);
  if (unhealthy !== undefined) return [wait("not all members are healthy", unhealthy)];
  // A downgrade is not paused, because it is the way to abandon a bad canary.
  const pause = pausedAfterFirst(input.target, input.seen, upgrades.filter(({ down }) => !down));
  if (pause !== undefined) return [refused(pause)];
  const begun = upgrades.filter((one) => isBegun(input, one));
  const rest = upgrades.filter((one) => !begun.includes(one));
  const found = [...leaderToTheEnd(begun), ...leaderToTheEnd(rest)].map(({ down, ...one }) =>
    askRules(input, { case: down ? "downgrade" : "upgrade", ...one })
  );
  const refusals = found.filter((finding) => finding.kind !== "change");
  return refusals.length > 0 ? refusals : found.slice(0, 1);
}

/**
 * Finds an upgrade that lacks only its restart. It comes before any other restart. Restarting the same member would
 * upgrade it without a rollback, and restarting another would remove a vote while this member's next start may fail.
 */
export const findBegunUpgrade = (input: Input): readonly Finding[] =>
  findUpgrades(input).filter((finding) =>
    isChangeOf(finding, "upgrade", "downgrade") &&
    isBegun(input, finding.change)
  );

const isBegun = ({ seen }: Input, { node, from }: Pick<Upgrade, "node" | "from">): boolean =>
  (seen.nodes[node.name]?.installed ?? from) !== from;

function askRules(
  input: Input,
  change: Extract<Change, { readonly case: "upgrade" | "downgrade" }>,
): Finding {
  const { node } = change;
  const refusal = nodeObjection(node, input.seen.nodes[node.name], "start") ??
    pausedBefore(input.target, change) ??
    backoff(input, tryKey(change));
  if (refusal !== undefined) return refused(refusal);
  const objection = allObjections(objectionsTo(input, change));
  if (objection?.passes) return wait(objection.evidence, allPlain(objection));
  return dueUnless(objection, change);
}
