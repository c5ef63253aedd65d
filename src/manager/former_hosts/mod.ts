/**
 * Lets a manager replace a member whose host was deleted from the config (docs/design/membership.md), and fence the
 * hosts that an operator has given up (docs/design/copies.md).
 *
 * @module
 */
import type { Observation, OutsideHost } from "../../model/facts/observation.ts";
import type { Composition } from "../compose.ts";
import { hostsRecord, isDue, type KnownHost, updatedHosts } from "./record.ts";

/**
 * The run with the former hosts that `apply` may retire. If there is none, this only reads one file. A caller that
 * passes `stop` may wait for an election.
 */
export async function withFormerHosts(configured: Composition, stop?: AbortSignal): Promise<Composition> {
  const { origin, request, outside } = configured;
  if (origin === undefined) return configured;
  const recorded = hostsRecord(origin.state.dir, configured.service.name).read().value ?? [];
  const recordedMembers = recorded.map(({ memberId }) => memberId);
  const run = { ...configured, target: { ...configured.target, recordedMembers } };
  const unlisted = unlistedHosts(run, recorded);
  if (unlisted.length === 0) return run;
  const isOrdinary = request === undefined || request.do === "retry";
  const due = unlisted.filter((known) => isOrdinary && isDue(known, outside.clock.wall()));
  const clusterId = origin.state.owner?.clusterId;
  const outsideHosts = unlisted.flatMap((known) => asOutsideHost(known, clusterId) ?? []);
  const described = { ...run, target: { ...run.target, outsideHosts } };
  const hasNoHost = !origin.state.isProven &&
    recorded.every((known) => known.clusterId !== clusterId || unlisted.includes(known));
  const unlistedCluster = hasNoHost &&
    await (await import("./unlisted_cluster.ts")).checkUnlistedCluster(run, origin, unlisted);
  // No former host is admitted beside another cluster, or without a quorum.
  if (unlistedCluster) {
    const target = { ...described.target, unlistedCluster, undecidedMembers: recordedMembers };
    return { ...run, target };
  }
  return due.length === 0
    ? described
    : await (await import("./admission.ts")).admit(described, origin, due, stop);
}

/** The recorded hosts that the config does not have. Empty if the config forbids all contact with them. */
export function unlistedHosts(
  { origin, service, target: { policy } }: Pick<Composition, "origin" | "service" | "target">,
  recorded?: readonly KnownHost[],
): readonly KnownHost[] {
  if (origin === undefined || policy.removeUnfenced || policy.onlyListedHosts) return [];
  return (recorded ?? hostsRecord(origin.state.dir, service.name).read().value ?? []).filter((known) =>
    !origin.chosen.config.nodes.some(({ address }) => address === known.address)
  );
}

/**
 * Describes a recorded host that `apply` may change, or returns undefined if no run may change it. `clusterId` is the
 * id of the cluster that served last.
 */
function asOutsideHost(known: KnownHost, clusterId: string | undefined): OutsideHost | undefined {
  const { name, host, givenUp } = known;
  if (known.clusterId === clusterId) return { name, host, why: "formerMember" };
  return givenUp ? { name, host, why: "givenUp" } : undefined;
}

/** The hosts that an earlier recovery has given up. `apply` still fences them after the cluster `oldId` is replaced. */
export const givenUpEarlier = (run: Composition, oldId: string | undefined): readonly OutsideHost[] =>
  unlistedHosts(run).filter(({ givenUp, clusterId }) => givenUp && clusterId !== oldId)
    .map(({ name, host }) => ({ name, host, why: "givenUp" }));

/** Updates the record after a run that began at `wallMs`, and last saw the quorum in `seen`. Throws the file system's error. */
export async function recordHosts(
  run: Composition,
  dir: string,
  seen: Observation,
  wallMs: number,
): Promise<void> {
  const { config } = run;
  if (config === undefined) return;
  const record = hostsRecord(dir, run.service.name);
  const known = record.read().value ?? [];
  const hosts = updatedHosts(known, { ...run, config }, seen, wallMs);
  if (JSON.stringify(hosts) !== JSON.stringify(known)) await record.write(hosts);
}
