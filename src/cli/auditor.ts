/**
 * Turns an examination into an audit, for `audit` and for the status page.
 *
 * @module
 */
import { resolve } from "node:path";
import { auditOf } from "../features/audit/audit.ts";
import { managementOf } from "../features/audit/management.ts";
import { resultsIn } from "../features/readiness/protection.ts";
import { installedFor, localMachine } from "../features/schedule/protection.ts";
import type { Composition } from "../manager/compose.ts";
import type { Examination } from "../manager/examination/examine.ts";
import { here } from "../manager/local_exec.ts";
import type { Audit } from "../model/problems/audit.ts";
import type { ServiceStatus } from "./status_results.ts";

/** Whether the installed `watch` of this config has `--listen`. */
const listens = ({ configPath }: Composition): boolean =>
  "listen" in (installedFor(resolve(configPath), localMachine(here))?.asked ?? {});

/** `dir` is the state directory, if the service has a config. `isServed`: `watch --listen` serves the metrics. */
export function auditFor(run: Composition, checked: Examination, dir?: string, isServed = false): Audit {
  const { readiness, hosts = {}, protections = [] } = checked.evidence;
  const management = dir === undefined
    ? undefined
    : managementOf(run, protections, dir, isServed || listens(run));
  return auditOf({ run, checked, readiness, hosts, management }, checked.assessment);
}

/** The audits on the status page. Its readiness results may be stored ones, which count only for healthy members. */
export const pageAudits = (all: readonly ServiceStatus[], dir: string, isServed: boolean): readonly Audit[] =>
  all.flatMap(({ run, examination }) => {
    if (examination === undefined) return [];
    const { seen, evidence } = examination;
    const readiness = resultsIn({ dir, seen, readiness: evidence.readiness });
    return [auditFor(run, { ...examination, evidence: { ...evidence, readiness } }, dir, isServed)];
  });
