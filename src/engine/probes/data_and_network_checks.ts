/**
 * The checks that are too expensive for every run: the hashes of the members' data (S27), and the network between them (S28).
 * `apply` makes them before a change that depends on them; `plan`, `status` and `hosts` make them too.
 *
 * @module
 */
import type { BlockedPath, Path } from "../../model/network/network.ts";
import type { Fingerprint, HostNode, Notice } from "../../model/facts/node.ts";
import {
  memberOn,
  memberText,
  type Memory,
  type Observation,
  voters,
} from "../../model/facts/observation.ts";
import type { TestedNetwork } from "../../model/network/path_matrix.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { divergenceOf, type Fingerprints, provenEqual } from "../../model/history/divergence.ts";
import { fingerprintsOf, type Inspection } from "../../observe/observe.ts";
import { joinBlocked } from "../../rules/quorum/s28_network.ts";
import type { ServiceRun } from "../outside.ts";
import { fetchHashes, hasLargeDatabase, type ServingVoter } from "./member_hashes.ts";
import {
  declaredOrRecordedPaths,
  pathsBetween,
  resultsOf,
  withoutAlternatives,
  wrongEndpoints,
} from "./network_paths.ts";
import type { PathResult } from "./port_probe.ts";
import type { View } from "../view/view.ts";
import type { WritePathQuery } from "./write_paths.ts";

/**
 * How often the hashes are requested. A compaction or an election between two answers makes them incomparable, and
 * another round usually works.
 */
const ROUNDS = 3;
const LARGE_ROUNDS = 2;
/** No further hash is requested after this time, so that part of the default `policy.deadline` remains for the change. */
const COMPARISON_MS = 240_000;

/** The voters that serve and whose nodes can be asked. */
function serving({ target }: ServiceRun, seen: Observation): readonly ServingVoter[] {
  return voters(seen).flatMap((member) => {
    const node = target.nodes.find((node) => node.name === member.node);
    const facts = seen.nodes[member.node ?? ""];
    const serves = member.health === "healthy" || (member.diverged === true && facts?.process === "yes");
    return serves && node !== undefined && facts?.reached === true ? [{ member, node }] : [];
  });
}

/** A key that identifies the voters which an inspection covers. When the key changes, the inspection is repeated. */
export const coverageOf = (run: ServiceRun, seen: Observation): string =>
  serving(run, seen).map(({ member }) => member.id).sort().join();

/** The result of comparing the members' data. */
interface DataFindings extends Inspection {
  /** Every voter was compared, so the absence of a difference proves that there is none. */
  readonly complete?: true;
  /** A warning about the members without a latch whose data is not proven equal to the majority's data. */
  readonly unproven?: Notice;
}

/** Compares the data of all voters that serve. A healthy voter that cannot be compared with any other gets a warning. */
export async function compareData(run: ServiceRun, view: View, first: Observation): Promise<DataFindings> {
  const allRounds: Record<string, readonly Fingerprint[]> = {};
  const until = run.outside.clock.now() + COMPARISON_MS;
  let seen = first;
  for (let round = 1;; round++) {
    const asked = serving(run, seen);
    const hashed = run.service.comparison !== undefined && asked.length > 1 ? asked : [];
    const hashes = await fetchHashes(run, seen, hashed, until);
    for (const [id, prints] of [...Object.entries(hashes), ...Object.entries(reportedIn(seen))]) {
      allRounds[id] = [...allRounds[id] ?? [], ...prints];
    }
    const divergence = divergenceOf(seen.members, allRounds, hashes);
    const incomparable = hashed.filter(({ member }) => !isCompared(member.id, hashes));
    const doubtful = withUnprovenIdentity(asked, seen, hashes, divergence);
    // Hashes from different points of the history cannot be compared. If they cover all data, the next round may get
    // them at the same point.
    const nextRoundMayProve = hashed.length > 0 && doubtful.length > 0 && divergence === undefined &&
      Object.values(hashes).every((prints) => prints.some(({ partial }) => partial === undefined));
    const findings: DataFindings = {
      ...divergence && { divergence },
      ...completenessOf(run, seen, asked.filter((voter) => !incomparable.includes(voter))),
      ...doubtful.length > 0 && { unproven: unproven(run, doubtful, hashes) },
    };
    const isConclusive = incomparable.length === 0 && !nextRoundMayProve;
    // A large database gets fewer rounds, because computing a hash pauses the member.
    const isLastRound = round >= (hasLargeDatabase(first) ? LARGE_ROUNDS : ROUNDS) ||
      run.outside.clock.now() > until;
    if (isConclusive || isLastRound) return findings;
    view.invalidate();
    seen = await view.see("all");
    // Stop if there is no member list. A further round would find no voter missing, and would wrongly count as
    // complete.
    if (voters(seen).length === 0) return findings;
  }
}

/** The nodes without a latch whose data is neither proven equal to the majority's, nor already reported as different. */
function withUnprovenIdentity(
  asked: readonly ServingVoter[],
  seen: Observation,
  hashes: Fingerprints,
  divergence: Inspection["divergence"],
): readonly string[] {
  // No data has a majority, so the divergence concerns every member.
  if (divergence?.minority.length === 0) return [];
  const decided = [...provenEqual(voters(seen).map(({ id }) => id), hashes), ...divergence?.minority ?? []];
  return asked.filter(({ member, node }) =>
    seen.nodes[node.name]?.latch === "none" && !decided.includes(member.id)
  ).map(({ node }) => node.name);
}

/** Says whether every voter was compared, and warns about those that were not although they may be healthy. */
function completenessOf(run: ServiceRun, seen: Observation, compared: readonly ServingVoter[]): DataFindings {
  const omitted = voters(seen).filter(({ id }) => compared.every(({ member }) => member.id !== id));
  if (omitted.length === 0) return { complete: true };
  const missed = omitted.filter(({ health }) => health !== "unhealthy");
  if (run.service.comparison === undefined) return {};
  // An unhealthy voter may return before the next comparison.
  const uncompared = omitted.map(({ id }) => id);
  if (missed.length === 0) return { uncompared };
  const names = missed.map(memberText).join(", ");
  const text = `the data of ${names} could not be compared with the data of the other members`;
  return { uncompared, notices: [{ code: "alarm", certainty: "unknown", text }] };
}

function unproven({ service }: ServiceRun, nodes: readonly string[], hashes: Fingerprints): Notice {
  const limited = Object.values(hashes).find((prints) =>
    prints.length > 0 && prints.every(({ partial }) => partial)
  );
  const why = service.comparison === undefined
    ? "Quorate cannot compare the data of this service"
    : limited?.[0]?.partial ?? "too few members gave a hash that can be compared";
  return {
    code: "identity",
    certainty: "unknown",
    text: `the identity of ${
      nodes.toSorted().join(", ")
    } is unproven, because the members' data was not compared in full: ${why}`,
  };
}

/** Adds the warning about unproven data to the notices, for a run that may write a node's first latch. */
export const withIdentity = ({ unproven, ...found }: DataFindings): DataFindings =>
  unproven === undefined ? found : { ...found, notices: [...found.notices ?? [], unproven] };

/** Whether another member has a hash at the same point of the history. */
const isCompared = (id: string, all: Fingerprints): boolean =>
  Object.entries(all).some(([other, prints]) =>
    other !== id && prints.some(({ at }) => all[id]?.some((own) => own.at === at))
  );

/** The result of the network test between the voters and the nodes that are about to join. */
export interface NetworkFindings extends Inspection {
  /** All blocked paths, including those of joining nodes. `blocked` has only the paths between voters. */
  readonly all?: readonly BlockedPath[];
  /** Why the joining nodes must not become voters. */
  readonly refusal?: Refusal;
  readonly tested?: TestedNetwork;
  readonly unprovenPaths?: readonly Path[];
}

/**
 * Tests every port between any two of the voters and joining nodes. `listen`: see `PathQuery`. `beforeStop`: a planned
 * stop follows, so the paths between the voters must be proven to carry large writes.
 */
export async function checkNetwork(
  run: ServiceRun,
  seen: Observation,
  joiners: readonly HostNode[],
  listen: boolean,
  beforeStop = false,
): Promise<NetworkFindings> {
  const { service, target, outside } = run;
  const joining = joiners.map((node) => node.name);
  const members = serving(run, seen).filter(({ node }) => !joining.includes(node.name));
  const ends = [...members, ...joiners.map((node) => ({ node }))];
  const paths = pathsBetween(service, ends);
  const recorded = wrongEndpoints(service, target.nodes, seen);
  const running = joining.filter((name) => seen.nodes[name]?.process !== "no");
  const peerPaths = declaredOrRecordedPaths(service, ends).filter(({ use }) => use === "peer");
  const testWrites = async (query: WritePathQuery) => await outside.checks.writePaths?.(service, query);
  const [result, early] = await Promise.all([
    paths.length === 0
      ? { blocked: [], untested: [], outside: [] }
      : outside.checks.paths(service, { paths, joiners, listen, running }),
    // The large-write test before a stop connects to the ports, so it runs later, once the blocked ports are known.
    beforeStop ? undefined : testWrites({ paths: peerPaths, toProve: [] }),
  ]);
  const leader = seen.members.find((member) => member.leader)?.node;
  const unconnected = withoutAlternatives(paths, result.blocked);

  // A path that accepts connections may still lose full-size packets.
  const isAmongVoters = ({ from, to }: Path): boolean => !joining.includes(from) && !joining.includes(to);
  const isOpen = ({ use, from, to }: Path): boolean =>
    !unconnected.some((path) => path.use === use && path.from === from && path.to === to);
  const open = peerPaths.filter(isOpen);
  const { lossy = [], unproven = [], packets = [] } =
    (beforeStop ? await testWrites({ paths: open, toProve: open.filter(isAmongVoters) }) : early) ?? {};
  const all = [...unconnected, ...lossy.filter(isOpen)];
  // A blocked path to or from the leader is `bridged` by a connection in the other direction. That does not help
  // against the loss of large packets, which affects both directions.
  const blocked = all.filter(isAmongVoters)
    .map((path): BlockedPath =>
      !path.onlyLarge && (path.from === leader || path.to === leader) ? { ...path, bridged: true } : path
    );
  const notices = [...pathNotices(result, seen), ...recorded];
  const refusal = joinBlocked(all, joining, target.desired.map((node) => node.name));
  return {
    all,
    tested: { ports: resultsOf(paths, result), packets },
    ...(blocked.length > 0 && { blocked }),
    ...(unproven.length > 0 && { unprovenPaths: unproven }),
    ...(notices.length > 0 && { notices }),
    ...(refusal && { refusal }),
  };
}

const pathNotices = (result: PathResult, seen: Observation): readonly Notice[] =>
  [
    ...result.untested.map((node) =>
      `the network could not be checked from ${node}: the host must answer over SSH and have bash or perl`
    ),
    ...result.outside.filter(({ node }) => memberOn(seen, node.name) === undefined).map(({ node, subnet }) =>
      `the address of ${node.name}, ${node.address}, is outside ${subnet}, the subnet that all members share; if the node has an ` +
      `address in that subnet, set it as \`address\` in the config`
    ),
  ].map((text): Notice => ({ code: "network", certainty: "probable", text }));

/** Merges the findings of two inspections. */
export function mergeFindings(older: Inspection, newer: Inspection): Inspection {
  const divergence = newer.divergence ?? older.divergence;
  const uncompared = newer.uncompared ?? older.uncompared;
  const blocked = newer.blocked ?? older.blocked;
  const all = [...older.notices ?? [], ...newer.notices ?? []];
  const notices = [...new Map(all.map((notice) => [notice.text, notice])).values()];
  return {
    ...(divergence && { divergence }),
    ...(uncompared && { uncompared }),
    ...(blocked && { blocked }),
    ...(notices.length > 0 && { notices }),
  };
}

/**
 * Whether this check, or an earlier run, has found that the members' data differs. Under load, an ordinary check often
 * cannot compare the data.
 */
export const isInDoubt = (seen: Observation, memory: Memory): boolean =>
  seen.state === "held" && (seen.divergence !== undefined || memory.diverged === true ||
    divergenceOf(seen.members, reportedIn(seen, true)) !== undefined);

const reportedIn = ({ nodes, clusterId }: Observation, alsoApproximate = false): Fingerprints =>
  fingerprintsOf(Object.values(nodes).map((facts) => facts.view), clusterId, alsoApproximate);
