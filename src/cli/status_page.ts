/**
 * Reads the journal and the history for the status page. Commands import this file only to render a page.
 *
 * @module
 */
import { readHistory } from "../features/history/read.ts";
import { serviceNameOf, type StatusResult } from "../features/status/many_services.ts";
import { type StatusPage, statusPage } from "../features/status/page.ts";
import { schedulerFacts } from "../features/status/protections.ts";
import { gistOfRun } from "../report/journal_text.ts";
import { readJournal } from "../state/journal_reader.ts";
import { StateError } from "../state/state_error.ts";
import type { Composition } from "../manager/compose.ts";

const TIMELINE_RUNS = 50;
/** How much history the page shows. It covers a long weekend, and `quorate journal` has the rest. */
const HISTORY_MS = 7 * 86_400_000;

/** The status page for these services, with their histories and the newest runs from the state directory `dir`. */
export async function renderStatusPage(
  services: readonly StatusResult[],
  dir: string,
  runs: readonly Pick<Composition, "service" | "stateDir">[],
  more: Partial<Pick<StatusPage, "audits" | "facts" | "refreshSeconds" | "time">> = {},
): Promise<string> {
  const facts = [
    ...more.facts ?? [],
    ...schedulerFacts(services.flatMap((result) => "failed" in result ? [] : [result])),
  ];
  const page = { services, host: Deno.hostname(), time: new Date().toISOString(), ...more };
  const names = services.map(serviceNameOf);
  const nowMs = Date.parse(page.time);
  const [onlyService] = names.length === 1 ? names : [];
  /** Show a read error on the page instead of failing, so that it does not hide the present state. */
  const showError = (label: string) => (error: unknown): readonly never[] => {
    if (!(error instanceof StateError)) throw error;
    facts.push([label, ["red", error.message]]);
    return [];
  };
  const filter = {
    runs: TIMELINE_RUNS,
    gist: gistOfRun,
    ...(onlyService === undefined ? {} : { service: onlyService }),
  };
  const dirOf = (name: string): string => runs.find(({ service }) => service.name === name)?.stateDir ?? dir;
  const newestRuns = await readJournal(dir, filter)
    .then((journal) => journal.runs.filter((run) => names.includes(run.service)), showError("journal"));
  const histories = await Promise.all(
    names.map((name) =>
      readHistory(dirOf(name), name, { sinceMs: nowMs - HISTORY_MS, nowMs }).catch(showError("history"))
    ),
  );
  return statusPage({ ...page, facts, runs: newestRuns, histories: histories.flat() });
}
