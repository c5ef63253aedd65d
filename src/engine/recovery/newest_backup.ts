/**
 * Lists the backups, with which the advice compares the data on the nodes.
 *
 * @module
 */
import type { Input } from "../../classify/input.ts";
import { Descent } from "../../model/history/descent.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { withoutElectionWait } from "../../node/check.ts";
import type { ServiceRun } from "../outside.ts";
import { viewOf } from "../view/view.ts";

/** How long a report waits for a copy target, which may have been lost together with the cluster. */
const REPORT_MS = 3_000;
const PROMPT_MS = 30_000;

/** The search contacts every copy target, so it runs only without a quorum, or if a replaced cluster serves. */
export async function newestBackupOf(
  { outside }: ServiceRun,
  input: Input,
): Promise<Pick<Observation, "storedBackups">> {
  const { seen } = input;
  const isNeeded = seen.state === "lost" || seen.state === "never-formed" || hasOnlyReplacedData(input);
  if (!isNeeded) return {};
  return { storedBackups: await outside.ownBackups?.(seen, REPORT_MS) ?? { found: [], isComplete: true } };
}

/**
 * The backups for the screen and the alert at the end of a run without a quorum. Only local ones are listed, because
 * runs repeat, and each would leave a call to a hung share behind.
 */
export async function localBackupsOf(
  { outside }: ServiceRun,
  seen: Observation,
): Promise<Pick<Observation, "storedBackups">> {
  const storedBackups = seen.state === "lost"
    ? await outside.ownBackups?.(seen, REPORT_MS, "local")
    : undefined;
  return { ...storedBackups && { storedBackups } };
}

/** The backups for `recover` and `restore`. The nodes of a copy are checked first: their latches show the age of its data. */
export async function backupsForPrompt(run: ServiceRun): Promise<Pick<Observation, "storedBackups">> {
  const seen = run.target.recordedCopyName === undefined
    ? undefined
    : await viewOf({ ...run, service: withoutElectionWait(run.service) }).observe();
  const storedBackups = await run.outside.ownBackups?.(seen, PROMPT_MS);
  return { ...storedBackups && { storedBackups } };
}

function hasOnlyReplacedData({ seen, memory }: Input): boolean {
  const descent = new Descent(memory, seen.nodes);
  const ids = Object.values(seen.nodes).flatMap(({ data: { state, identity } }) =>
    state === "present" && typeof identity === "object" ? identity.clusterId : []
  );
  return ids.length > 0 && ids.every((id) => descent.isReplaced(id));
}
