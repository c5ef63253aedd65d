/**
 * The headline of the status page: the services that are impaired or need an operator, the most urgent first.
 *
 * @module
 */
import { type ServiceState, voterFaults } from "../../model/problems/service_state.ts";
import { type Urgency, URGENCY_TEXT, urgencyOf } from "../../model/problems/urgency.ts";
import { sentence } from "../../report/sentence.ts";
import { count } from "../../report/format.ts";
import type { Line, Style } from "../../report/lines.ts";
import { serviceStateText } from "../../report/state_text.ts";
import { byUrgency, serviceNameOf, type StatusResult } from "./many_services.ts";

/** A headline names at most this many services. The list below it has all. */
const MOST_NAMED = 3;

const STYLES: Readonly<Partial<Record<Urgency, Style>>> = { clientsAffected: "red", needsOperator: "yellow" };

function stateOfResult(result: StatusResult): ServiceState | undefined {
  if ("failed" in result) return undefined;
  const { seen, assessment: { availability } } = result;
  return { availability, quorum: seen.quorum, faults: voterFaults(seen) };
}

export function pageHeadline(services: readonly StatusResult[]): Line {
  const shown = byUrgency(services).flatMap((result) => {
    const state = stateOfResult(result);
    const urgency = "failed" in result ? "needsOperator" : urgencyOf(result);
    const isHealthy = state?.availability === "serving" && state.quorum.healthy === state.quorum.voters;
    const style = STYLES[urgency] ?? (isHealthy ? "green" : "yellow");
    if (style === "green" && services.length > 1) return [];
    const call = urgency === "needsOperator" ? ` ${sentence(URGENCY_TEXT[urgency])}` : "";
    return { style, text: `${serviceNameOf(result)}: ${serviceStateText(state)}${call}` } as const;
  });
  if (shown.length === 0) {
    return [["green", `All ${services.length} services are serving, with all voters healthy.`]];
  }
  const unnamed = shown.length - MOST_NAMED;
  return [
    ...shown.slice(0, MOST_NAMED).flatMap(({ style, text }) => [[style, text] as const, " "]).slice(0, -1),
    ...unnamed > 0 ? [` The list has ${count(unnamed, "more impaired service")}.`] : [],
  ];
}
