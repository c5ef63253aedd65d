/**
 * S30: planned work waits while a service is unstable. The count of votes assumes that the other voters keep working during a
 * stop. After many elections or exits, one good check does not show that. Repairs and joins do not wait, because they
 * restore or add a vote. Neither does the departure of the one member whose exits explain the instability, because it
 * relies only on the others.
 *
 * So this rule does not prevent every stop of a working voter. In a static ZooKeeper ensemble, a join or the
 * replacement of a dead server restarts the other voters, which need the new list. Those restarts do not wait either;
 * the plugin counts the quorum before each (S6). A restart for settings that a join needs first does wait, unless it
 * belongs to a repair (`repairs`) or may pause the service (`mayStop`).
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { type Change, changeTitle, disturbs, namedChange } from "../../model/runs/change.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import {
  type Disturbance,
  instabilityText,
  minutes,
  sumsOf,
  TOO_MANY_ELECTIONS,
  TOO_MANY_EXITS,
  totalOf,
  WINDOW_MS,
} from "../../model/facts/stability.ts";
import { CERTIFICATES } from "../../playbook/certificates.ts";
import { waitShare } from "./s06_recent_outage.ts";
import type { RuleInput } from "../rule.ts";

/** Reports that the service is unstable. Undefined without a quorum, because the outage is then the worse problem. */
export function unstable({ stability, state, members }: Observation): Refusal | undefined {
  const evidence = instabilityText(stability);
  if (stability?.unstable === undefined || evidence === undefined || state !== "held") return undefined;
  const { recent, checkedMs, unstable: { untilMs } } = stability;
  const nodes = sumsOf(recent).flatMap(({ node, count }) =>
    node !== undefined && count >= TOO_MANY_EXITS ? node : []
  );
  const example = nodes[0] ?? members.find(({ leader }) => leader)?.node ?? "NODE";
  const task = nodes.length > 0
    ? advise({ findOut: "why the service exits", on: nodes.join(", ") })
    : advise({ check: "the disks, the load and the network of the members" });
  const waitMs = untilMs - checkedMs;
  return {
    rule: "S30",
    nodes,
    evidence,
    unblock: advise(
      task,
      { note: `\`quorate explain ${example}\` compares that host with the others` },
      ".",
      {
        unless: "there is another election or exit",
        note: `the service counts as stable in ${minutes(waitMs)}`,
      },
    ),
    reason: {
      kind: "unstable",
      elections: totalOf(recent, "election"),
      exits: totalOf(recent, "exit"),
      waitMs,
    },
    preconditions: [{ kind: "serviceWorks", node: nodes[0] }],
  };
}

export function waitsForStability({ seen, target, wallMs }: RuleInput, change: Change): Refusal | undefined {
  const { recent = [], unstable: period } = seen.stability ?? {};
  if (period === undefined || !isPlannedStop(change) || removesCause(change, recent)) return undefined;
  const calmMs = wallMs - (period.untilMs - WINDOW_MS);
  const refusal = calmMs < WINDOW_MS * waitShare(target.policy) ? unstable(seen) : undefined;
  return refusal &&
    { ...refusal, evidence: `${refusal.evidence}, so "${changeTitle(namedChange(change))}" waits` };
}

/** Whether the service would be stable without the member that leaves. Each of its exits may have caused one election. */
function removesCause(change: Change, recent: readonly Disturbance[]): boolean {
  if (change.case !== "replace" && change.case !== "remove") return false;
  const crashing = sumsOf(recent).filter(({ kind, count }) => kind === "exit" && count >= TOO_MANY_EXITS);
  const [only, ...others] = crashing;
  if (only === undefined || others.length > 0 || only.node !== change.member.node) return false;
  return totalOf(recent, "election") - only.count < TOO_MANY_ELECTIONS;
}

/** Whether the change interrupts a working voter, and repairs nothing. */
function isPlannedStop(change: Change): boolean {
  if (!disturbs(change) || !("member" in change)) return false;
  if (change.member.role !== "voter" || change.member.health === "unhealthy") return false;
  switch (change.case) {
    case "upgrade":
    case "downgrade":
    case "replace":
      return true;
    case "remove":
      return change.why === undefined;
    case "repairConfig":
      return !change.mayStop && !change.repairs;
    case "task": {
      // Certificate renewals do not wait: the instability may outlast the old certificates, whose expiry would lose the
      // quorum. The quorum rules still apply.
      if (change.task === CERTIFICATES) return false;
      // A leadership transfer may fix the instability, and ending a maintenance restores a voter, so neither waits.
      const { requested, cures } = change;
      return requested === undefined
        ? cures === undefined
        : requested.do === "restart" || requested.do === "stop";
    }
    default:
      return false;
  }
}
