/**
 * Whether drills happen as the config schedules them, and pass.
 *
 * @module
 */
import {
  broken,
  notConfigured,
  type ProtectionProblem,
  type ProtectionState,
  spanText,
  unknown,
  working,
} from "../../model/problems/protection.ts";
import type { ProtectedRun, Sources } from "../protection_sources.ts";
import { drillProblems, readDrillRecord } from "./record.ts";

export function drillState({ target, outside }: ProtectedRun, { dir }: Sources): ProtectionState {
  const { service, policy: { drill } } = target;
  const nowMs = outside.clock.wall();
  if (drill?.everyMs === undefined) return notConfigured("policy.drill.every is not set");
  const { last } = readDrillRecord(dir, service);
  const hasFailed = last?.checks.some(({ result }) => result === "failed") === true;
  const problems = drillProblems(dir, service, drill, nowMs).map((one): ProtectionProblem => ({
    ...one,
    rule: "state",
    subject: "drill",
    remedies: [{ do: "quorate", args: ["drill", service] }],
    // Delay the alert for a drill that is only overdue, because a run reports its protections before it starts the due
    // drill.
    ...!hasFailed && { mayPass: true },
  }));
  if (problems.length > 0) return broken("a drill has failed or is overdue", problems);
  return last === undefined
    ? unknown("there was no drill yet")
    : working(`no check failed ${spanText(nowMs - Date.parse(last.endedAt))} ago`);
}
