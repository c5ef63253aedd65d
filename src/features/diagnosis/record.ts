/**
 * The last healthy state of each member's host in the state directory. It has no secrets, and only a diagnosis reads it. A small
 * index says when each state was recorded, so that a steady run reads nothing else.
 *
 * @module
 */
import { join } from "node:path";
import * as v from "valibot";
import { isSuspectName } from "../../model/text/secret.ts";
import { fileNameOf, servicePaths } from "../../state/paths.ts";
import { storedRecord } from "../../state/record.ts";
import { type Fact, type HostState, maskedAs, type Topic, WEIGHTS, withoutSecret } from "./fact.ts";
import { Secrets } from "./secrets.ts";

export interface HealthyState extends HostState {
  /** When this state was recorded, and when the healthy process had started. Both are on the host's clock. */
  readonly atMs: number;
  readonly startedMs: number;
}

/** A fact without its secret, and without the fields that only a diagnosis of the present state needs. */
export function storedFact(fact: Fact): Fact {
  const {
    changedMs: _time,
    isAbnormal: _abnormal,
    abnormalIf: _pattern,
    isIndividual: _individual,
    path: _path,
    ...stored
  } = withoutSecret(fact);
  return stored;
}

const stateSchema = v.object({
  node: v.string(),
  atMs: v.number(),
  startedMs: v.number(),
  ownNames: v.array(v.string()),
  topics: v.array(v.string()),
  facts: v.array(v.object({
    topic: v.picklist(Object.keys(WEIGHTS) as Topic[]),
    name: v.string(),
    value: v.string(),
    shown: v.exactOptional(v.string()),
    isSecret: v.exactOptional(v.literal(true)),
    source: v.exactOptional(v.string()),
    owner: v.exactOptional(v.string()),
    whenFilled: v.exactOptional(v.string()),
    isOptional: v.exactOptional(v.literal(true)),
  })),
});

/**
 * Masks a stored fact again, because a stored record may have unmasked secrets, such as the passwords of JAAS users.
 */
function maskedAgain(fact: Fact): Fact {
  const name = fact.name.replace(/ of the data$/, "");
  if (!["setting", "process", "environment"].includes(fact.topic) || !isSuspectName(name)) return fact;
  return withoutSecret({ ...fact, ...maskedAs(fact.value, new Secrets([]).value(name, fact.value)) });
}

/** The stored healthy state of one node. `dir` is the state directory. */
export const healthyRecord = (dir: string, service: string, node: string) =>
  storedRecord<HealthyState>(
    join(servicePaths(dir, service).healthy, "nodes", `${fileNameOf(node)}.json`),
    v.pipe(stateSchema, v.transform((state) => ({ ...state, facts: state.facts.map(maskedAgain) }))),
  );

const indexSchema = v.record(v.string(), v.object({ run: v.string(), atMs: v.number() }));

/**
 * The index of the healthy states. By node: the process whose state was last requested, and when, on the manager's
 * clock.
 */
export const healthyIndex = (dir: string, service: string) =>
  storedRecord(join(servicePaths(dir, service).healthy, "index.json"), indexSchema);
