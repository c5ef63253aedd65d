/**
 * Weighs what speaks for and against a difference as the cause of a fault.
 *
 * @module
 */
import { HIDDEN } from "../../model/text/scrub.ts";
import { isSame, type Side, type Sides } from "./counterparts.ts";
import { type Fact, type HostState, MISSING, WEIGHTS, withoutSecret } from "./fact.ts";
import type { HealthyState } from "./record.ts";

export interface ComparedHosts {
  readonly own: HostState;
  readonly peers: readonly HostState[];
  /** True if no peer is healthy. What the peers have in common with this host then proves nothing. */
  readonly isOutage?: boolean;
  readonly healthy?: HealthyState | undefined;
  /** The member's own errors. A difference that they name ranks higher. */
  readonly errors: string;
  readonly nowMs: number;
}

/** If no healthy state is recorded, a change within this time counts as new. */
const RECENT_MS = 86_400_000;

/** What speaks for and against a fact as the cause. */
export interface Signs {
  /** The peers agree with each other, and not with this host. */
  readonly isOutlier: boolean;
  /** The fact differs from the peers, and nothing else points to it. */
  readonly isOnlyOutlier: boolean;
  /** The fact has changed since the member was last healthy. */
  readonly isChanged: boolean;
  /** Only the modification time of the fact's file shows that it has changed. */
  readonly isRewritten: boolean;
  readonly isAbnormal: boolean;
  /** An error of the member names this fact. */
  readonly isNamed: boolean;
  /** The last healthy process was started with the same value. */
  readonly hasWorkedBefore: boolean;
  /** The fact was written after the last healthy process had started. */
  readonly isNew: boolean;
}

export function signsOf(comparison: ComparedHosts, { about, own, peers, before }: Sides): Signs {
  const { healthy, errors, nowMs } = comparison;
  const { fact } = own;
  const changedMs = fact?.changedMs;
  const [firstPeer] = peers;
  const doPeersAgree = firstPeer !== undefined && peers.every((peer) => isSame(peer, firstPeer));
  const isOutlier = doPeersAgree && peers.some((peer) => !isSame(peer, own));
  const isRewritten = isSecretRewritten(fact, healthy);
  const isChanged = before !== undefined && (isRewritten || differsFromRecord(fact, before.fact));
  const isAbnormal = fact?.isAbnormal === true || fact?.abnormalIf?.test(errors) === true;
  const isNamed = isNamedIn(errors, about);
  return {
    isOutlier,
    isChanged,
    isRewritten,
    isAbnormal,
    isNamed,
    isOnlyOutlier: isOutlier && !isNamed && !isChanged && !isAbnormal,
    // An edit takes effect at the next start, so a healthy process proves nothing about what was changed while it ran.
    hasWorkedBefore: before !== undefined && !isChanged && (changedMs ?? 0) <= (healthy?.startedMs ?? 0),
    isNew: changedMs !== undefined && changedMs > (healthy?.startedMs ?? nowMs - RECENT_MS),
  };
}

const isSecretFile = (fact: Fact): boolean => fact.topic === "content" && fact.isSecret === true;

/**
 * Whether a file with secrets was rewritten. Its checksum is not stored, so only its modification time shows a change.
 * Data files are ignored, because they change all the time.
 */
function isSecretRewritten(fact: Fact | undefined, healthy: HealthyState | undefined): boolean {
  if (fact === undefined || healthy === undefined || !isSecretFile(fact)) return false;
  return /^\/(etc|opt|usr)\//.test(fact.name) && (fact.changedMs ?? 0) > healthy.atMs;
}

function differsFromRecord(fact: Fact | undefined, recorded: Fact | undefined): boolean {
  if (fact === undefined) return recorded !== undefined;
  if (recorded?.value === HIDDEN || isSecretFile(fact)) return false;
  return withoutSecret(fact).value !== recorded?.value;
}

/** The minimum length of a name that is searched for in the errors. A shorter name would match ordinary words. */
const SHORTEST_NAME = 5;

function isNamedIn(errors: string, { name, path = name }: Fact): boolean {
  const withoutDashes = path.replace(/^-+D?/, "");
  return path.length >= SHORTEST_NAME && errors.toLowerCase().includes(withoutDashes.toLowerCase());
}

/** Whether two files differ only in that the second is empty. */
const isFilled = ({ fact }: Side, empty: Side): boolean =>
  fact !== undefined && fact.value === empty.fact?.whenFilled;

export function isWorthReporting(
  { about, own, peers, before }: Sides,
  signs: Signs,
  isOutage: boolean,
): boolean {
  // A process that holds a peer's files is not a fault of this host.
  if (about.topic === "holder" && own.fact === undefined) return false;
  // Hosts run different services by design.
  if (about.topic === "service" && !signs.isChanged) return false;
  // A single unhealthy peer may be the faulty one, and does not show what differs by design.
  if (signs.isOnlyOutlier && peers.length === 1 && own.fact?.isIndividual) return false;
  if (signs.isOnlyOutlier && isOutage && signs.hasWorkedBefore) return false;
  // A file may be empty at times, so it is not a fault that this host's file has content.
  const differing = [...signs.isOutlier ? peers : [], ...signs.isChanged && before ? [before] : []];
  if (differing.length > 0) return !differing.every((one) => isFilled(own, one));
  const hasNoReference = (peers.length === 0 || isOutage) && before === undefined;
  return signs.isAbnormal || (hasNoReference && signs.isNamed && own.fact?.value === MISSING);
}

/** Whether nothing shows that this difference separates healthy members from unhealthy ones. */
export function isInconclusive({ isOutage }: ComparedHosts, { own, peers }: Sides, signs: Signs): boolean {
  if (signs.isAbnormal) return false;
  // Without a healthy peer, an unchanged difference proves nothing: this host may be the one with the correct value.
  if (isOutage) return !signs.isChanged;
  return peers.some((peer) => isSame(peer, own) && hasStartedWith(peer));
}

/** An edit that a process has not read yet proves nothing. */
const hasStartedWith = ({ host, fact }: Side): boolean =>
  (fact?.changedMs ?? Infinity) <= (host.startedMs ?? 0);

export function scoreOf({ about, own, peers }: Sides, signs: Signs, isOutage: boolean): number {
  const hasWeakPeers = isOutage && (peers.length === 1 || peers.every((one) => isFilled(one, own)));
  const adjustments: readonly (readonly [applies: boolean, points: number])[] = [
    [signs.isAbnormal, 30],
    [signs.isChanged, 20],
    [signs.isNamed, 20],
    [signs.isNew, 5],
    [own.fact?.value === "", 5],
    [own.fact === undefined, -10],
    [!signs.isOutlier, -15],
    [signs.isOnlyOutlier && hasWeakPeers, -25],
    [signs.hasWorkedBefore, -45],
    [isSecretFile(about), signs.isOutlier && signs.isNew ? 10 : -25],
  ];
  return adjustments.reduce<number>(
    (sum, [applies, points]) => applies ? sum + points : sum,
    WEIGHTS[about.topic],
  );
}
