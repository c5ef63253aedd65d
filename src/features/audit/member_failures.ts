/**
 * The rows for the failure of one member or one zone.
 *
 * @module
 */
import { replacementLimit } from "../../classify/way_out/member.ts";
import type { AuditFinding } from "../../model/audit.ts";
import { preflightSubject } from "../../model/drill.ts";
import { durationText } from "../../model/duration.ts";
import { memberOn, memberText, type Observation, voters } from "../../model/observation.ts";
import { problemsIn } from "../../model/readiness.ts";
import type { EmptyStart } from "../../playbook/contract/node_tests.ts";
import { afterFailure, lostHost, stopped, wiped } from "../readiness/failures.ts";
import { recentReplacements } from "../../classify/spares/downtime.ts";
import { lacks, planAfter } from "./prediction.ts";
import {
  type Audited,
  cannotAct,
  forVoters,
  type Gap,
  laterGap,
  needsOperator,
  notReady,
  type Situation,
  unanswered,
  unlessGap,
} from "./situation.ts";

/** The cluster tolerates no failure, by its size or at present. */
export function withoutMargin(seen: Observation): AuditFinding {
  const all = voters(seen), down = all.filter(({ health }) => health === "unhealthy").map(memberText);
  const untested = all.filter(({ health, unproven }) => health === "unknown" || unproven).map(memberText);
  if (down.length === 0 && untested.length > 0 && all.length >= 3) {
    return {
      outcome: "unknown",
      evidence: `the quorum depends on ${untested.join(", ")}, whose health is not proven`,
      fix: `fix what \`quorate status\` reports about ${untested.join(", ")}`,
    };
  }
  const [cause, fix] = down.length > 0
    ? [`${down.join(", ")} ${down.length === 1 ? "is" : "are"} already down`, `repair ${down.join(", ")}`]
    : all.length < 3
    ? [`there ${all.length === 1 ? "is only 1 voter" : "are only 2 voters"}`, "run at least 3 members"]
    : ["members cannot reach each other", "open the peer ports that `quorate hosts` names"];
  return { outcome: "dangerous", trap: "noMargin", evidence: `the quorum is lost: ${cause}`, fix };
}

/** What keeps a running member from coming back. A process hides it, because it keeps its binary and its settings. */
export function startFaults({ tests, outlook }: Audited): readonly AuditFinding[] {
  const trap = { outcome: "dangerous", trap: "cannotStart" } as const, start = tests?.start;
  return [
    ...(outlook.startFaults ?? []).map((evidence) => ({ ...trap, evidence })),
    ...start === undefined || start.result === "ok" ? [] : [
      start.result === "fails"
        ? { ...trap, evidence: `the member could not start again: ${start.evidence}`, fix: start.unblock }
        : { outcome: "unknown", evidence: "the start check gave no answer", fix: start.unblock } as const,
    ],
  ];
}

/** A panic and an uncaught exception end with an exit code, after which `on-abnormal` and `on-abort` restart nothing. */
const RESTARTS = ["always", "on-failure"];

export const processCrash = (s: Situation): readonly AuditFinding[] =>
  forVoters(s, (voter) => {
    const { node, facts, tests } = voter;
    if (tests === undefined) return [unanswered(voter)];
    const { unit, restart, isOutsideUnit } = tests, after = afterFailure(s.checked.seen, [stopped(facts)]);
    const faults = [...after.state === "held" ? [] : [withoutMargin(s.checked.seen)], ...startFaults(voter)];
    if (RESTARTS.includes(restart ?? "")) {
      return [...faults, { outcome: "handled", evidence: `${unit.replace(/@.*\./, "@.")} restarts it` }];
    }
    const gap = cannotAct(s, "restart") ?? lacks(
      planAfter(s, after),
      (c) => c.case === "restart" || (c.case === "repairCrashed" && c.node.name === node.name),
    );
    if (gap !== undefined && restart === undefined) {
      return [...faults, { outcome: "unknown", evidence: "its supervisor may restart it", fix: gap.unblock }];
    }
    const own = isOutsideUnit
      ? "run it in a systemd unit"
      : "set Restart=on-failure in the unit, or run Quorate";
    const otherwise = isOutsideUnit
      ? "it runs outside a unit, and stays down"
      : `it ${restart === "no" ? "stays" : "can stay"} down (Restart=${restart})`;
    return [
      ...faults,
      ...unlessGap(s, s.management ? gap : { unblock: own }, "Quorate restarts it", otherwise),
    ];
  });

/** What the member does at a start on an empty disk. */
export function emptyStartOf(s: Situation, { tests, outlook }: Audited): EmptyStart {
  if (tests?.hasGuard) return { does: "exits", why: "the start guard keeps it from starting empty" };
  return outlook.emptyStart ??
    (s.run.service.dataFiles === undefined
      ? { does: "exits", why: "the service refuses an empty disk" }
      : { does: "unknown", why: "the unit has no start guard" });
}

/** How to keep a member from starting on an empty disk. */
export const guardFix = ({ management, run }: Situation): string =>
  run.target.policy.readOnly !== undefined
    ? "change those settings by hand: Quorate cannot change this set-up"
    : `${management ? "" : "adopt the cluster; "}\`quorate apply\` adds a start guard`;

export const diskLoss = (s: Situation): readonly AuditFinding[] =>
  forVoters(s, (voter): readonly AuditFinding[] => {
    const { node, facts, tests } = voter;
    if (tests === undefined) return [unanswered(voter)];
    const after = afterFailure(s.checked.seen, [wiped(facts)]);
    if (after.state !== "held") return [withoutMargin(s.checked.seen)];
    const { does, why } = emptyStartOf(s, voter), fix = guardFix(s);
    const traps: readonly AuditFinding[] = does === "foundsCluster"
      ? [{ outcome: "dangerous", trap: "secondCluster", evidence: "the member starts a second cluster", fix }]
      : does === "votes"
      ? [{ outcome: "dangerous", trap: "emptyVote", evidence: "the member votes without its data", fix }]
      : does === "unknown"
      ? [{ outcome: "unknown", evidence: "the member may start without its data", fix }]
      : [];
    const inactive = cannotAct(s, "rejoin"), unready = notReady(s, "repair", (name) => name === node.name);
    const gap = inactive ??
      (facts.latch === "none" ? { evidence: "it has no latch yet", unblock: "quorate apply" } : undefined) ??
      lacks(planAfter(s, after), (c) => c.case === "repairWiped" && c.node.name === node.name) ?? unready;
    return [
      ...traps,
      ...gap !== undefined && traps.some(({ trap }) => trap)
        ? []
        : unlessGap(s, gap, "Quorate rejoins the member on an empty disk", "the member stays down"),
      { evidence: why },
      ...laterGap(inactive, unready),
    ];
  });

const SPARES = "spares: [NODE]";

/** The audit starts nothing, so only a drill can show that the service does not start on a spare. */
function failedPreflight({ management, run: { service } }: Situation, spare: string): Gap | undefined {
  const failed = management?.drill?.checks.find(({ subject, result }) =>
    subject === preflightSubject(spare) && result === "failed"
  );
  return failed && {
    evidence: `the last drill failed: ${failed.evidence}`,
    unblock: `correct that on ${spare}; then run \`quorate drill ${service.name}\``,
  };
}

export const hostLoss = (s: Situation): readonly AuditFinding[] =>
  forVoters(s, ({ node }) => {
    const { checked: { seen, memory, wallMs }, run: { target: { spares = [], policy } } } = s;
    const after = afterFailure(seen, [lostHost(node)]);
    if (after.state !== "held") return [withoutMargin(seen)];
    const otherwise = "the quorum holds, but no spare takes over";
    const member = memberOn(seen, node.name);
    const limit = member && replacementLimit({ seen, judge: s.run.service }, member, node);
    if (limit !== undefined) return needsOperator(s, `${otherwise}; ${limit.evidence}`, limit.unblock);
    if (spares.length === 0) return needsOperator(s, otherwise, SPARES);
    // `apply` goes on to the next spare if one fails its preflight.
    const failed = problemsIn(s.readiness).filter((one) =>
      one.neededFor.includes("replace") && (one.replaces ?? node.name) === node.name
    );
    const usable = spares.filter(({ name }) =>
      memberOn(seen, name) || (failed.every((one) => one.node !== name) && !failedPreflight(s, name))
    );
    const plan = planAfter(s, after, { spares: usable });
    const [spare] = plan.changes.flatMap(({ change }) => change.case === "replace" ? change.node.name : []);
    const withoutSpare = (): Gap | undefined =>
      recentReplacements(memory, wallMs).length >= (policy.replaceLimit ?? Infinity)
        ? { evidence: "policy.replaceLimit is reached", unblock: "wait a day, or raise that limit" }
        : spares.every(({ name }) => memberOn(seen, name))
        ? {
          evidence: "all spares are in use",
          unblock: `\`quorate failback ${seen.service}\`, or add a node to spares`,
        }
        : notReady(s, "replace", (name) => !memberOn(seen, name)) ??
          spares.flatMap(({ name }) => memberOn(seen, name) ? [] : failedPreflight(s, name) ?? [])[0] ??
          lacks(plan, () => false);
    const gap = cannotAct(s, "spare") ??
      (spare === undefined
        ? withoutSpare()
        : notReady(s, "replace", (name) => name !== node.name && memberOn(seen, name) !== undefined));
    const handled = `${spare ?? "a spare"} replaces it after ${durationText(policy.replaceAfterMs ?? 0)}`;
    return unlessGap(s, gap, handled, otherwise);
  });

export function zoneLoss(s: Situation): readonly AuditFinding[] {
  const { seen } = s.checked, all = voters(seen);
  const nodes = s.run.target.nodes.filter(({ name }) => memberOn(seen, name)?.role === "voter");
  const zones = [...Map.groupBy(nodes, ({ labels }) => labels["zone"])];
  const fatal = zones.filter(([zone, inside]) =>
    zone !== undefined && afterFailure(seen, inside.map(lostHost)).state !== "held"
  );
  if (fatal.length > 0) {
    const names = fatal.map(([zone]) => zone).join(" or ");
    return [
      ...needsOperator(
        s,
        `the quorum is lost with zone ${names}`,
        seen.quorum.margin < 1 ? withoutMargin(seen).fix : "spread the members over at least 3 zones",
        "quorumLost",
      ),
      { evidence: `an alert needs a management node outside zone ${names}` },
    ];
  }
  const unlabelled = all.filter((m) =>
    nodes.find(({ name }) => name === m.node)?.labels["zone"] === undefined
  );
  if (unlabelled.length === 0) {
    return [{ outcome: "handled", evidence: "the quorum survives the loss of any one zone" }];
  }
  return [{
    outcome: "unknown",
    evidence: `${
      unlabelled.length === all.length ? "the nodes have" : `${unlabelled.map(memberText).join(", ")}:`
    } no zone label`,
    fix: "labels: { zone: NAME } on each node",
  }];
}
