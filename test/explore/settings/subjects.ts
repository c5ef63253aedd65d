/**
 * The services of the search, under their names in ../services.ts.
 *
 * @module
 */
import { ceph } from "./ceph.ts";
import { etcd } from "./etcd.ts";
import { kafka } from "./kafka.ts";
import type { Subject } from "./types.ts";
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
