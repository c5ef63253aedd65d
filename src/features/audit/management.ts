/**
 * Finds out what the management node does for a service: from its config, the state of its protections, and its last drill.
 *
 * Quorate cannot see whether anybody would notice a dead management node. So that event is unknown with a heartbeat,
 * metrics or `lock:`, and otherwise unprotected.
 *
 * @module
 */
import { receiversOf } from "../../config/receivers.ts";
import type { Config } from "../../config/config.ts";
import { playbookRefusal } from "../../config/load_error.ts";
import { readDrillRecord } from "../drill/record.ts";
import type { BackupRun } from "../backup/records.ts";
import type { Problem } from "../../model/problems/problem.ts";
import type { Protection, ProtectionName } from "../../model/problems/protection.ts";
import type { Management } from "./situation.ts";

/**
 * Finds out what the management node does for a service. `dir` is the state directory. `servesMetrics` is true if
 * `watch` serves the metrics over HTTP.
 */
export function managementOf(
  { config, stateDir, service: { name } }: BackupRun,
  protections: readonly Protection[],
  dir: string,
  servesMetrics: boolean,
): Management {
  const stateOf = (wanted: ProtectionName) => protections.find((one) => one.name === wanted);
  const problem = (wanted: ProtectionName): Problem | undefined => stateOf(wanted)?.problems?.[0];
  const { last: drill } = readDrillRecord(stateDir ?? dir, name);
  const drillFailure = (part: string): Problem | undefined =>
    drill?.checks.filter((check) => check.part === part && check.result === "failed").map((
      { evidence, unblock },
    ) => ({
      evidence: `the last drill failed: ${evidence}`,
      unblock: `${unblock ?? "correct that"}; then run \`quorate drill ${name}\``,
    }))[0];
  const hostsOf = ({ members, spares = [] }: Config["services"][number]) =>
    [...members, ...spares].map((n) => n.name);
  const ownHosts = config?.services.filter((one) => one.name === name).flatMap(hostsOf) ?? [];
  return {
    scheduler: playbookRefusal(config, name) ?? schedulerProblem(stateOf("scheduler")),
    alertsOn: stateOf("alerts")?.state === "notConfigured"
      ? undefined
      : receiversOf(config?.alerts).flatMap(({ on }) => on),
    hasMetrics: servesMetrics || config?.metrics !== undefined,
    hasHeartbeat: config?.alerts?.heartbeat !== undefined,
    hasLeases: config?.lock !== undefined,
    withoutReboots: config?.services.find((one) =>
      one.name !== name && one.policy.reboot === undefined &&
      hostsOf(one).some((node) => ownHosts.includes(node))
    )?.name,
    broken: {
      alerts: problem("alerts") ?? drillFailure("alert"),
      metrics: problem("metrics"),
      certificates: problem("ca") ?? drillFailure("certificate"),
      clients: problem("clientCertificates"),
      reboots: problem("reboots"),
    },
    drill,
  };
}

function schedulerProblem(scheduler: Protection | undefined): Problem | undefined {
  if (scheduler?.state === "working") return undefined;
  if (scheduler?.state === "notConfigured") {
    return { evidence: "no scheduler runs", unblock: "quorate schedule install" };
  }
  return scheduler?.problems?.[0] ?? {
    evidence: `its scheduler cannot be checked: ${scheduler?.evidence}`,
    unblock: "quorate schedule show",
    certainty: "unknown",
  };
}
