/**
 * Decides which addresses a client's process knows. It keeps the list that it started with, until something shows otherwise. Pure.
 *
 * @module
 */
import {
  type Client,
  listedAmong,
  type ProcessReading,
  type RunningList,
  type StartList,
  type VoterAddress,
} from "../../model/network/clients.ts";
import { remoteHosts } from "../../rules/clients/lists.ts";

/**
 * A connection counts as evidence once it has lasted this long. A unit's health check or backup may connect to any
 * member, but only briefly.
 */
const LASTING_MS = 60_000;

interface Evidence {
  readonly wallMs: number;
  /** The addresses that the main process itself is connected to. */
  readonly ownPeers: readonly string[];
  readonly process: ProcessReading;
  /** The address list in the client's current settings. */
  readonly written: StartList | undefined;
  /** The voters that the client is connected to. */
  readonly connected: readonly VoterAddress[];
  /**
   * The connected voters that will stay members. A client with a new list may keep its connection to a voter that is
   * about to leave.
   */
  readonly staying: readonly VoterAddress[];
}

export const listsAll = (list: Pick<StartList, "hosts">, members: readonly VoterAddress[]): boolean =>
  listedAmong(list, members).length === members.length;

/**
 * The addresses that the client's running process knows. `client` has the lists of the previous survey. Undefined if
 * nothing is known about the process.
 */
export function runningList(client: Client, evidence: Evidence): RunningList | undefined {
  const { written, staying, ownPeers, wallMs } = evidence;
  const known = knownList(client, evidence);
  if (known === undefined || known.origin === "follows" || listsAll(known, staying)) return known;
  if (known.origin === "assumed") {
    return { ...known, hosts: remoteHosts([...known.hosts, ...staying.flatMap(({ hosts }) => hosts)]) };
  }
  const isOwnConnection = staying.some((voter) =>
    !listsAll(known, [voter]) && listsAll({ hosts: ownPeers }, [voter])
  );
  const outsideSinceMs = (client.running?.id === known.id ? client.running.outsideSinceMs : undefined) ??
    wallMs;
  if (!isOwnConnection && wallMs - outsideSinceMs < LASTING_MS) return { ...known, outsideSinceMs };
  // Assume that the process has reloaded its settings if they explain its connections. That covers only the current
  // list, not later edits.
  const mayHaveReloaded = written !== undefined && listsAll(written, staying);
  if (mayHaveReloaded) return { ...known, origin: "updated", hosts: written.hosts };
  return { ...known, origin: "follows" };
}

function knownList(
  { running, list }: Client,
  { process, written, connected }: Evidence,
): RunningList | undefined {
  const { id, hosts } = process;
  const remembered = running?.id === id ? { ...running, outsideSinceMs: undefined } : undefined;
  if (remembered?.origin === "updated" || remembered?.origin === "follows") return remembered;
  // Prefer a new reading of the process, because a name may resolve to another address by now.
  if (hosts !== undefined) return { id, hosts, origin: "read" };
  if (remembered !== undefined) return remembered;
  if (list.origin === "read" && listsAll(list, connected)) {
    return { id, hosts: list.hosts, origin: "assumed" };
  }
  if (written === undefined || connected.length === 0) return undefined;
  return { id, hosts: remoteHosts(connected.flatMap((voter) => voter.hosts)), origin: "assumed" };
}
