/**
 * The services of the search, under their names in ../services.ts.
 *
 * @module
 */
import { ceph } from "./ceph.ts";
import { etcd } from "./etcd.ts";
import { kafka } from "./kafka.ts";
import type { Candidate, Subject, Values } from "./types.ts";
import { zookeeper } from "./zookeeper.ts";

export const subjects: Readonly<Record<string, Subject>> = {
  etcd,
  zookeeper,
  "ceph-mon": ceph,
  "kafka-kraft": kafka,
};

/** Throws RangeError for an unknown service. */
export function subjectOf(service: string): Subject {
  const subject = Object.hasOwn(subjects, service) ? subjects[service] : undefined;
  if (subject !== undefined) return subject;
  throw new RangeError(`There is no service "${service}". Use one of: ${Object.keys(subjects).join(", ")}`);
}

/** The values under the names that the plugin's table has for them. */
export const byRowName = (service: string, values: Values): Values =>
  subjectOf(service).byRowName?.(values) ?? values;

export const rowNamesOf = (service: string, candidates: readonly Candidate[]): readonly string[] =>
  candidates.flatMap(({ values }) => Object.keys(byRowName(service, values)));
