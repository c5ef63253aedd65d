/**
 * The processes that a job has started.
 *
 * @module
 */
import { readdirSync, readFileSync } from "node:fs";

/** The pids of all descendants of a process. The list is empty on a system without /proc. */
export function descendantsOf(ancestor: number): readonly number[] {
  if (Deno.build.os !== "linux") return [];
  const children = Map.groupBy(readdirSync("/proc").map(Number).filter(Number.isInteger), parentOf);
  const below = (pid: number): readonly number[] =>
    (children.get(pid) ?? []).flatMap((child) => [child, ...below(child)]);
  return below(ancestor);
}

/** The pid of a process's parent, or undefined if the process has exited. */
function parentOf(pid: number): number | undefined {
  try {
    return Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);
  } catch {
    return undefined;
  }
}
