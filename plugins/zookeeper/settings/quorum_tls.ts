/**
 * TLS and SASL between servers: who can connect to whom. TLS is turned on and off while they serve; this has the settings that
 * a server should have at this moment.
 *
 * A server with `sslQuorum` connects with TLS and accepts nothing else; one without it neither connects nor listens that way.
 * So a server that was simply switched over could reach none of the others. With `portUnification` it accepts both. Hence
 * three rounds of restarts: all accept both, then all connect as they should, then all accept only what they should.
 *
 * @module
 */
import { type Member, type NodeFacts, type Observation, voters } from "quorate";
import type { ZooKeeperOptions } from "../options.ts";
import { isTrue } from "../check/member_list.ts";
import { detailsOf } from "../details.ts";

type Settings = Readonly<Record<string, string>>;

/** Who names both keys has it done in rounds. */
const isInRounds = (wanted: Settings): boolean =>
  wanted.sslQuorum !== undefined && wanted.portUnification !== undefined;

type Seen = Pick<Observation, "members" | "nodes">;
/** The keys of zoo.cfg that matter here, and whether the server has yet to restart with them. */
interface Server {
  readonly sslQuorum?: string;
  readonly portUnification?: string;
  readonly restartDue?: true | undefined;
}
/** What this voter has in its zoo.cfg; undefined where that cannot be seen, or is lost: its server still runs with it. */
const settingsOn = (member: Member, { nodes }: Seen): Server | undefined => {
  const facts = nodes[member.node ?? ""];
  const { noConfig, restartDue } = detailsOf(facts);
  return noConfig ? undefined : facts?.settings && { ...facts.settings, restartDue };
};
const settingsOf = (seen: Seen): readonly (Server | undefined)[] =>
  seen.members.filter((m) => m.role === "voter").map((m) => settingsOn(m, seen));

/** The options with the settings that a server should have next; `own`: the facts of its node. */
export function atThisMoment(
  options: ZooKeeperOptions,
  own: Pick<NodeFacts, "settings" | "details">,
  seen: Seen,
): ZooKeeperOptions {
  if (!isInRounds(options.settings)) return options;
  // Lost, and written like that of a new server (`configuring`).
  if (detailsOf(own).noConfig) return toJoin(options, "", seen);
  const all = settingsOf(seen);
  // What differs then is refused (`unseenVoter`): one that is not seen may be in an earlier round.
  if (all.includes(undefined) || all.every((s) => connects(s, options.settings))) return options;
  const takeBoth = all.every((s) => !s?.restartDue && isTrue(s?.portUnification));
  return inBetween(options, takeBoth ? options.settings : own.settings ?? {});
}

/** The same for a server that starts without data: it has to find the others now, also where not all of them are seen. */
export function toJoin(
  options: ZooKeeperOptions,
  node: string,
  { members, nodes }: Seen,
): ZooKeeperOptions {
  const all = settingsOf({ members: members.filter((m) => m.node !== node), nodes });
  if (!isInRounds(options.settings)) return likeOthers(options, all.filter((s) => s !== undefined));
  const isThrough = (server: Server) =>
    connects(server, options.settings) &&
    isTrue(server.portUnification) === isTrue(options.settings.portUnification);
  const others = all.filter((s) => s !== undefined);
  return others.every((s) => connects(s, options.settings)) &&
      (others.length === all.length || others.every(isThrough))
    ? options
    : inBetween(options, others[0] ?? {});
}

/** A switch in one step is refused for the members (`switchedAtOnce`). A server that made it alone could not reach them. */
function likeOthers(options: ZooKeeperOptions, others: readonly Server[]): ZooKeeperOptions {
  const { sslQuorum } = options.settings;
  const isAlone = sslQuorum !== undefined && others.length > 0 &&
    others.every((s) => isTrue(s.sslQuorum) !== isTrue(sslQuorum));
  return isAlone
    ? { ...options, settings: { ...options.settings, sslQuorum: String(!isTrue(sslQuorum)) } }
    : options;
}

/** It runs with this way to connect to others. */
const connects = (s: Server | undefined, wanted: Settings): boolean =>
  !s?.restartDue && isTrue(s?.sslQuorum) === isTrue(wanted.sslQuorum);

/** A server that accepts both, and connects as these settings say. */
const inBetween = (options: ZooKeeperOptions, { sslQuorum }: Server): ZooKeeperOptions => ({
  ...options,
  settings: { ...options.settings, portUnification: "true", sslQuorum: String(isTrue(sslQuorum)) },
});

/** Whether a server with these settings connects with TLS, or accepts it. */
export const usesTls = ({ sslQuorum, portUnification }: Settings): boolean =>
  isTrue(sslQuorum) || isTrue(portUnification);

/** A voter on another node of which it is not known how it talks. */
export const unseenVoter = (node: string, seen: Observation): Member | undefined =>
  voters(seen).find((m) => m.node !== node && settingsOn(m, seen) === undefined);

/** A server with these settings can connect to the other one. */
type Reaches = (from: Settings, to: Settings) => boolean;
const byTls: Reaches = (from, to) =>
  isTrue(to.portUnification) || isTrue(from.sslQuorum) === isTrue(to.sslQuorum);
/**
 * A server that logs in can only connect to one that expects this (`SaslQuorumAuthLearner`). One that requires it refuses all
 * others (`SaslQuorumAuthServer`).
 */
export const bySasl: Reaches = (from, to) =>
  isTrue(from["quorum.auth.learnerRequireSasl"])
    ? isTrue(to["quorum.auth.enableSasl"])
    : !isTrue(to["quorum.auth.serverRequireSasl"]);

/** A voter with which this node could not talk any more once its zoo.cfg says this. */
export function cutOff(node: string, next: Settings, seen: Observation, reaches = byTls): string | undefined {
  const other = voters(seen).find((member) => {
    const there = member.node === undefined ? undefined : seen.nodes[member.node]?.settings;
    return member.node !== node && there !== undefined && !(reaches(next, there) && reaches(there, next));
  });
  return other?.node;
}
