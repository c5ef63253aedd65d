/**
 * The part of a plan that is about certificates: their steps, and the restarts that members need to load the new files.
 *
 * @module
 */
import { classify } from "../classify/classify.ts";
import { inputOf } from "../engine/read_only_check.ts";
import type { Observation } from "../model/observation.ts";
import type { Looked, PlannedStep, ServicePlan } from "../model/plan.ts";
import { planStep } from "../plan/steps.ts";
import { CERTIFICATES } from "../playbook/certificates.ts";
import { restartedAfter, workOf } from "./due_files.ts";
import { CertificateError } from "./error.ts";
import { restartStep } from "./expired_restart.ts";
import { installation } from "./installation.ts";
import { inventoriesIn, loadedUntil } from "./inventory.ts";
import { withRequestedPhase } from "./rotation.ts";
import { type CertificateRun, type Managed, situationOf } from "./situation.ts";

/** Whether expired members are restarted together is decided only after the installation, so each has its own step here. */
export async function plannedSteps(
  run: CertificateRun,
  c: Managed,
  seen: Observation,
): Promise<readonly PlannedStep[]> {
  const found = situationFor(run, c, seen);
  if (found === undefined) return [];
  const { s, marks } = found, { nodes } = workOf(s);
  const installations = await Promise.all(nodes.map((work) => installation(run, s, work, seen)));
  return [
    ...marks,
    ...installations.flatMap(({ steps }) => steps),
    ...restartedAfter(s, nodes).map((node) => restartStep(run, c, [node])),
  ].map((step) => ({ ...planStep(step, seen, run.service, run.target), skip: false }));
}

/** The result of a check, with the marks that the installation will leave. */
export function afterInstallation(run: CertificateRun, c: Managed, looked: Looked): Looked {
  const s = situationFor(run, c, looked.seen)?.s;
  if (s === undefined) return looked;
  const { nodes: work } = workOf(s), nodes = { ...looked.seen.nodes };
  for (const on of s.inventories.filter(({ running }) => running)) {
    const facts = nodes[on.node.name], output = facts?.tasks?.[CERTIFICATES] ?? "";
    const isMarked = work.some((one) => one.on === on && (one.bundles.length > 0 || !c.reloads));
    if (facts === undefined || (!isMarked && on.restart === undefined)) continue;
    const unmarked = output.replaceAll(/^restart(ed)?=.*$/gm, ""), until = loadedUntil(c, on);
    // A member with expired files is restarted by the installation itself, which the list of files shows.
    const next = until <= s.nowMs ? unmarked : `${unmarked}\nrestart=${until}`;
    nodes[on.node.name] = { ...facts, tasks: { ...facts.tasks, [CERTIFICATES]: next } };
  }
  const seen = { ...looked.seen, nodes }, { verdict, memory, target = run.target } = looked;
  // Tasks come last, so no other verdict depends on the marks.
  const isOpen = verdict.kind === "steady" || (verdict.kind === "change" && verdict.change.case === "task");
  return {
    ...looked,
    seen,
    ...isOpen && { verdict: classify(inputOf({ ...run, target }, seen, memory, false)) },
  };
}

/**
 * One line for each member that needs a restart which the plan does not have. The installation may end what is in its way, such as
 * another member's expired certificate.
 */
export function laterRestarts({ seen, changes }: ServicePlan): readonly string[] {
  const planned = changes.flatMap(({ steps }) =>
    steps.filter((step) => step.restarts).map((step) => step.on)
  );
  return Object.values(seen.nodes).filter(({ node, tasks }) => {
    const output = tasks?.[CERTIFICATES] ?? "";
    return /^restart=/m.test(output) && !/^restarted=/m.test(output) && !planned.includes(node);
  }).map(({ node }) =>
    `restart the service on ${node} once all members are healthy: it must load its new TLS files`
  );
}

/** Undefined if the signer cannot be read, or the phase is not allowed yet; the plan has a refusal for that. */
function situationFor(
  run: CertificateRun,
  c: Managed,
  seen: Observation,
): ReturnType<typeof withRequestedPhase> | undefined {
  try {
    return withRequestedPhase(run, situationOf(run, c, inventoriesIn(run, seen), seen), seen);
  } catch (error) {
    if (error instanceof CertificateError) return undefined;
    throw error;
  }
}
