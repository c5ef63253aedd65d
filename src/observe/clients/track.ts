/**
 * Updates the record of a service's clients with one check. Pure.
 *
 * @module
 */
import {
  type Client,
  type ClientRecord,
  listedAmong,
  MOST_CLIENTS,
  type StartList,
  type VoterAddress,
} from "../../model/clients.ts";
import { voters } from "../../model/observation.ts";
import type { SurveyedUnit } from "../../node/client_units.ts";
import {
  addressOf,
  type Cluster,
  hostsOfNode,
  needsAddress,
  remoteHosts,
} from "../../rules/clients/lists.ts";
import { isDead } from "../../rules/s05_health.ts";
import { clientName, connectedClients, type Sighting, wouldBeSeen } from "./connected.ts";

const REGULAR_AFTER_MS = 60_000;
/** A unit may reconnect after an outage, and then fail on what it finds. */
const AFTERMATH_MS = 600_000;
const KEEP_REGULAR_MS = 7 * 86_400_000;
const KEEP_OTHERS_MS = 3_600_000;

export interface ClientCheck extends Cluster {
  readonly wallMs: number;
  /** The config has `publish:`. */
  readonly publishes: boolean;
  /** The config has `lock:`. */
  readonly hasLease: boolean;
  /** Left out: the hosts were not asked about their units. */
  readonly survey?: {
    /** By node, for those that have answered. */
    readonly units: Readonly<Record<string, readonly SurveyedUnit[] | undefined>>;
    /** By node: what other hosts resolve its name to. */
    readonly resolved: ClientRecord["addresses"];
  };
}

/** A check, and what has happened to the voters since the one before. */
interface Interval extends ClientCheck {
  readonly voters: readonly VoterAddress[];
  readonly removed: readonly VoterAddress[];
  readonly hadOutage: boolean;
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
  const interval: Interval = {
    ...check,
    voters: current,
    removed: record.voters.filter((voter) => listedAmong(voter, current).length === 0),
    hadOutage,
    isAftermath: needsSurvey || Math.abs(wallMs - (returnedMs ?? Infinity)) < AFTERMATH_MS,
  };
  return {
    clients: nextClients({ ...record, addresses }, interval),
    voters: current,
    addresses,
    returnedMs,
    needsSurvey: needsSurvey && survey === undefined,
  };
}

/** A host that shows no address keeps those that it had, so that it is still known as a peer while it is unreachable. */
function nodeAddresses(
  { addresses }: ClientRecord,
  { target, seen, survey }: ClientCheck,
): ClientRecord["addresses"] {
  return Object.fromEntries(target.nodes.flatMap(({ name }) => {
    const found = remoteHosts([...seen.nodes[name]?.connections?.own ?? [], ...survey?.resolved[name] ?? []]);
    const known = found.length > 0 ? found : addresses[name];
    return known === undefined ? [] : [[name, known]];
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

/** The quorum may then have been lost between two checks, as after a power failure or a recovery. */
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
  const all = new Map(record.clients.map((client) => [client.name, client]));
  for (const sighting of [...connected.values(), ...failedDependents(interval)]) {
    if (!all.has(sighting.name)) all.set(sighting.name, newClient(sighting, interval));
  }
  const peers = interval.voters.flatMap(({ hosts }) => hosts);
  return [...all.values()]
    .map((client) => withConnections(client, connected.get(client.name)?.connectedTo ?? [], interval))
    .map((client) => withList(withUnit(client, interval), interval))
    .filter((client) => isKept(client, interval) && !peers.includes(client.name))
    // The sort is stable, so a crowd of new clients cannot push out the known ones.
    .sort((one, other) => importance(other) - importance(one))
    .slice(0, MOST_CLIENTS);
}

const importance = (client: Client): number =>
  2 * Number(needsAddress(client)) + Number(client.unit !== undefined);

/** A unit may have failed before any check saw it connected. */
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
  { wallMs, voters, isAftermath }: Interval,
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
      hosts: remoteHosts(assumed.flatMap(({ hosts }) => hosts)),
      ...isLocal && { isLocal },
    },
    mostListed: 0,
  };
}

function withConnections(client: Client, connectedTo: readonly string[], interval: Interval): Client {
  const { wallMs, hadOutage, removed, isAftermath, voters } = interval;
  const wasConnected = client.connectedTo.length > 0;
  if (connectedTo.length > 0) {
    const sinceMs = wasConnected ? client.sinceMs : wallMs;
    const isRegular = client.isRegular === true || wallMs - sinceMs >= REGULAR_AFTER_MS;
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

function withUnit(client: Client, interval: Interval): Client {
  if (interval.survey === undefined || client.unit === undefined) return client;
  const unit = unitOf(client, interval);
  if (unit === undefined) return { ...client, isSurveyed: true };
  // If the list cannot be read any more, the last reading is only an assumption.
  const list: StartList = unit.list ?? { ...client.list, origin: "assumed", files: undefined };
  const isEdited = list.hosts.join() !== client.list.hosts.join();
  const hasFailed = unit.state === "failed";
  return {
    ...client,
    ...isEdited && { mostListed: 0, lostDeadMember: false },
    ...hasFailed && !client.hasFailed && interval.isAftermath && { isMissing: true },
    list,
    hasFailed,
    isSurveyed: true,
  };
}

function withList(client: Client, { voters, removed, publishes }: Interval): Client {
  const listed = listedAmong(client.list, voters).length;
  const hasLostDead = listedAmong(client.list, removed.filter(({ isDead }) => isDead)).length > 0;
  return {
    ...client,
    followsPublished: publishes && !client.list.isLocal &&
      (client.list.origin === "assumed" || listed === voters.length),
    mostListed: Math.max(client.mostListed, listed),
    lostDeadMember: listed < 2 && (client.lostDeadMember === true || hasLostDead),
  };
}

function isKept(client: Client, interval: Interval): boolean {
  const { node, connectedTo, isMissing, hasFailed, isRegular, list, sinceMs } = client;
  if (node !== undefined && !interval.target.nodes.some(({ name }) => name === node)) return false;
  if (connectedTo.length > 0 || hasFailed) return true;
  if (unitOf(client, interval)?.state === "retired" && !isMissing) return false;
  return interval.wallMs - sinceMs < (isRegular || list.origin === "read" ? KEEP_REGULAR_MS : KEEP_OTHERS_MS);
}

/** The operator says that all clients have the desired members, and that none is awaited. A list that was read stays as it is. */
export function afterUpdate(record: ClientRecord, { target }: Cluster): ClientRecord {
  const hosts = remoteHosts(target.desired.flatMap((node) => hostsOfNode(node, record.addresses)));
  const clients = record.clients.map((client): Client => {
    const usesOwnMember = client.list.isLocal && target.desired.some(({ name }) => name === client.node);
    const list: StartList = client.list.origin === "read" || usesOwnMember
      ? client.list
      : { origin: "assumed", hosts };
    return {
      ...client,
      list,
      mostListed: listedAmong(list, record.voters).length,
      isMissing: false,
      lostDeadMember: false,
    };
  });
  return { ...record, clients, returnedMs: undefined };
}
