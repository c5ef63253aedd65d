/**
 * Runs programs on the management side, and measures their cost. Each program runs in its own cgroup. So its background
 * processes, such as an OpenSSH master, are measured too, and are killed with it.
 *
 * @module
 */
import type { Lab } from "../../test/hosts/mod.ts";
import { MGMT, placeOf } from "../../test/hosts/place.ts";
import { type Finished, sh, spawn, type SpawnOptions, until } from "../../test/hosts/process.ts";

export interface Cost extends Finished {
  /** When it was started, milliseconds since 1970. */
  readonly startedAt: number;
  /** From its start to its end, in milliseconds. */
  readonly ms: number;
  /** The user and system time of the program and all its children, in milliseconds. */
  readonly cpuMs: number;
  /** The peak memory of the program itself (VmHWM), in MB. */
  readonly peakMb: number;
}

const SAMPLE_MS = 20;

/** Runs a program until it exits. Throws unless its exit code is 0. */
export async function cost(lab: Lab, argv: readonly string[], options: SpawnOptions = {}): Promise<Cost> {
  const place = placeOf(lab.name);
  const cgroup = `${place.cgroup}/client-${crypto.randomUUID()}`;
  Deno.mkdirSync(cgroup);
  const enter = ["sh", "-c", 'echo 0 >"$0/cgroup.procs"; exec "$@"', cgroup];
  const startedAt = Date.now();
  const began = performance.now();
  const running = spawn([...enter, "ip", "netns", "exec", place.netns(MGMT), ...argv], options);
  let peakKb = 0;
  const sampling = setInterval(() => peakKb = Math.max(peakKb, peakOf(running.pid)), SAMPLE_MS);
  const { code, stdout, stderr } = await running.exited.finally(() => clearInterval(sampling));
  const ms = performance.now() - began;
  const cpuMs = cpuOf(cgroup);
  await Deno.writeTextFile(`${cgroup}/cgroup.kill`, "1");
  await until(
    "the program's background is gone",
    () => read(`${cgroup}/cgroup.events`).includes("populated 0"),
  );
  await sh('rmdir "$1"', [cgroup]);
  if (code !== 0) throw new Error(`${argv.join(" ")}: exit ${code}\n${stderr}${stdout}`);
  return { code, stdout, stderr, startedAt, ms, cpuMs, peakMb: peakKb / 1024 };
}

/** CPU of a cgroup so far, in milliseconds. */
export const cpuOf = (cgroup: string): number =>
  Number(/^usage_usec (\d+)$/m.exec(read(`${cgroup}/cpu.stat`))?.[1] ?? NaN) / 1000;

/** The peak memory of a process so far, in kB. */
export const peakOf = (pid: number): number =>
  Number(/^VmHWM:\s+(\d+) kB$/m.exec(read(`/proc/${pid}/status`))?.[1] ?? 0);

/** Reads a file in /proc. The result is empty if the process has exited. */
function read(path: string): string {
  try {
    return Deno.readTextFileSync(path);
  } catch {
    return "";
  }
}
