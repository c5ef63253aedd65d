/**
 * A reboot that `policy.reboot` could not carry out is a problem of the host's service, and so keeps an incident open.
 *
 * @module
 */
import { join } from "node:path";
import type { ServiceRun } from "../engine/outside.ts";
import type { Happening } from "../model/event.ts";
import type { Refusal } from "../model/refusal.ts";
import { BY_POLICY, type Progress, progressIn } from "./reboot_progress.ts";

/** Adds these problems to what a check has found. `dir` is the state directory. */
export function withRebootProblems(
  dir: string,
  { target }: Pick<ServiceRun, "target">,
  happening: Happening,
): Happening {
  if (happening.event !== "observed" || target.policy.reboot === undefined) return happening;
  const problems = Object.entries(progressAt(dir)?.delayed ?? {}).flatMap((
    [node, { problem }],
  ): readonly Refusal[] =>
    problem?.service !== target.service ? [] : [{
      rule: "node",
      evidence: `${node} needs a reboot, but policy.reboot has not rebooted it: ${problem.evidence}`,
      unblock: problem.unblock,
      reason: { kind: "stepForbids", step: `reboot:${node}` },
    }]
  );
  return { ...happening, troubles: [...happening.troubles ?? [], ...problems] };
}

function progressAt(dir: string): Progress | undefined {
  try {
    return progressIn(Deno.readTextFileSync(join(dir, BY_POLICY)));
  } catch {
    // The next call of the policy reports a file that cannot be read.
    return undefined;
  }
}
