/**
 * Answers questions about the true state of the simulated hosts, which Quorate can only observe.
 *
 * @module
 */
import type { RecordedMember } from "../../model/facts/node.ts";
import type { Target } from "../../model/facts/observation.ts";
import type { Host } from "../host.ts";
import { contentOf, differs } from "../inspections.ts";
import { type Disk, isVoter, newer, votersOf } from "../peer.ts";
import type { World } from "../world.ts";

/** The true state, with which a refusal is compared. */
export interface Truth {
  readonly world: World;
  readonly target: Target;
  /** How often this manager's runs failed at a change since the service was last steady: "add:n4" → 3. */
  readonly failed: ReadonlyMap<string, number>;
}

export const hosts = ({ world }: Truth): readonly Host[] => [...world.hosts.values()];
export const record = ({ world }: Truth): readonly RecordedMember[] => world.record() ?? [];
export const disk = (
  host: Host | undefined,
): Disk | undefined => (host?.volume.disk?.pristine ? undefined : host?.volume.disk);
export const mark = (host: Host | undefined, name: string, key: string): string | undefined =>
  host?.marks.get(name)?.get(key);
export const sorted = (names: Iterable<string>): string => [...names].sort().join(",");
const voterText = (list: readonly RecordedMember[]): string =>
  sorted(votersOf(list).map((member) => `${member.id} ${member.peerUrls[0]}`));

/**
 * Whether it is unknown whose data a node has, or where its data was before, or whether another file system is mounted there
 * now.
 */
export const isUnproven = (truth: Truth, host: Host | undefined): boolean =>
  disk(host)?.clusterId === "" || disk(host)?.damage?.nameless === true ||
  host !== undefined && isEmpty(truth, host) && host.own === host.volume &&
    [...(host.marks.get("latch") ?? host.marks.get("started") ?? [["mount", "nowhere"]])]
      .some(([key, value]) => key === "mount" && value !== host.volume.mount);

/** The host has no data of a member, or only its ids. */
export const isEmpty = (truth: Truth, host: Host): boolean => {
  const stored = disk(host);
  return stored === undefined || truth.world.cluster.blank(stored);
};

/**
 * Finds a stopped cluster of this service that could be started: some latch names it, a desired node holds its data, and a
 * majority of its voters still exists, by the newest member list on any disk.
 */
export function startable(truth: Truth): string | undefined {
  if (truth.world.record() !== undefined) return undefined;
  const latched = new Set(hosts(truth).flatMap((host) => mark(host, "latch", "clusterId") ?? []));
  const disks = hosts(truth).flatMap((host) => {
    const stored = disk(host);
    return stored === undefined || stored.damage !== undefined || isEmpty(truth, host) ||
        !latched.has(stored.clusterId) ||
        host.stoppedByPerson !== undefined
      ? []
      : [{ h: host, d: stored }];
  });
  for (const { d: stored } of disks) {
    const own = disks.filter((other) => other.d.realm === stored.realm);
    const { config: newest } = own.map((other) => other.d.commit).reduce((a, b) => newer(b, a) ? b : a);
    const wanted = own.some(({ h: host }) => truth.target.desired.some((node) => node.name === host.name));
    // If each member uses its own list, the members with the same list must form a majority.
    const listed = ({ h: host }: typeof own[number]) => truth.world.cluster.goesBy?.(host) ?? newest;
    for (const config of own.map(listed)) {
      const able = own.filter((other) =>
        isVoter(config, other.d.memberId) && voterText(listed(other)) === voterText(config)
      );
      if (wanted && able.length > votersOf(config).length / 2) {
        return `${able.map((other) => other.h.name).join(", ")} could be started`;
      }
    }
  }
  return undefined;
}
/** The cluster does not serve, and starting members would not change that. */
export const lost = (truth: Truth): boolean =>
  startable(truth) === undefined && truth.world.record() === undefined;

export const serves = ({ world }: Truth, id: string): boolean =>
  [...world.cluster.peers].some((peer) => peer.id === id && world.cluster.leaderOf(peer) !== undefined);
/** Whether the server serves, and is a voter in its own list. */
export const votes = (truth: Truth, id: string): boolean =>
  serves(truth, id) &&
  [...truth.world.cluster.peers].some((peer) => peer.id === id && isVoter(peer.electorate, id));
/** Whether the member serves, and no other member has different data. */
export const isSound = (truth: Truth, id: string): boolean =>
  serves(truth, id) && hosts(truth).every((host) => host.peer?.id !== id || !differs(truth.world, host.peer));
/** Whether some server counts other voters than the member list has, either now or after its next start. */
export const listsDiffer = (truth: Truth): boolean => {
  const named = hosts(truth).filter((host) =>
    record(truth).some((member) => truth.world.nodeOf(member)?.name === host.name)
  );
  const files = named.map((host) => truth.world.cluster.goesBy?.(host) ?? record(truth));
  const running = [...truth.world.cluster.peers].map((peer) => peer.electorate);
  return [...files, ...running].some((list) => voterText(list) !== voterText(record(truth)));
};
/** The longest time from the start of a process that fails at once to the end of a run that has seen it. */
const BRIEF_PROCESS_MS = 1_000;

export const hasJustRun = ({ world }: Truth, host: Host | undefined): boolean =>
  host !== undefined && (host.process || world.time.now - host.startedAt < BRIEF_PROCESS_MS);

/** The members hold different data; `minority` are members whose data is not that of a majority of the voters. */
export function isDiverged(truth: Truth, minority: readonly string[]): boolean {
  const contents = (members: readonly RecordedMember[]): readonly string[] =>
    hosts(truth).filter((host) => members.some((member) => member.id === disk(host)?.memberId)).map((host) =>
      contentOf(disk(host))
    );
  const voters = votersOf(record(truth));
  const isOfMajority = (content: string): boolean =>
    2 * contents(voters).filter((other) => other === content).length > voters.length;
  return new Set(contents(record(truth))).size > 1 &&
    !contents(record(truth).filter((member) => minority.includes(member.id))).some(isOfMajority);
}
