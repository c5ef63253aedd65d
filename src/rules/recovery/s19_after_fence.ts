/**
 * S19: a member that keeps crashing has not reported that it has no leader, so it may have stored writes until it was
 * fenced. So the choice of the newest disk is verified again after the fence.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import type { FromDisk } from "../../playbook/survey/source.ts";
import { isAhead } from "../../playbook/survey/survivors.ts";

/** Refuses if the disk of `node` is now ahead of the chosen disk. `now` is that disk as it was read after the fence. */
export function overtakenDisk(
  { node: chosen, survivors }: Pick<FromDisk, "node" | "survivors">,
  node: string,
  now: Surveyed | undefined,
): Refusal | undefined {
  const logOn = (name: string) => survivors.find((survivor) => survivor.node.name === name)?.log;
  const before = logOn(node);
  const chosenLog = logOn(chosen.name);
  // Skip a disk that was unusable, because it stays unusable, and the chosen disk, because any writes that it has
  // gained are kept.
  if (before === undefined || chosenLog === undefined || node === chosen.name) return undefined;
  const log = now?.log;
  if (typeof log === "object" && !(isAhead(log, before) && isAhead(log, chosenLog))) return undefined;
  return {
    rule: "S19",
    evidence: typeof log === "object"
      ? `${node} has stored further writes between its crashes, which ${chosen.name} lacks`
      : `the disk of ${node} cannot be read after its fence, and may have writes that ${chosen.name} lacks`,
    unblock: advise({ again: true }, "and", { check: "what it would do now" }),
    reason: { kind: "changedMeanwhile" },
    remedies: [{ do: "again", args: [] }],
  };
}
