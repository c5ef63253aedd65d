/**
 * S1: backups prove that a service has existed. After all hosts and the management node were reinstalled, they are the
 * only trace. A bootstrap would then give the clients an empty cluster, so it needs an operator's confirmation. A
 * backup location that cannot be listed counts as having backups.
 *  The confirmation names the newest backup. So a command that was left in a script does not confirm the next total
 * loss.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import { confirmationOf, type ExistingBackups } from "../../model/history/existing_backups.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";

/**
 * Whether this change creates a new, empty cluster. A bootstrap that has already started a member has passed this rule,
 * so any run may finish it.
 */
export const startsEmptyCluster = (change: Change, { state, nodes }: Observation): boolean =>
  change.case === "bootstrap" && state !== "held" &&
  Object.values(nodes).every((facts) =>
    typeof facts.intent === "string" || typeof facts.started === "string"
  );

/**
 * Refuses to create an empty cluster while backups exist, unless `confirmed`, the text that the operator has typed,
 * matches.
 */
export function bootstrapDespiteBackups(
  service: string,
  existing: ExistingBackups,
  confirmed?: string,
): Refusal | undefined {
  const requiredConfirmation = confirmationOf(existing);
  const { found, unlisted } = existing;
  const [newest] = found;
  if (requiredConfirmation === "" || requiredConfirmation === confirmed) return undefined;
  const evidence = unlisted.map(({ place, why }) =>
    `${place} may have backups, and cannot be listed: ${why}`
  );
  if (newest !== undefined) {
    const count = new Set(found.map(({ name }) => name)).size;
    const backups = count === 1 ? "1 backup" : `${count} backups`;
    evidence.unshift(`it has ${backups}; the newest is ${newest.name} in ${newest.place}`);
  }
  const bootstrapAdvice = advise({
    to: "start an empty cluster instead",
    run: `quorate bootstrap ${service}`,
  });
  return {
    rule: "S1",
    evidence: `no host has data of ${service}, but ${evidence.join("; ")}`,
    unblock: advise(
      newest === undefined
        ? advise({ correct: "that" }, "and", { note: "the next run checks again" })
        : { to: "bring the data back", run: `quorate restore ${service}` },
      bootstrapAdvice,
    ),
    reason: { kind: "backupsExist", newest: newest?.name, unlisted: unlisted.map(({ place }) => place) },
    ...newest
      ? { remedies: [quorate("restore", service, "--dry-run")] }
      : { preconditions: [{ kind: "managerAccess", to: "backups" }] },
  };
}
