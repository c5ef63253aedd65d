/**
 * What the simulated operator does on the hosts by hand, without Quorate.
 *
 * @module
 */
import type { Refusal } from "../model/problems/refusal.ts";
import type { Host } from "./host.ts";
import type { ManualTask } from "./model.ts";
import type { World } from "./world.ts";

/** The work that a refusal's own advice asks for. `leaving` is the node that was last taken out of `members:` on advice. */
export const manualWorkFor = (
  world: World,
  refusal: Refusal,
  leaving: string | undefined,
): ManualTask | undefined =>
  world.cluster.manualTask?.(refusal) ?? installation(world, refusal, leaving) ??
    stopOfUnqueried(world, refusal) ??
    declaredWork(world, refusal);

/** The operator trusts the advice, and stops the members without any check of Quorate. */
function declaredWork(world: World, { effect }: Refusal): ManualTask | undefined {
  if (effect === undefined || effect.isPermitted === false) return undefined;
  const hosts = [...world.hosts.values()].filter(({ name, process }) =>
    process && (effect.nodes?.includes(name) ?? isMember(world, name))
  );
  const work = async (): Promise<void> => {
    for (const host of hosts) {
      endOnAdvice(world, host, "success");
      if (effect.does === "restarts") world.start(host);
      await world.settle(30_000);
    }
  };
  return hosts.length === 0 ? undefined : { name: `${effect.does} members by hand`, work };
}

/** Ends a process on advice. If the cluster serves, a majority of its voters must keep running. */
export function endOnAdvice(world: World, host: Host, result: "success" | "signal"): void {
  const voters = world.record()?.filter(({ role }) => role === "voter") ?? [];
  const hasMajority = (): boolean =>
    2 * voters.filter(({ id }) => [...world.hosts.values()].some(({ peer }) => peer?.id === id)).length >
      voters.length;
  const hadMajority = hasMajority();
  world.end(host, result);
  if (hadMajority && !hasMajority()) {
    world.violate("advice never costs the quorum", `${host.name} was stopped on advice`);
  }
}

/** A member that cannot be queried blocks a recovery. The operator stops that member only if clients get no service. */
function stopOfUnqueried(world: World, { reason }: Refusal): ManualTask | undefined {
  if (reason?.kind !== "unqueried" || world.record() !== undefined) return undefined;
  const work = (): void => {
    for (const host of reason.nodes.map((node) => world.host(node))) {
      world.end(host, "success");
      host.unit.enabled = false;
    }
  };
  return { name: "stops the members that cannot be queried", work };
}

/** The node that is advised as a replacement has a version that cannot join. The operator installs a member's version there. */
function installation(
  world: World,
  { reason }: Refusal,
  leaving: string | undefined,
): ManualTask | undefined {
  const { programs } = world.cluster;
  const host = reason?.kind === "unsupported" ? world.hosts.get(reason.node ?? "") : undefined;
  if (host === undefined || !isMember(world, leaving) || isMember(world, host.name)) return undefined;
  const suits = (version: string): boolean => world.cluster.unsuited?.(host, version) === undefined;
  const version = [...world.hosts.values()].flatMap(({ name, peer }) =>
    peer && isMember(world, name) ? programs.of(peer) : []
  ).find(suits);
  if (version === undefined || suits(programs.on(host.name))) return undefined;
  return { name: "installs the version of the members", work: () => programs.install(host.name, version) };
}

export function isMember(world: World, node: string | undefined): boolean {
  return node !== undefined &&
    world.record()?.some((member) => world.nodeOf(member)?.name === node) === true;
}
