/**
 * Runs the steps that change nothing: waits, required conditions and refusals.
 *
 * @module
 */
import { findCause } from "../../model/diagnosis.ts";
import type { StepName } from "../../model/event.ts";
import { memberById, memberOn, type Observation } from "../../model/observation.ts";
import { evaluate } from "../../playbook/dsl/evaluate.ts";
import { type Probe, probeText } from "../../playbook/dsl/probe.ts";
import { refusalOf } from "../../playbook/dsl/refused.ts";
import type { Asking, Step } from "../../playbook/dsl/step.ts";
import { hasExpired } from "../../model/certificate_expiry.ts";
import { notKnown } from "./guard_and_rules.ts";
import type { Execution, StepEnd } from "./step_context.ts";
import { Waiting } from "./waiting.ts";

/** What was started and has ended by itself is not waited for; a start that is only queued looks the same for a moment. */
const ENDED_MS = 5_000;

/** Runs a step that looks; `next` is the one after it. */
export async function ask(
  execution: Execution,
  step: Step,
  action: Asking,
  name: StepName,
  next?: Step,
): Promise<StepEnd> {
  switch (action.do) {
    case "refuse":
      return { kind: "refused", refusal: refusalOf(action) };
    case "must": {
      const { clock } = execution.run.outside;
      const began = clock.now();
      execution.emit({ event: "stepStarted", step: name, on: "everywhere" });
      // The same look tells whether this holds, and whether who is removed next is still dead.
      if (next?.effect.does === "removes") execution.view.recheck(next.effect.member);
      const said = await execution.view.ask(action.hold);
      if (said === "yes") {
        execution.emit({ event: "stepDone", step: name, ms: clock.now() - began });
        return { kind: "done" };
      }
      return {
        kind: "refused",
        refusal: said === "unknown" ? notKnown(step.id, action.hold) : {
          rule: "playbook",
          evidence: action.why,
          unblock: action.unblock,
          reason: { kind: "stepForbids", step: step.id },
          ...(action.actionable === false ? { actionable: false } as const : {}),
        },
      };
    }
    case "wait":
      return await waitFor(execution, step, action.until, name);
  }
}

async function waitFor(execution: Execution, step: Step, until: Probe, name: StepName): Promise<StepEnd> {
  const { service, target, outside: { clock } } = execution.run;
  const began = clock.now(), waiting = new Waiting(execution, name, `until ${probeText(until)}`);
  const loopingIn = crashLoops();
  const confirmsStop = until.ask === "quorum" && until.writes === true;
  let runningAt = began, judgedAt = began;
  const exited = (on: string, { nodes }: Observation): StepEnd => {
    const output = nodes[on]?.lastError;
    const logs = output === undefined ? service.supervisor?.logs : undefined;
    const unquoted = logs === undefined ? "" : ` (Quorate has found no error to quote; its log: ${logs})`;
    const next = `${findCause(on)}${unquoted}; the next run continues from the current state`;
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
  };
  const judge = (seen: Observation): StepEnd | undefined => {
    const pending = pendingNodes(until, seen), own = subjectsOf(until);
    // Nothing is known about what a playbook's own condition depends on, so only its timeout ends such a wait.
    const early = waiting.judge(seen, pending, pending.filter((node) => own.includes(node)));
    if (early?.kind === "outdated" || execution.stop.aborted) return early;
    const looping = loopingIn(awaited(until, seen), seen), ended = looping ?? endedOn(until, seen);
    if (ended === undefined) runningAt = clock.now();
    const limitMs = onlyStarts(until, seen)
      ? Math.max(step.timeoutMs, target.policy.joinTimeoutMs)
      : step.timeoutMs;
    // A slow check may report the state during an election, so only one that began after the limit undoes a stop.
    const isOver = (confirmsStop ? judgedAt : clock.now()) - began > limitMs;
    judgedAt = clock.now();
    const isFinal = looping !== undefined || seen.nodes[ended ?? ""]?.data.state === "damaged" ||
      clock.now() - runningAt > ENDED_MS || isOver || early !== undefined;
    if (ended !== undefined && isFinal) return exited(ended, seen);
    if (!isOver || early?.kind === "failed") return early;
    return {
      kind: "failed",
      failure: {
        on: "everywhere",
        cause: "notTrueInTime",
        what: `this did not become true in ${Math.round(limitMs / 1000)} s: ${probeText(until)}`,
        ...waiting.lastSeen !== "" && { output: waiting.lastSeen },
        next: confirmsStop
          ? "the other members need this one, so Quorate starts it again. `quorate status -v` shows their health and the paths between them"
          : "`quorate status` shows the evidence about each unhealthy member; the next run continues from the current state",
      },
    };
  };
  execution.emit({ event: "stepStarted", step: name, on: "everywhere" });
  let end: StepEnd | undefined;
  // The first check usually brings the result, and then the next step needs no check of its own.
  const seen = await execution.view.until(until, (_, seen) => (end = judge(seen)) !== undefined, "all");
  if (end !== undefined) return end;
  if (seen !== undefined && until.ask === "settled") execution.monitor?.settled(seen);
  execution.emit({ event: "stepDone", step: name, ms: clock.now() - began });
  return { kind: "done" };
}

/** The nodes whose members keep the probe from being true. A wait for the quorum depends on all members. */
function pendingNodes(probe: Probe, seen: Observation): readonly string[] {
  switch (probe.ask) {
    case "quorum":
      return Object.values(seen.nodes).flatMap((f) => f.reached && f.latch === "none" ? [] : f.node);
    case "settled":
      return [...new Set(awaited(probe, seen))].filter((node) => memberOn(seen, node)?.health !== "healthy");
    case "all":
    case "any":
      return [...new Set(probe.probes.flatMap((p) => pendingNodes(p, seen)))];
    default:
      return evaluate(probe, seen) === "yes" ? [] : awaited(probe, seen);
  }
}

/** The nodes whose members have to become healthy or catch up. */
function subjectsOf(probe: Probe): readonly string[] {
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
 * All that is missing is a member that was started and runs: it may load its data, or fetch the leader's, for long. Where
 * systemd takes any process for up, nothing else tells that its start goes on. With an expired certificate, a member
 * is never seen to serve, however long the wait is.
 */
function onlyStarts(until: Probe, seen: Observation): boolean {
  if (until.ask !== "settled") return false;
  const started = until.well.flatMap((of) => "node" in of ? [of.node] : []);
  const others = until.before.flatMap((id) => memberById(seen, id) ?? [])
    .filter((m) => m.node === undefined || !started.includes(m.node));
  return others.every((m) => m.health === "healthy") &&
    started.some((node) => seen.nodes[node]?.process === "yes") &&
    started.every((node) => seen.nodes[node]?.process !== "no" && !hasExpired(seen.nodes[node]));
}

/** So many restarts by the supervisor during one wait are a crash loop. */
const LOOP_RESTARTS = 3;

/** Finds a node whose service keeps exiting. With Restart=always its unit never fails, and it may even look healthy for a moment. */
function crashLoops(): (nodes: readonly string[], seen: Observation) => string | undefined {
  const atFirst = new Map<string, number>();
  return (nodes, seen) =>
    nodes.find((node) => {
      const f = seen.nodes[node], restarts = f?.unit.restarts;
      if (restarts === undefined) return false;
      const first = atFirst.get(node) ?? restarts;
      atFirst.set(node, first);
      return f?.process === "no" && restarts - first >= LOOP_RESTARTS;
    });
}

function endedOn(until: Probe, seen: Observation): string | undefined {
  return awaited(until, seen).find((node) => {
    const f = seen.nodes[node];
    return f?.process === "no" &&
      (f.unit.active === "inactive" || f.unit.active === "failed" || f.data.state === "damaged");
  });
}

/** The nodes whose service has to run for a probe to become true: also those whose members were healthy before the change. */
function awaited(probe: Probe, seen: Observation): readonly string[] {
  if (probe.ask === "all" || probe.ask === "any") return probe.probes.flatMap((p) => awaited(p, seen));
  const others = probe.ask === "settled"
    ? probe.before.flatMap((id) => memberById(seen, id)?.node ?? [])
    : [];
  return [...subjectsOf(probe), ...others];
}
