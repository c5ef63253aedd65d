/** Applies Quorate's real decisions to a small model cluster until they end, as the engine would. */
import { classify } from "../../src/classify/classify.ts";
import { type Change, subjectOf, type Verdict } from "../../src/model/runs/change.ts";
import { memberById, type Memory, type Observation, type Target } from "../../src/model/facts/observation.ts";
import { keyOf, type Refusal } from "../../src/model/problems/refusal.ts";
import type { Request } from "../../src/model/runs/request.ts";
import { failedOnce, remember } from "../../src/engine/memory/stored_memory.ts";
import { cannotStart } from "../../src/engine/steps/failed_preflight.ts";
import { evaluate } from "../../src/playbook/dsl/evaluate.ts";
import { resolveWhere } from "../../src/playbook/dsl/late_values.ts";
import { refusalOf } from "../../src/playbook/dsl/refused.ts";
import { preflightNodeOf } from "../../src/playbook/dsl/effect.ts";
import type { Step } from "../../src/playbook/dsl/step.ts";
import { forbidsEffect, forbidsWithoutQuorum } from "../../src/rules/steps/effects.ts";
import { badOrder } from "../../src/rules/steps/order.ts";
import { input } from "../unit/core_samples.ts";
import { Retries } from "./retries.ts";
import type { Outcome, SmallWorld } from "./small_world.ts";
import type { Recorded } from "./spot.ts";
import { excluding, type Exclusions, unfitNodeIn } from "../../src/model/runs/exclusions.ts";

/** The maximum number of changes in a run, and of runs in a case. */
const MOST_CHANGES = 24;
const MOST_RUNS = 48;
const SAME_CHANGE_LIMIT = 3;
/** The time between two runs. It is longer than any backoff, and than the join timeout. */
const BETWEEN_MS = 10_000_000;
/** The run after a failure comes within any backoff, so that it shows what Quorate does and reports meanwhile. */
const SOON_MS = 1_000;

export interface End {
  readonly story: readonly string[];
  readonly verdict: Verdict;
  readonly seen: Observation;
  /** The invariant that was violated, if any. */
  readonly wrong: string | undefined;
  /**
   * The manager's memory after the last run. A change that was tried and failed does not count as a refusal
   * of a safe action.
   */
  readonly memory: Memory;
}

type Ended = Outcome | { readonly kind: "refused"; readonly refusal: Refusal };

/**
 * Runs until nothing is left to do, or the same refusal comes twice. A failing change is retried between the
 * two refusals.
 */
export function follow(world: SmallWorld, asked?: Request<"rebuild">): End {
  let request = asked;
  world.requested = asked?.node;
  const { target } = world;
  const story: string[] = [];
  let memory: Memory = { attempts: {} };
  let before = "";
  let end: End | undefined;
  const retries = new Retries(target.policy.repairTries);
  let wallMs = 0;
  for (let run = 0; run < MOST_RUNS; run++) {
    wallMs += end?.verdict.kind === "change" ? SOON_MS : BETWEEN_MS;
    let removed = 0;
    const completed = new Map<string, number>();
    let exclusions: Exclusions = {};
    let seen = world.look();
    const votersAtStart = seen.members.filter((m) => m.role === "voter").length;
    let verdict: Verdict = { kind: "steady" };
    for (let changes = 0;; changes++) {
      if (seen.conflicts.length === 0) memory = remember(memory, seen, wallMs);
      verdict = classify(input(target, seen, {
        memory,
        wallMs,
        request,
        judge: world.judge,
        exclusions,
        removals: { done: removed, votersAtStart },
      }));
      if (verdict.kind !== "change") break;
      const { change } = verdict;
      story.push(change.case);
      const margin = world.lowestMargin = world.margin;
      const ended = carryOut(world, target, seen, change, story);
      if (ended.kind === "wrong") return { story, seen, verdict, memory, wrong: ended.what };
      if (ended.kind === "done" && change.case !== "rebuild") request = undefined;
      if (ended.kind === "done" && change.case === "remove" && change.member.role === "voter") removed++;
      if (changes === MOST_CHANGES) {
        return { story, seen, verdict, memory, wrong: "it never comes to an end" };
      }
      const key = `${change.case} ${subjectOf(change)}`;
      completed.set(key, (completed.get(key) ?? 0) + 1);
      // A change that keeps completing but is still due counts as failed.
      const again = ended.kind === "done" && (completed.get(key) ?? 0) >= SAME_CHANGE_LIMIT;
      if (ended.kind === "failed" || again) {
        memory = failedOnce(memory, change, wallMs);
        story.push(`  it fails: ${ended.kind === "failed" ? ended.why : "it is due again"}`);
        const wrong = retries.failed(change, wallMs, margin - world.lowestMargin);
        if (wrong !== undefined) return { story, seen, verdict, memory, wrong };
      }
      if (ended.kind === "refused" && unfitNodeIn(ended.refusal) !== undefined) {
        exclusions = excluding(exclusions, change, ended.refusal, unfitNodeIn(ended.refusal));
        seen = world.look();
        continue;
      }
      if (ended.kind === "refused") verdict = { kind: "refused", refusals: [ended.refusal] };
      if (ended.kind !== "done" || again) break;
      seen = world.look();
    }
    end = { story, seen, verdict, memory, wrong: undefined };
    if (verdict.kind === "steady") return end;
    if (verdict.kind === "change") continue;
    retries.report(refusalsOf(verdict));
    const said = `${verdict.kind} ${refusalsOf(verdict).map(withoutTries).join()}`;
    if (said === before) return end;
    before = said;
    story.push(`-- the run ends: ${verdict.kind} ${reasonsOf(verdict).join()}`);
  }
  if (end === undefined) throw new TypeError("Cannot follow nothing");
  return { ...end, wrong: "it never comes to rest" };
}

export function refusalsOf(verdict: Verdict): readonly Refusal[] {
  if (verdict.kind === "refused" || verdict.kind === "wait") return verdict.refusals;
  return verdict.kind === "quorumLost" ? [verdict.refusal] : [];
}

const withoutTries = (refusal: Refusal): string =>
  refusal.reason?.kind === "triedInVain" ? refusal.reason.change : keyOf(refusal);

/** Formats the refusals of a verdict for the failure report. */
export const reasonsOf = (verdict: Verdict): readonly string[] =>
  refusalsOf(verdict).map((r) => `${r.rule} ${r.evidence}`);

function carryOut(
  world: SmallWorld,
  target: Target,
  first: Observation,
  change: Change,
  story: string[],
): Ended {
  const steps = world.service.steps(change, {
    seen: first,
    desired: target.desired,
    backup: false,
    joinTimeoutMs: 1_000,
  });
  const bad = badOrder(steps, false);
  if (bad !== undefined) return { kind: "refused", refusal: bad };
  const tried: Step[] = [];
  const latest = { seen: first };
  for (const step of steps) {
    tried.push(step);
    const gone = change.case === "replace" && change.dead && step.effect.does === "removes";
    if (gone && world.record.some((m) => m.id === change.member.id && world.up(m))) {
      return { kind: "wrong", what: `${change.member.node} is well, and is replaced as dead` };
    }
    const seat = gone || (change.case === "repairWiped" && step.effect.does === "removes");
    if (seat && !world.spot(change.node.name).starts) {
      return {
        kind: "wrong",
        what: `a member gives its seat up for ${change.node.name}, which cannot start`,
      };
    }
    const ended = one(world, step, story, latest);
    if (ended.kind === "failed") undo(world, tried, story);
    if (ended.kind !== "done") return ended;
  }
  return { kind: "done" };
}

/** Only an effect changes the world, so `latest` is observed again only after one. */
function one(world: SmallWorld, step: Step, story: string[], latest: { seen: Observation }): Ended {
  const { seen } = latest;
  const { action } = step;
  switch (action.do) {
    case "refuse":
      return { kind: "refused", refusal: refusalOf(action) };
    case "must":
      return evaluate(action.hold, seen) === "yes" ? { kind: "done" } : unknown(step.id);
    case "wait":
      return evaluate(action.until, seen) === "yes" ? { kind: "done" } : { kind: "failed", why: step.id };
  }
  const probe = step.unless ?? step.onlyIf;
  if (probe !== undefined) {
    const said = evaluate(probe, seen);
    if (said === "unknown") return unknown(step.id);
    if ((step.unless === undefined) !== (said === "yes")) return { kind: "done" };
  }
  const stop = seen.conflicts[0] ?? forbidsWithoutQuorum(seen, step.effect) ??
    forbidsEffect(seen, step.effect);
  if (stop !== undefined) return { kind: "refused", refusal: stop };
  const on = resolveWhere(step.on, seen);
  if (on === undefined) return unknown(step.id);
  if (on !== "management" && !world.spot(on).reached) {
    return { kind: "failed", why: `${on} cannot be reached` };
  }
  const trying = preflightNodeOf(step.effect);
  if (trying !== undefined && !world.spot(trying).starts) {
    return {
      kind: "refused",
      refusal: cannotStart(trying, `etcd does not start on ${trying}`, "correct that"),
    };
  }
  const texts = action.do === "run" ? world.texts(action.command, seen) : new Map<string, string>();
  if (texts === undefined) return unknown(step.id);
  story.push(`  ${step.id}`);
  const outcome = world.apply(step.effect, texts);
  if (outcome.kind !== "done") return outcome;
  latest.seen = world.look();
  if (step.verify !== undefined && evaluate(step.verify, latest.seen) !== "yes") {
    return { kind: "failed", why: step.id };
  }
  return { kind: "done" };
}

function undo(world: SmallWorld, tried: readonly Step[], story: string[]): void {
  for (const step of [...tried].reverse()) {
    if (step.undo === undefined || evaluate(step.undo.if, world.look()) !== "yes") continue;
    story.push(`  undo ${step.id}`);
    const node = "node" in step.effect ? step.effect.node : "";
    world.record = world.record.filter((m) => m.node !== node || m.voter);
  }
}

const unknown = (step: string): Ended => ({
  kind: "refused",
  refusal: {
    rule: "S24",
    evidence: `step ${step} depends on what is not known`,
    unblock: "see to it",
    reason: { kind: "stepUnknown", step },
  },
});

/**
 * Returns an action that Quorate could have taken without any risk, judging only by the facts that it can
 * know.
 */
export function safeAction(world: SmallWorld, { seen, memory }: End): string | undefined {
  const { target } = world;
  // S1: if no latch identifies the cluster, and it runs on at most half of the desired nodes, it may be
  // someone else's cluster.
  const latched = world.record.some((member) => {
    const s = world.spot(member.node);
    return s.reached && s.marks && s.latch === member.id;
  });
  const kept = target.desired.filter((n) => world.voters.some((m) => m.node === n.name)).length;
  if (world.record.length > 0 && !latched && 2 * kept <= target.desired.length) return undefined;
  const tried = (key: string) => (memory.attempts[key]?.count ?? 0) > 0;
  const spot = (node: string) => world.spot(node);
  const known = (node: string) => {
    const s = spot(node);
    return s.reached && s.readable && s.mounted && s.scanned && s.marks && !s.held && !s.lacks && s.starts;
  };
  const wanted = (node: string) => target.desired.some((n) => n.name === node);
  const down = world.record.filter((member) =>
    known(member.node) && !spot(member.node).process && spot(member.node).data === member.id &&
    !spot(member.node).blank &&
    !spot(member.node).damaged
  );
  if (seen.state !== "held") {
    if (world.record.length === 0) {
      const empty = target.nodes.every((node) => {
        const s = spot(node.name);
        return known(node.name) && s.latch === undefined && !s.started &&
          (s.data === undefined || s.pristine);
      });
      return empty && !target.nodes.some((n) => tried(`bootstrap:${n.name}`)) ? "bootstrap" : undefined;
    }
    const able = world.voters.filter((m) => world.up(m) && spot(m.node).reached || down.includes(m));
    return able.length > world.voters.length / 2 && down.length > 0 && latched &&
        able.some((m) => wanted(m.node)) && !world.held
      ? `start ${down.map((m) => m.node).join(", ")}`
      : undefined;
  }
  for (const m of down) {
    if (m.voter && m.named && wanted(m.node) && !tried(`repairCrashed:${m.node}`)) return `start ${m.node}`;
  }
  const well = (member: Recorded) => memberById(seen, member.id)?.health === "healthy";
  const without = (gone: Recorded) => world.record.filter((m) => m !== gone);
  const ill = world.voters.filter((m) => !well(m));
  const margin = (gone: string) => {
    const left = world.voters.filter((m) => m.id !== gone);
    return left.filter(well).length - (Math.floor(left.length / 2) + 1);
  };
  // S12: a member is not removed until its replacement node can start.
  const keepsSeats = target.desired.some(({ name }) =>
    !spot(name).starts && world.record.every((m) => m.node !== name)
  );
  for (const m of world.record) {
    const dead = memberById(seen, m.id)?.health === "unhealthy";
    if (
      !wanted(m.node) && !keepsSeats && m.voter && m.named && dead && ill.every((x) => x === m) &&
      margin(m.id) >= 0 &&
      world.canLeave(m)
    ) {
      return `remove ${m.node}`;
    }
    // S15: damaged data stays unless the other members are a majority. The vote of a former member does not count for that.
    const isExpendable = spot(m.node).damaged && world.voters.length >= 3;
    const wiped = known(m.node) &&
      (spot(m.node).data === undefined || spot(m.node).blank || isExpendable) &&
      spot(m.node).latch === m.id;
    if (
      wanted(m.node) && m.voter && m.named && wiped && ill.every((x) => x === m) && margin(m.id) >= 0 &&
      world.voters.length === world.record.length && !tried(`repairWiped:${m.node}`)
    ) {
      return `repair ${m.node}`;
    }
    // If only learners answer, Quorate knows that a quorum exists but not which voters form it. So a healthy
    // voter is required.
    if (!m.voter && !wanted(m.node) && world.voters.some(well) && world.canLeave(m)) return `evict ${m.node}`;
    const promoted = without(m).concat({ ...m, voter: true });
    if (
      !m.voter && wanted(m.node) && known(m.node) && well(m) && m.inSync && ill.length === 0 &&
      world.canRoll(promoted)
    ) {
      return `promote ${m.node}`;
    }
  }
  const calm = world.record.every((m) => m.voter && well(m) && spot(m.node).reached);
  const fit = target.desired.find(({ name }) =>
    !world.record.some((m) => m.node === name) && known(name) && spot(name).data === undefined &&
    !spot(name).process && spot(name).latch === undefined && !tried(`add:${name}`)
  );
  if (calm && world.late.length > 0 && world.canRoll(world.record)) {
    return `bring the list to ${world.late.map((m) => m.node).join(", ")}`;
  }
  if (!calm || fit === undefined) return undefined;
  // A replacement is not started if the old member could not be removed afterwards.
  const joined = [...world.record, world.joining(fit.name)];
  const leaving = world.record.filter((m) => !wanted(m.node));
  // S6: a running voter only goes if a majority of the rest shows a stored write on its own node.
  const isProven = ({ node }: Recorded) => node === fit.name || (spot(node).scanned && spot(node).answers);
  const holds = (rest: readonly Recorded[]) => rest.filter(isProven).length > rest.length / 2;
  const ends = leaving.length === 0
    ? [joined]
    : leaving.map((m) => joined.filter((x) => x !== m)).filter(holds);
  return world.canRoll(joined) && ends.some((end) => world.canRoll(end)) ? `add ${fit.name}` : undefined;
}
