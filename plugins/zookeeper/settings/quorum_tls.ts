/**
 * Turns TLS between the servers on or off while they serve, and judges which servers can connect with TLS and
 * SASL.
 *
 * A server with `sslQuorum` makes and accepts only TLS connections, and a server without it only plain
 * connections. So a server that was simply switched over could reach none of the others. With
 * `portUnification`, a server accepts both kinds. Hence three rounds of restarts: first all servers accept
 * both kinds, then all connect with the new kind, and then all accept only the new kind.
 *
 * @module
 */
import { type Member, type NodeFacts, type Observation, voters } from "quorate";
import type { ZooKeeperOptions } from "../options.ts";
import { isTrue } from "../check/member_list.ts";
import { detailsOf } from "../details.ts";

type Settings = Readonly<Record<string, string>>;

/** The switch is made in rounds if the config sets both keys. */
const isInRounds = (wanted: Settings): boolean =>
  wanted.sslQuorum !== undefined && wanted.portUnification !== undefined;

type Seen = Pick<Observation, "members" | "nodes">;
/** The keys of zoo.cfg that matter here, and whether the server has yet to restart with them. */
interface Server {
  readonly sslQuorum?: string;
  readonly portUnification?: string;
  readonly restartDue?: true | undefined;
}
/**
 * The TLS settings of a voter, or undefined if its zoo.cfg is unreadable or was lost while the server runs.
 */
const settingsOn = (member: Member, { nodes }: Seen): Server | undefined => {
  const facts = nodes[member.node ?? ""];
  const { noConfig, restartDue } = detailsOf(facts);
  return noConfig ? undefined : facts?.settings && { ...facts.settings, restartDue };
};
const settingsOf = (seen: Seen): readonly (Server | undefined)[] =>
  seen.members.filter((m) => m.role === "voter").map((m) => settingsOn(m, seen));

/** The options with the settings that a server should have next; `own`: the facts of its node. */
export function optionsForTlsRound(
  options: ZooKeeperOptions,
  own: Pick<NodeFacts, "settings" | "details">,
  seen: Seen,
): ZooKeeperOptions {
  if (!isInRounds(options.settings)) return options;
  // A lost zoo.cfg is written like that of a new server.
  if (detailsOf(own).noConfig) return toJoin(options, "", seen);
  const servers = settingsOf(seen);
  // An unchecked server may be in an earlier round, so any drift is then refused (`unseenVoter`).
  if (servers.includes(undefined) || servers.every((s) => connectsAsWanted(s, options.settings))) {
    return options;
  }
  const allAcceptBoth = servers.every((s) => !s?.restartDue && isTrue(s?.portUnification));
  return acceptingBoth(options, allAcceptBoth ? options.settings : own.settings ?? {});
}

/**
 * The options for a joining server without data. It must be able to reach the others now, even if not all of
 * them could be checked.
 */
export function toJoin(
  options: ZooKeeperOptions,
  node: string,
  { members, nodes }: Seen,
): ZooKeeperOptions {
  const servers = settingsOf({ members: members.filter((m) => m.node !== node), nodes });
  if (!isInRounds(options.settings)) return likeOthers(options, servers.filter((s) => s !== undefined));
  const hasFinished = (server: Server) =>
    connectsAsWanted(server, options.settings) &&
    isTrue(server.portUnification) === isTrue(options.settings.portUnification);
  const others = servers.filter((s) => s !== undefined);
  const allHaveSwitched = others.every((server) => connectsAsWanted(server, options.settings));
  const noneCanBeBehind = others.length === servers.length || others.every(hasFinished);
  return allHaveSwitched && noneCanBeBehind ? options : acceptingBoth(options, others[0] ?? {});
}

/**
 * Gives a joining server the TLS mode of the other servers. Their switch in one step is refused
 * (`switchedAtOnce`), and a server that switched alone could not reach them.
 */
function likeOthers(options: ZooKeeperOptions, others: readonly Server[]): ZooKeeperOptions {
  const { sslQuorum } = options.settings;
  const isAlone = sslQuorum !== undefined && others.length > 0 &&
    others.every((s) => isTrue(s.sslQuorum) !== isTrue(sslQuorum));
  return isAlone
    ? { ...options, settings: { ...options.settings, sslQuorum: String(!isTrue(sslQuorum)) } }
    : options;
}

/** Whether the running server already makes its connections as desired. */
const connectsAsWanted = (server: Server | undefined, wanted: Settings): boolean =>
  !server?.restartDue && isTrue(server?.sslQuorum) === isTrue(wanted.sslQuorum);

/**
 * The options of a server that accepts both TLS and plain connections, and connects as these settings say.
 */
const acceptingBoth = (options: ZooKeeperOptions, { sslQuorum }: Server): ZooKeeperOptions => ({
  ...options,
  settings: { ...options.settings, portUnification: "true", sslQuorum: String(isTrue(sslQuorum)) },
});

/** Whether a server with these settings connects with TLS, or accepts it. */
export const usesTls = ({ sslQuorum, portUnification }: Settings): boolean =>
  isTrue(sslQuorum) || isTrue(portUnification);

/** A voter on another node whose TLS settings are unknown. */
export const unseenVoter = (node: string, seen: Observation): Member | undefined =>
  voters(seen).find((m) => m.node !== node && settingsOn(m, seen) === undefined);

/** Whether a server with the settings `from` can connect to a server with the settings `to`. */
type Reaches = (from: Settings, to: Settings) => boolean;
const byTls: Reaches = (from, to) =>
  isTrue(to.portUnification) || isTrue(from.sslQuorum) === isTrue(to.sslQuorum);
/**
 * A server that logs in with SASL can connect only to a server that has SASL enabled
 * (`SaslQuorumAuthLearner`). A server that requires SASL refuses all servers that do not log in
 * (`SaslQuorumAuthServer`).
 */
export const bySasl: Reaches = (from, to) =>
  isTrue(from["quorum.auth.learnerRequireSasl"])
    ? isTrue(to["quorum.auth.enableSasl"])
    : !isTrue(to["quorum.auth.serverRequireSasl"]);

/** The node of a voter that would lose its connection to `node` with the `next` settings. */
export function cutOff(node: string, next: Settings, seen: Observation, reaches = byTls): string | undefined {
  const other = voters(seen).find((member) => {
    const present = member.node === undefined ? undefined : seen.nodes[member.node]?.settings;
    return member.node !== node && present !== undefined &&
      !(reaches(next, present) && reaches(present, next));
  });
  return other?.node;
}
