import type { HostNode } from "../../../model/facts/node.ts";
import type { Observation } from "../../../model/facts/observation.ts";
import type { Late } from "../../dsl/command.ts";
import type { Probe } from "../../dsl/probe.ts";

/** Turns a plan into shell commands that an operator can run without Quorate. */
export interface RunbookCapability {
  /** How a runbook reads a late value: a shell expression without quotes, e.g. `etcdctl … | awk …`. Default: its current value. */
  lateShell(late: Late, seen: Observation, desired: readonly HostNode[]): string;
  /** How a runbook evaluates a probe: a command whose exit status is the answer. If undefined, the operator has to check. */
  probeShell(probe: Probe, seen: Observation, desired: readonly HostNode[]): string | undefined;
}
