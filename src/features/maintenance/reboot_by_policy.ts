/**
 * Reboots hosts without an operator. All hosts are asked once in each window. A host that cannot be asked or rebooted
 * is tried again with back-off, and does not block the others.
 *
 * A reboot begins only while all services are healthy and match the config, and never in a run that leaves out some
 * of them.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { backoffMs } from "../../model/runs/backoff.ts";
import { exitCodeOf } from "../../model/problems/exit_codes.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Requester } from "../requester.ts";
import type { MaintainedHost } from "./host.ts";
import { answerOf, CONTINUE_MS, inOrder, keyOf, rebootOne, unknownRebootText } from "./reboot.ts";
import type { ProgressFile, RebootProgress } from "./reboot_progress.ts";
import { rebootAdvice, type Unprotected } from "./unprotected.ts";

export type RebootFailure = Pick<Refusal, "evidence" | "unblock">;

interface Policy {
  readonly hosts: readonly MaintainedHost[];
  readonly by: string;
  readonly token: string;
  readonly nowMs: number;
  isAllowed(host: MaintainedHost): boolean;
  /** Whether all services are healthy, and nothing else is due. */
  isCalm(): Promise<boolean>;
  /** The first refusal or error since the last call. */
  takeFailure(): RebootFailure | undefined;
  warn(text: string): void;
}

/**
 * The minimum time between two rounds of reboots. It is less than a day, so that the next day's window starts a new
 * round.
 */
const WINDOW_GAP_MS = 72_000_000;

const needsOperator = (kind: Unprotected): RebootFailure => ({
  evidence: `it has ${kind.name}, and Quorate only protects ${kind.protects}`,
  unblock: rebootAdvice(kind),
});

/**
 * The problem of a host whose turn did not come within the window. Nothing has failed, so it needs no back-off in the
 * next window.
 */
const MISSED: RebootFailure & { readonly isMissed: true } = {
  isMissed: true,
  evidence: "the window ended, or changes were paused, before its turn",
  unblock: advise(
    { run: "quorate reboot HOST" },
    "or",
    { wait: "for the next window" },
    { if: "this recurs", set: "a wider policy.reboot.window" },
  ),
};

/**
 * Continues the unattended reboots, and returns the exit code. It returns as soon as a host is down, without waiting
 * for it.
 */
export async function rebootUnattended(
  requester: Requester,
  file: ProgressFile,
  policy: Policy,
): Promise<number> {
  const { hosts, nowMs, by } = policy;
  const earlier = await file.read();
  const startsRound = isRoundOver(earlier, policy) && hosts.some(policy.isAllowed) && await policy.isCalm();
  const start: RebootProgress | undefined = startsRound
    ? {
      // Keep the earlier token, so that this round can finish a host that an earlier window has left in maintenance.
      token: earlier?.token ?? policy.token,
      request: keyOf({ hosts, ifNeeded: true }),
      startedMs: nowMs,
      pending: {},
      delayed: earlier?.delayed,
    }
    : earlier;
  if (start === undefined) return 0;
  const asked = hosts.filter((host) => startsRound || isDueAgain(start, host, policy));
  let progress = withMissedWindows(
    await withAnswers(withoutFormerHosts(start, hosts), asked, policy),
    policy,
  );
  if (JSON.stringify(progress) !== JSON.stringify(earlier)) await file.write(progress);

  const untried = new Set(asked);
  function isReady(host: MaintainedHost): boolean {
    const { name } = host.node;
    if (name === progress.current) return true;
    if (!(name in progress.pending) || !policy.isAllowed(host)) return false;
    const delayed = progress.delayed?.[name];
    return untried.has(host) || !delayed || delayed.problem?.isMissed === true;
  }
  let exitCode = 0;
  while (true) {
    const [host] = await inOrder(requester, hosts.filter(isReady), progress.current);
    if (host === undefined || (host.node.name !== progress.current && !await policy.isCalm())) {
      return exitCode;
    }
    const { name } = host.node;
    const wasBegun = name === progress.current;
    untried.delete(host);
    progress = { ...progress, current: name };
    await file.write(progress);
    policy.takeFailure();
    const boot = await host.boot();
    const before = progress.pending[name] ?? "";
    if (typeof boot === "string") {
      if (wasBegun && !await host.isUnused()) return exitCode;
      progress = delay(withoutHost(progress, name), host, nowMs);
    } else if (boot.id === before && !policy.isAllowed(host)) {
      // The window ended after the host's members were stopped, but before its reboot. So end the maintenance without a
      // reboot.
      if (await host.resume(progress.token, 0) === exitCodeOf.unfinished) return exitCode;
    } else {
      const code = await rebootOne(host, before, {
        token: progress.token,
        by,
        unattended: true,
        waits: false,
        forUpdate: true,
      });
      const isInProgress = code !== 0 && code !== exitCodeOf.failed && code !== exitCodeOf.refused;
      if (isInProgress) return exitCode;
      if (code === 0) progress = withoutHost(progress, name);
      else {
        const { evidence, unblock } = policy.takeFailure() ??
          { evidence: "a step has failed", unblock: advise({ see: "quorate journal" }) };
        policy.warn(`${name} was not rebooted: ${evidence}`);
        progress = delay(progress, host, nowMs, {
          evidence,
          unblock: advise(unblock, ".", { note: "Quorate tries again within the reboot window" }),
        });
        if (code === exitCodeOf.failed) exitCode = code;
      }
    }
    progress = { ...progress, current: undefined };
    await file.write(progress);
  }
}

/** Records a problem for each host that is still pending after its window has ended. */
function withMissedWindows(start: RebootProgress, { hosts, isAllowed, nowMs }: Policy): RebootProgress {
  const pending = hosts.filter(({ node }) => node.name in start.pending);
  const due = pending.filter((host) => isAllowed(host) || start.due?.includes(host.node.name));
  const isWaiting = ({ node: { name } }: MaintainedHost): boolean =>
    name !== start.current && start.delayed?.[name]?.problem === undefined;
  return due.filter((host) => !isAllowed(host) && isWaiting(host)).reduce<RebootProgress>(
    (progress, host) => delay(progress, host, nowMs, MISSED),
    { ...start, due: due.map(({ node }) => node.name) },
  );
}

/**
 * Whether a new round may begin, in which all hosts are asked again. The finished list is kept until then, so that no
 * host is rebooted twice a day.
 */
function isRoundOver(earlier: RebootProgress | undefined, { hosts, nowMs }: Policy): boolean {
  if (earlier === undefined) return true;
  const ageMs = Math.abs(nowMs - earlier.startedMs);
  return hosts.some(({ node }) => node.name === earlier.current)
    ? ageMs >= CONTINUE_MS
    : ageMs >= WINDOW_GAP_MS || earlier.request !== keyOf({ hosts, ifNeeded: true });
}

/**
 * Whether a delayed host is due for another try. A host with a problem is also checked outside the window, because an
 * operator may have rebooted it.
 */
function isDueAgain({ delayed, current }: RebootProgress, host: MaintainedHost, policy: Policy): boolean {
  const entry = delayed?.[host.node.name];
  return entry !== undefined && host.node.name !== current &&
    (entry.problem !== undefined || policy.isAllowed(host)) &&
    Math.abs(policy.nowMs - entry.lastMs) >= backoffMs(entry.tries);
}

async function withAnswers(
  start: RebootProgress,
  hosts: readonly MaintainedHost[],
  { nowMs, warn }: Policy,
): Promise<RebootProgress> {
  const answers = await Promise.all(hosts.map(async (host) => [host, await answerOf(host, true)] as const));
  const unsure = answers.filter(([, answer]) => typeof answer !== "string" && answer.needs === "unknown");
  if (unsure.length > 0) warn(unknownRebootText(unsure.map(([host]) => host.node.name)));
  return answers.reduce((progress, [host, answer]) => {
    const { name } = host.node;
    const problem = progress.delayed?.[name]?.problem;
    const { [name]: _, ...others } = progress.pending;
    // Record no problem for a host that does not answer. If the service needs that host, it has its own alert.
    if (typeof answer === "string") return delay({ ...progress, pending: others }, host, nowMs);
    if (answer.needs !== "yes") return withoutHost(progress, name);
    if (answer.unprotected !== undefined) {
      return delay({ ...progress, pending: others }, host, nowMs, needsOperator(answer.unprotected));
    }
    const rest = problem === undefined ? withoutHost(progress, name) : delay(progress, host, nowMs, problem);
    return { ...rest, pending: { ...others, [name]: answer.boot } };
  }, start);
}

function delay(
  progress: RebootProgress,
  host: MaintainedHost,
  lastMs: number,
  failure?: RebootFailure,
): RebootProgress {
  const { name } = host.node;
  const before = progress.delayed?.[name];
  const service = host.services().find(({ run }) => run.target.policy.reboot)?.run.service.name ?? "";
  const tries = (before?.tries ?? 0) + (before?.lastMs === lastMs ? 0 : 1);
  const entry = { tries, lastMs, ...failure && { problem: { ...failure, service } } };
  return { ...progress, delayed: { ...progress.delayed, [name]: entry } };
}

function withoutHost(progress: RebootProgress, name: string): RebootProgress {
  const { [name]: _boot, ...pending } = progress.pending;
  const { [name]: _entry, ...delayed } = progress.delayed ?? {};
  return { ...progress, pending, delayed };
}

const withoutFormerHosts = (progress: RebootProgress, hosts: readonly MaintainedHost[]): RebootProgress =>
  Object.keys(progress.delayed ?? {}).filter((name) => hosts.every(({ node }) => node.name !== name)).reduce(
    withoutHost,
    progress,
  );
