/**
 * Reports each failed hook until it has succeeded, or an operator has dismissed it.
 *
 * @module
 */
import { drainedText, type FailedHook, hookText, isOverdue } from "../../model/failed_hook.ts";
import {
  broken,
  notConfigured,
  type ProtectionProblem,
  type ProtectionState,
  spanText,
  working,
} from "../../model/protection.ts";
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
    ...describe(hook, service.name, outside.clock.wall()),
    remedies: [{ do: "quorate", args: ["apply", service.name, "--retry"] }],
    // Delay the alert: the run in which the hook failed has already sent one, and the next run may repeat `afterStart`
    // successfully.
    mayPass: true,
  }));
  return broken(
    failed.length === 1 ? "a hook has not succeeded" : `${failed.length} hooks have not succeeded`,
    problems,
  );
}

function describe(hook: FailedHook, service: string, nowMs: number): { evidence: string; unblock: string } {
  const dismiss = `dismiss it with \`quorate apply ${service} --dismiss-hooks\``;
  if (hook.hook === "afterStart") {
    return {
      evidence: drainedText(hook),
      unblock:
        `\`quorate apply ${service}\` repeats the hook when ${hook.node} is healthy. If you have enabled ${hook.node} by hand, ${dismiss}`,
    };
  }
  return {
    evidence: `the hook ${hookText(hook)} did not succeed ${spanText(nowMs - hook.atMs)} ago: ${hook.why}`,
    unblock: `run it again with \`quorate apply ${service} --retry\`, or ${dismiss}`,
  };
}
