/**
 * Whether the reboots of `policy.reboot` happen.
 *
 * @module
 */
import {
  broken,
  notConfigured,
  type ProtectionProblem,
  type ProtectionState,
  working,
} from "../../model/problems/protection.ts";
import type { ProtectedRun, Sources } from "../protection_sources.ts";
import { windowProblems } from "../schedule/windows.ts";
import { delayedReboots } from "./reboot_progress.ts";

export async function rebootsInWindowState(run: ProtectedRun, sources: Sources): Promise<ProtectionState> {
  const state = rebootsState(run, sources);
  const window = run.target.policy.reboot?.window;
  const problems = window === undefined
    ? []
    : await windowProblems("policy.reboot.window", window, run, sources);
  return problems.length === 0
    ? state
    : broken("the reboot window does not work", [...problems, ...state.problems ?? []]);
}

export function rebootsState(
  { target }: Pick<ProtectedRun, "target">,
  { dir }: Pick<Sources, "dir">,
): ProtectionState {
  if (target.policy.reboot === undefined) return notConfigured("policy.reboot is not set");
  const problems = delayedReboots(dir, target.service).map((
    { node, evidence, unblock },
  ): ProtectionProblem => ({
    subject: node,
    rule: "node",
    evidence: `${node} needs a reboot, but policy.reboot has not rebooted it: ${evidence}`,
    unblock,
    reason: { kind: "stepForbids", step: `reboot:${node}` },
    mayPass: true,
  }));
  return problems.length > 0 ? broken("a reboot is overdue", problems) : working("no reboot is overdue");
}
