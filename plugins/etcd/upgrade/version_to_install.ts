/**
 * Which version of etcd a change installs on its node. An upgrade installs the next version on the way. If a new node has no
 * etcd, or one that is too old or too new for the members, it gets their version.
 *
 * @module
 */
import {
  broughtVersions,
  type Change,
  compareVersions,
  type HostNode,
  minorOf,
  type Observation,
  parseVersion,
  type Version,
  versionsIn,
  versionText,
} from "quorate";
import type { EtcdOptions } from "../options.ts";
import { detailsOf } from "../details.ts";
import { startOf } from "../versions/rules.ts";

/**
 * The version that a change installs. Undefined if the installed version fits, or if no archive has a version
 * that fits.
 */
export function versionInstalledBy(
  options: EtcdOptions,
  change: Change,
  seen: Observation,
): string | undefined {
  if (change.case === "upgrade" || change.case === "downgrade") return change.to;
  const start = startOf(change);
  return start?.how === "join" ? versionForJoin(options, start.node, seen) : undefined;
}

/**
 * The version to install on a new node: exactly the members' version, or else the newest available patch of
 * their minor version.
 */
export function versionForJoin(options: EtcdOptions, node: HostNode, seen: Observation): string | undefined {
  const running = versionsIn(seen.members.filter((m) => m.node !== node.name).map((m) => m.version))
    .toSorted(compareVersions);
  const oldest = running.at(0);
  const newest = running.at(-1);
  if (oldest === undefined || newest === undefined) return undefined;
  const installed = parseVersion(seen.nodes[node.name]?.installed);
  const fits = installed === undefined
    ? !lacksEtcd(node, seen)
    : minorOf(installed) >= minorOf(oldest) && minorOf(installed) <= minorOf(newest) + 1;
  return fits ? undefined : closestAvailable(options, oldest);
}

/** The version that a node has when it joins. */
export const versionToStart = (
  node: HostNode,
  cluster: { readonly options: EtcdOptions; readonly seen: Observation },
) => versionForJoin(cluster.options, node, cluster.seen) ?? cluster.seen.nodes[node.name]?.installed;

/**
 * The version to install in a bootstrap on a node without etcd: the version of the other nodes, or else the
 * newest version that `version:` allows.
 */
export function versionForBootstrap(
  { etcd, version }: { readonly etcd: EtcdOptions; readonly version?: string | undefined },
  node: HostNode,
  seen: Observation,
): string | undefined {
  if (!lacksEtcd(node, seen)) return undefined;
  const [other] = versionsIn(Object.values(seen.nodes).map((f) => f.installed)).toSorted(compareVersions);
  if (other !== undefined) return closestAvailable(etcd, other);
  // The final dot keeps `3.5.1` from matching 3.5.12.
  const prefix = `${version ?? 3}.`;
  const wanted = broughtVersions(etcd).filter((available) => `${versionText(available)}.`.startsWith(prefix));
  const newest = wanted.toSorted(compareVersions).at(-1);
  return newest && versionText(newest);
}

export const lacksEtcd = ({ name }: HostNode, { nodes }: Observation): boolean =>
  detailsOf(nodes[name]).noProgram !== undefined;

/** This version if the config has it, else the newest available patch of its minor version. */
function closestAvailable(options: EtcdOptions, version: Version): string | undefined {
  const sameMinor = broughtVersions(options).filter((v) => minorOf(v) === minorOf(version)).toSorted(
    compareVersions,
  );
  const closest = sameMinor.find((v) => compareVersions(v, version) === 0) ?? sameMinor.at(-1);
  return closest && versionText(closest);
}
