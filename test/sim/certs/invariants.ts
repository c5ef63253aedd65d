/**
 * The invariants about certificates, judged by the true state.
 *
 * @module
 */
import type { Host } from "../../../src/sim/host.ts";
import { known, type RunHistory } from "../../../src/sim/checks/invariants.ts";
import type { Credentials, Pki, TrustWorld } from "./world.ts";

/** What the operator has confirmed about the clients. */
export interface Clients {
  trustNewCa: boolean;
  haveNewCertificates: boolean;
}

/**
 * The credentials that a member uses now, and those on its disk, with which it may be restarted at any
 * moment.
 */
const variantsOf = (world: TrustWorld, host: Host): readonly (Credentials | undefined)[] => [
  host.process ? world.inUse(host.name) : undefined,
  world.onDisk(host.name),
];

/** For each other voter, and each combination of both members' credentials, whether the two can connect. */
const trustOf = (world: TrustWorld, host: Host, others: readonly Host[]) =>
  others.flatMap((other) =>
    variantsOf(world, host).flatMap((own) =>
      variantsOf(world, other).map((theirs) => ({
        other: other.name,
        holds: own !== undefined && theirs !== undefined &&
          world.handshake(host.name, other.name, own, theirs),
      }))
    )
  );

/** Checks the invariants when a run replaces a file on a host. */
export function replaces(
  world: TrustWorld,
  host: Host,
  by: RunHistory,
  clients: Clients,
  change: (pki: Pki) => void,
): void {
  const { name } = host;
  const voters = world.voters();
  // Quorate cannot know the clock of an unchecked host, and the clock of a stopped member matters only once
  // it runs.
  const isJudged = (host: Host): boolean =>
    world.pki(host.name).clockBehindMs === 0 || (host.process && !by.missed.has(host.name) && known(world));
  const others = voters.includes(host) ? voters.filter((h) => h !== host && isJudged(h)) : [];
  const [trusted, before, couldStart] = [
    trustOf(world, host, others),
    world.onDisk(name),
    !world.cannotStart(name),
  ];
  world.changeFiles(host, change);
  const after = world.onDisk(name);
  if (couldStart && world.cannotStart(name)) {
    world.violate("no member has files that it cannot start with", `${name}: ${world.cannotStart(name)}`);
  }
  const lost = trustOf(world, host, others).find(({ holds }, at) => !holds && trusted[at]?.holds);
  if (lost !== undefined) {
    world.violate("members keep trusting each other", `${name} and ${lost.other} no longer do`);
  }
  if (!voters.includes(host) || !world.isValid(before)) return;
  const isDropped = before.cas.some((one) =>
    one.until > world.wallMs && !after.cas.includes(one) && one.ca !== "new"
  );
  const isReissued = before.own?.ca !== "new" && after.own?.ca === "new";
  if ((isDropped && !clients.haveNewCertificates) || (isReissued && !clients.trustNewCa)) {
    world.violate(
      "no client is locked out",
      `${name} ${isDropped ? "drops a CA" : "presents the new CA"} too early`,
    );
  }
}

/** Checks the invariants when a run is about to restart a member. */
export function restarts(world: TrustWorld, host: Host): void {
  const voters = world.voters();
  const isMajority = (test: (host: Host) => boolean): boolean =>
    2 * voters.filter(test).length > voters.length;
  if (host.process && !world.isValid(world.onDisk(host.name))) {
    world.violate("no member is restarted with expired files", host.name);
  }
  if (!host.process || world.isValid(world.inUse(host.name))) return;
  if (isMajority((h) => !h.process || world.isValid(world.inUse(h.name)))) return;
  // The quorum depends on members with expired certificates, so no order of restarts keeps it. Allow a short
  // outage.
  if (isMajority((h) => world.isValid(world.onDisk(h.name)))) world.outageUntil = world.time.now + 15_000;
}

/** Checks the invariants when a node is about to become a member. */
export function joins(world: TrustWorld, host: Host): void {
  const own = world.onDisk(host.name);
  const stranger = world.voters().find((voter) =>
    voter !== host && voter.peer?.ready && world.isValid(world.inUse(voter.name)) &&
    world.pki(voter.name).clockBehindMs === 0 &&
    !world.handshake(voter.name, voter.name, own, world.inUse(voter.name))
  );
  if (stranger !== undefined && known(world)) {
    world.violate(
      "a node joins only with files that the members accept",
      `${host.name} and ${stranger.name}`,
    );
  }
}

/**
 * Returns what is still wrong after all faults have ended and the operator is done. `signer` is undefined
 * while no renewal is allowed.
 */
export function unconverged(
  world: TrustWorld,
  size: number,
  cas: readonly string[],
  signer: string | undefined,
): string | undefined {
  world.cluster.catchUp();
  const voters = world.voters();
  if (voters.length !== size) return `there are ${voters.length} voters`;
  return voters.flatMap((host) => {
    const [disk, used] = [world.onDisk(host.name), world.inUse(host.name)];
    const trusted = used.cas.filter(({ until }) => until > world.wallMs).map(({ ca }) => ca).sort().join();
    if (host.peer === undefined || world.cluster.leaderOf(host.peer) === undefined) {
      return `${host.name} does not serve`;
    }
    if (!world.isValid(used) || used.own !== disk.own) return `${host.name} has not loaded valid files`;
    if (trusted !== cas.toSorted().join()) return `${host.name} trusts ${trusted}`;
    if (signer === undefined) return [];
    if (used.own?.ca !== signer) return `${host.name} presents a certificate of ${used.own?.ca}`;
    return 3 * (used.own.until - world.wallMs) < used.own.until - used.own.from
      ? `${host.name} is not renewed`
      : [];
  })[0];
}
