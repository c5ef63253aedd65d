/**
 * Runs one step that changes something: sends its command, repeats it where that is safe, and verifies the result.
 *
 * @module
 */
import { findCause } from "../../model/diagnosis.ts";
import type { Reply, Session } from "../../model/fleet.ts";
import type { Failure, StepName } from "../../model/event.ts";
import type { Observation } from "../../model/observation.ts";
import { shortened } from "../../node/last_error.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import {
  changesMembership,
  irreversible,
  isJoint,
  writesCertificates,
} from "../../playbook/dsl/effect_traits.ts";
import { placedAt } from "../../playbook/contract/placement.ts";
import { probeText } from "../../playbook/dsl/probe.ts";
import { quote } from "../../playbook/dsl/render.ts";
import type { Acting, Step } from "../../playbook/dsl/step.ts";
import { fetchFile } from "./download.ts";
import { runJudged } from "./judged_command.ts";
import { shown, type Source, withInput } from "./piped_input.ts";
import type { ServiceRun } from "../outside.ts";
import { putFile } from "./upload.ts";
import { type AppliedEffect, learns } from "../facts/fact_cache.ts";
import { type Progress, progressOf } from "./progress.ts";
import { preflightRefusal, warningsOf } from "./failed_preflight.ts";
import { JUST_NOW_MS } from "../facts/view.ts";
import { followers } from "../facts/refresh_scope.ts";
import { maybeRebooting, untilRebooted, wasSent, withRebootMark } from "./reboot.ts";
import { untilStarted } from "./slow_start.ts";
import {
  earlyEnd,
  type Execution,
  lastLines,
  leaseForbids,
  script,
  sessionOn,
  type StepEnd,
  whyInterrupted,
} from "./step_context.ts";
import { type Guarded, guarded, prepare, type Prepared, type Ready, VERIFY_MS } from "./guard_and_rules.ts";
import { checkEffect, type SentCommand } from "./effect_check.ts";

/** A command that cannot be taken back starts within this time on the node, or never (S16). */
export const NOT_AFTER_MS = 10_000;
/** After a lost connection: as often is a step tried again that says why twice is safe (S13). */
const LOST_TRIES = 3;
const LOST_PAUSE_MS = 1_000;

/**
 * Runs a step that changes something, as often as its own retry and a lost connection allow. `renew` proves again, right before
 * the command, what an earlier step has proven for it, and says how that ended if it proves it no more.
 */
export async function act(
  execution: Execution,
  step: Step,
  action: Acting,
  name: StepName,
  renew?: () => Promise<StepEnd | undefined>,
): Promise<StepEnd> {
  const { view, run: { outside: { clock } } } = execution;
  const began = clock.now();
  if (step.effect.does === "reboots" && wasSent(execution, step.effect.node)) {
    const { node } = step.effect;
    using _running = execution.monitor?.runs(step.effect, []);
    execution.emit({ event: "stepStarted", step: name, on: node });
    const before = execution.reboot?.before ?? view.newest.nodes[node]?.boot;
    return await untilRebooted(execution, name, node, before) ??
      done(execution, step, name, began, undefined);
  }
  let told = false;
  let sent: SentCommand | undefined;
  const ended = (end: StepEnd): StepEnd =>
    end.kind === "refused" && told && changesMembership(step.effect) ? { ...end, sent: true } : end;
  for (let lost = 0;;) {
    // Before every try, not only the first: what a retry is told "not yet" about may have changed its meaning.
    const guard = await guarded(execution, step);
    // An earlier try may have taken effect since its reply.
    const late = sent && await checkEffect(execution, step, sent);
    if (late !== undefined) return late;
    if (await isElecting(execution, step, guard, began)) continue;
    if (guard.kind !== "go") {
      // An earlier try of ours whose answer was lost has done it.
      if (guard.kind === "already" && told) return done(execution, step, name, began, undefined);
      if (guard.kind === "already") {
        execution.emit({ event: "stepSkipped", step: name, why: guard.why });
        return { kind: "skipped" };
      }
      return ended(guard);
    }
    const prepared = await prepare(execution, step, action);
    if (await isElecting(execution, step, prepared, began)) continue;
    if (prepared.kind !== "ready") return ended(prepared);
    const { on, text, filled, source, alongside } = prepared;
    const judgedAt = clock.now();
    const session = on === "management" ? undefined : await sessionOn(execution, on);
    if (session !== undefined && "kind" in session) return session;
    const others: [Session, Source][] = [];
    for (const other of alongside) {
      const own = await sessionOn(execution, other.on);
      if ("kind" in own) return own;
      others.push([own, other]);
    }
    const forbidden = step.effect.does === "nothing" ? undefined : await leaseForbids(execution);
    if (forbidden !== undefined) return forbidden;
    const unproven = await renew?.();
    if (unproven !== undefined) return unproven;
    // A lock of our own that was lost, or the lease, may have been waited for: what was judged before that is old.
    if (clock.now() - judgedAt > JUST_NOW_MS) {
      const why = whyInterrupted(execution);
      if (why !== undefined) return { kind: "interrupted", why };
      continue;
    }
    const command = [shown(text, source), ...alongside.map((one) => `# also on ${one.on}: ${one.text}`)].join(
      "\n",
    );
    if (!told) execution.emit({ event: "stepStarted", step: name, on, command });
    told = true;
    sent = { on, text, before: prepared.seen };
    const sentAt = clock.now();
    const rebooted = step.effect.does === "reboots" ? step.effect.node : undefined;
    const boot = view.newest.nodes[rebooted ?? ""]?.boot;
    if (boot !== undefined) await execution.reboot?.note(boot);
    // They are counted for its promotion, and looked at while it starts.
    if (learns(step.effect, view.newest)) void view.see(followers(view.newest), JUST_NOW_MS);
    const marked = rebooted === on ? withRebootMark(filled) : filled;
    const progress = progressOf(execution, name);
    const running = execution.monitor?.runs(step.effect, [on, ...alongside.map((one) => one.on)]);
    const replies = await Promise.all([
      send(execution, step, action, session, marked, source, progress),
      ...others.map(async ([own, of]): Promise<Reply> => {
        const there = { ...step, effect: { ...step.effect, node: of.on } };
        return { ...await send(execution, there, action, own, of.text, "none", progress), of };
      }),
    ]).finally(() => running?.[Symbol.dispose]());
    const first = replies.find((one) => one.kind !== "exited" || one.code !== 0) ?? replies[0];
    if (rebooted !== undefined && maybeRebooting(first)) {
      return await untilRebooted(execution, name, rebooted, boot) ??
        done(execution, step, name, began, undefined);
    }
    if (step.effect.does === "maintains") {
      if (first.kind !== "timedOut" && maybeRebooting(first)) {
        return done(execution, step, name, began, undefined);
      }
      // The output of an operator's command is printed separately, and is not journaled.
      const said = step.effect.reboots && first.kind === "exited"
        ? lastLines(first.stdout, first.stderr)
        : "";
      return {
        kind: "failed",
        failure: { ...failure({ on, text }, first, said), next: `check the host ${on}` },
      };
    }
    const { reply, end } = await untilStarted(execution, step, name, { on, text, sentAt, first });
    view.recordEffect(deedOf(execution, step, prepared, reply));
    if (end !== undefined) return end;
    if (reply.kind === "exited" && reply.code === 0) {
      const output = action.do === "run" && action.signs !== undefined
        ? await execution.sign?.(action.signs, new TextDecoder().decode(reply.stdout).trim())
        : lastLines(reply.stdout);
      if (typeof output === "object") return { kind: "failed", failure: { on, ...output } };
      const unverified = await verified(execution, step, on, text);
      return await checkEffect(execution, step, sent) ?? unverified ??
        done(execution, step, name, began, output, notesIn(first));
    }
    const undeclared = await checkEffect(execution, step, sent);
    if (undeclared !== undefined) return undeclared;
    const no = preflightRefusal(step, reply);
    if (no !== undefined) return { kind: "refused", refusal: no };
    const said = reply.kind === "exited" || reply.kind === "timedOut"
      ? lastLines(reply.stdout, reply.stderr)
      : reply.kind === "lost"
      ? reply.detail
      : reply.trouble.detail;
    const failed: StepEnd = {
      kind: "failed",
      failure: failure({ on, text }, reply, quoted(execution, step, said)),
    };
    // The members may serve again by now, and must not all be interrupted a second time. A second installation would
    // delete the former files, which a failed one restores.
    if (isJoint(step.effect) || writesCertificates(step.effect)) return failed;
    // It has had its whole time limit, and no repair runs meanwhile.
    if (step.effect.does === "provisions") return provisionFailed(execution, failed.failure);
    // A step that would be tried again is left to the next run: what it is part of must not be undone for that.
    const early = earlyEnd(execution);
    if (reply.kind === "lost" || reply.kind === "timedOut") {
      // What hung for its whole deadline is tried once more at most.
      lost += reply.kind === "lost" ? 1 : LOST_TRIES - 1;
      if (lost >= LOST_TRIES) {
        // The start may go on, and a member that joins would be removed for a failure.
        return step.effect.does === "starts"
          ? {
            kind: "interrupted",
            why: `Quorate cannot check on ${on} whether ${
              placedAt(execution.run.service, execution.run.target.nodes, on).unit
            } is up`,
          }
          : failed;
      }
      if (early !== undefined) return early;
      view.invalidate();
      await clock.sleep(LOST_PAUSE_MS);
      continue;
    }
    const retry = step.retry;
    if (
      retry === undefined || clock.now() - began > retry.forMs ||
      (retry.when !== undefined && !said.includes(retry.when))
    ) return failed;
    if (early !== undefined) return early;
    execution.emit({ event: "stepWaiting", step: name, why: said.split("\n").at(-1) ?? "" });
    await clock.sleep(retry.everyMs);
    view.invalidate();
  }
}

/** Shows the config's own command, without the script around it. */
function provisionFailed({ run: { service: { provision } } }: Execution, failure: Failure): StepEnd {
  if (provision === undefined) return { kind: "failed", failure };
  const log = provision.log === undefined ? "" : `its whole output is in ${provision.log}; `;
  const next = `${log}correct the provision command, and run \`quorate apply --retry\``;
  return { kind: "failed", failure: { ...failure, command: provision.command.map(quote).join(" "), next } };
}

/** A failed start prints the end of the service's log. Its fatal line is enough, and long lines are shortened. */
function quoted({ run }: Execution, { effect }: Step, output: string): string {
  if (effect.does !== "starts" && effect.does !== "restarts") return output;
  const fatal = run.service.fatalLine?.(output)?.line;
  return (fatal ?? output).split("\n").map(shortened).join("\n");
}

/** A step that waits for elections, and for which nobody can tell enough just now (S24): another look may. */
async function isElecting(
  execution: Execution,
  { retry }: Step,
  end: Guarded | Prepared,
  began: number,
): Promise<boolean> {
  const { clock } = execution.run.outside;
  const waits = end.kind === "refused" && end.refusal.rule === "S24" && retry?.unserved === true &&
    clock.now() - began <= retry.forMs && whyInterrupted(execution) === undefined;
  if (!waits) return false;
  await clock.sleep(retry.everyMs);
  execution.view.invalidate();
  return true;
}

/** What became of a step's command, and what its answer proves. */
function deedOf(
  { run, view }: Execution,
  { effect, action }: Step,
  { on, seen }: Ready,
  reply: Reply,
): AppliedEffect {
  if (reply.kind !== "exited" || reply.code !== 0) return { effect, on, ended: false };
  const record = changesMembership(effect)
    ? run.service.recordIn?.(new TextDecoder().decode(reply.stdout), seen.members)
    : undefined;
  const proves = action.do === "run" && action.proves === true;
  return { effect, on, ended: true, proven: proves && !mayPrune(run, view.newest, effect), record };
}

/** So much data may be set aside now that some is due for pruning. Only a check shows that. */
function mayPrune(
  { target: { policy: { backup } } }: ServiceRun,
  seen: Observation,
  effect: Effect,
): boolean {
  return effect.does === "setsAside" && backup !== false &&
    (seen.nodes[effect.node]?.aside.length ?? Infinity) >= backup.keep;
}

/** What a command reports of its own decisions, in lines that begin with `note: `. */
const notesIn = (reply: Reply): string | undefined =>
  reply.kind === "exited"
    ? new TextDecoder().decode(reply.stdout).match(/(?<=^note: ).+/gm)?.join("\n")
    : undefined;

function done(
  execution: Execution,
  step: Step,
  name: StepName,
  began: number,
  output: string | undefined,
  notes?: string,
): StepEnd {
  const ms = execution.run.outside.clock.now() - began;
  const warnings = warningsOf(step, output);
  for (const text of warnings) execution.emit({ event: "warned", text });
  const tell = (step.effect.does === "nothing" || writesCertificates(step.effect)) && output !== undefined &&
    output !== "" &&
    warnings.length === 0;
  execution.emit({
    event: "stepDone",
    step: name,
    ms,
    ...(tell ? { output } : notes !== undefined && { output: notes }),
  });
  return { kind: "done" };
}

/** Without a session: on the management node. */
async function send(
  execution: Execution,
  step: Step,
  action: Acting,
  session: Session | undefined,
  text: string,
  source: Source | "none",
  progress: Progress,
): Promise<Reply> {
  if (session === undefined) return await execution.run.outside.here(text, { timeoutMs: step.timeoutMs });
  if (action.do === "fetch") return await fetchFile(execution.run, session, action, step.timeoutMs, progress);
  if (action.do === "put") return await putFile(execution.run, session, action, step.timeoutMs, progress);
  if (action.command.judged !== undefined) return await runJudged(execution, step, session, action.command);
  const { clock } = execution.run.outside;
  const latest = clock.now() + NOT_AFTER_MS;
  const own = script(text, execution.run, session.node);
  const body = source === "none" ? own : await withInput(own, source, execution.run, step.timeoutMs);
  if (typeof body !== "string") return body;
  const { effect } = step;
  return await session.run(body, {
    timeoutMs: step.timeoutMs,
    about: { step: step.id, effect },
    // What was judged gets no newer while another node is asked for the input.
    ...(irreversible(effect) || writesCertificates(effect) || isJoint(effect)
      ? { notAfterMs: Math.max(0, latest - clock.now()) }
      : {}),
  });
}

/** A step that says how to see its effect has failed unless it is seen. */
async function verified(
  execution: Execution,
  step: Step,
  on: string,
  text: string,
): Promise<StepEnd | undefined> {
  if (step.verify === undefined) return undefined;
  const { clock } = execution.run.outside;
  const until = clock.now() + VERIFY_MS;
  // A leader hands over before it is touched, and then all votes are counted: one look is enough for both.
  const first = step.effect.does === "movesLeaderFrom" ? "all" : undefined;
  const seen = await execution.view.until(step.verify, () => clock.now() > until, first);
  if (seen !== undefined) return undefined;
  return {
    kind: "failed",
    failure: {
      on,
      command: text,
      what: `the command succeeded, but Quorate could not confirm that ${probeText(step.verify)}`,
      next: "see `quorate status`; the next run continues from the current state",
      cause: "notVerified",
    },
  };
}

const failure = (step: Source, reply: Reply, output: string, { on, text } = reply.of ?? step): Failure => {
  // What this machine's own disk says is the whole reason: alerts have no room for the output.
  const here = reply.kind === "exited" && output !== "" ? reply.here : undefined;
  return {
    on,
    command: text,
    cause: reply.kind,
    what: here !== undefined
      ? output
      : reply.kind === "exited"
      ? `it ended with exit code ${reply.code}`
      : reply.kind === "timedOut"
      ? "it did not end in time"
      : reply.kind === "lost"
      ? "the connection was lost, so it is unknown whether the command finished"
      : "the node cannot be reached",
    ...(output === "" || here !== undefined ? {} : { output }),
    next: reply.kind === "unreachable" ? reply.trouble.unblock : here ??
      (on === "management"
        ? "fix the error on the management node, where this step ran; the next run continues from the current state"
        : `${findCause(on)}; the next run continues from the current state`),
  };
};
