/**
 * Whether defragmentation can happen in its window. The work is a task of the plugin (`plugins/etcd/tasks`).
 *
 * @module
 */
import { broken, notConfigured, type ProtectionState, working } from "../../model/problems/protection.ts";
import type { ProtectedRun, Sources } from "../protection_sources.ts";
import { windowText } from "../../model/policy/time_window.ts";
import { windowProblems } from "../schedule/windows.ts";

export async function defragState(run: ProtectedRun, sources: Sources): Promise<ProtectionState> {
  const window = run.target.policy.defrag?.window;
  if (window === undefined) return notConfigured("policy.defrag.window is not set");
  const problems = await windowProblems("policy.defrag.window", window, run, sources);
  return problems.length === 0
    ? working(`in the window ${windowText(window)}`)
    : broken("the window for defragmentation does not work", problems);
}
