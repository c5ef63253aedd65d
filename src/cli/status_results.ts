/**
 * Turns an examination into what `status` and the status page show.
 *
 * @module
 */
import type { StatusResult } from "../features/status/many_services.ts";
import type { Composition } from "../manager/compose.ts";
import type { Detail } from "../manager/examination/evidence.ts";
import type { Examination } from "../manager/examination/examine.ts";
import { StateError } from "../state/state_error.ts";

export const STATUS_TABLES: readonly Detail[] = ["uptimes", "paths", "readiness", "protections", "unsent"];

export interface ServiceStatus {
  readonly run: Composition;
  readonly result: StatusResult;
  /** Omitted if the stored state cannot be read. Only this service has then failed. */
  readonly examination?: Examination;
}

export async function statusOf(run: Composition, examining: Promise<Examination>): Promise<ServiceStatus> {
  const { service: { name, plugin }, target } = run;
  try {
    const examination = await examining;
    const { uptimes = {}, unsent = [], protections = [], readiness, requirements } = examination.evidence;
    const tables = { uptimes, unsent, protections, readiness, paths: requirements?.paths };
    return { run, examination, result: { plugin, target, ...examination, ...tables } };
  } catch (error) {
    if (!(error instanceof StateError)) throw error;
    return { run, result: { service: name, failed: error.message } };
  }
}
