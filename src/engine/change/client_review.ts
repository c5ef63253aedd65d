/**
 * Tracks the service's clients during a run. It records them after each check, warns before a change leaves a client
 * with too few member addresses, and finally reports the clients that need an operator.
 *
 * @module
 */
import type { Change, Verdict } from "../../model/runs/change.ts";
import { type Client, type ClientRecord, isAboutClients } from "../../model/network/clients.ts";
import type { Assessed } from "../../model/runs/event.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import { configOn, isConfigUntested } from "../../observe/clients/configs.ts";
import { listsAll } from "../../observe/clients/running_list.ts";
import { afterUpdate, stayingMembersOf } from "../../observe/clients/track.ts";
import { hasOutdatedList } from "../../rules/clients/reports.ts";
import { removesLiveVoter, strandedBy } from "../../rules/clients/s31_last_address.ts";
import { strandingText } from "../../model/network/client_text.ts";
import {
  checkedClients,
  hasReadableLists,
  withRecord,
  withSurveyedClients,
} from "../probes/client_survey.ts";
import type { RunState } from "../run_state.ts";

type Reviewing = Pick<RunState, "run" | "stored" | "emit" | "changed">;

/**
 * Updates the stored record of the clients after a check. `classify` returns the verdict that is based on the record
 * before this update.
 */
export async function recordClients(
  state: Reviewing,
  seen: Observation,
  classify: () => Verdict,
): Promise<void> {
  const { run, stored } = state;
  const checked = checkedClients(run, seen, stored.now);
  if (checked === undefined) return;
  const survey = dueSurvey(state, seen, checked, classify);
  const { clients: record = checked } = survey === undefined
    ? {}
    : await withSurveyedClients(run, seen, stored.now, (node) => survey.connectsFrom.includes(node));
  // The operator's statement that the clients are updated applies only until this run makes a change.
  const isUpdated = run.clientsUpdated && state.changed === 0;
  await stored.write(
    withRecord(stored.now, isUpdated ? afterUpdate(record, { target: run.target, seen }) : record),
  );
}

/**
 * Decides whether to survey the hosts for their clients now, and which hosts also test a connection. A survey never
 * delays a repair, and a connection test never delays a change. A steady run surveys only if something is new, or while
 * a client problem is reported.
 */
function dueSurvey(
  { run, changed }: Reviewing,
  seen: Observation,
  record: ClientRecord,
  classify: () => Verdict,
): { readonly connectsFrom: readonly string[] } | undefined {
  const hasLists = hasReadableLists(record, seen);
  if (!hasLists && !record.needsSurvey) return undefined;
  const verdict = classify();
  if (verdict.kind === "change") {
    const isDue = hasLists && (removesLiveVoter(verdict.change) || (run.clientsUpdated && changed === 0));
    return isDue ? { connectsFrom: [] } : undefined;
  }
  if (verdict.kind !== "steady" && verdict.kind !== "refused") return undefined;

  // A failing connection test takes seconds, which could delay the replacement of a dead member. So it is not repeated
  // while a voter is dead.
  const mayRepeat = !record.voters.some(({ isDead }) => isDead);
  const connectsFrom = Object.keys(seen.nodes).filter((node) => {
    const hasFailed = configOn(record, node)?.config?.result?.connects === "no";
    return isConfigUntested(record, seen, node) || (mayRepeat && (changed > 0 || hasFailed));
  });
  const isDue = connectsFrom.length > 0 || changed > 0 || verdict.kind === "refused" || record.needsSurvey ||
    run.clientsUpdated || record.clients.some((client) => needsReading(client, record, run.target));
  return isDue ? { connectsFrom } : undefined;
}

function needsReading(client: Client, record: ClientRecord, target: Target): boolean {
  const { unit, running, isSurveyed, isMissing, mostListed } = client;
  const isBeyondList = running !== undefined && running.origin !== "follows" &&
    !listsAll(running, stayingMembersOf(client, { ...record, target }));
  if (isBeyondList || running?.outsideSinceMs !== undefined) return true;
  if (unit !== undefined && (!isSurveyed || isMissing)) return true;
  return (unit !== undefined || running !== undefined) && mostListed > 0 && hasOutdatedList(client, record);
}

export function warnOfStranding({ run, stored, emit }: Reviewing, change: Change, seen: Observation): void {
  const stranding = strandedBy({ target: run.target, judge: run.service, seen, memory: stored.now }, change);
  if (stranding === undefined) return;
  const text = strandingText(run.target.service, stranding);
  emit({ event: "warned", text, ...!removesLiveVoter(change) && { unplanned: true } });
}

/**
 * Warns about the clients that need an operator. A steady run does not repeat the warnings, because each one is written
 * to the journal.
 */
export function reportClients({ run, emit, changed }: Reviewing, { assessment }: Assessed): void {
  if (changed === 0 && !run.afterRecovery && !run.clientsUpdated) return;
  const { problems, warnings } = assessment;
  const reports = [...problems.filter(isAboutClients), ...warnings.filter(({ code }) => code === "client")];
  for (const { evidence, unblock } of reports) emit({ event: "warned", text: `${evidence}: ${unblock}` });
}
