/**
 * Runs one step that changes something. Each attempt evaluates the guard and the rules, sends the command, and verifies the
 * result. An attempt is repeated only where that is safe.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { StepName } from "../../model/runs/event.ts";
import type { Reply, Session } from "../../model/io/fleet.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { expectedElectionMs } from "../../observe/election_limits.ts";
import { placedAt } from "../../playbook/contract/placement.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { changesMembership, isJoint, writesCertificates } from "../../playbook/dsl/effect_traits.ts";
import type { Acting, Step } from "../../playbook/dsl/step.ts";
import type { AppliedEffect } from "../view/fact_cache.ts";
import { JUST_NOW_MS } from "../view/view.ts";
import type { ServiceRun } from "../outside.ts";
import { excerptOf, failureOf, outputOf, provisionFailure } from "./command_failure.ts";
import { checkEffect, type SentCommand } from "./effect_check.ts";
import { preflightRefusal, warningsOf } from "./failed_preflight.ts";
import { guarded, prepare, type Ready } from "./guard_and_rules.ts";
import { type InputCommand, shown } from "./piped_input.ts";
import { progressOf } from "./progress.ts";
import { maybeRebooting, untilRebooted, wasSent, withRebootMark } from "./reboot.ts";
import { send } from "./send.ts";
import { untilStarted } from "./slow_start.ts";
import {
  earlyEnd,
  type Execution,
  lastLines,
  leaseForbids,
  sessionOn,
  type StepEnd,
  whyInterrupted,
} from "./step_context.ts";
import { verify } from "./verification.ts";

/** S13: a step fails after this many lost replies. Until then, its guard decides whether the command is repeated. */
const LOST_TRIES = 3;
const LOST_PAUSE_MS = 1_000;

/** The repetition of stale preflights before one step; see preflight_renewal.ts. */
export interface Renewal {
  /** How long the repeated preflights have taken. That time does not count as the step's. */
  readonly spentMs: number;
  /** Repeats the preflights if they are stale. Returns the end of one that no longer passes. */
  renew(lostReplies: number): Promise<StepEnd | undefined>;
}

type AttemptEnd = StepEnd | "tryAgain";

/** The sessions that hold the locks of the nodes on which a step runs. */
interface Sessions {
  /** The session on the step's own node. Undefined if the step runs on the management node. */
  readonly own: Session | undefined;
  readonly alongside: readonly (readonly [Session, InputCommand])[];
}

/** Runs the step, with as many attempts as its own `retry` and lost connections allow. */
export function runCommandStep(
  execution: Execution,
  step: Step,
  action: Acting,
  name: StepName,
  renewal?: Renewal,
): Promise<StepEnd> {
  return new CommandStep(execution, step, action, name, renewal).run();
}

class CommandStep {
  readonly #startedAt: number;
  /** The command of the newest attempt. Undefined until one has been sent. */
  #sent: SentCommand | undefined;
  #lostReplies = 0;
  /** The node and the exit code of the newest attempt. Undefined unless its command has exited. */
  #exited: { readonly on: string; readonly code: number } | undefined;

  constructor(
    readonly execution: Execution,
    readonly step: Step,
    readonly action: Acting,
    readonly name: StepName,
    readonly renewal: Renewal | undefined,
  ) {
    this.#startedAt = execution.run.outside.clock.now();
  }

  async run(): Promise<StepEnd> {
    const { effect } = this.step;
    if (effect.does === "reboots" && wasSent(this.execution, effect.node)) {
      return await this.#awaitEarlierReboot(effect.node);
    }
    while (true) {
      const end = await this.#attempt();
      if (end !== "tryAgain") return end;
    }
  }

  async #attempt(): Promise<AttemptEnd> {
    const { execution, step } = this;
    const { clock } = execution.run.outside;
    // An earlier attempt may have taken effect since its reply, so every attempt evaluates the guard.
    const guard = await guarded(execution, step);
    const undeclared = this.#sent && await checkEffect(execution, step, this.#sent);
    if (undeclared !== undefined) return undeclared;
    if (guard.kind === "already") return this.#onAlreadyDone(guard.why);
    if (guard.kind === "refused") return await this.#onRefused(guard);

    const prepared = await prepare(execution, step, this.action);
    if (prepared.kind === "refused") return await this.#onRefused(prepared);
    if (prepared.kind !== "ready") return prepared;
    const permittedAt = clock.now();

    const sessions = await openSessions(execution, prepared);
    if ("kind" in sessions) return sessions;
    const withoutLease = step.effect.does === "nothing" ? undefined : await leaseForbids(execution);
    if (withoutLease !== undefined) return withoutLease;
    const failedPreflight = await this.renewal?.renew(this.#lostReplies);
    if (failedPreflight?.kind === "refused" && this.#sent !== undefined) {
      return { ...failedPreflight, sent: true };
    }
    if (failedPreflight !== undefined) return failedPreflight;

    // The locks, the lease or the preflights took time, and a voter may have failed meanwhile. So the rules are asked again.
    if (clock.now() - permittedAt > JUST_NOW_MS) {
      const why = whyInterrupted(execution);
      return why === undefined ? "tryAgain" : { kind: "interrupted", why };
    }
    return await this.#execute(prepared, sessions);
  }

  #onAlreadyDone(why: string): StepEnd {
    // The guard shows that the work is done. If this step has sent its command before, it succeeded although the reply
    // did not say so.
    if (this.#sent !== undefined) return this.#done();
    this.execution.emit({ event: "stepSkipped", step: this.name, why });
    return { kind: "skipped", why };
  }

  /**
   * Handles a refusal by the rules. Facts are unknown during an election (S24), so a step that expects an election
   * waits for it to end.
   */
  async #onRefused(end: Extract<StepEnd, { kind: "refused" }>): Promise<AttemptEnd> {
    const { retry, effect } = this.step;
    const awaitsElection = end.refusal.rule === "S24" && retry?.unserved === true &&
      this.#elapsedMs <= expectedElectionMs(this.step) && whyInterrupted(this.execution) === undefined;
    if (awaitsElection) return await this.#retryAfter(retry.everyMs);
    return this.#sent !== undefined && changesMembership(effect) ? { ...end, sent: true } : end;
  }

  async #execute(ready: Ready, sessions: Sessions): Promise<AttemptEnd> {
    const { execution, step, name } = this;
    const { view } = execution;
    const { on, text } = ready;
    if (this.#sent === undefined) {
      execution.emit({ event: "stepStarted", step: name, on, command: commandText(ready) });
    }
    const sent: SentCommand = { on, text, before: ready.seen };
    this.#sent = sent;
    const sentAt = execution.run.outside.clock.now();

    const rebooted = step.effect.does === "reboots" ? step.effect.node : undefined;
    const bootId = view.newest.nodes[rebooted ?? ""]?.boot;
    if (bootId !== undefined) await execution.reboot?.note(bootId);

    const first = await this.#send(
      rebooted === on ? withRebootMark(ready.filled) : ready.filled,
      ready,
      sessions,
    );
    if (rebooted !== undefined && maybeRebooting(first)) {
      return await untilRebooted(execution, name, rebooted, bootId) ?? this.#done();
    }
    if (step.effect.does === "maintains") {
      return this.#afterHostWork(sent, first, step.effect.reboots === true);
    }

    const { reply, end } = await untilStarted(execution, step, name, { on, text, sentAt, first });
    view.recordEffect(appliedEffectOf(execution, step, ready, reply));
    if (end !== undefined) return end;
    if (reply.kind !== "exited" || reply.code !== 0) return await this.#afterError(sent, reply);
    return await this.#afterSuccess(sent, reply.stdout, notesIn(first));
  }

  /** Sends the commands to all nodes of the step at once. Returns the first reply with an error, or else the step's own. */
  async #send(text: string, { on, source, alongside, seen }: Ready, sessions: Sessions): Promise<Reply> {
    const { execution, step, action } = this;
    const progress = progressOf(execution, this.name);
    using _running = execution.monitor?.runs(step.effect, [on, ...alongside.map((other) => other.on)]);
    using _fresh = execution.checkAhead?.during(step);
    const previousCode = this.#exited?.on === on ? this.#exited.code : undefined;
    const replies = await Promise.all([
      send(execution, step, action, { session: sessions.own, text, seen, source, progress, previousCode }),
      ...sessions.alongside.map(async ([session, other]): Promise<Reply> => {
        const stepThere = { ...step, effect: { ...step.effect, node: other.on } };
        const reply = await send(execution, stepThere, action, {
          session,
          text: other.text,
          seen,
          source: "none",
          progress,
        });
        return { ...reply, of: other };
      }),
    ]);
    const [own] = replies;
    // A reply with `of` or `here` is not the result of this node's command.
    const hasRun = own.kind === "exited" && own.of === undefined && own.here === undefined;
    this.#exited = hasRun ? { on, code: own.code } : undefined;
    return replies.find((reply) => reply.kind !== "exited" || reply.code !== 0) ?? own;
  }

  async #afterSuccess(sent: SentCommand, stdout: Uint8Array, notes: string | undefined): Promise<StepEnd> {
    const { execution, step, action } = this;
    const output = action.do === "run" && action.signs !== undefined
      ? await execution.sign?.(action.signs, new TextDecoder().decode(stdout).trim())
      : lastLines(stdout);
    // The certificate request could not be signed.
    if (typeof output === "object") return { kind: "failed", failure: { on: sent.on, ...output } };
    using _fresh = step.verify && execution.checkAhead?.after(step);
    const unverified = await verify(execution, step, sent.on, sent.text);
    return await checkEffect(execution, step, sent) ?? unverified ?? this.#done(output, notes);
  }

  async #afterError(sent: SentCommand, reply: Reply): Promise<AttemptEnd> {
    const { execution, step } = this;
    const { effect, retry } = step;
    const { service } = execution.run;
    const undeclared = await checkEffect(execution, step, sent);
    if (undeclared !== undefined) return undeclared;
    const refusal = preflightRefusal(step, reply);
    if (refusal !== undefined) return { kind: "refused", refusal };

    const output = outputOf(reply);
    const failure = failureOf(sent, reply, excerptOf(service, effect, output));
    const failed: StepEnd = { kind: "failed", failure };
    // Do not retry a step that affects all members at once. They may be serving again, and must not all be interrupted
    // a second time.
    if (isJoint(effect)) return failed;
    // Do not retry: a second installation would delete the former certificate files, which the failed attempt has
    // restored.
    if (writesCertificates(effect)) return failed;
    // Do not retry: provisioning has already had its full time limit, and it blocks all repairs while it runs.
    if (effect.does === "provisions") return { kind: "failed", failure: provisionFailure(service, failure) };
    if (reply.kind === "lost" || reply.kind === "timedOut") {
      return await this.#afterLostReply(sent.on, reply, failed);
    }

    if (retry === undefined || this.#elapsedMs > retry.forMs) return failed;
    if (retry.when !== undefined && !output.includes(retry.when)) return failed;
    // If the run has to end, leave the retry to the next run. Reporting a failure instead would undo the whole change.
    const early = earlyEnd(execution);
    if (early !== undefined) return early;
    execution.emit({ event: "stepWaiting", step: this.name, why: output.split("\n").at(-1) ?? "" });
    return await this.#retryAfter(retry.everyMs);
  }

  /** Handles a lost reply. It is unknown whether the command has run, so the guard of the next attempt decides (S13). */
  async #afterLostReply(on: string, reply: Reply, failed: StepEnd): Promise<AttemptEnd> {
    const { view, run: { service, target, outside } } = this.execution;
    // A command that hung until its timeout is repeated at most once.
    this.#lostReplies += reply.kind === "lost" ? 1 : LOST_TRIES - 1;
    if (this.#lostReplies >= LOST_TRIES) {
      if (this.step.effect.does !== "starts") return failed;
      // Report an interruption, not a failure. The start may still succeed, and a failure would remove the joining
      // member.
      const { unit } = placedAt(service, target.nodes, on);
      return { kind: "interrupted", why: `Quorate cannot check on ${on} whether ${unit} is up` };
    }
    const early = earlyEnd(this.execution);
    if (early !== undefined) return early;
    view.invalidate();
    await outside.clock.sleep(LOST_PAUSE_MS);
    return "tryAgain";
  }

  /** Ends a step that has sent a reboot or an operator's command. Such work is never repeated. */
  #afterHostWork(sent: SentCommand, reply: Reply, isReboot: boolean): StepEnd {
    if (reply.kind !== "timedOut" && maybeRebooting(reply)) return this.#done();
    // The output of an operator's command is printed separately, and is not journaled.
    const output = isReboot && reply.kind === "exited" ? outputOf(reply) : "";
    return {
      kind: "failed",
      failure: { ...failureOf(sent, reply, output), next: advise({ check: `the host ${sent.on}` }) },
    };
  }

  async #awaitEarlierReboot(node: string): Promise<StepEnd> {
    const { execution, step, name } = this;
    using _running = execution.monitor?.runs(step.effect, []);
    execution.emit({ event: "stepStarted", step: name, on: node });
    const bootId = execution.reboot?.before ?? execution.view.newest.nodes[node]?.boot;
    return await untilRebooted(execution, name, node, bootId) ?? this.#done();
  }

  async #retryAfter(ms: number): Promise<AttemptEnd> {
    await this.execution.run.outside.clock.sleep(ms);
    this.execution.view.invalidate();
    return "tryAgain";
  }

  /**
   * Reports that the step has succeeded. `output` is shown only for tests and certificates, whose result it contains.
   * Other steps show their `notes`.
   */
  #done(output = "", notes?: string): StepEnd {
    const { execution, step } = this;
    const ms = this.#elapsedMs;
    const warnings = warningsOf(step, output);
    for (const text of warnings) execution.emit({ event: "warned", text });
    const hasResult = step.effect.does === "nothing" || writesCertificates(step.effect);
    const reported = hasResult && output !== "" && warnings.length === 0 ? output : notes;
    execution.emit({
      event: "stepDone",
      step: this.name,
      ms,
      ...reported !== undefined && { output: reported },
    });
    return { kind: "done" };
  }

  get #elapsedMs(): number {
    return this.execution.run.outside.clock.now() - this.#startedAt - (this.renewal?.spentMs ?? 0);
  }
}

/**
 * Opens the sessions that hold the locks of the step's nodes. Returns the step's result instead if a node cannot be
 * locked.
 */
async function openSessions(execution: Execution, ready: Ready): Promise<Sessions | StepEnd> {
  const own = ready.on === "management" ? undefined : await sessionOn(execution, ready.on);
  if (own !== undefined && "kind" in own) return own;
  const alongside: [Session, InputCommand][] = [];
  for (const other of ready.alongside) {
    const session = await sessionOn(execution, other.on);
    if ("kind" in session) return session;
    alongside.push([session, other]);
  }
  return { own, alongside };
}

const commandText = ({ text, source, alongside }: Ready): string =>
  [shown(text, source), ...alongside.map((other) => `# also on ${other.on}: ${other.text}`)].join("\n");

/** The result of a step's command, and what its reply proves. */
function appliedEffectOf(
  { run, view }: Execution,
  { effect, action }: Step,
  { on, seen }: Ready,
  reply: Reply,
): AppliedEffect {
  if (reply.kind !== "exited" || reply.code !== 0) return { effect, on, succeeded: false };
  const record = changesMembership(effect)
    ? run.service.recordIn?.(new TextDecoder().decode(reply.stdout), seen.members)
    : undefined;
  const proves = action.do === "run" && action.proves === true;
  return { effect, on, succeeded: true, proven: proves && !mayPrune(run, view.newest, effect), record };
}

/**
 * Whether this effect may leave more set-aside directories than `policy.backup.keep`. The node must then be checked to
 * see whether pruning is due.
 */
function mayPrune(
  { target: { policy: { backup } } }: ServiceRun,
  seen: Observation,
  effect: Effect,
): boolean {
  return effect.does === "setsAside" && backup !== false &&
    (seen.nodes[effect.node]?.aside.length ?? Infinity) >= backup.keep;
}

/** Extracts the lines that begin with `note: `, in which a command reports its own decisions. */
const notesIn = (reply: Reply): string | undefined =>
  reply.kind === "exited"
    ? new TextDecoder().decode(reply.stdout).match(/(?<=^note: ).+/gm)?.join("\n")
    : undefined;
