/**
 * Reports each failed hook until it has succeeded, or an operator has dismissed it.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import {
  type FailedHook,
  hookText,
  isOverdue,
  isRepeated,
  outstandingText,
} from "../../model/runs/failed_hook.ts";
import {
  broken,
  notConfigured,
  type ProtectionProblem,
  type ProtectionState,
  working,
} from "../../model/problems/protection.ts";
import type { ProtectedRun, Sources } from "../protection_sources.ts";

export function hooksState(
  { service, outside, config }: Omit<ProtectedRun, "configPath">,
  { seen }: Pick<Sources, "seen">,
): ProtectionState {
  const failed = outside.failedHooks?.read().filter((hook) => isOverdue(hook, seen)) ?? [];
  if (failed.length === 0) {
    const isCustom = config?.services.some(({ name, playbook, own }) =>
      name === service.name && (playbook ?? own)
    );
    return isCustom ? working("no hook is outstanding") : notConfigured("the service has no custom playbook");
  }
  const problems = failed.map((hook): ProtectionProblem => ({
    rule: "playbook",
    subject: hookText(hook),
    evidence: outstandingText(hook),
    ...adviceFor(hook, service.name),
    remedies: [{ do: "quorate", args: ["apply", service.name, "--retry"] }],
    // Delay the alert, because the next run may repeat the hook successfully.
    mayPass: true,
  }));
  const names = failed.map(hookText).join(", ");
  return broken(
    failed.length === 1 ? `the hook ${names} has not succeeded` : `the hooks ${names} have not succeeded`,
    problems,
  );
}

function adviceFor(hook: FailedHook, service: string): Pick<ProtectionProblem, "unblock" | "firstStep"> {
  const firstStep = isRepeated(hook)
    ? advise({ fix: "the error" }, { note: "each later run repeats the hook" })
    : advise({ fix: "the error" }, "and", { run: `quorate apply ${service} --retry` });
  const dismiss = advise({
    if: "you have done the hook's work by hand",
    run: `quorate apply ${service} --dismiss-hooks`,
  });
  return { firstStep, unblock: advise(firstStep, dismiss) };
}
