/**
 * Reports each failed hook until it has succeeded, or an operator has dismissed it.
 *
 * @module
 */
import { hookText, isObsolete } from "../../model/failed_hook.ts";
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
  const failed = outside.failedHooks?.read().filter((hook) => !isObsolete(hook, seen)) ?? [];
  if (failed.length === 0) {
    const isCustom = config?.services.some(({ name, playbook, own }) =>
      name === service.name && (playbook ?? own)
    );
    return isCustom ? working("no hook is outstanding") : notConfigured("the service has no custom playbook");
  }
  const apply = `quorate apply ${service.name}`;
  const problems = failed.map((hook): ProtectionProblem => ({
    rule: "playbook",
    subject: hookText(hook),
    evidence: `the hook ${hookText(hook)} did not succeed ${
      spanText(outside.clock.wall() - hook.atMs)
    } ago: ${hook.why}`,
    unblock: `run it again with \`${apply} --retry\`, or dismiss it with \`${apply} --dismiss-hooks\``,
    remedies: [{ do: "quorate", args: ["apply", service.name, "--retry"] }],
    // The run in which it failed has sent an alert already.
    mayPass: true,
  }));
  return broken(
    failed.length === 1 ? "a hook has not succeeded" : `${failed.length} hooks have not succeeded`,
    problems,
  );
}
