/**
 * Runs the steps that change nothing: waits, required conditions and refusals.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { StepName } from "../../model/runs/event.ts";
import { memberById, memberOn, type Observation } from "../../model/facts/observation.ts";
import { FROM_CURRENT_STATE } from "../../model/advice/usual_advice.ts";
import { PLANNED_ELECTION_MS } from "../../observe/election_limits.ts";
import { evaluate } from "../../playbook/dsl/evaluate.ts";
import { type Probe, probeText } from "../../playbook/dsl/probe.ts";
import { refusalOf, unmetCondition } from "../../playbook/dsl/refused.ts";
import type { Asking, Step } from "../../playbook/dsl/step.ts";
import { hasExpired } from "../../model/facts/certificate_expiry.ts";
import { notKnown } from "./guard_and_rules.ts";
import { awaitStartup } from "./startup.ts";
import { earlyEnd, type Execution, type StepEnd } from "./step_context.ts";
import { Waiting } from "./waiting.ts";

/** A service counts as exited after this long without a process. Until then, its start may only be queued. */
const EXITED_MS = 5_000;
const ELECTION_POLL_MS = 500;

/** Runs a step that waits, requires a condition, or refuses. */
export async function runWaitStep(
  execution: Execution,
  step: Step,
  action: Asking,
  name: StepName,
  steps: readonly Step[] = [],
): Promise<StepEnd> {
  switch (action.do) {
    case "refuse":
      return { kind: "refused", refusal: refusalOf(action) };
    case "must":
      return await requireCondition(execution, step, action, name);
    case "wait":
      return await waitFor(execution, step, action.until, name, steps);
  }
}

async function requireCondition(
  execution: Execution,
  step: Step,
  action: Extract<Asking, { do: "must" }>,
  name: StepName,
): Promise<StepEnd> {
  const { run, view, emit } = execution;
  const { clock } = run.outside;
  const startedAt = clock.now();
  emit({ event: "stepStarted", step: name, on: "everywhere" });
  using _fresh = execution.checkAhead?.during(step);
  let answer = await view.ask(action.hold);
  // A missing quorum may be an election. Ceph's monitors begin one 10 s after a member has stopped, in the middle of its repair.
  const mayBeElection = (): boolean =>
    answer === "no" && action.hold.ask === "quorum" && clock.now() - startedAt < PLANNED_ELECTION_MS;
  while (mayBeElection()) {
    const end = earlyEnd(execution);
    if (end !== undefined) return end;
    await clock.sleep(ELECTION_POLL_MS, execution.stop);
    view.invalidate();
    answer = await view.ask(action.hold);
  }
  if (answer === "unknown") return { kind: "refused", refusal: notKnown(step.id, action.hold) };
  if (answer === "yes") {
    emit({ event: "stepDone", step: name, ms: clock.now() - startedAt });
    return { kind: "done" };
  }
  return { kind: "refused", refusal: unmetCondition(step.id, action) };
}

async function waitFor(
  execution: Execution,
  step: Step,
  until: Probe,
  name: StepName,
  steps: readonly Step[],
): Promise<StepEnd> {
  const { target, outside: { clock } } = execution.run;
  const startedAt = clock.now();
  const waiting = new Waiting(execution, name, `until ${probeText(until)}`);
  const findCrashLoop = crashLoopDetector();
  let allRunningAt = startedAt;
  let checkStartedAt = startedAt;

  /** Called with each check in which the condition is not true yet. Returns the step's result if it must stop waiting. */
  const judge = (seen: Observation): StepEnd | undefined => {
    const pending = pendingNodes(until, seen);
    const subjects = subjectsOf(until);
    // Only the members that the condition names must make progress. A playbook's custom condition names none, so such a
    // wait runs until its timeout.
    const early = waiting.judge(seen, pending, pending.filter((node) => subjects.includes(node)));
    if (early?.kind === "outdated" || execution.stop.aborted) return early;

    const crashing = findCrashLoop(requiredNodes(until, seen), seen);
    if (crashing !== undefined) return serviceExited(execution, crashing, seen);

    const limitMs = awaitsOnlySlowStart(until, seen)
      ? Math.max(step.timeoutMs, target.policy.joinTimeoutMs)
      : step.timeoutMs;
    // A slow check may report the state during an election. So a planned stop is undone only if a check that began
    // after the time limit still fails.
    const judgedAt = confirmsStop(until)
      ? Math.max(checkStartedAt, oldestFactsAt(execution, seen))
      : clock.now();
    const isOverdue = judgedAt - startedAt > limitMs;
    checkStartedAt = clock.now();

    const exited = exitedNode(until, seen);
    if (exited === undefined) {
      allRunningAt = clock.now();
    } else {
      const staysDown = seen.nodes[exited]?.data.state === "damaged" ||
        clock.now() - allRunningAt > EXITED_MS;
      if (staysDown || isOverdue || early !== undefined) return serviceExited(execution, exited, seen);
    }
    return isOverdue && early?.kind !== "failed" ? timedOut(until, limitMs, waiting.lastSeen) : early;
  };

  execution.emit({ event: "stepStarted", step: name, on: "everywhere" });
  await awaitStartup(execution, step, steps);
  allRunningAt = checkStartedAt = clock.now();
  // Facts from before a stop prove nothing about it, even if the cache takes the stop for one that nobody notices.
  if (confirmsStop(until)) execution.view.invalidate();
  using _fresh = execution.checkAhead?.during(step);
  let end: StepEnd | undefined;
  // Make the first check cover all nodes. It usually ends the wait, and the next step can then reuse its facts.
  const seen = await execution.view.until(until, (_, seen) => (end = judge(seen)) !== undefined, "all");
  if (end !== undefined) return end;
  if (seen !== undefined && until.ask === "settled") execution.monitor?.settled(seen);
  execution.emit({ event: "stepDone", step: name, ms: clock.now() - startedAt });
  return { kind: "done" };
}

/** When the oldest check of a running member began. Slow nodes are checked twice for one observation. */
function oldestFactsAt({ run, view }: Execution, { nodes }: Observation): number {
  const running = Object.values(nodes).filter(({ process }) => process !== "no");
  return Math.min(run.outside.clock.now(), ...running.map(({ node }) => view.checkBeganAt(node)));
}

/** The node of the stopped member, if this wait confirms that the cluster serves without that member. */
function stoppedNodeOf(until: Probe): string | undefined {
  if (until.ask === "any") return until.probes.map(stoppedNodeOf).find((node) => node !== undefined);
  return until.ask === "quorum" ? until.without : undefined;
}
const confirmsStop = (until: Probe): boolean => stoppedNodeOf(until) !== undefined;

function serviceExited({ run }: Execution, on: string, { nodes }: Observation): StepEnd {
  const output = nodes[on]?.lastError;
  const logs = output === undefined ? run.service.supervisor?.logs : undefined;
  const next = advise(
    { findCause: on },
    logs !== undefined && { note: `Quorate has found no error to quote; its log: ${logs}` },
    FROM_CURRENT_STATE,
  );
  return {
    kind: "failed",
    failure: {
      on,
      cause: "serviceEnded",
      what: "the service has exited again",
      ...output && { output },
      next,
    },
  };
}

const timedOut = (until: Probe, limitMs: number, lastSeen: string): StepEnd => ({
  kind: "failed",
  failure: {
    on: "everywhere",
    cause: "notTrueInTime",
    what: `this did not become true in ${Math.round(limitMs / 1000)} s: ${probeText(until)}`,
    ...lastSeen !== "" && { output: lastSeen },
    next: confirmsStop(until)
      ? advise(
        { note: `the other members need ${stoppedNodeOf(until)}, so it must not stay stopped` },
        ".",
        { note: "`quorate status -v` shows their health and the paths between them" },
      )
      : advise(
        { note: "`quorate status` shows the evidence about each unhealthy member" },
        FROM_CURRENT_STATE,
      ),
  },
});

/** The nodes whose members keep the probe from being true. A wait for the quorum depends on all members. */
function pendingNodes(probe: Probe, seen: Observation): readonly string[] {
  switch (probe.ask) {
    case "quorum":
      return Object.values(seen.nodes).flatMap((facts) =>
        facts.reached && facts.latch === "none" ? [] : facts.node
      );
    case "settled":
      return [...new Set(requiredNodes(probe, seen))].filter((node) =>
        memberOn(seen, node)?.health !== "healthy"
      );
    case "all":
    case "any":
      return [...new Set(probe.probes.flatMap((part) => pendingNodes(part, seen)))];
    default:
      return evaluate(probe, seen) === "yes" ? [] : requiredNodes(probe, seen);
  }
}

/** The nodes whose members have to become healthy or catch up. */
function subjectsOf(probe: Probe): readonly string[] {
  // The stopped member may return, but need not.
  if (confirmsStop(probe)) return [];
  switch (probe.ask) {
    case "settled":
      return probe.well.flatMap((of) => "node" in of ? [of.node] : []);
    case "fact":
      return (probe.fact === "healthy" || probe.fact === "caughtUp") && "node" in probe.of
        ? [probe.of.node]
        : [];
    case "all":
    case "any":
      return probe.probes.flatMap(subjectsOf);
    default:
      return [];
  }
}

/**
 * Whether the wait is only for a member that was started and runs. It may load its data, or copy the leader's, for a
 * long time. If the unit counts as started as soon as its process runs, this is the only sign of a slow start. A member
 * with an expired certificate is excluded, because it would never be seen to serve.
 */
function awaitsOnlySlowStart(until: Probe, seen: Observation): boolean {
  if (until.ask !== "settled") return false;
  const started = until.well.flatMap((of) => "node" in of ? [of.node] : []);
  const others = until.before.flatMap((id) => memberById(seen, id) ?? [])
    .filter((member) => member.node === undefined || !started.includes(member.node));
  return others.every((member) => member.health === "healthy") &&
    started.some((node) => seen.nodes[node]?.process === "yes") &&
    started.every((node) => seen.nodes[node]?.process !== "no" && !hasExpired(seen.nodes[node]));
}

/** This many restarts by the supervisor during one wait count as a crash loop. */
const LOOP_RESTARTS = 3;

/** Finds a node whose service keeps exiting. With Restart=always its unit never fails, and it may even look healthy for a moment. */
function crashLoopDetector(): (nodes: readonly string[], seen: Observation) => string | undefined {
  const atFirst = new Map<string, number>();
  return (nodes, seen) =>
    nodes.find((node) => {
      const facts = seen.nodes[node];
      const restarts = facts?.unit.restarts;
      if (restarts === undefined) return false;
      const first = atFirst.get(node) ?? restarts;
      atFirst.set(node, first);
      return facts?.process === "no" && restarts - first >= LOOP_RESTARTS;
    });
}

function exitedNode(until: Probe, seen: Observation): string | undefined {
  return requiredNodes(until, seen).find((node) => {
    const facts = seen.nodes[node];
    return facts?.process === "no" &&
      (facts.unit.active === "inactive" || facts.unit.active === "failed" || facts.data.state === "damaged");
  });
}

/**
 * The nodes whose service has to run for a probe to become true. That includes the nodes whose members were healthy
 * before the change.
 */
function requiredNodes(probe: Probe, seen: Observation): readonly string[] {
  if (confirmsStop(probe)) return [];
  if (probe.ask === "all" || probe.ask === "any") {
    return probe.probes.flatMap((part) => requiredNodes(part, seen));
  }
  const others = probe.ask === "settled"
    ? probe.before.flatMap((id) => memberById(seen, id)?.node ?? [])
    : [];
  return [...subjectsOf(probe), ...others];
}
