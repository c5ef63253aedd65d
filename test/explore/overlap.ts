/**
 * Lets the last event of a scenario happen while Quorate still works on the event before it.
 *
 * @module
 */
import { sleep } from "./manager.ts";
import type { Stage } from "./stage.ts";
import type { Overlap } from "./types.ts";

const POLL_MS = 20;

/** A step reports that it waits only if its first check has not brought the result. */
const isWait = (
  { event, step }: { readonly event: string; readonly step: { readonly id: string } },
): boolean => event === "stepWaiting" || step.id.startsWith("wait-");

/** Runs `second` as soon as a run reaches the point, or after `first` if none does. Returns whether the two have overlapped. */
export async function overlapped(
  stage: Stage,
  point: Overlap,
  first: (arm: () => void) => Promise<void>,
  second: () => Promise<void>,
): Promise<boolean> {
  let armedAt = Infinity;
  let isOver = false;
  const trigger = async (): Promise<boolean> => {
    const reached = stage.manager.follower();
    for (; !isOver; await sleep(POLL_MS)) {
      const events = reached(armedAt);
      const event = point === "wait"
        ? events.filter((e) => e.event === "stepWaiting" || e.event === "stepStarted").find(isWait)
        : events.filter((e) => e.event === "stepStarted")[point - 1];
      if (event === undefined) continue;
      stage.log(`overlap: Quorate is at the step ${event.step.id}`);
      await stage.beside(second);
      return true;
    }
    return false;
  };
  const [ofFirst, ofSecond] = await Promise.allSettled([
    first(() => armedAt = Date.now()).finally(() => isOver = true),
    trigger(),
  ]);
  // Report a failure of the second event first, because it explains whatever the checks of the first event
  // have found.
  if (ofSecond.status === "rejected") throw ofSecond.reason;
  if (ofFirst.status === "rejected") throw ofFirst.reason;
  if (!ofSecond.value) await second();
  return ofSecond.value;
}
