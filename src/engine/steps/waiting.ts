/**
 * One wait of a step. It reports what it waits for and what it last saw. It ends early if the service gets worse, or if a member
 * that it waits for makes no progress: a member that is cut off from the others looks like one that loads its data.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { causesIn } from "../../model/problems/causes.ts";
import { progressMark } from "../../classify/repairs/progress.ts";
import { diagnosisOf } from "../../classify/repairs/stalled.ts";
import { startNeverEnds } from "../../classify/repairs/unfinished_starts.ts";
import type { Failure, StepName } from "../../model/runs/event.ts";
import { isStarting } from "../../model/facts/member_process.ts";
import { memberOn, type Observation, type Policy } from "../../model/facts/observation.ts";
import type { Stall } from "../../model/facts/proof.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { servedAloneText } from "../../model/quorum/stopped_joiner.ts";
import { joinerServesApart, runsOwnCluster } from "../../rules/identity/s03_joiner.ts";
import { type Execution, outdated, type StepEnd, whyInterrupted } from "./step_context.ts";

/**
 * The minimum time without progress before a member counts as stalled. A member that has just started may be idle
 * during an election, however short `policy.restartAfter` is.
 */
const LEAST_STALL_MS = 30_000;
/** The time without progress before a member counts as stalled, if `policy.restartAfter` is off. */
const DEFAULT_STALL_MS = 60_000;
/** A wait reports what it sees at most this often. */
const REPORT_MS = 10_000;

/** Whether a failure of the step puts the former binary back. */
export const rollsBack = ({ undo }: Step): boolean =>
  undo?.effect.does === "restarts" || undo?.effect.does === "starts";

/**
 * How long a member may make no progress before the step fails. Rolling back a binary restarts the member, so such a
 * change depends on `policy.restartAfter`.
 */
export function stallLimitMs({ restartAfterMs }: Policy, steps: readonly Step[]): number {
  if (restartAfterMs !== undefined) return Math.max(restartAfterMs, LEAST_STALL_MS);
  return steps.some(rollsBack) ? Infinity : DEFAULT_STALL_MS;
}

/** The problem of a member that serves, while its unit is still starting. */
function unfinishedStartOn(seen: Observation, node: string): Refusal | undefined {
  const facts = seen.nodes[node];
  const isHealthy = memberOn(seen, node)?.health === "healthy";
  return facts !== undefined && isHealthy && isStarting(facts) ? startNeverEnds(facts) : undefined;
}

export class Waiting {
  /** The state of the awaited members at the last check; empty if there is nothing to say. */
  lastSeen = "";
  readonly #stalls: Map<string, Stall>;
  #reported: { readonly at: number; readonly words: string } | undefined;

  /** `why` follows the word "waiting:", as in "until n4 is in sync". */
  constructor(readonly execution: Execution, readonly name: StepName, readonly why: string) {
    // Continue from the stalls that earlier runs have recorded. Otherwise, runs with a short deadline would never
    // report the member.
    this.#stalls = new Map(Object.entries(execution.knownStalls ?? {}));
  }

  /** Reports the wait. It reports again only if `lastSeen` has changed in more than its numbers. */
  report(): void {
    const now = this.execution.run.outside.clock.now();
    const words = this.lastSeen.replaceAll(/\d+/g, "");
    const before = this.#reported;
    if (before !== undefined && (now - before.at < REPORT_MS || before.words === words)) return;
    // The first report omits what was seen, because most waits end within seconds, and their first check shows nothing
    // useful.
    this.#reported = { at: now, words: before === undefined ? "" : words };
    this.execution.emit({ event: "stepWaiting", step: this.name, why: before ? this.#text : this.why });
  }

  /**
   * Judges a check in which the awaited condition is still not true. `pending`: the nodes that the step waits for. Only
   * those in `working` have to make progress. Returns the end of the step, if it must not wait any longer.
   */
  judge(seen: Observation, pending: readonly string[], working = pending): StepEnd | undefined {
    const { execution } = this;
    const impostor = Object.values(seen.nodes).find(runsOwnCluster);
    if (impostor !== undefined) return { kind: "outdated", why: servedAloneText(impostor.node) };
    const loneJoiner = pending.find((node) => joinerServesApart(seen, node));
    if (loneJoiner !== undefined) return { kind: "outdated", why: `${loneJoiner} serves without the voters` };
    const now = execution.run.outside.clock.now();
    const limitMs = execution.stallLimitMs ?? Infinity;
    this.lastSeen = [
      ...seen.state === "lost" ? ["no quorum"] : [],
      ...pending.flatMap((node) => this.#stateOf(seen, node) ?? []),
    ].join("; ");
    this.report();
    for (const node of working) this.#trackProgress(seen, node, now);
    // A blocked port is the likely reason why the learner makes no progress.
    const refusal = execution.parallelChecks?.refusal;
    if (refusal !== undefined) return { kind: "refused", refusal };
    const early = outdated(execution) ?? this.#interrupted();
    const stalled = working.find((node) => now - (this.#stalls.get(node)?.sinceMs ?? now) >= limitMs);
    // An outdated change or a request to stop is reported before a stall, and a stall before any other interruption.
    if (early?.kind === "outdated" || execution.stop.aborted || stalled === undefined) return early;
    const knownCure = seen.state === "held" ? undefined : causesIn(seen)?.cure;
    const moreTime = advise({
      if: "the member only needs more time",
      raise: "policy.restartAfter and policy.joinTimeout",
    });
    const failure: Failure = {
      on: stalled,
      cause: "notTrueInTime",
      stalled: true,
      what: `the member has made no progress for ${limitMs / 1000} s`,
      output: this.#stateOf(seen, stalled) ?? this.lastSeen,
      next: knownCure ?? unfinishedStartOn(seen, stalled)?.unblock ??
        advise({ findCause: stalled }, moreTime),
    };
    return { kind: "failed", failure };
  }

  #trackProgress(seen: Observation, node: string, now: number): void {
    const facts = seen.nodes[node];
    if (facts === undefined) return;
    const { policy } = this.execution.run.target;
    const stall = progressMark(this.#stalls.get(node), facts, memberOn(seen, node), now, policy);
    if (stall === undefined) this.#stalls.delete(node);
    else this.#stalls.set(node, stall);
  }

  #interrupted(): StepEnd | undefined {
    const why = whyInterrupted(this.execution);
    if (why === undefined) return undefined;
    return {
      kind: "interrupted",
      why: this.execution.stop.aborted ? why : `${why} (waiting: ${this.#text})`,
    };
  }

  get #text(): string {
    return this.lastSeen === "" ? this.why : `${this.why}; last seen: ${this.lastSeen}`;
  }

  #stateOf(seen: Observation, name: string): string | undefined {
    const node = this.execution.run.target.nodes.find((node) => node.name === name);
    const facts = seen.nodes[name];
    if (node === undefined || facts === undefined) return undefined;
    if (!facts.reached) {
      return `${name} cannot be reached${facts.trouble ? ` (${facts.trouble.detail})` : ""}`;
    }
    if (facts.process === "no") {
      const state = facts.unit.active === "activating"
        ? "is still starting, and has no process yet"
        : "is not running";
      return `${name} ${state}${facts.lastError === undefined ? "" : `; its last error: ${facts.lastError}`}`;
    }
    const member = memberOn(seen, name);
    if (member?.health !== "healthy") return diagnosisOf(node, facts, member ?? {}).evidence;
    if (member.role !== "learner") return unfinishedStartOn(seen, name)?.evidence ?? `${name} is healthy`;
    const leader = seen.nodes[seen.members.find((member) => member.leader)?.node ?? ""]?.view;
    const error = facts.view?.trouble ?? facts.activity?.error;
    const positions = `position ${facts.view?.index ?? "unknown"}, and the leader is at ${
      leader?.index ?? "an unknown one"
    }`;
    return `${name} is a learner at ${positions}${error === undefined ? "" : `: ${error}`}`;
  }
}
