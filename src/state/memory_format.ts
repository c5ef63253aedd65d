/**
 * Validates the record in which a manager keeps its memory of one service. It uses no schema library, because the simulator
 * calls it, and `quorate/testing` must run without packages.
 *
 * @module
 */
import type { Memory } from "../model/observation.ts";
import { isCounter } from "../model/position.ts";
import { isClientRecord } from "./client_record_format.ts";

/** Parses the stored memory. Undefined if the text is damaged. */
export function memoryOf(text: string): Memory | undefined {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return undefined;
  }
  return isMemory(value) ? value : undefined;
}

export function isMemory(value: unknown): value is Memory {
  if (!isRecord(value)) return false;
  const { clusterId = "", former = [], attempts, done = {}, removals = {}, replaced = [] } = value;
  const { down = {}, stalled = {}, outages = {}, settings = {} } = value;
  return [
    typeof clusterId === "string",
    Array.isArray(former) && former.every((id) => typeof id === "string"),
    isRecordOf(attempts, isAttempt),
    isNumbers(done),
    isNumbers(removals),
    Number.isInteger(value["usualVoters"] ?? 0),
    isRecordOf(value["versions"] ?? {}, (version) => typeof version === "string"),
    isNumbersExcept("member", value["unconfirmedRemoval"] ?? {}),
    Array.isArray(replaced),
    isRecordOf(down, isDowntime),
    isRecordOf(stalled, (stall) => isNumbersExcept("run", stall)),
    isRecordOf(outages, (outage) => isNumbersExcept("isDown", outage)),
    isRecordOf(settings, isSettingsRecord),
    isUndeclared(value["undeclared"]),
    isWritten(value["written"] ?? {}),
    isRecordOf(value["configured"] ?? {}, (keys) => isRecordOf(keys, isConfiguredSetting)),
    isClientRecord(value["clients"]),
    isCounters(value["counters"]),
    isPositionRecord(value["committed"]),
    isReplacement(value["replacement"]),
  ].every(Boolean);
}

const isRecordOf = (value: unknown, isValid: (entry: unknown) => boolean): boolean =>
  isRecord(value) && Object.values(value).every(isValid);
const isNumbersExcept = (field: string, value: unknown): boolean =>
  isRecord(value) && isNumbers({ ...value, [field]: 0 });
const isAttempt = (value: unknown): boolean =>
  isRecord(value) && typeof value["count"] === "number" && typeof value["lastMs"] === "number";
const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);
const isNumbers = (value: unknown): boolean => isRecord(value) && Object.values(value).every(Number.isFinite);
const isUndeclared = (value: unknown): boolean =>
  value === undefined ||
  (isRecord(value) && ["clusterId", "change", "step", "text"].every((key) => typeof value[key] === "string"));
const isWritten = (value: unknown): boolean =>
  isRecord(value) &&
  Object.values(value).every((keys) =>
    isRecord(keys) && Object.values(keys).every((one) => isRecord(one) && Number.isFinite(one["reverts"]))
  );
const isConfiguredSetting = (value: unknown): boolean =>
  isRecord(value) && typeof value["value"] === "string" && typeof value["state"] === "string";

function isReplacement(value: unknown): boolean {
  if (!isRecord(value)) return value === undefined;
  const { oldId, atMs, snapshotHosts = [] } = value;
  return typeof oldId === "string" && Number.isFinite(atMs) && Array.isArray(snapshotHosts);
}

function isCounters(value: unknown): boolean {
  if (!isRecord(value)) return value === undefined;
  const { atMs, settlesMs = 0, term = "0", voters, recent } = value;
  return isNumbers({ atMs, settlesMs }) && /^-?\d+$/.test(String(term)) &&
    isRecord(voters) && Object.values(voters).every(isRecord) && Array.isArray(recent) &&
    recent.every((one) =>
      isRecord(one) && [one["count"], one["sinceMs"], one["atMs"]].every(Number.isFinite)
    );
}

function isPositionRecord(value: unknown): boolean {
  if (!isRecord(value)) return value === undefined;
  const { clusterId, position, atMs, acceptance, rollback, earlierIds = [], failedSearches = 0 } = value;
  return typeof clusterId === "string" && isNumbers({ atMs, acceptance, failedSearches }) &&
    Array.isArray(earlierIds) && isRollback(rollback) &&
    isRecord(position) && Object.values(position).every(isCounter);
}

function isRollback(value: unknown): boolean {
  if (!isRecord(value)) return value === undefined;
  const { counter, committed, committedMs, foundMs, holders = [], shownBy = {} } = value;
  return typeof counter === "string" && isCounter(committed) && isNumbers({ committedMs, foundMs }) &&
    Array.isArray(holders) && isRecord(shownBy);
}

function isSettingsRecord(value: unknown): boolean {
  if (!isRecord(value)) return false;
  const { effective = { sockets: [], advertised: [] }, awaited = { shown: [] } } = value;
  return isRecord(effective) && Array.isArray(effective["sockets"]) &&
    Array.isArray(effective["advertised"]) &&
    isRecord(awaited) && Array.isArray(awaited["shown"]);
}
/** Whether a value is a valid downtime record. It may have a list `longGaps`, which nothing reads. */
const isDowntime = (value: unknown): boolean => isNumbersExcept("longGaps", value);
