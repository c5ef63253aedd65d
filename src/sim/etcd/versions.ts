/**
 * The differences between etcd's versions that affect membership. They come from etcd's source, changelogs and upgrade
 * guides, and from tests on hosts, not from the plugin.
 *
 * @module
 */
import type { Entry } from "../peer.ts";

/** Each schedule picks one of these versions: the newest patch of each minor version, and an old one. */
export const versions: readonly string[] = ["3.4.45", "3.5.12", "3.5.33", "3.6.17", "3.7.4"];

export interface SimulatedUpgrade {
  readonly to: string;
  /** The version that an operator installs if another one does not start. */
  readonly instead?: string;
}
/** For each version, the versions that operators install over it, on one node after the other. */
export const upgrades: Readonly<Record<string, readonly SimulatedUpgrade[]>> = {
  "3.4.45": [{ to: "3.5.33" }],
  "3.5.12": [{ to: "3.5.33" }, { to: "3.6.17", instead: "3.5.33" }],
  "3.5.33": [{ to: "3.6.17" }, { to: "3.6.2", instead: "3.6.17" }],
  "3.6.17": [{ to: "3.7.4" }, { to: "3.7.2", instead: "3.7.4" }],
};

export const minorOf = (version: string): number => Number(version.split(".")[1]);
const patchOf = (version: string): number => Number(version.split(".")[2]);

export const isNewer = (one: string, other: string): boolean =>
  minorOf(one) > minorOf(other) || (minorOf(one) === minorOf(other) && patchOf(one) > patchOf(other));

/**
 * Whether a version has a certain change of etcd. `since` lists the first release with that change for each minor version,
 * the newest last.
 */
function has(version: string, ...since: readonly string[]): boolean {
  const own = since.find((s) => minorOf(s) === minorOf(version));
  return own === undefined
    ? minorOf(version) > minorOf(since.at(-1) ?? version)
    : patchOf(version) >= patchOf(own);
}

/** Whether a member without a leader still answers `member list`, from its own state. */
export const listsAlone = (version: string): boolean => !has(version, "3.5.0");
/** How long a silent connection still counts as alive. */
export const silentMs = (version: string): number => has(version, "3.5.0") ? 60_000 : 5_000;
/**
 * Whether `member add` is accepted although one voter is dead. The healthy voters must be a quorum of the enlarged cluster
 * (util.go).
 */
export const addsBesideDead = (version: string): boolean => has(version, "3.5.30", "3.6.11");
/** Whether a follower can forward a promotion to the leader while authentication is on (#20874, #21494). */
export const followersPromote = (version: string): boolean => has(version, "3.5.28", "3.6.6");

/**
 * Why a version exits on the data of a cluster that ran `former`. A cluster of 3.6 is assumed to have run 3.5 within its
 * last 10,000 writes.
 */
export function endsOn(program: string, former: string, log: Entry): string | undefined {
  // 3.5.1 to 3.5.19 do not write promotions where 3.6 looks for them (#19557, #20793).
  if (has(program, "3.6.0") && !has(former, "3.5.24")) return "too many learner members in cluster";
  if (has(program, "3.7.0") && !has(program, "3.7.4") && !has(former, "3.7.0")) {
    return "panic: unmarshal should never fail";
  }
  // These versions look up a promoted member in the final member list, and crash if it has left (#20340).
  return has(program, "3.6.0") && !has(program, "3.6.4") && lostPromoted(log)
    ? "panic: invalid memory address or nil pointer dereference"
    : undefined;
}

/** Whether the log has the promotion of a member that has left since. */
function lostPromoted({ prev, config }: Entry): boolean {
  const left = new Set(config.map((member) => member.id));
  for (let [next, entry] = [config, prev]; entry !== undefined; [next, entry] = [entry.config, entry.prev]) {
    const was = entry.config;
    if (was === next) continue;
    const promoted = next.filter((member) =>
      member.role === "voter" && was.some((world) => world.id === member.id && world.role === "learner")
    );
    if (promoted.some((member) => !left.has(member.id))) return true;
  }
  return false;
}

/** A version cannot join if it is older than the cluster version, which is that of the oldest member. */
export const tooOld = (program: string, members: readonly string[]): boolean =>
  members.length > 0 && members.every((member) => minorOf(member) > minorOf(program));

/** With authentication on, 3.4 and 3.5 both write changes of users, but each interprets the other's entries differently. */
export const usersDiffer = (program: string, members: readonly string[]): boolean =>
  minorOf(program) === 5 && members.some((member) => minorOf(member) === 4);
