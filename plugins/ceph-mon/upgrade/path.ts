/**
 * Which monitors to upgrade next, on the way to the version in the config.
 *
 * @module
 */
import {
  advise,
  afterFailedUpgrade,
  type Change,
  type HostNode,
  type Objection,
  type Observation,
  oneAtATime,
  parseVersion,
  type Service,
  upgradesBy,
} from "quorate";
import type { CephMonOptions } from "../options.ts";
import { detailsOf } from "../details.ts";

const FIRST_WITHOUT_LEVELDB = 17;

const RELEASES = [16, 17, 18, 19, 20];
/**
 * The supported upgrade paths. A monitor refuses a store that is more than two releases older. Stable
 * versions of Ceph have the minor number 2.
 */
const paths = RELEASES.flatMap((from) =>
  RELEASES.filter((to) => to > from && to <= from + 2).map((to) => [`${from}.2`, `${to}.2`] as const)
);

/** A monitor takes no part in a quorum whose release is more than two apart from its own. */
export function oldestPeer(version: string): string | undefined {
  const [release] = parseVersion(version) ?? [];
  return release === undefined ? undefined : `${release - 2}.0`;
}

export const upgradesOf = (
  service: string,
  options: CephMonOptions,
  nodes: readonly HostNode[],
): NonNullable<Service["upgrades"]> =>
  upgradesBy({
    called: "Ceph",
    paths,
    noWayBack: true,
    sources: options,
    ifSilent: ({ name, node }) =>
      advise(
        { shell: `ceph daemon mon.${name} version`, on: node ?? "the monitor's host" },
        { if: "the monitor needs a restart", run: `quorate maintain ${node ?? "NODE"} -- true` },
      ),
    ifFailed: (node) => afterFailedUpgrade(`/var/lib/quorate/${service}/failed`, node),
  }, nodes);

/** S22: one LevelDB store forbids the upgrade of all monitors to Ceph 17 or later. */
export function upgradeForbids(
  change: Change,
  { nodes }: Observation,
  service: string,
): Objection | undefined {
  if (change.case !== "upgrade" || Number(change.to.split(".")[0]) < FIRST_WITHOUT_LEVELDB) return undefined;
  const old = Object.values(nodes).find((f) => detailsOf(f).leveldb !== undefined);
  return old === undefined ? undefined : {
    rule: "S22",
    evidence: `the store of the monitor on ${old.node} uses LevelDB, which Ceph ${change.to} cannot open`,
    unblock: advise(
      { run: `quorate rebuild ${service} ${old.node}` },
      ":",
      { note: "the new store uses RocksDB" },
      { workOn: oneAtATime() },
    ),
    remedies: [{ do: "quorate", args: ["rebuild", service, old.node] }],
    reason: { kind: "unsupported", what: "leveldb", node: old.node, version: change.to },
  };
}
