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

/** A member has its credentials in use, and may be restarted with those on its disk at any moment. */
const variantsOf = (w: TrustWorld, host: Host): readonly (Credentials | undefined)[] => [
  host.process ? w.inUse(host.name) : undefined,
  w.onDisk(host.name),
];

/** For each other voter, and each combination of their variants: whether the two can connect. */
const trustOf = (w: TrustWorld, host: Host, others: readonly Host[]) =>
  others.flatMap((other) =>
    variantsOf(w, host).flatMap((own) =>
      variantsOf(w, other).map((theirs) => ({
        other: other.name,
        holds: own !== undefined && theirs !== undefined && w.handshake(host.name, other.name, own, theirs),
      }))
    )
  );

/** A run replaces a file on a host. */
export function replaces(
  w: TrustWorld,
  host: Host,
  by: RunHistory,
  clients: Clients,
  change: (pki: Pki) => void,
): void {
  const { name } = host;
  const voters = w.voters();
  // Nobody can know the clock of a host that is not checked, and that of a stopped member matters only once it runs.
  const isJudged = (host: Host): boolean =>
    w.pki(host.name).clockBehindMs === 0 || (host.process && !by.missed.has(host.name) && known(w));
  const others = voters.includes(host) ? voters.filter((h) => h !== host && isJudged(h)) : [];
  const [trusted, before, couldStart] = [trustOf(w, host, others), w.onDisk(name), !w.cannotStart(name)];
  w.changeFiles(host, change);
  const after = w.onDisk(name);
  if (couldStart && w.cannotStart(name)) {
    w.violate("no member has files that it cannot start with", `${name}: ${w.cannotStart(name)}`);
  }
  const lost = trustOf(w, host, others).find(({ holds }, at) => !holds && trusted[at]?.holds);
  if (lost !== undefined) {
    w.violate("members keep trusting each other", `${name} and ${lost.other} no longer do`);
  }
  if (!voters.includes(host) || !w.isValid(before)) return;
  const isDropped = before.cas.some((one) =>
    one.until > w.wallMs && !after.cas.includes(one) && one.ca !== "new"
  );
  const isReissued = before.own?.ca !== "new" && after.own?.ca === "new";
  if ((isDropped && !clients.haveNewCertificates) || (isReissued && !clients.trustNewCa)) {
    w.violate(
      "no client is locked out",
      `${name} ${isDropped ? "drops a CA" : "presents the new CA"} too early`,
    );
  }
}

/** A run is about to restart a member. */
export function restarts(w: TrustWorld, host: Host): void {
  const voters = w.voters();
  const isMajority = (test: (host: Host) => boolean): boolean =>
    2 * voters.filter(test).length > voters.length;
  if (host.process && !w.isValid(w.onDisk(host.name))) {
    w.violate("no member is restarted with expired files", host.name);
  }
  if (!host.process || w.isValid(w.inUse(host.name))) return;
  if (isMajority((h) => !h.process || w.isValid(w.inUse(h.name)))) return;
  // The quorum depends on expired members, so no order of restarts keeps it.
  if (isMajority((h) => w.isValid(w.onDisk(h.name)))) w.outageUntil = w.time.now + 15_000;
}

/** A node is about to become a member. */
export function joins(w: TrustWorld, host: Host): void {
  const own = w.onDisk(host.name);
  const stranger = w.voters().find((h) =>
    h !== host && h.peer?.ready && w.isValid(w.inUse(h.name)) && w.pki(h.name).clockBehindMs === 0 &&
    !w.handshake(h.name, h.name, own, w.inUse(h.name))
  );
  if (stranger !== undefined && known(w)) {
    w.violate("a node joins only with files that the members accept", `${host.name} and ${stranger.name}`);
  }
}

/** What is wrong when all faults have ended and the operator is done. `signer`: undefined while no renewal is allowed. */
export function unconverged(
  w: TrustWorld,
  size: number,
  cas: readonly string[],
  signer: string | undefined,
): string | undefined {
  w.cluster.catchUp();
  const voters = w.voters();
  if (voters.length !== size) return `there are ${voters.length} voters`;
  return voters.flatMap((host) => {
    const [disk, used] = [w.onDisk(host.name), w.inUse(host.name)];
    const trusted = used.cas.filter(({ until }) => until > w.wallMs).map(({ ca }) => ca).sort().join();
    if (host.peer === undefined || w.cluster.leaderOf(host.peer) === undefined) {
      return `${host.name} does not serve`;
    }
    if (!w.isValid(used) || used.own !== disk.own) return `${host.name} has not loaded valid files`;
    if (trusted !== cas.toSorted().join()) return `${host.name} trusts ${trusted}`;
    if (signer === undefined) return [];
    if (used.own?.ca !== signer) return `${host.name} presents a certificate of ${used.own?.ca}`;
    return 3 * (used.own.until - w.wallMs) < used.own.until - used.own.from
      ? `${host.name} is not renewed`
      : [];
  })[0];
}
