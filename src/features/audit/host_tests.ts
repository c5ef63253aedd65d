/**
 * Asks the hosts of the members what only the audit needs to know: whether a member could start again, what starts it, and what
 * else stops it.
 *
 * @module
 */
import { askOn } from "../../engine/view/node_checks.ts";
import { askAutomaticStops } from "../maintenance/automatic_stops.ts";
import hostShell from "../maintenance/host.sh" with { type: "text" };
import { type Unprotected, unprotectedIn } from "../maintenance/unprotected.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { ReadinessResult } from "../../model/problems/readiness.ts";
import type { Tri } from "../../model/facts/tri.ts";
import { checkTimeoutMs } from "../../node/check.ts";
import { restartPreflightCommand } from "../../plan/restart_preflight.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { Asks } from "../../playbook/contract/plugin.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { type ReadinessRun, testOn } from "../readiness/node_tests.ts";
import bootShell from "../../supervisors/systemd/boot.sh" with { type: "text" };
import { systemd } from "../../supervisors/systemd/mod.ts";
import shell from "./host_tests.sh" with { type: "text" };

export interface HostTests {
  /** The unit that starts the member, or that of its supervisor. */
  readonly unit: string;
  /** The member's process does not belong to its unit. */
  readonly isOutsideUnit: boolean;
  /** systemd's `Restart=`. Undefined if it is not known. */
  readonly restart: string | undefined;
  readonly startsAtBoot: Tri;
  readonly hasGuard: boolean;
  /** The restart preflight (S12), without its test start. Undefined with `policy.startCheck: false`. */
  readonly start: ReadinessResult | undefined;
  /** The mounts of the data that are in memory, or that systemd would not mount at boot. Undefined if they are not known. */
  readonly mounts: readonly { readonly kind: string; readonly point: string }[] | undefined;
  readonly stops: NonNullable<Awaited<ReturnType<typeof askAutomaticStops>>>;
  readonly unprotected: Unprotected | undefined;
}

/** Tests the voters' hosts, and returns the results by node. A voter whose host gave no answer is left out. */
export async function testHosts(
  run: ReadinessRun,
  seen: Observation,
): Promise<Readonly<Record<string, HostTests>>> {
  const auditing = {
    ...run,
    service: { ...run.service, shell: `${run.service.shell}\n${hostShell}\n${bootShell}\n${shell}` },
  };
  const found = await Promise.all(run.target.nodes.map(async (node) => {
    const facts = seen.nodes[node.name];
    if (memberOn(seen, node.name)?.role !== "voter" || !facts?.reached || facts.notRoot) return [];
    const tests = await testHost(auditing, seen, node, facts);
    return tests === undefined ? [] : [[node.name, tests] as const];
  }));
  return Object.fromEntries(found.flat());
}

async function testHost(
  run: ReadinessRun,
  seen: Observation,
  node: HostNode,
  facts: NodeFacts,
): Promise<HostTests | undefined> {
  const { outside: { fleet }, target: { policy } } = run;
  const service = placedOn(run.service, node);
  const { supervisor = systemd, dataDir, logDir } = service;
  const isSystemd = supervisor.capabilities.systemdUnit;
  const unit = supervisor.ownUnit ?? service.unit;
  const questions = [
    ...isSystemd || supervisor.ownUnit !== undefined ? [`audit_unit ${quote(unit)}`] : [],
    `ask mounts 0 audit_mounts ${[dataDir, ...logDir === undefined ? [] : [logDir]].map(quote).join(" ")}`,
    `ask unprotected 0 audit_unprotected ${quote(service.unit)}`,
  ];
  const needs = policy.skipStartCheck || facts.process !== "yes"
    ? []
    : [{ id: "can-return", neededFor: [], test: restartPreflightCommand(service, node, seen, "read-only") }];
  const [asks, [start], stops] = await Promise.all([
    askOn(fleet, run.service, node, questions.join("\n"), checkTimeoutMs),
    testOn(run, seen, node, needs),
    askAutomaticStops(fleet, node.name, [service.unit], policy.reboot !== undefined),
  ]);
  if (asks === undefined || stops === undefined) return undefined;
  const isOutsideUnit = facts.process === "yes" && ["inactive", "failed"].includes(facts.unit.active);
  const restartPolicy = supervisor.ownUnit === undefined ? unitProperty(asks, "Restart")[0] : "always";
  return {
    unit,
    isOutsideUnit,
    restart: isOutsideUnit ? "no" : restartPolicy,
    startsAtBoot: startsAtBoot(asks, isSystemd ? facts.unit.enabled : unitProperty(asks, "UnitFileState")[0]),
    hasGuard: !isOutsideUnit &&
      unitProperty(asks, "ExecStartPre").some((one) => one.includes("zz-quorate-guard.conf")),
    start,
    mounts: asks.mounts?.code !== 0
      ? undefined
      : [...new Set(asks.mounts.out.match(/^.+$/gm))].map((line) => ({
        kind: line.slice(0, line.indexOf(" ")),
        point: line.slice(line.indexOf(" ") + 1),
      })),
    stops,
    unprotected: unprotectedIn(asks.unprotected?.out),
  };
}

/** The values of a property of the unit. */
const unitProperty = ({ unit }: Asks, key: string): readonly string[] =>
  (unit?.code === 0 ? unit.out.split("\n") : []).flatMap((line) =>
    line.startsWith(`${key}=`) ? line.slice(key.length + 1) : []
  );

/**
 * Whether the unit starts at boot. Its own state is not enough: an enabled unit may be wanted only by a disabled
 * target, and a disabled unit may be required by an enabled one.
 */
function startsAtBoot(asks: Asks, state: string | undefined): Tri {
  const isReachedAtBoot = asks.boot?.code === 0;
  const hasAnswered = isReachedAtBoot || asks.boot?.code === 1;
  if (!hasAnswered || asks.unit?.code !== 0 || state === undefined) return "unknown";
  const parents = [...unitProperty(asks, "WantedBy"), ...unitProperty(asks, "RequiredBy")].flatMap((names) =>
    names.match(/\S+/g) ?? []
  );
  // systemd learns of a new or a deleted link in a target only at its next reload.
  const isNewlyLinked = parents.length === 0 && asks.boot?.out === "";
  if (state === "enabled") return isReachedAtBoot || isNewlyLinked ? "yes" : "no";
  const isLinked = ["static", "indirect", "generated", "alias"].includes(state);
  return isReachedAtBoot && parents.some((name) => isLinked || !name.endsWith(".target")) ? "yes" : "no";
}
