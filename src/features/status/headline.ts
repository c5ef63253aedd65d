/**
 * The headline of the status page: the state of the services, whatever work is pending.
 *
 * @module
 */
import { type ServiceState, voterFaults } from "../../model/problems/service_state.ts";
import { count } from "../../report/format.ts";
import type { Line, Style } from "../../report/lines.ts";
import { serviceStateText } from "../../report/state_text.ts";
import { byUrgency, serviceNameOf, type StatusResult } from "./many_services.ts";

/** A headline names at most this many services. The list below it has all. */
const MOST_NAMED = 3;

/** The styles of a headline, the most severe first. */
const STYLES = ["red", "yellow", "green"] as const satisfies readonly Style[];

function stateOfResult(result: StatusResult): ServiceState | undefined {
  if ("failed" in result) return undefined;
  const { seen, assessment: { availability } } = result;
  return { availability, quorum: seen.quorum, faults: voterFaults(seen) };
}

function styleOfState(state: ServiceState | undefined): Style {
  if (state?.availability === "notServing" || state?.availability === "refusesWrites") return "red";
  return state?.availability === "serving" && state.quorum.healthy === state.quorum.voters
    ? "green"
    : "yellow";
}

export function pageHeadline(services: readonly StatusResult[]): Line {
  const states = byUrgency(services).map((result) => {
    const state = stateOfResult(result);
    return { style: styleOfState(state), text: `${serviceNameOf(result)}: ${serviceStateText(state)}` };
  });
  const shown = STYLES.filter((style) => style !== "green" || services.length === 1)
    .flatMap((style) => states.filter((state) => state.style === style));
  if (shown.length === 0) {
    return [["green", `All ${services.length} services are serving, with all voters healthy.`]];
  }
  const unnamed = shown.length - MOST_NAMED;
  return [
    ...shown.slice(0, MOST_NAMED).flatMap(({ style, text }) => [[style, text] as const, " "]).slice(0, -1),
    ...unnamed > 0 ? [` The list has ${count(unnamed, "more impaired service")}.`] : [],
  ];
}
