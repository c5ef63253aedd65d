/**
 * The run of a service whose playbook does not load. It checks the nodes, so that alerts and metrics stay true, and runs no step:
 * the plugin's own playbook would leave out what the operator has added, such as draining a load balancer.
 *
 * @module
 */
import { observedEvent } from "../engine/view/observed_event.ts";
import { checkReadOnly } from "../engine/decision/read_only_check.ts";
import { type ApplyResult, begin, type End } from "../engine/locks/run_lock.ts";
import type { Happening } from "../model/runs/event.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import type { Composition } from "./compose.ts";
import { examine } from "./examination/examine.ts";

export const checkOnly = (
  run: Composition,
  obstacle: Refusal,
  emit: (happening: Happening) => void,
): Promise<ApplyResult> =>
  begin(run, emit, async (): Promise<End> => {
    const { outside } = run;
    const startedAt = outside.clock.now();
    const checked = await checkReadOnly(run);
    const { seen, verdict, target = run.target } = checked;
    const { assessment } = await examine(run, { depth: "check", checked, known: { obstacles: [obstacle] } });
    const { outage } = assessment;
    const standing = assessment.standing.filter((problem) => problem !== obstacle);
    outside.onObserved?.(seen);
    outside.onChecked?.(seen, outage);
    const kind = verdict.kind === "change" || verdict.kind === "wait" ? "refused" : verdict.kind;
    emit({
      ...observedEvent(seen, kind, outside.clock.now() - startedAt, outage, run.target.desired),
      troubles: standing,
    });

    const assessed = { seen, target, assessment };
    const end = { changed: 0, why: obstacle.evidence, assessed };
    if (outage !== undefined) {
      emit({ event: "quorumLost", refusal: outage });
      return { ...end, outcome: "quorumLost" };
    }
    if (verdict.kind === "steady") return { outcome: "steady", changed: 0 };
    if (verdict.kind === "refused") {
      emit({ event: "refused", refusals: verdict.refusals });
      return { ...end, outcome: "refused" };
    }
    // The broken playbook has its own incident, so report a further problem only if a member stays unrepaired.
    if (verdict.kind !== "change" || seen.quorum.healthy === seen.quorum.voters) {
      return { changed: 0, why: obstacle.evidence, outcome: "unfinished" };
    }
    emit({ event: "refused", refusals: [obstacle] });
    return { ...end, outcome: "refused" };
  });
