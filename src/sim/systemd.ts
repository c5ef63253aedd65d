/**
 * Starts and stops the unit of a simulated host.
 *
 * @module
 */
import { judgeStartOfCopy } from "./checks/copies.ts";
import * as judge from "./checks/node_changes.ts";
import type { Host } from "./host.ts";
import { failed, ok, type ShellResult } from "./shell.ts";
import type { World } from "./world.ts";

export async function systemctl(world: World, host: Host, words: readonly string[]): Promise<ShellResult> {
  const [verb = "", flag = ""] = words;
  switch (verb) {
    case "enable":
      host.unit.enabled = true;
      return ok;
    case "disable":
      host.unit.enabled = false;
      return ok;
    case "reset-failed":
      if (host.unit.active === "failed") host.unit.active = "inactive";
      return ok;
    case "stop":
      stop(world, host, "stopping");
      return ok;
    case "restart":
      await stopToRestart(world, host);
      return await startAndWait(world, host);
    case "start":
      if (flag === "--no-block") return start(world, host) ? ok : failed("assertion failed");
      return await startAndWait(world, host);
    default:
      return ok;
  }
}

/** Fails a restart if an operator has stopped and disabled the unit since the last check. */
export const heldNow = (host: Host): ShellResult | undefined =>
  host.unit.active === "inactive" && !host.unit.enabled ? failed("an operator disabled it") : undefined;

export const waited = (env: ReadonlyMap<string, string>): number => Number(env.get("quorate_waited") ?? 0);

const patienceMs = (env: ReadonlyMap<string, string>): number => Number(env.get("quorate_patience")) * 1000;

/** Simulates `quorate_limit`: extends the start timeout once for each start, and never shortens it. */
export function lengthen(world: World, host: Host, env: ReadonlyMap<string, string>): void {
  if (host.lifted === host.turn) return;
  host.lifted = host.turn;
  host.limitMs = Math.max(host.limitMs, world.time.now - host.startedAt + patienceMs(env));
}

/** `quorate_up`: extends the timeout of a start in progress, and polls it. Only systemd ends the start. */
export async function up(world: World, host: Host, env: ReadonlyMap<string, string>): Promise<ShellResult> {
  let result = failed("the start has ended");
  if (waited(env) === 0) {
    host.restarts = 0;
    result = await startAndWait(world, host, 3_000);
    if (result.code === 0) return result;
  }
  for (const until = world.time.now + 2_000; host.process && host.restarts === 0;) {
    lengthen(world, host, env);
    if (isUp(world, host)) return ok;
    if (world.time.now >= until) return { code: 75 };
    await world.time.sleep(500);
  }
  return { ...result, code: 1 };
}

/** Whether the start is complete. With `Type=notify`, the member must know a leader; other units are up immediately. */
function isUp(world: World, host: Host): boolean {
  world.cluster.catchUp(); // Heartbeats reach the member even if no client writes.
  if (world.cluster.notifies && !host.peer?.ready && !host.servesAlone) return false;
  if (host.peer?.ready) host.unit = { ...host.unit, active: "active" };
  return true;
}

/** Starts the unit, and waits up to `forMs`. After a timeout the start continues in the background. */
export async function startAndWait(world: World, host: Host, forMs = 45_000): Promise<ShellResult> {
  if (!start(world, host)) return failed("Assertion failed on job for the unit.");
  if (!world.cluster.notifies) return ok;
  for (const until = world.time.now + forMs; world.time.now < until;) {
    await world.time.sleep(100);
    if (isUp(world, host)) return ok;
    if (!host.process) {
      return failed("Job for the unit failed because the control process exited with error code.");
    }
  }
  return failed("", 124);
}

function start(world: World, host: Host): boolean {
  judge.starts(world, host);
  if (!host.fence) judgeStartOfCopy(world, host);
  return world.start(host);
}

export function stop(world: World, host: Host, what: string): void {
  judge.stops(world, host, what);
  world.end(host, "success");
}

export async function stopToRestart(world: World, host: Host): Promise<void> {
  judge.restarts(world, host);
  stop(world, host, "restarting");
  await world.time.sleep(world.random.int(50, 300));
}
