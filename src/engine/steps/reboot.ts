/**
 * Reboots a host once. A host may stay up and healthy for minutes after the command, and a run may end meanwhile. So a mark in
 * /run tells every manager that the reboot is pending, and this manager stores the boot id before it sends the command.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { StepName } from "../../model/runs/event.ts";
import type { Reply } from "../../model/io/fleet.ts";
import { REBOOT_MARK } from "../../rules/quorum/s06_pending_reboot.ts";
import type { Execution, StepEnd } from "./step_context.ts";
import { Waiting } from "./waiting.ts";

const POLL_MS = 1_000;

/**
 * Wraps the reboot command so that it first creates the mark in /run. The mark is removed only if the command fails,
 * and not if the shutdown kills the shell with a signal.
 */
export const withRebootMark = (text: string): string =>
  `mkdir -p /run/quorate && : >${REBOOT_MARK} || exit\n(\n${text}\n) || { code=$?; [ $code -gt 128 ] || rm -f ${REBOOT_MARK}; exit $code; }`;

/** Whether the host may be rebooting after this reply. The reboot itself may have cut the answer off. */
export const maybeRebooting = (reply: Reply): boolean =>
  reply.kind !== "unreachable" && (reply.kind !== "exited" || reply.code === 0 || reply.code > 128);

/**
 * Whether the reboot was already sent: by an earlier run for this change, or by any run if that reboot is still
 * pending.
 */
export function wasSent({ view, reboot }: Execution, node: string): boolean {
  const { boot, rebootPending } = view.newest.nodes[node] ?? {};
  return rebootPending === true || (reboot?.before !== undefined && reboot.before !== boot);
}

/**
 * Waits until the host has another boot id than `before`, and runs the service. Returns the end of the step if that
 * does not happen.
 */
export async function untilRebooted(
  execution: Execution,
  name: StepName,
  node: string,
  before: string | undefined,
): Promise<StepEnd | undefined> {
  const { run: { outside: { clock }, target: { policy } }, view } = execution;
  const waiting = new Waiting(execution, name, `until ${node} is back from its reboot`);
  for (const until = clock.now() + policy.joinTimeoutMs; clock.now() < until;) {
    await clock.sleep(POLL_MS, execution.stop);
    view.invalidate();
    const seen = await view.see("all");
    const { boot = before, process, rebootPending } = seen.nodes[node] ?? {};
    if (before !== undefined && boot !== before && !rebootPending && process === "yes") return undefined;
    // A host shows no progress while its firmware runs.
    const end = waiting.judge(seen, [node], []);
    if (end !== undefined) return end;
  }
  const what = `${node} did not come back from its reboot with a running service within policy.joinTimeout`;
  return {
    kind: "failed",
    failure: {
      on: node,
      cause: "notTrueInTime",
      what,
      output: waiting.lastSeen,
      next: advise({ check: `the console of ${node}` }),
    },
  };
}
