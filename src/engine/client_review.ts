/**
 * The clients during a run: it records them after each check, warns before a change strands one, and reports at its end those that
 * need an operator.
 *
 * @module
 */
import type { Change, Verdict } from "../model/change.ts";
import { type ClientRecord, isAboutClients } from "../model/clients.ts";
import type { Assessed } from "../model/event.ts";
import type { Observation } from "../model/observation.ts";
import { afterUpdate } from "../observe/clients/track.ts";
import { hasOutdatedList } from "../rules/clients/reports.ts";
import { removesLiveVoter, strandedBy } from "../rules/clients/s31_last_address.ts";
import { strandingText } from "../model/client_text.ts";
import { checkedClients, withRecord, withSurveyedClients } from "./facts/client_survey.ts";
import type { RunState } from "./run_state.ts";

type Reviewing = Pick<RunState, "run" | "stored" | "emit" | "changed">;

/** `classify` gives the verdict by the record as it was before this check. */
export async function recordClients(
  state: Reviewing,
  seen: Observation,
  classify: () => Verdict,
): Promise<void> {
  const { run, stored } = state;
  const checked = checkedClients(run, seen, stored.now);
  if (checked === undefined) return;
  const { clients: record = checked } = isSurveyDue(checked, state.changed > 0, classify)
    ? await withSurveyedClients(run, seen, stored.now)
    : {};
  // The operator cannot have spoken for the clients that this run's own changes disconnect.
  const isUpdated = run.clientsUpdated && state.changed === 0;
  await stored.write(
    withRecord(stored.now, isUpdated ? afterUpdate(record, { target: run.target, seen }) : record),
  );
}

/** No repair waits for a survey, and a steady run makes one only for a new unit, or while a unit is reported. */
function isSurveyDue(record: ClientRecord, hasChanged: boolean, classify: () => Verdict): boolean {
  const units = record.clients.filter(({ unit }) => unit !== undefined);
  if (units.length === 0 && !record.needsSurvey) return false;
  const verdict = classify();
  if (verdict.kind === "change") return units.length > 0 && removesLiveVoter(verdict.change);
  if (verdict.kind !== "steady" && verdict.kind !== "refused") return false;
  return hasChanged || verdict.kind === "refused" || record.needsSurvey === true ||
    units.some((client) =>
      !client.isSurveyed || client.isMissing || (client.mostListed > 0 && hasOutdatedList(client, record))
    );
}

export function warnOfStranding({ run, stored, emit }: Reviewing, change: Change, seen: Observation): void {
  const stranding = strandedBy({ target: run.target, judge: run.service, seen, memory: stored.now }, change);
  if (stranding === undefined) return;
  const text = strandingText(run.target.service, stranding);
  emit({ event: "warned", text, ...!removesLiveVoter(change) && { unplanned: true } });
}

/** A steady run does not repeat this, because each warning goes into the journal. */
export function reportClients({ run, emit, changed }: Reviewing, { assessment }: Assessed): void {
  if (changed === 0 && !run.afterRecovery && !run.clientsUpdated) return;
  const { problems, warnings } = assessment;
  const reports = [...problems.filter(isAboutClients), ...warnings.filter(({ code }) => code === "client")];
  for (const { evidence, unblock } of reports) emit({ event: "warned", text: `${evidence}: ${unblock}` });
}
