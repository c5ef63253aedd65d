/**
 * Runs node checks. Services check the same nodes at the same time, so all checks of a node in one turn of the event loop
 * are sent as one script. An observation then costs one round trip per node.
 *
 * @module
 */
import { messageOf } from "../../state/state_error.ts";
import type { Fleet, Reply } from "../../model/io/fleet.ts";
import type { Fingerprint, HostNode, NodeFacts, RecordedMember } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Tri } from "../../model/facts/tri.ts";
import {
  askScript,
  checkScript,
  checkTimeoutMs,
  laterCheckScript,
  shortCheckScript,
} from "../../node/check.ts";
import { readAsks, readCheck, unreached } from "../../node/parse.ts";
import { NEEDS_FULL_CHECK } from "../../node/short_check.ts";
import type { NodeReader } from "../../playbook/contract/node_reader.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { Asks, Service, Surveyed } from "../../playbook/contract/plugin.ts";
import type { Clock } from "../clock.ts";
import { type PathQuery, type PathResult, testPaths } from "../probes/port_probe.ts";
import { testWritePaths, type WritePathQuery, type WritePaths } from "../probes/write_paths.ts";
import { nodeReader } from "./node_reader.ts";
import { type AskPeer, PeerReports } from "./peer_reports.ts";
import { type Reading, StableReadings } from "./stable_reading.ts";

/** Reading logs has a short timeout, because a repair may be waiting. */
const LOGS_TIMEOUT_MS = 4_000;
const PEERS_TIMEOUT_MS = 12_000;
/** Surveying a disk has a long timeout, because it reads the whole last log file, which may be gigabytes. */
const SURVEY_TIMEOUT_MS = 300_000;
/** How long a check waits for a node that did not answer the previous check. After that, its facts are unknown (S24). */
const GRACE_MS = 500;
/** A check that failed this recently is not repeated. */
const JUST_NOW_MS = 1_000;
/**
 * A node is late if it takes 50 % longer than the majority, and at least this much. The limit is relative, so a busy
 * fleet gets no extra load.
 */
const LATE_MS = 200;
/**
 * How often a check is repeated to find a member's name. One check finds the name and the next reads the member, and
 * another run may rename it in between.
 */
const NAME_TRIES = 3;

export interface Checks {
  /** Checks one node. `fullTimeout`: wait for the full timeout, even if the node did not answer the previous check. */
  check(service: Service, node: HostNode, fullTimeout?: boolean): Promise<NodeFacts>;
  /**
   * Resolves when the remaining nodes count as late, given that most nodes answered within `tookMs`. It also resolves
   * when `cancel` aborts.
   */
  late(tookMs: number, cancel: AbortSignal): Promise<void>;
  /**
   * S4: asks healthy members whether they get an answer from members whose own nodes could not be checked. The answer
   * "no" takes seconds, so it is cached. It can lead to the removal of a member (S5), so it is reused for at most
   * `maxAgeMs`.
   */
  peers(
    service: Service,
    members: readonly RecordedMember[],
    from: readonly HostNode[],
    maxAgeMs: number,
  ): Promise<Readonly<Record<string, Tri>>>;
  /**
   * Reads what a node's disk holds, and whether the node reaches the `silent` hosts (S19). Undefined if the node gives
   * no answer.
   */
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
  /** Tests whether paths carry large writes (S28). The simulator omits it, because its packets have no size. */
  writePaths?(service: Service, query: WritePathQuery): Promise<WritePaths>;
  /**
   * Runs `ask` lines (shell queries, as in the node check) that read logs. The simulator omits it, because its hosts
   * have no logs.
   */
  logs?(service: Service, node: HostNode, question: string, timeoutMs?: number): Promise<Asks | undefined>;
  /** Reads large files for the plugin, with `timeoutMs` for each command. The simulator omits it, because its disks have no bytes. */
  reader?(service: Service, node: HostNode, timeoutMs: number): NodeReader;
}

interface Answer {
  readonly reply: Reply;
  readonly sentMs: number;
  readonly receivedMs: number;
  readonly timeoutMs: number;
}

/** A node whose last check failed, the time of that failure, and the next attempt if one is in progress. */
interface Silent {
  readonly last: Answer;
  readonly at: number;
  attempt: Promise<Answer> | undefined;
}

/** The nodes that this process has checked, by fleet. `watch` keeps the same fleet across its passes. */
const checkedNodes = new WeakMap<Fleet, Set<string>>();
/** The nodes that need the full check script, because `laterCheckScript` was not enough for them. */
const fullyCheckedNodes = new WeakMap<Fleet, Set<string>>();

/** The checks of real hosts. The simulator has its own implementation. */
export function nodeChecks(
  fleet: Fleet,
  clock: Clock,
  peerReports: PeerReports = new PeerReports(peerAsker(fleet), clock),
): Checks {
  const batches = new Map<string, { readonly services: Service[]; readonly answer: Promise<Answer> }>();
  const silent = new Map<string, Silent>();

  const checked = checkedNodes.getOrInsertComputed(fleet, () => new Set());

  const run = async (node: HostNode, script: string, timeoutMs: number): Promise<Answer> => {
    const sentMs = clock.wall();
    const reply = await fleet.run(node.name, script, { timeoutMs, isRepeatable: true });
    return { reply, sentMs, receivedMs: clock.wall(), timeoutMs };
  };

  /**
   * Sends one check script. Only a node's first check uses the short script, because a steady run needs no second
   * check. A later check may be the first to see a fault, and repeating it with the full script would delay the repair.
   */
  const send = async (node: HostNode, services: readonly Service[]): Promise<Answer> => {
    const short = checked.has(node.name) ? undefined : shortCheckScript(services, node);
    checked.add(node.name);
    const timeoutMs = checkTimeoutMs + Math.max(0, ...services.map(({ extraCheckMs = 0 }) => extraCheckMs));
    const fullyChecked = fullyCheckedNodes.getOrInsertComputed(fleet, () => new Set());
    const longerScript = fullyChecked.has(node.name) ? checkScript : laterCheckScript;
    let answer = await run(node, short ?? longerScript(services, node), timeoutMs);
    if (needsFullCheck(answer.reply)) {
      if (short === undefined) fullyChecked.add(node.name);
      answer = await run(node, checkScript(services, node), timeoutMs);
    }
    if (answer.reply.kind === "exited") silent.delete(node.name);
    else silent.set(node.name, { last: answer, at: clock.now(), attempt: undefined });
    return answer;
  };

  /**
   * Waits for a definite result from a node that failed its last check. If an earlier attempt fails, that failure is
   * the result. If it succeeds, the check is repeated, because the attempt's facts would be old.
   */
  const awaitSilentNode = async (
    node: HostNode,
    services: readonly Service[],
    known: Silent,
  ): Promise<Answer> => {
    const recentFailure = clock.now() - known.at <= JUST_NOW_MS ? known.last : undefined;
    const end = known.attempt === undefined ? recentFailure : await known.attempt;
    return end === undefined || end.reply.kind === "exited" ? await send(node, services) : end;
  };

  const sendBatch = async (
    node: HostNode,
    services: readonly Service[],
    key: string,
    fullTimeout: boolean,
  ): Promise<Answer> => {
    // Lets the other services add their checks to this batch.
    await clock.sleep(0);
    batches.delete(key);
    const known = silent.get(node.name);
    if (known === undefined) return await send(node, services);
    if (fullTimeout) return await awaitSilentNode(node, services, known);
    // An earlier attempt is still pending, so report the last failure. That attempt's facts will be too old to use, but
    // the next check can use its connection.
    if (known.attempt !== undefined) return known.last;
    known.attempt = send(node, services);
    const cancel = new AbortController();
    const answer = await Promise.race([known.attempt, clock.sleep(GRACE_MS, cancel.signal)]);
    cancel.abort(null);
    return answer ?? known.last;
  };

  const checkOnce = async (service: Service, node: HostNode, fullTimeout: boolean): Promise<Reading> => {
    const key = `${node.name} ${fullTimeout}`;
    let batch = batches.get(key);
    if (batch === undefined) {
      const services: Service[] = [];
      batch = { services, answer: sendBatch(node, services, key, fullTimeout) };
      batches.set(key, batch);
    }
    batch.services.push(service);
    const { reply, sentMs, receivedMs, timeoutMs } = await batch.answer;
    if (reply.kind !== "exited" || reply.code !== 0) {
      return {
        facts: unreached(node, reply, timeoutMs),
        asks: () => undefined,
      };
    }
    return {
      facts: readCheck(reply.stdout, service, node, { sentMs, receivedMs }),
      asks: () => readAsks(reply.stdout, service),
    };
  };
  /**
   * Checks a member that may have been renamed. It then has another unit and directory, so the check that discovers the
   * new name has read the wrong ones, and is repeated.
   */
  const checkByName = async (service: Service, node: HostNode, fullTimeout: boolean): Promise<Reading> => {
    if (service.renaming === undefined) return await checkOnce(service, node, fullTimeout);
    for (let tries = 0; tries < NAME_TRIES; tries++) {
      const checkedUnit = placedOn(service, node).unit;
      const reading = await checkOnce(service, node, fullTimeout);
      if (!reading.facts.reached) return reading;
      service.renaming.follow(node, reading.facts.newName);
      if (placedOn(service, node).unit === checkedUnit) return reading;
    }
    const trouble = {
      code: "unreachable",
      detail: "the name of its member keeps changing",
      unblock: "try again",
    } as const;
    return {
      facts: { ...unreached(node, { kind: "unreachable", trouble }), heard: true },
      asks: () => undefined,
    };
  };
  const readings = new StableReadings(clock);
  return {
    async check(service, node, fullTimeout = false) {
      const facts = await readings.read(
        `${service.name} ${node.name}`,
        () => checkByName(service, node, fullTimeout),
      );
      if (facts.view?.linearizable === "yes") peerReports.noteServing(service, facts.view);
      return facts;
    },
    late: (tookMs, cancel) => clock.sleep(Math.max(LATE_MS, tookMs / 2), cancel),
    peers: (service, members, from, maxAgeMs) => peerReports.answers({ service, members, from }, maxAgeMs),
    async survey(service, node, silent, isConfirmed) {
      const { survey } = service;
      if (survey === undefined) return undefined;
      const timeoutMs = survey.timeoutMs ?? SURVEY_TIMEOUT_MS;
      const [asks, disk] = await Promise.all([
        askOn(fleet, service, node, survey.ask(node, silent, isConfirmed), timeoutMs),
        survey.readDisk?.(nodeReader(fleet, service, node, timeoutMs))
          .catch((error) => ({ log: "unknown", why: messageOf(error) } as const)),
      ]);
      return asks && { ...survey.read(asks, silent), ...disk };
    },
    async fingerprints(service, node, seen) {
      const { comparison } = service;
      if (comparison === undefined) return [];
      const asks = await askOn(fleet, service, node, comparison.ask(node, seen), SURVEY_TIMEOUT_MS);
      return asks === undefined ? [] : comparison.read(asks, node);
    },
    paths: (service, query) => testPaths(fleet, service, query),
    logs: (service, node, question, timeoutMs = LOGS_TIMEOUT_MS) =>
      askOn(fleet, service, node, question, timeoutMs),
    reader: (service, node, timeoutMs) => nodeReader(fleet, service, node, timeoutMs),
    writePaths: (service, query) => testWritePaths(fleet, service, query),
  };
}

/** Sends the plugin's questions about other members to a node. */
export const peerAsker = (fleet: Fleet): AskPeer => async (service, members, node) => {
  const timeoutMs = PEERS_TIMEOUT_MS + (service.extraCheckMs ?? 0);
  const asks = await askOn(fleet, service, node, service.askPeers(members, node), timeoutMs);
  return asks === undefined ? {} : service.readPeers(asks, members);
};

const needsFullCheck = (reply: Reply): boolean => reply.kind === "exited" && reply.code === NEEDS_FULL_CHECK;

/** Runs `ask` lines (shell queries, as in the node check) on a node. Undefined if the node gives no answer. */
export async function askOn(fleet: Fleet, service: Service, node: HostNode, text: string, timeoutMs: number) {
  const reply = await fleet.run(node.name, askScript(placedOn(service, node), text), {
    timeoutMs,
    isRepeatable: true,
  });
  return reply.kind === "exited" ? readAsks(reply.stdout, service) : undefined;
}
