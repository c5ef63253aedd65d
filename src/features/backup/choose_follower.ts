/**
 * Chooses the follower that takes a backup, and refuses the backup if no member can be trusted to have the service's data.
 *
 * @module
 */
import { clusterObjections, nodeObjection, objectionsToRunning } from "../../classify/objections.ts";
import type { View } from "../../engine/view/view.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import type { Changes } from "../../model/runs/change.ts";
import { type Member, type Observation, type Target, voters } from "../../model/facts/observation.ts";
import { plain, type Refusal } from "../../model/problems/refusal.ts";
import { SEE_STATUS } from "../../model/advice/usual_advice.ts";
import { refusalOf } from "../../playbook/dsl/refused.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { BACKUP } from "../../playbook/standard/backup.ts";
import { notAccepted } from "../../classify/assessment/accepted_cluster.ts";
import { type Backups, readRecord } from "./records.ts";
import { Decider } from "../../engine/decision/decider.ts";

export type BackupChange = { readonly case: "task" } & Changes["task"];

/**
 * Builds the backup change for a healthy follower that has not diverged (S27). It chooses the follower with the most
 * free space, and moves to the next one after each failure.
 */
export function backupChange(
  backups: Backups,
  { nodes }: Target,
  seen: Observation,
): BackupChange | undefined {
  const freeBytes = (member: Member): number => seen.nodes[member.node ?? ""]?.disk?.freeBytes ?? 0;
  const candidates = voters(seen)
    .filter((m) => m.health === "healthy" && !(m.leader && voters(seen).length > 1))
    .toSorted((a, b) => freeBytes(b) - freeBytes(a)).flatMap((member) => {
      const node = nodes.find(({ name }) => name === member.node);
      const host = seen.nodes[member.node ?? ""];
      return node !== undefined && host !== undefined && nodeObjection(node, host) === undefined
        ? [{ member, node }]
        : [];
    });
  const failures = readRecord(backups).backup.failure?.count ?? 0;
  const source = candidates[failures % candidates.length];
  return source && { case: "task", task: BACKUP, ...source, why: "a backup is due", disturbs: false };
}

/** The chosen source of a backup, or a refusal. `warning` says why the members' data could not be compared. */
type Choice =
  & { readonly seen: Observation; readonly warning?: string | undefined }
  & ({ readonly change: BackupChange; readonly steps: readonly Step[] } | { readonly refusal: Refusal });

/** Checks the nodes, compares the members' data, and gets the steps from the playbook. Changes nothing. */
export async function chooseSource(run: ServiceRun, backups: Backups, view: View): Promise<Choice> {
  const { target } = run;
  const decider = await Decider.readOnly(view);
  const first = await decider.gather(await view.observe(true));
  const input = decider.situation(first);
  // The members that answer may belong to another service, or may be out of date.
  const doubt = clusterObjections(input)[0] ??
    (first.state === "held" ? undefined : noSource("no quorum is seen"));
  if (doubt !== undefined) return { seen: first, refusal: doubt };
  // An unconfirmed copy may still be backed up into its own state directory.
  const { dir, copyTo } = backups.policy;
  const isShared = !backups.isHeld && (dir !== undefined || copyTo !== undefined);
  const unaccepted = isShared ? notAccepted(input) : undefined;
  if (unaccepted !== undefined) return { seen: first, refusal: unaccepted };
  await decider.inspector.compare(run, first);
  const seen = decider.withFindings(first);
  const warning = seen.notices?.find(({ code }) => code === "alarm")?.text;
  const [split] = clusterObjections({ ...input, seen, path: "backup" });
  if (split !== undefined) return { seen, refusal: split };
  if (warning !== undefined && input.memory.diverged) {
    return { seen, refusal: noSource(`${warning}, and an earlier comparison found diverged data`) };
  }
  const change = backupChange(backups, target, seen);
  if (change === undefined) return { seen, warning, refusal: noSource("no healthy follower can be reached") };
  const [objection] = objectionsToRunning({ ...input, seen, path: "backup" }, change);
  if (objection !== undefined) return { seen, warning, refusal: plain(objection) };
  const steps = run.service.steps(change, { seen, desired: target.desired, backup: false, joinTimeoutMs: 0 });
  const action = steps[0]?.action;
  return { seen, warning, ...action?.do === "refuse" ? { refusal: refusalOf(action) } : { change, steps } };
}

const noSource = (why: string): Refusal => ({
  rule: "S24",
  evidence: `a backup cannot be taken from any member: ${why}`,
  unblock: SEE_STATUS,
  reason: { kind: "backupMissing" },
});
