/**
 * Updates the record of a service's clients with one check. Pure.
 *
 * @module
 */
import {
  type Client,
  type ClientRecord,
  listedAmong,
  listedMembers,
  MOST_CLIENTS,
  type ProcessReading,
  RECONNECT_MS,
  type StartList,
  type VoterAddress,
} from "../../model/network/clients.ts";
import { voters } from "../../model/facts/observation.ts";
import type { SurveyedUnit } from "../../node/client_units.ts";
import {
  addressOf,
  assumedHosts,
  desiredAddress,
  needsAddress,
  type ObservedTarget,
  remoteHosts,
  seenAddressesOf,
} from "../../rules/clients/lists.ts";
import { isDead } from "../../rules/quorum/s05_health.ts";
import { clientName, connectedClients, type Sighting, wouldBeSeen } from "./connected.ts";
import { configClients, type ConfigReadings, testedConfigs } from "./configs.ts";
import { formerVotersAfter } from "./former_members.ts";
import { listsAll, runningList } from "./running_list.ts";

const REGULAR_AFTER_MS = 60_000;
/**
 * For this long after an outage, a unit's failure is attributed to that outage, because it may reconnect first and fail
 * afterwards.
 */
const AFTERMATH_MS = 600_000;
const KEEP_REGULAR_MS = 7 * 86_400_000;
const KEEP_OTHERS_MS = 3_600_000;

export interface ClientCheck extends ObservedTarget {
  readonly wallMs: number;
  /** The config has `publish:`. */
  readonly publishes: boolean;
  /** The config has `lock:`. */
  readonly hasLease: boolean;
  /** This run has recovered or restored the cluster. */
  readonly afterRecovery?: boolean | undefined;
  /** True if the units in the plugin's `clientConfig` discover new members automatically. */
  readonly declaredUnitsFollow?: boolean | undefined;
  /** The results of the survey of the hosts. Omitted if there was no survey. */
  readonly survey?: {
    /** The client units of each node that has answered. */
    readonly units: Readonly<Record<string, readonly SurveyedUnit[] | undefined>>;
    /** By node: what other hosts resolve its name to. */
    readonly resolved: ClientRecord["addresses"];
    /** The process of each client that has no unit, by the client's name. */
    readonly processes?: Readonly<Record<string, ProcessReading | undefined>>;
    readonly configs?: ConfigReadings;
    /** The nodes that were asked to connect with their client configuration. */
    readonly tested?: readonly string[];
  };
}

/** A check, and what has happened to the voters since the one before. */
interface Interval extends ClientCheck {
  readonly voters: readonly VoterAddress[];
  readonly removed: readonly VoterAddress[];
  /** The removed voters that were dead, or that a recovery has left behind. */
  readonly lost: readonly VoterAddress[];
  readonly hadOutage: boolean;
  /** An outage has ended recently, or the clients have not been surveyed since. */
  readonly isAftermath: boolean;
}

const EMPTY: ClientRecord = { clients: [], voters: [], addresses: {} };

export function trackClients(before: ClientRecord | undefined, check: ClientCheck): ClientRecord | undefined {
  const { seen, wallMs, survey } = check;
  const canTell = Object.values(seen.nodes).some(({ connections }) => connections !== undefined);
  if (seen.conflicts.length > 0 || (before === undefined && !canTell)) return before;
  const record = before ?? EMPTY;
  if (seen.state !== "held") return seen.state === "lost" ? { ...record, isDown: true } : before;

  const addresses = nodeAddresses(record, check);
  const current = currentVoters(record, check, addresses);
  const hadOutage = record.isDown === true || mostHaveRestarted(record.voters, current);
  const returnedMs = hadOutage ? wallMs : record.returnedMs;
  const needsSurvey = hadOutage || record.needsSurvey === true;
  const removed = record.voters.filter((voter) =>
    listedAmong({ hosts: assumedHosts([voter], check.target) }, current).length === 0
  );
  const wasDown = record.isDown === true || check.afterRecovery === true;
  const hasSameVoters = !hadOutage && processesOf(record.voters) === processesOf(current);
  const interval: Interval = {
    ...check,
    voters: current,
    removed,
    lost: removed.filter(({ isDead }) => isDead || wasDown),
    hadOutage,
    isAftermath: needsSurvey || Math.abs(wallMs - (returnedMs ?? Infinity)) < AFTERMATH_MS,
  };
  return {
    clients: nextClients({ ...record, addresses }, interval),
    voters: current,
    formerVoters: formerVotersAfter({ ...record, addresses }, removed, check),
    addresses,
    testedConfigs: testedConfigs(hasSameVoters ? record.testedConfigs : undefined, seen, survey?.tested),
    returnedMs,
    needsSurvey: needsSurvey && survey === undefined,
  };
}

const processesOf = (voters: readonly VoterAddress[]): string =>
  voters.map(({ name, run, isDead }) => `${name} ${run} ${isDead}`).sort().join();

/**
 * The IP addresses of each node. A host that reports none keeps its earlier addresses, so that it is still known as a
 * peer while it is unreachable.
 */
function nodeAddresses(
  { addresses }: ClientRecord,
  { target, seen, survey }: ClientCheck,
): ClientRecord["addresses"] {
  return Object.fromEntries(target.nodes.flatMap((node) => {
    const { name, address } = node;
    const found = remoteHosts([...seen.nodes[name]?.connections?.own ?? [], ...survey?.resolved[name] ?? []]);
    const known = found.length > 0 ? remoteHosts([address, ...found]) : seenAddressesOf(node, addresses);
    return known.length === 0 ? [] : [[name, known]];
  }));
}

function currentVoters(
  record: ClientRecord,
  check: ClientCheck,
  addresses: ClientRecord["addresses"],
): readonly VoterAddress[] {
  return voters(check.seen).map((member) => {
    const address = addressOf(member, check, addresses);
    const former = record.voters.find(({ name }) => name === address.name);
    return {
      ...address,
      run: check.seen.nodes[address.name]?.activity?.run ?? former?.run,
      isDead: isDead(member),
    };
  });
}

/**
 * Whether most voters have restarted since the last check. The quorum may then have been lost in between, as after a
 * power failure or a recovery.
 */
function mostHaveRestarted(before: readonly VoterAddress[], now: readonly VoterAddress[]): boolean {
  const restarted = before.filter(({ name, run }) =>
    run !== undefined && !now.some((voter) => voter.name === name && voter.run === run)
  );
  return restarted.length > before.length / 2;
}

function nextClients(record: ClientRecord, interval: Interval): readonly Client[] {
  const connected = new Map(
    connectedClients(interval, record, interval.hasLease).map((one) => [one.name, one]),
  );
  const all = new Map(
    record.clients.filter(({ config }) => config === undefined).map((client) => [client.name, client]),
  );
  for (const sighting of [...connected.values(), ...failedDependents(interval)]) {
    if (!all.has(sighting.name)) all.set(sighting.name, newClient(sighting, interval));
  }
  const peers = interval.voters.flatMap(({ hosts }) => hosts);
  const programs = [...all.values()]
    .map((client) => withConnections(client, connected.get(client.name)?.connectedTo ?? [], interval))
    .map((client) => withUnit(withProcess(client, interval), interval))
    .filter((client) => isKept(client, interval) && !peers.includes(client.name));
  const rankOf = (client: Client): number => rank(client, connected.has(client.name));
  return [...programs, ...configClients(record, interval, interval.survey?.configs)]
    .map((client) => withList(client, interval))
    // The sort is stable, so many new clients cannot push out the known clients that are connected.
    .sort((one, other) => rankOf(one) - rankOf(other))
    .slice(0, MOST_CLIENTS);
}

/**
 * The priority with which a client is kept in the record, where 0 is the highest. A disconnected client ranks low,
 * because it may be a former pod, which never returns.
 */
function rank(client: Client, isConnected: boolean): number {
  if (client.config !== undefined || (client.unit !== undefined && needsAddress(client))) return 0;
  if (isConnected) return 1;
  return needsAddress(client) || client.unit !== undefined ? 2 : 3;
}

/**
 * The failed units that depend on the service. They count as clients, because a unit may fail before any check has seen
 * it connected.
 */
function failedDependents({ survey, voters, removed }: Interval): readonly Sighting[] {
  const usesService = ({ list, isDependent }: SurveyedUnit): boolean =>
    isDependent || (list !== undefined && listedAmong(list, [...voters, ...removed]).length > 0);
  return Object.entries(survey?.units ?? {}).flatMap(([node, units = []]) =>
    units.filter((unit) => unit.state === "failed" && usesService(unit))
      .map(({ unit }) => ({ name: clientName(unit, node), node, unit, connectedTo: [] }))
  );
}

function newClient(
  { usesLoopback, ...sighting }: Sighting,
  { wallMs, voters, isAftermath, target }: Interval,
): Client {
  const isLocal = usesLoopback === true && sighting.connectedTo.length === 1;
  const assumed = voters.filter(({ name }) => !isLocal || name === sighting.node);
  return {
    ...sighting,
    firstSeenMs: wallMs,
    sinceMs: wallMs,
    isMissing: isAftermath,
    list: {
      origin: "assumed",
      hosts: assumedHosts(assumed, target),
      ...isLocal && { isLocal },
    },
    mostListed: 0,
  };
}

/**
 * Updates a client's connections. A client that stays connected becomes regular, and one that disconnects during a
 * fault counts as missing.
 */
function withConnections(client: Client, connectedTo: readonly string[], interval: Interval): Client {
  const { wallMs, hadOutage, removed, isAftermath, voters } = interval;
  const wasConnected = client.connectedTo.length > 0;
  if (connectedTo.length > 0) {
    const sinceMs = wasConnected ? client.sinceMs : wallMs;
    // A client that had disconnected for a while without a fault loses its status as a regular client.
    const hasStayed = wasConnected || client.isMissing === true || wallMs - client.sinceMs < RECONNECT_MS;
    // A client also counts as regular if it has outlasted a member that it was connected to, because one run can
    // replace all members within a minute.
    const hasOutlastedMember = removed.some(({ name }) => client.connectedTo.includes(name));
    const isRegular = (client.isRegular === true && hasStayed) || hasOutlastedMember ||
      wallMs - sinceMs >= REGULAR_AFTER_MS;
    return { ...client, connectedTo, sinceMs, isRegular, isMissing: false, hasFailed: false };
  }
  if (!wasConnected || !wouldBeSeen(interval, client)) return client;
  const hasLostMember = removed.length > 0 ||
    client.connectedTo.some((member) => voters.some(({ name, isDead }) => name === member && isDead));
  const isMissing = hadOutage || hasLostMember || (isAftermath && client.unit !== undefined);
  return { ...client, connectedTo, sinceMs: wallMs, isMissing };
}

const unitOf = ({ node = "", unit }: Client, { survey }: Interval): SurveyedUnit | undefined =>
  survey?.units[node]?.find((surveyed) => surveyed.unit === unit);

/** The desired voters that the client is connected to. */
export const stayingMembersOf = (
  { connectedTo }: Client,
  { voters, target }: Pick<Interval, "voters" | "target">,
): readonly VoterAddress[] =>
  voters.filter(({ name }) =>
    connectedTo.includes(name) && target.desired.some((node) => node.name === name)
  );

/** Updates the list that the client's running process uses. */
function withProcess(client: Client, interval: Interval): Client {
  const { survey, voters, declaredUnitsFollow } = interval;
  const unit = unitOf(client, interval);
  const process = unit?.process ?? survey?.processes?.[client.name];
  if (process === undefined) return unit === undefined ? client : { ...client, running: undefined };
  if (unit?.isDeclared && declaredUnitsFollow) return client;
  const { id } = process;
  const outgoing = interval.seen.nodes[client.node ?? ""]?.connections?.outgoing ?? [];
  const running = runningList(client, {
    wallMs: interval.wallMs,
    ownPeers: outgoing.filter(({ pid }) => id.startsWith(`${pid}/`)).map(({ to }) => to),
    process,
    written: unit?.list,
    connected: voters.filter(({ name }) => client.connectedTo.includes(name)),
    staying: stayingMembersOf(client, interval),
  });
  const hasOtherList = running?.hosts.join() !== client.running?.hosts.join();
  // Reset the counts only if the process's list replaces an assumed list. It changes nothing about the members that a
  // written list has lost.
  const replacesList = hasOtherList && client.list.origin === "assumed";
  return { ...client, running, ...replacesList && { mostListed: 0, lostDeadMember: false } };
}

/** Updates the list of the client's next start, and whether its unit has failed. */
function withUnit(client: Client, interval: Interval): Client {
  if (interval.survey === undefined || client.unit === undefined) return client;
  const unit = unitOf(client, interval);
  if (unit === undefined) return { ...client, isSurveyed: true };
  // If the list cannot be read any more, the last reading is only an assumption.
  const list: StartList = unit.list ?? { ...client.list, origin: "assumed", files: undefined };
  const isEdited = list.hosts.join() !== client.list.hosts.join();
  const keepsOldList = listedMembers({ ...client, list }, interval.voters).isRunning &&
    client.list.origin === "read";
  const hasFailed = unit.state === "failed";
  return {
    ...client,
    ...isEdited && !keepsOldList && { mostListed: 0, lostDeadMember: false },
    ...hasFailed && !client.hasFailed && interval.isAftermath && { isMissing: true },
    list,
    hasFailed,
    isSurveyed: true,
  };
}

/** Updates how many voters the client's list names, and whether it has lost one. */
function withList(client: Client, interval: Interval): Client {
  const { voters, lost, removed, publishes, wallMs } = interval;
  const { list, running } = client;
  const shortest = listedMembers({ ...client, followsPublished: false }, voters);
  const usesRunningList = shortest.isRunning && running !== undefined && running.origin !== "assumed";
  const usedList = usesRunningList ? running : list;
  const listed = listedAmong(usedList, voters).length;
  const isAssumed = list.origin === "assumed";
  const shortenedMs = listedAmong(usedList, removed).length > 0 ? wallMs : client.shortenedMs ?? wallMs;
  return {
    ...client,
    followsPublished: publishes && !list.isLocal && (isAssumed || listsAll(list, voters)),
    knowsNewerMember: isAssumed &&
      (client.knowsNewerMember || !listsAll(list, stayingMembersOf(client, interval))),
    mostListed: Math.max(client.mostListed, listed),
    shortenedMs: listed < client.mostListed ? shortenedMs : undefined,
    lostDeadMember: listed < 2 && (client.lostDeadMember === true || listedAmong(usedList, lost).length > 0),
  };
}

function isKept(client: Client, interval: Interval): boolean {
  const { node, connectedTo, isMissing, hasFailed, isRegular, list, sinceMs } = client;
  if (node !== undefined && !interval.target.nodes.some(({ name }) => name === node)) return false;
  if (connectedTo.length > 0 || hasFailed) return true;
  if (unitOf(client, interval)?.state === "retired" && !isMissing) return false;
  return interval.wallMs - sinceMs < (isRegular || list.origin === "read" ? KEEP_REGULAR_MS : KEEP_OTHERS_MS);
}

/**
 * Updates the record after the operator has said that all clients have the desired members, and that no missing client
 * is expected back. A list that was read stays as it is, and its process then counts as having loaded it.
 */
export function afterUpdate(record: ClientRecord, { target }: ObservedTarget): ClientRecord {
  const hosts = assumedHosts(target.desired.map((node) => desiredAddress(node, record)), target);
  const clients = record.clients.map((client): Client => {
    const usesOwnMember = client.list.isLocal && target.desired.some(({ name }) => name === client.node);
    const list: StartList = client.list.origin === "read" || usesOwnMember
      ? client.list
      : { origin: "assumed", hosts };
    const { running } = client;
    const keepsList = running !== undefined && running.origin !== "follows";
    return {
      ...client,
      list,
      ...keepsList && { running: { ...running, origin: "updated", hosts: list.hosts } },
      knowsNewerMember: false,
      mostListed: listedAmong(list, record.voters).length,
      isMissing: false,
      lostDeadMember: false,
    };
  });
  return { ...record, clients, returnedMs: undefined };
}
