/**
 * Validates the record in which a manager keeps its memory of one service. The schema only tests a value and never copies
 * it, so the fields of a newer release survive the next write.
 *
 * @module
 */
import * as v from "valibot";
import type { Memory } from "../model/facts/observation.ts";
import { isCounter } from "../model/history/position.ts";
import { clientRecord } from "./client_record_format.ts";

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

export const isMemory = (value: unknown): value is Memory => v.is(memory, value);

const finite = v.pipe(v.number(), v.finite());
const list = v.array(v.unknown());
const counter = v.custom(isCounter);
/** valibot would accept an array as an object. */
const anyObject = v.custom<Record<string, unknown>>((value) =>
  typeof value === "object" && value !== null && !Array.isArray(value)
);
const recordOf = (entry: v.GenericSchema): v.GenericSchema => v.pipe(anyObject, v.record(v.string(), entry));
const object = (entries: v.ObjectEntries): v.GenericSchema => v.pipe(anyObject, v.looseObject(entries));
const numbersExcept = (field: string): v.GenericSchema =>
  v.pipe(anyObject, v.objectWithRest({ [field]: v.optional(v.unknown()) }, finite));

const settingsRecord = object({
  effective: v.optional(object({ sockets: list, advertised: list })),
  awaited: v.optional(object({ shown: list })),
});

const counters = object({
  atMs: finite,
  settlesMs: v.optional(finite),
  term: v.optional(v.custom((term) => /^-?\d+$/.test(String(term)))),
  voters: recordOf(anyObject),
  recent: v.array(object({ count: finite, sinceMs: finite, atMs: finite })),
});

const rollback = object({
  counter: v.string(),
  committed: counter,
  committedMs: finite,
  foundMs: finite,
  holders: v.optional(list),
  shownBy: v.optional(anyObject),
});

const positionRecord = object({
  clusterId: v.string(),
  position: recordOf(counter),
  atMs: finite,
  acceptance: finite,
  rollback: v.optional(rollback),
  earlierIds: v.optional(list),
  failedSearches: v.optional(finite),
});

const memory = object({
  clusterId: v.optional(v.string()),
  former: v.optional(v.array(v.string())),
  attempts: recordOf(object({ count: v.number(), lastMs: v.number() })),
  done: v.optional(recordOf(finite)),
  removals: v.optional(recordOf(finite)),
  usualVoters: v.nullish(v.pipe(v.number(), v.integer())),
  configSince: v.optional(object({ digest: v.string(), serial: finite })),
  leaving: v.optional(list),
  rejoining: v.optional(object({ nodes: list, voters: finite, afterPlan: finite })),
  versions: v.nullish(recordOf(v.string())),
  unconfirmedRemoval: v.nullish(numbersExcept("member")),
  replaced: v.optional(list),
  // Older formats have the list `longGaps`, which nothing uses.
  down: v.optional(recordOf(numbersExcept("longGaps"))),
  stalled: v.optional(recordOf(numbersExcept("run"))),
  outages: v.optional(recordOf(numbersExcept("isDown"))),
  settings: v.optional(recordOf(settingsRecord)),
  undeclared: v.optional(
    object({ clusterId: v.string(), change: v.string(), step: v.string(), text: v.string() }),
  ),
  written: v.nullish(recordOf(recordOf(object({ reverts: finite })))),
  configured: v.nullish(recordOf(recordOf(object({ value: v.string(), state: v.string() })))),
  clients: v.optional(clientRecord),
  counters: v.optional(counters),
  committed: v.optional(positionRecord),
  replacement: v.optional(object({ oldId: v.string(), atMs: finite, snapshotHosts: v.optional(list) })),
});
