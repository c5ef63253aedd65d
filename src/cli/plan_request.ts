/**
 * `apply --plan ID` with `--record-only` or `--withdraw`. Both change only the record of the plan on the nodes.
 *
 * @module
 */
import { windowText } from "../model/policy/time_window.ts";
import type { AllowFlag } from "./allow_flag.ts";
import { type Cli, EXIT, UsageError } from "./cli.ts";
import { selectServices } from "./config.ts";
import { type PlanFlag, withPlanId } from "./plan_flag.ts";
import type { RunFlags } from "./reporter.ts";
import { withRequester } from "./request_run.ts";

type Flags = RunFlags & PlanFlag & AllowFlag & { readonly recordOnly: boolean; readonly withdraw: boolean };

export async function requestForPlan(cli: Cli, flags: Flags, names: readonly string[]): Promise<number> {
  const { plan, recordOnly, withdraw, allow } = flags;
  const flag = withdraw ? "--withdraw" : "--record-only";
  if (plan === undefined) throw new UsageError(`${flag} needs --plan ID`);
  if (recordOnly && withdraw) throw new UsageError("give either --record-only or --withdraw");
  if (allow !== undefined) throw new UsageError(`${flag} changes no member, so leave out --allow`);
  const [chosen] = withPlanId(cli, (await selectServices(cli, flags, names, false)).services, flags);
  if (chosen === undefined) return EXIT.config;

  const { name, policy: { window } } = chosen.service;
  const when = window === undefined ? "at its next run" : `in the window ${windowText(window)}`;
  const result = withdraw ? "withdrawn" : `approved. The scheduler that has this config applies it ${when}`;
  return await withRequester(cli, { ...flags, dryRun: false }, [chosen], async (requester) => {
    const code = await requester.perform(name, { do: withdraw ? "withdrawPlan" : "schedulePlan" });
    if (code === EXIT.ok) requester.note(`${name}: the plan ${plan} is ${result}`);
    return code;
  });
}
