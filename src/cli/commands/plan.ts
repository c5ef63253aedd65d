/**
 * `quorate plan` checks the hosts, and shows the changes that `apply` would make.
 *
 * @module
 */
import { withCertificates } from "../../features/certs/job.ts";
import { approvalOf } from "../../engine/decision/plan_approval.ts";
import type { Request } from "../../model/runs/request.ts";
import { StateError } from "../../state/store.ts";
import { worstExit } from "../../model/problems/exit_codes.ts";
import { planService } from "../../plan/plan.ts";
import { type ShownPlan, withApproval, withImpacts } from "../../report/impact.ts";
import type { Line } from "../../report/lines.ts";
import { badArchives } from "../archive_check.ts";
import { type Cli, errorLine, EXIT, say, stateDir, viaSsh } from "../cli.ts";
import { compose, type Composition } from "../../manager/compose.ts";
import { mistakesAsWarnings, selectServices, withBroken } from "../config.ts";
import { exitCode, type PrintedPlan, printPlans } from "../plan_output.ts";
import { output, services, toggle } from "../flags.ts";
import { type AllowFlag, allowFlag, withApproved } from "../allow_flag.ts";
import { allows } from "../../model/policy/allowed_work.ts";
import { command } from "../command.ts";
import type { Chosen } from "../../config/config.ts";
import { asApplyWould } from "../../manager/own_cluster.ts";
import { examine } from "../../manager/examination/examine.ts";

type PlanFlags = PrintedPlan & AllowFlag & { readonly detailedExitcode?: boolean };

export default command<Required<Pick<PlanFlags, "detailedExitcode">> & PrintedPlan & AllowFlag, string[]>(
  "plan",
  plan,
  {
    flags: {
      output: output(["text", "json", "yaml", "sh"]),
      detailedExitcode: toggle("Exit with 2 if there are changes to make"),
      allow: allowFlag,
    },
    positional: services,
  },
);

async function plan(cli: Cli, flags: PlanFlags, ...names: string[]): Promise<number> {
  const read = await selectServices(cli, flags, names, !flags.quiet, mistakesAsWarnings);
  return withBroken(read, await showPlans(cli, flags, withApproved(read.services, flags)));
}

/** Checks the hosts of these services, and prints what would be done. */
export async function showPlans(
  cli: Cli,
  flags: PlanFlags,
  services: readonly Chosen[],
  request?: Request,
  beforeSummary: readonly Line[] = [],
): Promise<number> {
  await using composed = compose(services, stateDir(cli, flags), cli, viaSsh(cli, flags), {});
  const runs = await Promise.all(composed.runs(request).map(asApplyWould));
  return await showRuns(cli, flags, services, runs, beforeSummary);
}

/** Like `showPlans`, for runs that are already composed. */
export async function showRuns(
  cli: Cli,
  flags: PlanFlags,
  services: readonly Chosen[],
  runs: readonly Composition[],
  beforeSummary: readonly Line[] = [],
): Promise<number> {
  const found = await Promise.all(runs.map((run) => planOf(run, stateDir(cli, flags))));
  const plans = found.filter((one): one is ShownPlan => "changes" in one);
  const failed = found.flatMap((one) => "failed" in one ? [one] : []);
  await printPlans(cli, flags, plans, services, beforeSummary);
  say(cli, flags, failed.map((one) => errorLine(`${one.service}: ${one.failed}`)));
  const bad = await badArchives(services, plans);
  say(cli, flags, bad.filter(({ needed }) => needed || !flags.quiet).map(({ line }) => line));
  const code = exitCode(plans, flags.detailedExitcode === true && failed.length === 0);
  if (failed.length > 0) return worstExit([code, EXIT.failed]);
  return withBroken({ broken: bad.filter(({ needed }) => needed).length }, code);
}

/** Plans one service. Unreadable stored state fails only this service, so that the other plans are still shown. */
async function planOf(
  run: Composition,
  dir: string,
): Promise<ShownPlan | { readonly service: string; readonly failed: string }> {
  try {
    const { service, target, request } = run;
    // The dry run of a request is about that request, and shows no diagnosis.
    const depth = request === undefined ? "report" : "check";
    const examination = await examine(run, { depth, dir, isPlan: true });
    const plan = await withCertificates(
      run,
      examination,
      (checked) => {
        const present = checked.target ?? target;
        const approval = request === undefined
          ? approvalOf(service, { ...checked, target: present })
          : undefined;
        const shown = withImpacts(planService(service, target, checked, request), service, present);
        return withApproval(shown, approval, service, present);
      },
    );
    const { diagnoses } = examination;
    return { ...plan, diagnoses, isRequest: request !== undefined, ...await rebootsIn(run, plan) };
  } catch (error) {
    if (!(error instanceof StateError)) throw error;
    return { service: run.service.name, failed: error.message };
  }
}

/** The hosts that `apply` reboots under `policy.reboot`. */
async function rebootsIn(
  { target, outside, request }: Composition,
  { seen, paused }: ShownPlan,
): Promise<Pick<ShownPlan, "reboots">> {
  const { reboot, readOnly } = target.policy;
  const isHeldBack = paused || readOnly !== undefined || !allows(target.policy, "reboot");
  if (reboot === undefined || request !== undefined || isHeldBack) return {};
  const { automaticStops } = await import("../../features/maintenance/automatic_stops.ts");
  const reached = [...target.desired, ...target.spares ?? []].filter(({ name }) => seen.nodes[name]?.reached);
  const stops = await Promise.all(reached.map(({ name }) => automaticStops(outside.fleet, name, [], true)));
  const nodes = reached.filter((_, i) => stops[i]?.some(({ code }) => code === "rebootPending"));
  return nodes.length === 0 ? {} : { reboots: { nodes: nodes.map((n) => n.name), window: reboot.window } };
}
