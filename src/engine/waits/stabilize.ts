/**
 * Waits after a change until the cluster has been healthy for a while (S7).
 *
 * @module
 */
import type { Observation } from "../../model/facts/observation.ts";
import { WHOLE_CHECK_MS } from "../view/view.ts";
import { Monitor } from "../steps/monitor.ts";
import type { Execution } from "../steps/step_context.ts";

/** If the cluster is not stable after this time, it is classified again, because it may need another change. */
const GIVE_UP_AFTER_MS = 15_000;

/**
 * Waits until no member that was healthy after the change has failed a check for `policy.stabilize`. Returns false if the service
 * has no quorum, or became worse.
 */
export async function stabilize(execution: Execution): Promise<boolean> {
  const { run: { target, outside: { clock } }, view, emit, stop, deadlineAt } = execution;
  const ms = target.policy.stabilizeMs;
  if (ms === 0) return true;
  emit({ event: "stabilizing", ms });
  const first = await view.see("all");
  if (first.state !== "held") return false;
  await using monitor = new Monitor(execution, execution.monitored ?? { attempts: {} });
  const healthy = first.members.filter((member) => member.health === "healthy").map((member) => member.id);
  const giveUpAt = clock.now() + Math.max(3 * ms, GIVE_UP_AFTER_MS);
  let stableSince = clock.now();
  while (!stop.aborted && clock.now() < Math.min(giveUpAt, deadlineAt)) {
    if (monitor.worse !== undefined) {
      emit({ event: "warned", text: `${monitor.worse}, so Quorate checks the service again` });
      return false;
    }
    const remainingMs = stableSince + ms - clock.now();
    if (remainingMs <= 0) break;
    await clock.sleep(Math.min(remainingMs, Math.max(ms / 4, 100), WHOLE_CHECK_MS), stop);
    view.invalidate();
    if (!isStable(await view.see("all"), healthy)) stableSince = clock.now();
  }
  return true;
}

const isStable = (seen: Observation, healthy: readonly string[]): boolean =>
  seen.state === "held" && seen.conflicts.length === 0 &&
  seen.members.every((member) => !healthy.includes(member.id) || member.health === "healthy");
