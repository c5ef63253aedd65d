/**
 * A list of services on the status page: one row for each, with its quorum over the last day.
 *
 * @module
 */
import { faultOf } from "../../../model/network/path_matrix.ts";
import { availabilityLine } from "../../../report/first_screen.ts";
import { count } from "../../../report/format.ts";
import { escaped, lineHtml, spanHtml } from "../../../report/html.ts";
import type { History, Period } from "../../history/types.ts";
import { isUneventful, serviceNameOf, type StatusResult, urgencySpan } from "../many_services.ts";
import { STRIP_LEGEND, stripHtml } from "./chart.ts";
import { gridHtml } from "./table.ts";
import { DAY_MS, faultsIn } from "./timeline.ts";

export interface Listed {
  readonly result: StatusResult;
  readonly history: History | undefined;
}

export const anchorOf = (result: StatusResult): string => `service-${serviceNameOf(result)}`;
const lastDay = (nowMs: number): Period => ({ fromMs: nowMs - DAY_MS, toMs: nowMs });
const incidentsOf = ({ history }: Listed, nowMs: number): number =>
  history === undefined ? 0 : faultsIn(history, lastDay(nowMs)).length;

/** Whether the service's row in the list says all that an operator needs to know. */
export const isQuiet = (one: Listed, nowMs: number): boolean =>
  isUneventful(one.result) && incidentsOf(one, nowMs) === 0 &&
  !("paths" in one.result && one.result.paths?.cells.some(faultOf));

export function overviewHtml(services: readonly Listed[], nowMs: number): string {
  const rows = services.map((one) => {
    const { result, history } = one;
    const incidents = incidentsOf(one, nowMs);
    return [
      `<a href="#${escaped(anchorOf(result))}">${escaped(serviceNameOf(result))}</a>`,
      spanHtml(urgencySpan(result)),
      "failed" in result ? "could not be checked" : lineHtml(availabilityLine(result)),
      stripHtml(history, lastDay(nowMs)),
      incidents === 0 ? "" : count(incidents, "incident"),
    ];
  });
  return gridHtml("overview", ["SERVICE", "STATE", "NOW", "LAST 24 HOURS", ""], rows) + STRIP_LEGEND;
}
