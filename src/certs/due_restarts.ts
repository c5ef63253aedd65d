/**
 * Prepares a plan for the files that `apply` installs before its first change: a running member may need a restart to load them.
 *
 * @module
 */
import { classify } from "../classify/classify.ts";
import { inputOf } from "../engine/read_only_check.ts";
import type { Looked, ServicePlan } from "../model/plan.ts";
import { CERTIFICATES } from "../playbook/certificates.ts";
import { type Situation, workOf } from "./due_files.ts";
import { CertificateError } from "./error.ts";
import { inventoriesIn, loadedUntil } from "./inventory.ts";
import { type CertificateRun, type Managed, situationOf } from "./situation.ts";

/** The result of a check, with the marks that the installation will leave. */
export function afterInstallation(run: CertificateRun, c: Managed, looked: Looked): Looked {
  const s = situationFor(run, c, looked);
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

/** Undefined if the signer cannot be read; the plan has a refusal for that. */
function situationFor(run: CertificateRun, c: Managed, { seen }: Looked): Situation | undefined {
  try {
    return situationOf(run, c, inventoriesIn(run, seen), seen);
  } catch (error) {
    if (error instanceof CertificateError) return undefined;
    throw error;
  }
}
