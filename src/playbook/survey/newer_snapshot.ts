/**
 * Warns if a snapshot may be newer than the disk that a recovery would use. That happens if the disk's member has been
 * down since before the last backup.
 *
 * A higher revision is no proof: a rebuilt cluster often keeps its id, and counts its revisions from the start again.
 * So the operator decides, and Quorate neither refuses the disk nor ranks it lower.
 *
 * @module
 */
import type { NodeFacts } from "../../model/node.ts";
import type { Observation } from "../../model/observation.ts";
import type { Surveyed } from "../contract/capabilities/recovery.ts";

/** The snapshot that `restore` uses if the operator names none. */
export interface DefaultSnapshot {
  /** The name to pass to `--snapshot`. */
  readonly name: string;
  readonly revision: bigint;
}

export interface NewestSnapshot extends DefaultSnapshot {
  /** Omitted if unknown. */
  readonly clusterId?: string | undefined;
}

/** The snapshot has a higher revision than the node's data, and is not known to be of another cluster. */
export function mayBeBehind(
  { clusterId, revision }: NewestSnapshot,
  facts: NodeFacts | undefined,
  disk: Surveyed | undefined,
): boolean {
  const identity = facts?.data.identity;
  const isOtherCluster = clusterId !== undefined && typeof identity === "object" &&
    identity.clusterId !== clusterId;
  return !isOtherCluster && disk?.revision !== undefined && disk.revision < revision;
}

/** The survey, with a caveat for each disk that may be behind the snapshot. `recover` shows it before it asks for confirmation. */
export const withSnapshotCaveats = (
  { service, nodes }: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  snapshot: NewestSnapshot | undefined,
): Readonly<Record<string, Surveyed>> =>
  Object.fromEntries(
    Object.entries(surveyed).map(([node, disk]) => {
      if (snapshot === undefined || !mayBeBehind(snapshot, nodes[node], disk)) return [node, disk];
      const caveat =
        `snapshot ${snapshot.name} may be newer than this disk: it ends at revision ${snapshot.revision}, and the data on ${node} ` +
        `at ${disk.revision}. If it was taken after ${node} last served, \`quorate restore ${service}\` keeps more. If the cluster was rebuilt since, this disk does`;
      return [node, {
        ...disk,
        caveat: disk.caveat === undefined ? caveat : `${caveat}. Also, ${disk.caveat}`,
      }];
    }),
  );
