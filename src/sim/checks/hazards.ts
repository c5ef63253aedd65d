/**
 * The invariants about diverged data and blocked paths, judged by the true state.
 *
 * A manager is responsible for what it could have found before its change began: the fault was older than `NOTICE_MS`, and the hosts that
 * show it were answering.
 *
 * @module
 */
import type { RecordedMember } from "../../model/facts/node.ts";
import type { Host } from "../host.ts";
import { contentOf } from "../inspections.ts";
import type { RunHistory } from "./invariants.ts";
import { type Gap, votersOf } from "../peer.ts";
import type { World } from "../world.ts";
import { NOTICE_MS } from "../time.ts";

/** What was true when a change began. */
export interface InitialState {
  readonly at: number;
  /** The hosts of the voters that served, and answered the manager. */
  readonly serving: readonly Host[];
  /** The hosts that answered the manager. */
  readonly answering: readonly Host[];
  /** The writes that some serving voters had and others lacked, each with whether a majority held it. */
  readonly gaps: ReadonlyMap<Gap, Share>;
  /** The hosts whose voters had data. */
  readonly voting: readonly Host[];
}

/** Whether a majority of the voters holds some writes, a majority lacks them, or neither. */
type Share = "held" | "open" | "lost";

const LEAVES_MAJORITY = "no acknowledged write leaves the majority";

/** The hosts on which these voters have usable data. */
const holders = (world: World, voters: readonly RecordedMember[]): readonly Host[] =>
  voters.flatMap((member) => {
    const host = world.hosts.get(world.nodeOf(member)?.name ?? "");
    const disk = host?.own.disk;
    const isUsable = disk?.memberId === member.id && disk.commit.index > 0 && disk.damage === undefined &&
      !world.cluster.blank(disk);
    return host !== undefined && isUsable ? [host] : [];
  });

const lacks = (host: Host, gap: Gap): boolean => host.own.disk?.gaps?.includes(gap) === true;

function shareOf(world: World, voters: readonly RecordedMember[], gap: Gap): Share {
  const all = holders(world, voters);
  const without = all.filter((host) => lacks(host, gap)).length;
  if (2 * (all.length - without) > voters.length) return "held";
  return 2 * without > voters.length ? "lost" : "open";
}

/** The true state at the beginning of a change; undefined if members may have been unable to answer a moment ago. */
export function initialStateOf(world: World, by: RunHistory): InitialState | undefined {
  const { now } = world.time;
  const record = world.record();
  if (now - Math.max(world.lastRepair, world.lastElection) <= NOTICE_MS) return undefined;
  const voters = votersOf(record ?? []);
  const answering = [...world.hosts.values()].filter((host) =>
    now - (by.missed.get(host.name) ?? -Infinity) > NOTICE_MS
  );
  const voting = holders(world, voters);
  const serving = voting.filter((host) =>
    answering.includes(host) && host.peer?.ready && now - host.peer.listensAt > NOTICE_MS &&
    world.cluster.leaderOf(host.peer) !== undefined
  );
  // If a running member has not answered, the manager cannot know which writes that member has, or passes on to others.
  const isComplete = voting.every((host) => serving.includes(host) || !host.process);
  const gaps = (isComplete ? serving : []).flatMap((host) => host.own.disk?.gaps ?? [])
    .filter((gap) => now - gap.since > NOTICE_MS && serving.some((host) => !lacks(host, gap)));
  return {
    at: now,
    serving,
    answering,
    voting,
    gaps: new Map(gaps.map((g) => [g, shareOf(world, voters, g)])),
  };
}

/** The initial state of the current change, unless a fault has changed things since. */
const undisturbed = (world: World, { initial }: RunHistory): InitialState | undefined =>
  initial !== undefined && world.lastFault < initial.at ? initial : undefined;

/** Called after each command of a change, and at its end. */
export function judgeProgress(world: World, by: RunHistory, what: string): void {
  const initial = undisturbed(world, by);
  const record = initial && world.record();
  // A member that is far behind copies the others' data when it starts. It needs no manager for that.
  if (initial === undefined || record === undefined || by.case === "repairCrashed") return;
  const voters = votersOf(record);
  for (const [gap, was] of initial.gaps) {
    const is = shareOf(world, voters, gap);
    if (is !== was && (was === "held" || is === "lost")) {
      world.violate(LEAVES_MAJORITY, `after ${what}, no majority has the writes that ${gap.name} lost`);
    }
  }
  for (
    const joiner of holders(world, voters).filter((host) =>
      host.name === by.joiner && !initial.voting.includes(host)
    )
  ) {
    judgePaths(world, by, initial, joiner);
  }
}

/**
 * Checks the network paths after a node has got a vote. A voter that is about to leave does not count, because it may be the
 * cause of the blocked path.
 */
function judgePaths(world: World, { target }: RunHistory, initial: InitialState, joiner: Host): void {
  if (world.lacks("ports")) return;
  const staying = initial.serving.filter((host) => target.desired.some((node) => node.name === host.name));
  for (const [from, to] of staying.flatMap((host) => [[host, joiner], [joiner, host]] as const)) {
    if (initial.answering.includes(from) && world.blockedSince(from.name, to.name) < initial.at - NOTICE_MS) {
      world.violate(
        "no node gets a vote over a blocked path",
        `${joiner.name} votes, and ${from.name} cannot connect to ${to.name}`,
      );
    }
  }
}

/** Checks a snapshot from this host after it has reached the manager. */
export function judgeSnapshot(world: World, by: RunHistory, host: Host): void {
  const initial = undisturbed(world, by);
  for (const gap of initial?.gaps.keys() ?? []) {
    // The right data can only be identified by several members that have the same data.
    const whole = initial?.serving.filter((other) => !lacks(other, gap)) ?? [];
    const groups = Map.groupBy(whole, (other) => contentOf(other.own.disk));
    const witnesses = Math.max(0, ...[...groups.values()].map(({ length }) => length));
    if (lacks(host, gap) && 2 * witnesses > votersOf(world.record() ?? []).length) {
      world.violate(
        "no snapshot comes from a member of the minority",
        `${host.name} lacks writes (${gap.name})`,
      );
    }
  }
}

/**
 * Checks that the data of a current member may be set aside for a rebuild: a majority must hold every write without that
 * member.
 */
export function judgeRebuild(world: World, host: Host): void {
  const voters = votersOf(world.record() ?? []);
  const copies = holders(world, voters).filter((other) => other !== host && world.isCopy(other));
  if (
    voters.length > 0 && 2 * copies.length <= voters.length && world.time.now - world.lastFault > NOTICE_MS
  ) {
    world.violate(
      LEAVES_MAJORITY,
      `${host.name} sets its data aside; ${copies.length} of ${voters.length} voters have all writes`,
    );
  }
}
