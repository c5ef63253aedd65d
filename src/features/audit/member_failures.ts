/**
 * The rows for the failure of one member or one zone.
 *
 * @module
 */
import type { Problem } from "../../model/problems/problem.ts";
import type { AuditFinding } from "../../model/problems/audit.ts";
import { preflightSubject } from "../../model/policy/drill.ts";
import { durationText } from "../../model/text/duration.ts";
import { leaderLimitOf, leaderLimitText, toGainLeader } from "../../model/quorum/eligible_leaders.ts";
import { memberOn, memberText, type Observation, voters } from "../../model/facts/observation.ts";
import { problemsIn } from "../../model/problems/readiness.ts";
import type { EmptyStart } from "../../playbook/contract/node_tests.ts";
import { afterFailure, lostHost, stopped, wiped } from "../readiness/failures.ts";
import { recentReplacements } from "../../classify/spares/downtime.ts";
import { lacks, limitOf, planAfter } from "./prediction.ts";
import {
  adviceOf,
  type Audited,
  type AuditInput,
  cannotAct,
  forVoters,
  laterGap,
  needsOperator,
  notReady,
  unanswered,
  unlessGap,
  UNMANAGED,
} from "./situation.ts";

/**
 * The finding that the cluster tolerates no failure. It states only that consequence. If a present fault is the cause,
 * the assessment names the fault and its repair.
 */
export function withoutMargin(seen: Observation): AuditFinding {
  const all = voters(seen);
  const trap = { outcome: "dangerous", trap: "noMargin" } as const;
  if (all.length < 3) {
    const size = all.length === 1 ? "there is only 1 voter" : "there are only 2 voters";
    return { ...trap, evidence: `the quorum is lost: ${size}`, unblock: "run at least 3 members" };
  }
  const limit = leaderLimitOf(seen.members);
  if (limit !== undefined && seen.quorum.leaders === 1) {
    const evidence = `the quorum would be lost with the leader, because ${leaderLimitText(limit)}`;
    return { ...trap, evidence, unblock: toGainLeader(limit) };
  }
  if (all.some(({ health }) => health === "unhealthy")) {
    return { ...trap, evidence: "the quorum would be lost" };
  }
  if (all.some(({ health, unproven }) => health === "unknown" || unproven)) {
    return { outcome: "unknown", evidence: "the quorum would depend on a member whose health is not proven" };
  }
  return { ...trap, evidence: "the quorum would be lost, because members cannot reach each other" };
}

/** Why a running member could not start again. It works for now, because its process keeps the old binary and settings. */
export function startFaults({ tests, outlook }: Audited): readonly AuditFinding[] {
  const trap = { outcome: "dangerous", trap: "cannotStart" } as const;
  const start = tests?.start;
  return [
    ...(outlook.startFaults ?? []).map((evidence) => ({ ...trap, evidence })),
    ...start === undefined || start.result === "ok" ? [] : [
      start.result === "fails"
        ? { ...trap, evidence: `the member could not start again: ${start.evidence}`, unblock: start.unblock }
        : { outcome: "unknown", evidence: "the start check gave no answer", unblock: start.unblock } as const,
    ],
  ];
}

/**
 * The values of `Restart=` that restart a crashed member. A panic or an uncaught exception ends with an exit code,
 * which `on-abnormal` and `on-abort` ignore.
 */
const RESTARTS = ["always", "on-failure"];

export const processCrash = (situation: AuditInput): readonly AuditFinding[] =>
  forVoters(situation, (voter) => {
    const { node, facts, tests } = voter;
    if (tests === undefined) return [unanswered(voter)];
    const { unit, restart, isOutsideUnit } = tests;
    const after = afterFailure(situation.checked.seen, [stopped(facts)]);
    const faults = [
      ...after.state === "held" ? [] : [withoutMargin(situation.checked.seen)],
      ...startFaults(voter),
    ];
    if (RESTARTS.includes(restart ?? "")) {
      return [...faults, { outcome: "handled", evidence: `${unit.replace(/@.*\./, "@.")} restarts it` }];
    }
    const gap = cannotAct(situation, "restart") ?? lacks(
      planAfter(situation, after),
      (change) =>
        change.case === "restart" || (change.case === "repairCrashed" && change.node.name === node.name),
    );
    if (gap !== undefined && restart === undefined) {
      return [...faults, { outcome: "unknown", evidence: "its supervisor may restart it", ...adviceOf(gap) }];
    }
    const adviceWithoutQuorate = isOutsideUnit
      ? "run it in a systemd unit"
      : "set Restart=on-failure in the unit, or run Quorate";
    const otherwise = isOutsideUnit
      ? "it runs outside a unit, and stays down"
      : `it ${restart === "no" ? "stays" : "can stay"} down (Restart=${restart})`;
    return [
      ...faults,
      ...unlessGap(
        situation,
        situation.management ? gap : { ...UNMANAGED, unblock: adviceWithoutQuorate },
        "Quorate restarts it",
        otherwise,
      ),
    ];
  });

/** What the member does at a start on an empty disk. */
export function emptyStartOf(situation: AuditInput, { tests, outlook }: Audited): EmptyStart {
  if (tests?.hasGuard) return { does: "exits", why: "the start guard keeps it from starting empty" };
  return outlook.emptyStart ??
    (situation.run.service.dataFiles === undefined
      ? { does: "exits", why: "the service refuses an empty disk" }
      : { does: "unknown", why: "the unit has no start guard" });
}

/** How to keep a member from starting on an empty disk. */
export const guardFix = ({ management, run }: AuditInput): string =>
  run.target.policy.readOnly !== undefined
    ? "change those settings by hand: Quorate cannot change this set-up"
    : `${management ? "" : "adopt the cluster; "}\`quorate apply\` adds a start guard`;

function emptyStartFindings(does: EmptyStart["does"], unblock: string): readonly AuditFinding[] {
  switch (does) {
    case "foundsCluster":
      return [{
        outcome: "dangerous",
        trap: "secondCluster",
        evidence: "the member starts a second cluster",
        unblock,
      }];
    case "votes":
      return [{
        outcome: "dangerous",
        trap: "emptyVote",
        evidence: "the member votes without its data",
        unblock,
      }];
    case "unknown":
      return [{ outcome: "unknown", evidence: "the member may start without its data", unblock }];
    default:
      return [];
  }
}

export const diskLoss = (situation: AuditInput): readonly AuditFinding[] =>
  forVoters(situation, (voter): readonly AuditFinding[] => {
    const { node, facts, tests } = voter;
    if (tests === undefined) return [unanswered(voter)];
    const after = afterFailure(situation.checked.seen, [wiped(facts)]);
    if (after.state !== "held") return [withoutMargin(situation.checked.seen)];
    const { does, why } = emptyStartOf(situation, voter);
    const traps = emptyStartFindings(does, guardFix(situation));
    const inactive = cannotAct(situation, "rejoin");
    const unready = notReady(situation, "repair", (name) => name === node.name);
    const gap = inactive ??
      (facts.latch === "none"
        ? { evidence: "Quorate has not recorded its identity yet", unblock: "quorate apply" }
        : undefined) ??
      lacks(
        planAfter(situation, after),
        (change) => change.case === "repairWiped" && change.node.name === node.name,
      ) ??
      unready;
    return [
      ...traps,
      ...gap !== undefined && traps.some(({ trap }) => trap)
        ? []
        : unlessGap(situation, gap, "Quorate rejoins the member on an empty disk", "the member stays down"),
      { evidence: why },
      ...laterGap(inactive, unready),
    ];
  });

const SPARES = "spares: [NODE]";

/**
 * The failed preflight of this spare in the last drill. The audit starts nothing, so only a drill can show that the
 * service does not start on a spare.
 */
function failedPreflight({ management, run: { service } }: AuditInput, spare: string): Problem | undefined {
  const failed = management?.drill?.checks.find(({ subject, result }) =>
    subject === preflightSubject(spare) && result === "failed"
  );
  return failed && {
    evidence: `the last drill failed: ${failed.evidence}`,
    unblock: `correct that on ${spare}; then run \`quorate drill ${service.name}\``,
  };
}

export const hostLoss = (situation: AuditInput): readonly AuditFinding[] =>
  forVoters(situation, ({ node }) => {
    const { checked: { seen }, run: { target: { spares = [], policy } } } = situation;
    const after = afterFailure(seen, [lostHost(node)]);
    if (after.state !== "held") return [withoutMargin(seen)];
    const otherwise = "the quorum holds, but no spare takes over";
    const member = memberOn(seen, node.name);
    const limit = member && limitOf(situation, { case: "replace", member, node, oldNode: node, dead: true });
    if (limit !== undefined) {
      return needsOperator(situation, `${otherwise}; ${limit.evidence}`, limit.unblock);
    }
    if (spares.length === 0) return needsOperator(situation, otherwise, SPARES);
    // `apply` goes on to the next spare if one fails its preflight.
    const failed = problemsIn(situation.readiness).filter((problem) =>
      problem.neededFor.includes("replace") && (problem.replaces ?? node.name) === node.name
    );
    const usable = spares.filter(({ name }) =>
      memberOn(seen, name) ||
      (failed.every((problem) => problem.node !== name) && !failedPreflight(situation, name))
    );
    const plan = planAfter(situation, after, { spares: usable });
    const [spare] = plan.changes.flatMap(({ change }) => change.case === "replace" ? change.node.name : []);
    const gap = cannotAct(situation, "spare") ??
      (spare === undefined
        ? whyNoSpare(situation) ?? lacks(plan, () => false)
        : notReady(situation, "replace", (name) => name !== node.name && memberOn(seen, name) !== undefined));
    const handled = `${spare ?? "a spare"} replaces it after ${durationText(policy.replaceAfterMs ?? 0)}`;
    return unlessGap(situation, gap, handled, otherwise);
  });

function whyNoSpare(situation: AuditInput): Problem | undefined {
  const { seen, memory, wallMs } = situation.checked;
  const { spares = [], policy: { replaceLimit = Infinity } } = situation.run.target;
  if (recentReplacements(memory, wallMs).length >= replaceLimit) {
    return { evidence: "policy.replaceLimit is reached", unblock: "wait a day, or raise that limit" };
  }
  const isFree = (node: string): boolean => memberOn(seen, node) === undefined;
  const freeSpares = spares.map(({ name }) => name).filter(isFree);
  if (freeSpares.length === 0) {
    return {
      evidence: "all spares are in use",
      unblock: `\`quorate failback ${seen.service}\`, or add a node to spares`,
    };
  }
  const [drillFailure] = freeSpares.flatMap((spare) => failedPreflight(situation, spare) ?? []);
  return notReady(situation, "replace", isFree) ?? drillFailure;
}

export function zoneLoss(situation: AuditInput): readonly AuditFinding[] {
  const { seen } = situation.checked;
  const all = voters(seen);
  const nodes = situation.run.target.nodes.filter(({ name }) => memberOn(seen, name)?.role === "voter");
  const zones = [...Map.groupBy(nodes, ({ labels }) => labels["zone"])];
  const fatal = zones.filter(([zone, inside]) =>
    zone !== undefined && afterFailure(seen, inside.map(lostHost)).state !== "held"
  );
  if (fatal.length > 0) {
    const names = fatal.map(([zone]) => zone).join(" or ");
    return [
      ...needsOperator(
        situation,
        `the quorum is lost with zone ${names}`,
        seen.quorum.margin < 1 ? withoutMargin(seen).unblock : "spread the members over at least 3 zones",
        "quorumLost",
      ),
      { evidence: `an alert needs a management node outside zone ${names}` },
    ];
  }
  const unlabelled = all.filter((voter) =>
    nodes.find(({ name }) => name === voter.node)?.labels["zone"] === undefined
  );
  if (unlabelled.length === 0) {
    return [{ outcome: "handled", evidence: "the quorum survives the loss of any one zone" }];
  }
  return [{
    outcome: "unknown",
    evidence: `${
      unlabelled.length === all.length ? "the nodes have" : `${unlabelled.map(memberText).join(", ")}:`
    } no zone label`,
    unblock: "labels: { zone: NAME } on each node",
  }];
}
