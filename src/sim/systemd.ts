/**
 * Starts and stops the unit of a simulated host.
 *
 * @module
 */
import * as judge from "./checks/node_changes.ts";
import type { Host } from "./host.ts";
import { failed, ok, type Said } from "./shell.ts";
import type { World } from "./world.ts";

export async function systemctl(w: World, h: Host, words: readonly string[]): Promise<Said> {
  const [verb = "", flag = ""] = words;
  switch (verb) {
    case "enable":
      h.unit.enabled = true;
      return ok;
    case "disable":
      h.unit.enabled = false;
      return ok;
    case "reset-failed":
      if (h.unit.active === "failed") h.unit.active = "inactive";
      return ok;
    case "stop":
      stop(w, h, "stopping");
      return ok;
    case "restart":
      await stopToRestart(w, h);
      return await startAndWait(w, h);
    case "start":
      if (flag === "--no-block") judge.starts(w, h);
      if (flag === "--no-block") return w.start(h) ? ok : failed("assertion failed");
      return await startAndWait(w, h);
    default:
      return ok;
  }
}

/** A restart skips a unit that an operator has stopped and disabled since the last check. */
export const heldNow = (h: Host): Said | undefined =>
  h.unit.active === "inactive" && !h.unit.enabled ? failed("an operator disabled it") : undefined;

export const waited = (env: ReadonlyMap<string, string>): number => Number(env.get("quorate_waited") ?? 0);

const patienceMs = (env: ReadonlyMap<string, string>): number => Number(env.get("quorate_patience")) * 1000;

/** `quorate_limit`: once for each start, and never shorter than it was. */
export function lengthen(w: World, h: Host, env: ReadonlyMap<string, string>): void {
  if (h.lifted === h.turn) return;
  h.lifted = h.turn;
  h.limitMs = Math.max(h.limitMs, w.time.now - h.startedAt + patienceMs(env));
}

/** `quorate_up`: extends the timeout of a start in progress, and polls it. Only systemd ends the start. */
export async function up(w: World, h: Host, env: ReadonlyMap<string, string>): Promise<Said> {
  let said = failed("the start has ended");
  if (waited(env) === 0) {
    h.restarts = 0;
    said = await startAndWait(w, h, 3_000);
    if (said.code === 0) return said;
  }
  for (const until = w.time.now + 2_000; h.process && h.restarts === 0;) {
    lengthen(w, h, env);
    if (isUp(w, h)) return ok;
    if (w.time.now >= until) return { code: 75 };
    await w.time.sleep(500);
  }
  return { ...said, code: 1 };
}

/** `Type=notify`: once the member has heard of a leader. Else it is up at once. */
function isUp(w: World, h: Host): boolean {
  w.cluster.catchUp(); // also where nobody writes, heartbeats reach it
  if (w.cluster.notifies && !h.peer?.ready) return false;
  if (h.peer?.ready) h.unit = { ...h.unit, active: "active" };
  return true;
}

/** `timeout` ends the wait, not the start. */
export async function startAndWait(w: World, h: Host, forMs = 45_000): Promise<Said> {
  judge.starts(w, h);
  if (!w.start(h)) return failed("Assertion failed on job for the unit.");
  if (!w.cluster.notifies) return ok;
  for (const until = w.time.now + forMs; w.time.now < until;) {
    await w.time.sleep(100);
    if (isUp(w, h)) return ok;
    if (!h.process) {
      return failed("Job for the unit failed because the control process exited with error code.");
    }
  }
  return failed("", 124);
}

export function stop(w: World, h: Host, what: string): void {
  judge.stops(w, h, what);
  w.end(h, "success");
}

export async function stopToRestart(w: World, h: Host): Promise<void> {
  judge.restarts(w, h);
  stop(w, h, "restarting");
  await w.time.sleep(w.random.int(50, 300));
}
