/**
 * Finds the paths and URLs that keep one config from describing all members.
 *
 * @module
 */
import { advise, isNowhere, obstacleOn, sameOn, type SetupProblem, type Wishes } from "quorate";
import { etcdctlIn } from "../restart_advice.ts";
import { type MemberHost, unsupportedLog } from "./host_options.ts";
import type { Scheme } from "./tls.ts";

/** The paths and URLs of one member that no config can describe. */
function obstaclesOf(host: MemberHost, isOnlyMember: boolean, givenOptions: Wishes): readonly SetupProblem[] {
  const { etcd, member, peer, client } = host;
  if (etcd === undefined && member === undefined) return [];
  const obstacle = obstacleOn(host.name);
  const problems: SetupProblem[] = [];
  if (etcd !== undefined && (etcd.dataDir ?? givenOptions.dataDir) === undefined) {
    problems.push(obstacle("its data directory is unknown", advise({ addFlags: "--option dataDir=/PATH" })));
  }
  if (etcd !== undefined && client === undefined) {
    const fix = advise({
      add: ["one", "ETCD_LISTEN_CLIENT_URLS (or --listen-client-urls)"],
      which: "needs a restart",
    });
    problems.push({
      ...obstacle("etcd has no http or https client URL with a host and a port", fix),
      effect: { does: "restarts" },
    });
  }
  if (peer === undefined) {
    const where = member === undefined
      ? "ETCD_INITIAL_ADVERTISE_PEER_URLS"
      : `\`${etcdctlIn(givenOptions)} member list\``;
    problems.push(
      obstacle(
        "its peer URL could not be read",
        advise({ check: where }, { note: "it must be an http or https URL with a port" }),
      ),
    );
  } else if (isNowhere(peer.host) && member !== undefined) {
    const url = `${peer.scheme}://ADDRESS:${peer.port}`;
    problems.push({
      // If the only member is down, this is only a note. The fix needs a serving member, and repairing the
      // member needs this config.
      kind: isOnlyMember && etcd?.isSilent ? "note" : "stop",
      host: host.name,
      evidence: `its peer URL names ${peer.host}, so no other host could ever join`,
      unblock: advise(
        { note: "the data must be kept" },
        {
          set:
            `ETCD_LISTEN_PEER_URLS (or --listen-peer-urls) to ${url}, where ADDRESS is the host's own IP address`,
        },
        "and",
        { restart: "etcd" },
        {
          once: "it serves",
          shell: `${etcdctlIn(givenOptions)} member update ${member.id} --peer-urls=${url}`,
        },
        "and",
        { again: "init" },
      ),
      effect: { does: "restarts" },
    });
  }
  return [...problems, ...unsupportedLog(host)];
}

/**
 * Returns the URL schemes of the members, and the problems that keep one config from describing all members.
 */
export function commonSchemes(hosts: readonly MemberHost[], givenOptions: Wishes) {
  const problems = hosts.flatMap((host) => obstaclesOf(host, hosts.length === 1, givenOptions));
  const unblock = advise("first", { use: "https", on: "all members", which: "needs restarts" });
  const scheme = (schemeOf: (host: MemberHost) => Scheme | undefined, evidence: string): Scheme =>
    sameOn(
      hosts,
      schemeOf,
      (found) =>
        problems.push({
          kind: "stop",
          evidence: `${evidence}: ${found}`,
          unblock,
          effect: { does: "restarts" },
        }),
    ) ?? "http";
  const schemes = {
    peers: scheme((h) => h.peer?.scheme, "some peers use https, others http"),
    clients: scheme((h) => h.client?.scheme, "some members serve clients over https, others over http"),
  };
  return { problems, schemes };
}
