/**
 * Finds what keeps one set of options from describing all servers: a value that is unknown, or that differs between them.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  followProcedure,
  isNowhere,
  obstacleOn,
  sameOn,
  type SetupProblem,
  type Wishes,
} from "quorate";
import { isWildcard } from "../address.ts";
import { sessionsAreLocal } from "../check/read.ts";
import { PORTS } from "../forbids.ts";
import { boundTo, type FoundServer, hasDynamicList, needsLogin, onlyByTls, ownLogDir } from "./server.ts";
import type { ServerHost } from "./server_hosts.ts";
import { withRestart } from "./unsupported.ts";

/** A value that must be the same on all hosts that report it, and the problem if it is not. */
type SharedValue = SetupProblem & { valueOn(host: ServerHost): string | number | undefined };

export function differencesOf(
  hosts: readonly ServerHost[],
  first: FoundServer,
  givenOptions: Wishes,
): readonly SetupProblem[] {
  const problems = hosts.flatMap((host) => unusableValues(host, givenOptions));
  for (const { valueOn, ...problem } of sharedValues(first, givenOptions)) {
    sameOn(
      hosts,
      valueOn,
      (values) => problems.push({ ...problem, evidence: `${problem.evidence}: ${values}` }),
    );
  }
  return problems;
}

/** The JAAS file for Quorate's login. Empty if the server needs no login. */
export function jaasFileOf({ zk }: ServerHost, { clientSasl }: Wishes): string | undefined {
  if (clientSasl !== undefined || zk === undefined) return clientSasl;
  return needsLogin(zk) ? zk.jaas?.path : "";
}

function unusableValues(
  { name, member, zk, peer, clientPort }: ServerHost,
  givenOptions: Wishes,
): readonly SetupProblem[] {
  if (zk === undefined && member === undefined) return [];
  const obstacle = obstacleOn(name);
  const problems: SetupProblem[] = [];
  if (peer === undefined) {
    problems.push(
      obstacle(
        "this server's peer address cannot be read",
        advise(
          { check: "the server.N line for this server's id", in: "zoo.cfg" },
          ".",
          { note: "the format is HOST:QUORUMPORT:ELECTIONPORT" },
        ),
      ),
    );
  } else if (isNowhere(peer.host) && !isWildcard(peer.host)) {
    problems.push({
      kind: "stop",
      host: name,
      comesFirst: true,
      evidence: `its own server.N line has the address ${peer.host}, which no other host can reach`,
      ...withRestart(advise({ set: "the IP address of the host", in: "that line" })),
    });
  }
  if (zk === undefined) return problems;
  if (peer !== undefined && (clientPort ?? givenOptions.clientPort) === undefined) {
    problems.push(obstacle("its client port is unknown", advise({ addFlags: "--option clientPort=PORT" })));
  }
  if ((zk.classPath ?? givenOptions.classPath) === undefined) {
    problems.push(
      obstacle("its Java class path is unknown", advise({ addFlags: "--option classPath=/PATH/lib/*" })),
    );
  }
  return problems;
}

const PORTS_DIFFER = { kind: "readOnly", reason: { kind: "unsupported", what: "portsDiffer" } } as const;

const sharedValues = (first: FoundServer, givenOptions: Wishes): readonly SharedValue[] => [
  {
    ...PORTS_DIFFER,
    valueOn: ({ clientPort, peer }) =>
      peer && clientPort && `${clientPort}/${peer.quorumPort}/${peer.electionPort}`,
    evidence: PORTS.evidence,
    ...withRestart(PORTS.change),
  },
  {
    ...PORTS_DIFFER,
    valueOn: ({ zk }) => zk && (boundTo(zk) === undefined ? "all addresses" : "one address"),
    evidence: "only some servers have a bound client port, and a repair would bind it on the others, too",
    ...withRestart(
      advise({ give: ["all servers or none", "a client port that is bound to the server's own address"] }),
    ),
  },
  {
    kind: "stop",
    // The node check reads the TLS client keys from zoo.cfg, so that file must have the same path on all
    // hosts.
    valueOn: ({ zk }) => onlyByTls(first) ? givenOptions.config ?? zk?.config : undefined,
    evidence: "the paths of zoo.cfg differ",
    unblock: linkAdvice("config", first.config),
  },
  {
    kind: "stop",
    valueOn: ({ zk }) => zk && (ownLogDir(zk) === undefined ? "no" : "yes"),
    evidence: "only some servers have a dataLogDir",
    ...withRestart(followProcedure("move-data", "to give the others a dataLogDir too")),
  },
  onAllOrNone((zk) => sessionsAreLocal(zk.settings), "localSessionsEnabled differs"),
  onAllOrNone(
    onlyByTls,
    "some servers accept clients without TLS, others do not",
    advise({ give: ["all of them", "a clientPort, or none"] }),
  ),
  onAllOrNone(hasDynamicList, "reconfigEnabled differs"),
  {
    kind: "stop",
    valueOn: (host) => jaasFileOf(host, givenOptions),
    evidence: "the paths of the JAAS file for client logins differ",
    unblock: linkAdvice("clientSasl", first.jaas?.path),
  },
];

function onAllOrNone(
  isSet: (zk: FoundServer) => boolean,
  evidence: string,
  change = advise({ set: "it on all of them or on none" }),
): SharedValue {
  return { kind: "stop", valueOn: ({ zk }) => zk && String(isSet(zk)), evidence, ...withRestart(change) };
}

const linkAdvice = (option: string, path = "/PATH"): AdviceText =>
  advise(
    { note: `the path in options.${option} must be the same on all servers` },
    ":",
    { give: ["each other host", `a symbolic link ${path} to the path that it uses`] },
    "then",
    { addFlags: `--option ${option}=${path}` },
  );
