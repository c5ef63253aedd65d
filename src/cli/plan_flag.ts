/**
 * `--plan` approves the changes of one plan, by the id that `quorate plan` has printed.
 *
 * @module
 */
import type { Chosen } from "../config/config.ts";
import { operator } from "../features/history/origin.ts";
import { PLAN_ID_LENGTH } from "../model/policy/approved_plan.ts";
import { type Cli, UsageError } from "./cli.ts";

export type PlanFlag = { readonly plan?: string };

export const planFlag = {
  kind: "parsed",
  parse(input: string): string {
    const id = input.trim().toLowerCase();
    if (id.length === PLAN_ID_LENGTH && /^[0-9a-f]+$/.test(id)) return id;
    throw new RangeError(
      `it must be the id that \`quorate plan\` prints: ${PLAN_ID_LENGTH} hexadecimal digits`,
    );
  },
  optional: true,
  placeholder: "ID",
  brief: "Make the changes of the plan with this id, and no other planned change",
} as const;

/** Throws a `UsageError` for several services, because an id belongs to one. */
export function withPlanId(cli: Cli, services: readonly Chosen[], { plan }: PlanFlag): readonly Chosen[] {
  if (plan === undefined) return services;
  if (services.length > 1) {
    throw new UsageError(`a plan belongs to one service, so name it: quorate apply SERVICE --plan ${plan}`);
  }
  const approver = operator((name) => cli.env[name]);
  return services.map(({ config, service }) => ({
    config,
    service: { ...service, policy: { ...service.policy, planId: plan, approver } },
  }));
}
