/**
 * Runs node checks. Services check the same nodes at the same time, so all checks of a node in one turn of the event loop
 * are sent as one script. An observation then costs one round trip per node.
 *
 * @module
 */
import type { Fleet, Reply } from "../../model/fleet.ts";
import type { Fingerprint, HostNode, NodeFacts, RecordedMember } from "../../model/node.ts";
import type { Observation } from "../../model/observation.ts";
import { anyTri, type Tri } from "../../model/tri.ts";
import { askScript, checkScript, checkTimeoutMs } from "../../node/check.ts";
import { readAsks, readCheck, unreached } from "../../node/parse.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { Service, Surveyed } from "../../playbook/contract/plugin.ts";
import type { Clock } from "../outside.ts";
import { type PathQuery, type PathResult, testPaths } from "./port_probe.ts";
import { testWritePaths, type WritePathQuery, type WritePaths } from "./write_paths.ts";
import { type Reading, StableReadings } from "./stable_reading.ts";

const PEERS_TIMEOUT_MS = 12_000;
/** The end of a log is found by reading the whole of its last file, which may be gigabytes. */
const SURVEY_TIMEOUT_MS = 300_000;
/** A node that did not answer once is not waited for longer than this again: it counts as not seen (S24). */
const GRACE_MS = 500;
/** An attempt that failed so shortly ago would fail again. */
const JUST_NOW_MS = 1_000;
/** Who takes half as long again as most did is asked about; a busy fleet is no reason to make it busier. */
const LATE_MS = 200;

export interface Checks {
  /** `toTheEnd`: a node that did not answer last time is waited for as long as any other one. */
  check(service: Service, node: HostNode, toTheEnd?: boolean): Promise<NodeFacts>;
  /**
   * Most nodes of a look have answered within `tookMs`: resolves when it is time to ask others about the rest, or when
   * `enough` aborts.
   */
  late(tookMs: number, enough: AbortSignal): Promise<void>;
  /**
   * Asks healthy members' nodes about members whose own nodes could not be asked (S4). Who does not answer takes
   * seconds to be asked, so a "no" is taken again; but a member may be removed for it (S5), so it is at most as old as
   * what it is judged with may be.
   */
  peers(
    service: Service,
    members: readonly RecordedMember[],
    from: readonly HostNode[],
    maxAgeMs: number,
  ): Promise<Readonly<Record<string, Tri>>>;
  /** What a node's disk holds, and whether these silent hosts answer it (S19); nothing where that cannot be asked. */
  survey(
    service: Service,
    node: HostNode,
    silent: readonly HostNode[],
    isConfirmed?: boolean,
  ): Promise<Surveyed | undefined>;
  /** The fingerprints of the plugin's thorough comparison on one voter's node (S27); none if it gives no answer. */
  fingerprints(service: Service, node: HostNode, seen: Observation): Promise<readonly Fingerprint[]>;
  /** Tests TCP connections between nodes (S28). */
  paths(service: Service, query: PathQuery): Promise<PathResult>;
  /** Tests whether paths carry large writes (S28). Left out: the network is simulated, and its packets have no size. */
  writePaths?(service: Service, query: WritePathQuery): Promise<WritePaths>;
}

interface Answer {
  readonly reply: Reply;
  readonly sentMs: number;
  readonly receivedMs: number;
}

/** A node whose last check failed, when that was, and the attempt at it that is still under way. */
interface Silent {
  readonly last: Answer;
  readonly at: number;
  attempt: Promise<Answer> | undefined;
}

/** Checks over a fleet. */
export function nodeChecks(fleet: Fleet, clock: Clock): Checks {
  const turns = new Map<string, { readonly services: Service[]; readonly answer: Promise<Answer> }>();
  const silent = new Map<string, Silent>();

  const send = async (node: HostNode, services: readonly Service[]): Promise<Answer> => {
    const sentMs = clock.wall();
    const reply = await fleet.run(node.name, checkScript(services, node), {
      timeoutMs: checkTimeoutMs,
      isRepeatable: true,
    });
    const answer = { reply, sentMs, receivedMs: clock.wall() };
    if (reply.kind === "exited") silent.delete(node.name);
    else silent.set(node.name, { last: answer, at: clock.now(), attempt: undefined });
    return answer;
  };
  const refusedAt = new Map<string, number>();
  /** What an earlier attempt has read is old when it comes; that it ended without an answer is as new as can be. */
  const hear = async (node: HostNode, services: readonly Service[], known: Silent): Promise<Answer> => {
    const justNow = clock.now() - known.at <= JUST_NOW_MS ? known.last : undefined;
    const end = known.attempt === undefined ? justNow : await known.attempt;
    return end === undefined || end.reply.kind === "exited" ? await send(node, services) : end;
  };
  const ask = async (
    node: HostNode,
    services: readonly Service[],
    turn: string,
    toTheEnd: boolean,
  ): Promise<Answer> => {
    await clock.sleep(0); // the turn ends: all that was asked in it is known
    turns.delete(turn);
    const known = silent.get(node.name);
    if (known === undefined) return await send(node, services);
    if (toTheEnd) return await hear(node, services, known);
    // What an earlier look has sent may still be waiting for the node: its answer would be old, so only the next one, over
    // the connection that it opens, counts.
    if (known.attempt !== undefined) return known.last;
    known.attempt = send(node, services);
    const enough = new AbortController();
    const answer = await Promise.race([known.attempt, clock.sleep(GRACE_MS, enough.signal)]);
    enough.abort(null);
    return answer ?? known.last;
  };
  const checkOnce = async (service: Service, node: HostNode, toTheEnd: boolean): Promise<Reading> => {
    const key = `${node.name} ${toTheEnd}`;
    let turn = turns.get(key);
    if (turn === undefined) {
      const services: Service[] = [];
      turn = { services, answer: ask(node, services, key, toTheEnd) };
      turns.set(key, turn);
    }
    turn.services.push(service);
    const { reply, sentMs, receivedMs } = await turn.answer;
    if (reply.kind !== "exited" || reply.code !== 0) {
      return {
        facts: unreached(node, reply),
        asks: () => undefined,
      };
    }
    return {
      facts: readCheck(reply.stdout, service, node, { sentMs, receivedMs }),
      asks: () => readAsks(reply.stdout, service),
    };
  };
  const readings = new StableReadings(clock);
  return {
    check: (service, node, toTheEnd = false) =>
      readings.read(`${service.name} ${node.name}`, () => checkOnce(service, node, toTheEnd)),
    late: (tookMs, enough) => clock.sleep(Math.max(LATE_MS, tookMs / 2), enough),
    async peers(service, members, from, maxAgeMs) {
      const key = (m: RecordedMember) => `${service.name} ${m.id}`;
      const silent = (m: RecordedMember) => clock.now() - (refusedAt.get(key(m)) ?? -Infinity) < maxAgeMs;
      const open = members.filter((m) => !silent(m));
      const said = open.length === 0 ? [] : await Promise.all(from.map(async (n) => {
        const asks = await askOn(fleet, service, n, service.askPeers(open, n), PEERS_TIMEOUT_MS);
        return asks === undefined ? {} : service.readPeers(asks, open);
      }));
      return Object.fromEntries(members.map((m) => {
        const answer = open.includes(m) ? together(said.map((s) => s[m.id] ?? "unknown")) : "no";
        if (answer !== "no") refusedAt.delete(key(m));
        else if (open.includes(m)) refusedAt.set(key(m), clock.now());
        return [m.id, answer];
      }));
    },
    async survey(service, node, silent, isConfirmed) {
      const { survey } = service;
      const asks = survey &&
        await askOn(fleet, service, node, survey.ask(node, silent, isConfirmed), SURVEY_TIMEOUT_MS);
      return asks && survey?.read(asks, silent);
    },
    async fingerprints(service, node, seen) {
      const { comparison } = service;
      if (comparison === undefined) return [];
      const asks = await askOn(fleet, service, node, comparison.ask(node, seen), SURVEY_TIMEOUT_MS);
      return asks === undefined ? [] : comparison.read(asks, node);
    },
    paths: (service, query) => testPaths(fleet, service, query),
    writePaths: (service, query) => testWritePaths(fleet, service, query),
  };
}

/** Runs lines of `ask` on a node. Undefined if it gives no answer. */
export async function askOn(fleet: Fleet, service: Service, node: HostNode, text: string, timeoutMs: number) {
  const reply = await fleet.run(node.name, askScript(placedOn(service, node), text), {
    timeoutMs,
    isRepeatable: true,
  });
  return reply.kind === "exited" ? readAsks(reply.stdout, service) : undefined;
}

/** What one healthy member says is enough for "it answers"; that it does not, all of them have to say. */
const together = (words: readonly Tri[]): Tri => words.length === 0 ? "unknown" : anyTri(words);
