/**
 * Records the sent alerts of a service.
 *
 * @module
 */
import { servicePaths } from "../state/paths.ts";
import { type OpenRecord, openRecord } from "./fallback_record.ts";
import { type SentRecord, sentRecordSchema, storedForm } from "./sent_format.ts";

const EMPTY: SentRecord = { incidents: {}, missed: {}, begun: {}, unsent: [] };

/** Opens a service's record of sent alerts. `dir` is the state directory. */
export const openSentRecord = (dir: string, service: string): Promise<OpenRecord<SentRecord>> =>
  openRecord(servicePaths(dir, service).alerts, { schema: sentRecordSchema, storedForm, empty: EMPTY });
