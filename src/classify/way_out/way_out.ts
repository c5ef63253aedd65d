/**
 * Computes the way out of a state. The rules only object; this tries the rungs in order against all of them, so that no advice
 * names a command that Quorate would then refuse.
 *
 * @module
 */
import { causesIn } from "../../model/causes.ts";
import { type Case, changeTitle, namedChange, type Verdict } from "../../model/change.ts";
import type { NodeFacts } from "../../model/node.ts";
import type { ReasonKind } from "../../model/reason.ts";
import { needsPerson, preconditionsOf, type Refusal } from "../../model/refusal.ts";
import { quorate, type Remedy } from "../../model/remedy.ts";
import { type ClosedWay, type Rung, rungs, type Way, type WayOut } from "../../model/way.ts";
import { toRenew } from "../../rules/reports/certificate_expiry.ts";
import { stopText, unqueriedIn } from "../../rules/recovery/s19_unqueried.ts";
import { isFrozen } from "../../rules/s24_unknown_quorum.ts";
import type { Input } from "../input.ts";
import { memberWays } from "./member.ts";
import {
  awaitedCopy,
  type Copies,
  isRecoveryNeedless,
  recoveries,
  restores,
  suspectedCopy,
} from "./new_cluster.ts";
import { claimData, isAboutOwnData } from "./own_data.ts";
import { afterFormerAddresses, afterOwnErrors, fixOwnErrors, startedBy } from "./own_errors.ts";
import { startAgain } from "./start.ts";
import { FORMER_CLUSTER, startByHand } from "./start_by_hand.ts";
import { lossInSameCluster, OTHER_HISTORIES, UNKNOWN_LOSS } from "./loss.ts";

/** The ways out of the state for which `classify(i)` has given `verdict`, the recommended one first. Pure. */
export function wayOut(i: Input, verdict: Verdict, copies: Copies = {}): WayOut {
  const tried = attempts(i, verdict, copies);
  const ways = tried.filter((one) => "text" in one), closed = tried.filter((one) => "objections" in one);
  const unique = [
    ...new Map(
      ways.map((way) => [way.text, {
        ...way,
        instruction: way.text,
        command: way.remedies.find((one) => one.do === "quorate")?.args,
      }]),
    ).values(),
  ];
  return { ways: unique.toSorted((a, b) => rungs.indexOf(a.rung) - rungs.indexOf(b.rung)), closed };
}

function attempts(i: Input, verdict: Verdict, copies: Copies): readonly (Way | ClosedWay)[] {
  switch (verdict.kind) {
    case "steady":
      return [];
    case "change": {
      const { service } = i.target, { change } = verdict;
      const apply: Way = {
        rung: RUNG_OF[change.case] ?? "correct",
        loses: lossInSameCluster(i),
        preconditions: [],
        remedies: [quorate("apply", service)],
        text: `run \`quorate apply ${service}\` to ${changeTitle(namedChange(change))}`,
      };
      // The survey has shown that these members cannot start, and that `recover` can rebuild their data.
      if (
        change.case === "restart" && change.nodes.every(({ name }) => copies.surveyed?.[name]?.replayable)
      ) {
        const recovered = newClusters(i, copies, true);
        if (recovered.some((way) => "text" in way)) return recovered;
      }
      const returned = change.case === "restart"
        ? afterFormerAddresses(i.seen, startedBy(change), apply)
        : undefined;
      return returned === undefined
        ? [afterOwnErrors(i.seen, startedBy(change), apply)]
        : [returned, ...newClusters(i, copies, true)];
    }
    case "wait":
      return [
        {
          rung: "wait",
          loses: lossInSameCluster(i),
          preconditions: [],
          remedies: [],
          text: `wait: ${verdict.why}`,
        },
        ...verdict.refusals.flatMap((r) => past(i, r, copies)),
      ];
    case "refused": {
      const urgent = verdict.refusals.filter(needsPerson);
      return (urgent.length > 0 ? urgent : verdict.refusals).flatMap((r) => past(i, r, copies));
    }
    case "quorumLost":
      return past(i, verdict.refusal, copies);
  }
}

const RUNG_OF: Readonly<Partial<Record<Case, Rung>>> = {
  bootstrap: "start",
  restart: "start",
  repairCrashed: "start",
  rebuild: "rebuild",
  repairWiped: "rebuild",
  add: "replace",
  remove: "replace",
  replace: "replace",
};

/** The rungs that lead past one refusal. */
function past(i: Input, r: Refusal, copies: Copies): readonly (Way | ClosedWay)[] {
  const { reason } = r;
  if (i.seen.state === "held") return [own(r), ...memberWays(i, r)];
  if (reason?.kind === "quorumUnknown") return [toSee(i, r, reason.nodes)];
  if (isAboutOwnData(i, r)) {
    const claim = claimData(i);
    return [own(r), ...claim ? [claim] : newClusters(i, copies)];
  }
  const byHand = startByHand(i, r);
  if (byHand !== undefined) return [byHand, ...restores(i, copies).filter((one) => "text" in one)];
  if (reason?.kind !== "quorumLost") return [own(r)];
  // A plugin that knows why the quorum is lost has said what helps.
  const start = r.rule === "S19" ? startAgain(i, reason) : own(r);
  // Members with expired certificates may still serve their clients.
  const renewal = toRenew(i.seen, reason.voters - reason.missing.length - reason.needed, reason.missing);
  if (renewal !== undefined) {
    return [{ rung: "correct", loses: lossInSameCluster(i), remedies: [], ...renewal }];
  }
  // A new cluster would have the same fault.
  if (start && causesIn(i.seen) !== undefined && isRecoveryNeedless(afterStops(i), copies)) return [start];
  return [...start ? [start] : [], ...newClusters(i, copies, start !== undefined)];
}

/** While the quorum is unknown, the only way is to let Quorate see these nodes. */
function toSee({ seen }: Input, refusal: Refusal, nodes: readonly string[]): Way {
  const renewal = toRenew(seen, Math.floor((nodes.length - 1) / 2));
  if (renewal !== undefined) return { ...own(refusal), ...renewal };
  const causes = causesIn(seen), errors = causes === undefined ? fixOwnErrors(seen, nodes) : {};
  return { ...own(refusal), ...errors, loses: causes?.loses ?? UNKNOWN_LOSS, restoresView: true };
}

/** The state once the operator has stopped the members that Quorate cannot query. */
function afterStops(i: Input): Input {
  const stopped = unqueriedIn(i.seen).filter(({ process }) => process === "yes").map((facts): NodeFacts => ({
    ...facts,
    process: "no",
    view: undefined,
    unit: { ...facts.unit, active: "inactive", enabled: "disabled" },
  }));
  const nodes = { ...i.seen.nodes, ...Object.fromEntries(stopped.map((facts) => [facts.node, facts])) };
  return { ...i, seen: { ...i.seen, nodes } };
}

/** The ways that replace the cluster. `mayStart`: there is a way on which the members start again. */
function newClusters(i: Input, copies: Copies, mayStart = false): readonly (Way | ClosedWay)[] {
  const running = unqueriedIn(i.seen).filter(({ process }) => process === "yes");
  if (i.seen.state !== "lost" || (mayStart && running.some(isFrozen))) return [];
  const stops = running.map(({ node }) => ({ kind: "serviceStopped", node } as const));
  return recoverOrRestore(afterStops(i), copies, mayStart).map((way) =>
    "objections" in way || stops.length === 0 ? way : {
      ...way,
      preconditions: [...stops, ...way.preconditions],
      text: `${stopText(running)}. Then ${way.text}`,
    }
  );
}

function recoverOrRestore(i: Input, copies: Copies, mayStart: boolean): readonly (Way | ClosedWay)[] {
  const recovered = recoveries(i, copies);
  const objections = recovered.flatMap((one) => "objections" in one ? one.objections : []);
  if (mayStart && objections.some(({ reason }) => reason?.kind === "enoughData")) return recovered;
  // The rules allow a restore as a rollback. But it is no way out while a disk can still be used, which loses less.
  const isFinal = (r: Refusal): boolean =>
    r.reason?.kind === "noData" || r.reason?.kind === "newerDatabase" ||
    preconditionsOf(r).some(({ kind }) => kind === "changedByHand");
  const isOnlyHindered = objections.length > 0 && !objections.some(isFinal) &&
    recovered.every((one) => "objections" in one);
  const tried = isOnlyHindered ? recovered : [...recovered, ...restores(i, copies)];
  return [...awaitedCopy(i, copies), ...suspectedCopy(i, copies), ...tried, ...lacking(tried)];
}

/** If none of these rungs is permitted, the first one that has data to start from names all that it lacks. */
function lacking(tried: readonly (Way | ClosedWay)[]): readonly Way[] {
  const closed = tried.filter((one) => "objections" in one);
  const hasData = ({ objections }: ClosedWay) => objections.every(({ reason }) => reason?.kind !== "noData");
  const { rung, objections } = closed.find(hasData) ?? closed[0] ?? {};
  if (rung === undefined || objections === undefined || closed.length < tried.length) return [];
  // `again` is about a command that nobody has run.
  const remedies = objections.flatMap((r) => r.remedies ?? []).filter((remedy) => remedy.do !== "again");
  return [{
    rung,
    loses: lossOf([...remedies, quorate(rung)]) ?? UNKNOWN_LOSS,
    preconditions: objections.flatMap(preconditionsOf),
    remedies,
    text: `\`quorate ${rung}\` is refused so far, because ${
      objections.map((r) => `${r.evidence}: ${r.unblock}`).join("; and ")
    }`,
  }];
}

/** By command: what it may lose if no more is known about its source. */
const LOSSES: ReadonlyMap<string | undefined, string> = new Map([
  ["recover", "any write that the chosen disk lacks"],
  ["restore", "any write that the restored file lacks"],
  ["forget", "all data of the forgotten cluster"],
]);

const lossOf = (remedies: readonly Remedy[]): string | undefined =>
  remedies.flatMap((remedy) => remedy.do === "quorate" ? LOSSES.get(remedy.args[0]) ?? [] : [])[0];

const MOVED_DATA = "the writes in any data that you move aside";

/** By reason: what the advice of its refusal may lose. */
const REASON_LOSSES: Readonly<Partial<Record<ReasonKind, string>>> = {
  holdsData: MOVED_DATA,
  runs: MOVED_DATA,
  vanished: FORMER_CLUSTER,
  diverged: OTHER_HISTORIES,
  twoClusters: OTHER_HISTORIES,
  twoLeaders: OTHER_HISTORIES,
};

/** What the refusal itself asks for. */
const own = (r: Refusal): Way => ({
  rung: needsPerson(r) ? "correct" : "wait",
  loses: lossOf(r.remedies ?? []) ?? (r.reason && REASON_LOSSES[r.reason.kind]) ?? UNKNOWN_LOSS,
  preconditions: preconditionsOf(r),
  remedies: r.remedies ?? [],
  text: r.unblock,
});
