/**
 * S19: a member may be unable to start although its database is intact. `restore` accepts that file as a snapshot, and it is
 * usually newer than any backup.
 *
 * @module
 */
import { formerClusters, type Observation } from "../../model/observation.ts";
import type { Refusal } from "../../model/refusal.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { s19 } from "./s19_split_brain.ts";

export interface MemberDatabase {
  readonly node: string;
  readonly revision: bigint;
  /** `NODE:/PATH`, as `restore --snapshot` takes it. */
  readonly file: string;
}

/** The newest readable database of a member whose data is damaged. `gone`: the operator has given up the data of these nodes. */
export function newestDatabase(
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  gone: readonly string[],
): MemberDatabase | undefined {
  const former = formerClusters(seen.nodes);
  return Object.values(seen.nodes).flatMap(({ node, data: { state, identity, place } }) => {
    const { database, revision = 0n } = surveyed[node] ?? {};
    const isOwn = state === "damaged" && (typeof identity === "string" || !former.has(identity.clusterId));
    return isOwn && database !== undefined && place !== undefined && !gone.includes(node)
      ? [{ node, revision, file: `${node}:${place.dataPath}/${database}` }]
      : [];
  }).toSorted((a, b) => Number(b.revision - a.revision))[0];
}

/** The snapshot that `restore` uses if the operator names none. */
export interface DefaultSnapshot {
  /** As `--snapshot` takes it. */
  readonly name: string;
  readonly revision: bigint;
}

/** Refuses the default snapshot if it would lose writes that this database has. */
export function olderThan(snapshot: DefaultSnapshot, database: MemberDatabase): Refusal | undefined {
  const { node, revision, file } = database;
  return revision <= snapshot.revision ? undefined : {
    ...s19(
      { kind: "newerDatabase", node },
      `the newest snapshot ends at revision ${snapshot.revision}, but the database on ${node} ends at revision ${revision}`,
      `to keep the newer writes, add --snapshot ${file}. If that database is unusable, or you want the ` +
        `older data, add --snapshot ${snapshot.name}`,
    ),
    remedies: [file, snapshot.name].map((one) => ({ do: "again", args: ["--snapshot", one] })),
  };
}
