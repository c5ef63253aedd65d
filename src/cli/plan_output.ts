/**
 * Prints plans, and computes their exit code.
 *
 * @module
 */
import { worstExit } from "../model/problems/exit_codes.ts";
import { jsonText, yamlText } from "../report/json.ts";
import type { ShownPlan } from "../report/impact.ts";
import { blank, type Line } from "../report/lines.ts";
import { planDocument } from "../report/plan_json.ts";
import { hasProblems, planSummary, planText } from "../report/plan_text.ts";
import { runbook } from "../report/plan_shell_script.ts";
import { type Cli, EXIT, type GlobalFlags, isVerbose, print } from "./cli.ts";
import { screenOptions } from "./screen_options.ts";
import type { Chosen } from "../config/config.ts";

export type PrintedPlan = GlobalFlags & { readonly output: "text" | "json" | "yaml" | "sh" };

const PENDING = 2;
const QUORUM_LOST = 4;

/** Prints plans in the requested format. In text, `beforeSummary` goes between the plans and their summary. */
export async function printPlans(
  cli: Cli,
  flags: PrintedPlan,
  plans: readonly ShownPlan[],
  services: readonly Chosen[],
  beforeSummary: readonly Line[] = [],
): Promise<void> {
  switch (flags.output) {
    case "text": {
      const shown = flags.quiet ? plans.filter(hasProblems) : plans;
      const lines = [
        ...shown.flatMap((one) => [...planText(one, isVerbose(flags), screenOptions(flags, cli.out)), blank]),
        ...beforeSummary,
      ];
      return print(cli, flags, lines.length === 0 ? [] : [...lines, planSummary(plans, isVerbose(flags))]);
    }
    case "json":
      return cli.out.write(jsonText(planDocument(plans)));
    case "yaml":
      return cli.out.write(await yamlText(planDocument(plans)));
    case "sh":
      return cli.out.write(runbook(
        plans,
        (name) => services.find(({ service }) => service.name === name)?.config.nodes ?? [],
      ));
  }
}

/** The worst exit code of the plans. Pending changes count only with `detailed`. */
export function exitCode(plans: readonly ShownPlan[], detailed: boolean): number {
  const worst = worstExit(plans.map(exitCodeOfPlan));
  const hasWork = plans.some(({ changes, certificates, deferred }) =>
    changes.length > 0 || certificates || deferred
  );
  return worst === EXIT.ok && detailed && hasWork ? PENDING : worst;
}

function exitCodeOfPlan(plan: ShownPlan): number {
  if (plan.case === "quorumLost") return QUORUM_LOST;
  return plan.changes.length === 0 && plan.refusals.length > 0 ? EXIT.refused : EXIT.ok;
}
