/**
 * Checks nodes in parallel, and asks the other members about nodes that answer late. If they report a node's member as
 * dead, the check stops waiting for that node, but still uses its answer if one arrives.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Member, Observation } from "../../model/facts/observation.ts";
import type { Tri } from "../../model/facts/tri.ts";
import { toAskPeers } from "../../observe/observe.ts";
import { isDead } from "../../rules/quorum/s05_health.ts";
import { stillSilent } from "./fact_cache.ts";
import type { ServiceRun } from "../outside.ts";
import type { CurrentObservation } from "./current_observation.ts";

/** The pause before each further check of a member that is behind the leader. */
const LAG_PAUSES_MS: readonly number[] = [0, 1_000];
/**
 * Checking ahead pays only if a check takes at most this long. A slower one brings facts that are about to expire, and adds load
 * to a host that is already busy.
 */
const FAST_CHECK_MS = 500;

interface RefreshOptions {
  readonly maxAgeMs: number;
  /** Whether the peers are also asked about members that are on no node of the config. */
  readonly strangers?: boolean;
  /** Does not wait for a host if all members in the quorum report that its member is dead. */
  readonly skipDeadHosts?: boolean;
  /** Waits for the full timeout, even for a host that did not answer before. */
  readonly fullTimeout?: boolean;
}

/** The members about which one refresh may ask the healthy voters, and the answers so far, by member id. */
interface PeerQuestion {
  readonly concerns: (member: Member) => boolean;
  readonly maxAgeMs: number;
  readonly answers: Map<string, Tri>;
}

/** A check of a node that is in progress. */
interface PendingCheck {
  /** The epoch of the cache in which the check began. */
  readonly epoch: number;
  /** The check's place in the order of the cache, and when it began. */
  readonly order: number;
  readonly at: number;
  readonly fullTimeout: boolean;
  readonly done: Promise<void>;
}

export class Refresher {
  readonly #pending = new Map<string, PendingCheck>();
  /** The checks that are no longer waited for, because the peers report the host's member as dead. */
  readonly #silent = new Map<string, Promise<void>>();
  /** The nodes whose newest check was made ahead of a query. */
  readonly #ahead = new Set<string>();

  constructor(readonly run: ServiceRun, readonly current: CurrentObservation) {}

  /** The nodes of the config that have these names. */
  hosts(names: Iterable<string>): readonly HostNode[] {
    const asked = new Set(names);
    return this.run.target.nodes.filter((node) => asked.has(node.name));
  }

  /** The hosts that are not waited for. `answered` resolves when each has answered or timed out. */
  get skipped(): { readonly names: readonly string[]; readonly answered: Promise<unknown> } {
    return { names: [...this.#silent.keys()], answered: Promise.all(this.#silent.values()) };
  }

  /**
   * Checks these nodes in parallel. If a minority of them is slow, the other members are asked about the slow nodes
   * meanwhile.
   */
  async refresh(
    nodes: readonly HostNode[],
    { maxAgeMs, strangers = true, skipDeadHosts = false, fullTimeout = false }: RefreshOptions,
  ): Promise<void> {
    if (nodes.length === 0) return;
    const question: PeerQuestion = {
      concerns: (member) =>
        member.node === undefined ? strangers : nodes.some((node) => node.name === member.node),
      maxAgeMs,
      answers: new Map(),
    };
    const { clock, checks } = this.run.outside;
    const waiting = new Set(nodes.map((node) => node.name));
    const startedAt = clock.now();
    const majorityAnswered = Promise.withResolvers<void>();
    const allAnswered = Promise.all(nodes.map(async (node) => {
      await (fullTimeout ? this.#startCheck(node, { fullTimeout }) : this.#check(node));
      waiting.delete(node.name);
      if (waiting.size < nodes.length / 2) majorityAnswered.resolve();
    }));
    const timer = new AbortController();
    const late = majorityAnswered.promise.then(() => checks.late(clock.now() - startedAt, timer.signal));
    const isLate = await Promise.race([allAnswered.then(() => false), late.then(() => true)]);
    timer.abort(null);

    if (isLate) {
      const asked = this.#askPeers(question, waiting);
      const provenDead = asked.then(() => this.#areDead(waiting, question));
      if (skipDeadHosts && await Promise.race([allAnswered.then(() => false), provenDead])) {
        this.hosts(waiting).forEach((node) => this.#stopWaitingFor(node));
      } else {
        // Avoid an unhandled rejection. An error of this query is thrown only where its answer is awaited.
        provenDead.catch(() => {});
        await allAnswered;
        // The peers need a full timeout to answer "no", so wait for them only if the late nodes have not shown their
        // members' health.
        if (this.#needsPeers(question)) await asked;
      }
    }
    await this.#recheckLagging();
    await this.#askPeers(question, new Set());
    // The new answers replace all earlier ones about the same members.
    const concerned = this.current.now.members.filter(question.concerns);
    const others = Object.entries(this.current.peers).filter(([id]) =>
      concerned.every((member) => member.id !== id)
    );
    this.current.peers = Object.fromEntries([...others, ...question.answers]);
  }

  /** Begins a check of each fast node that has none in progress, for a later query. It asks no peers, and nobody waits for it. */
  checkAhead(nodes: readonly HostNode[]): void {
    for (const node of nodes) {
      if (this.current.cache.durationMs(node.name) > FAST_CHECK_MS) continue;
      if (this.#usablePending(node.name) !== undefined || this.#isAheadPending(node.name)) continue;
      // If the plugin throws, it will throw again when a query checks the node.
      this.#startCheck(node).catch(() => {});
      this.#ahead.add(node.name);
    }
  }

  /** Whether the newest check of this node was made by `checkAhead`. */
  wasCheckedAhead(node: string): boolean {
    return this.#ahead.has(node);
  }

  /** Whether a check that was made ahead still waits for a slow node. */
  #isAheadPending(node: string): boolean {
    const epoch = this.#pending.get(node)?.epoch ?? -Infinity;
    return this.#ahead.has(node) && epoch >= this.current.cache.healthEpoch(node);
  }

  /** The check in progress, unless it began before a step that affects the node had ended. */
  #usablePending(node: string): PendingCheck | undefined {
    const { cache } = this.current;
    const pending = this.#pending.get(node);
    if (pending === undefined || pending.epoch < cache.healthEpoch(node)) return undefined;
    if (cache.wroteAfter(pending.order, node)) return undefined;
    if (!this.#ahead.has(node)) return pending;
    // Any later epoch may have made its member list stale.
    const isCurrent = pending.epoch === cache.epoch &&
      this.run.outside.clock.now() - pending.at <= FAST_CHECK_MS;
    return isCurrent ? pending : undefined;
  }

  /** Asks the healthy voters about the members that are on no node of the config. */
  async askAboutStrangers(maxAgeMs: number): Promise<void> {
    const question: PeerQuestion = {
      concerns: ({ node }) => node === undefined,
      maxAgeMs,
      answers: new Map(),
    };
    await this.#askPeers(question, new Set());
    this.current.peers = { ...this.current.peers, ...Object.fromEntries(question.answers) };
  }

  #needsPeers({ concerns }: PeerQuestion): boolean {
    const seen = this.current.without(new Set(), {});
    return seen.state !== "held" || toAskPeers(seen).some(concerns);
  }

  /**
   * Checks the members that seem to lag behind the leader again. In a busy cluster the index changes between any two
   * checks, so a member lags only if it does not reach the leader's earlier index.
   */
  async #recheckLagging(): Promise<void> {
    if (!this.current.cache.current.some(({ facts }) => facts.view?.storageProof === "index")) return;
    for (const pauseMs of LAG_PAUSES_MS) {
      const lagging = this.current.now.members.filter(({ unproven }) => unproven?.lacks === "write");
      if (lagging.length === 0) return;
      await this.run.outside.clock.sleep(pauseMs);
      await Promise.all(
        this.hosts(lagging.flatMap(({ node }) => node ?? [])).map((node) => this.#check(node)),
      );
    }
  }

  async #check(node: HostNode): Promise<void> {
    // The node's earlier check is still waiting for an answer.
    if (this.#silent.has(node.name)) return this.current.cache.beginCheck(node.name)(stillSilent(node));
    const givenUp = this.#isGivenUp(node.name);
    const done = this.#startCheck(node);
    // Steps do not wait for a host whose member is reported dead. A verdict about the whole cluster does wait later,
    // because the host may be back.
    if (givenUp) this.#stopWaitingFor(node);
    else await done;
  }

  /** Starts a check, or joins one in progress that is new enough. `reads`: this node must read the member list. */
  #startCheck(node: HostNode, { reads = false, fullTimeout = false } = {}): Promise<void> {
    const { cache } = this.current;
    const pending = this.#usablePending(node.name);
    this.#ahead.delete(node.name);
    if (pending !== undefined && (pending.fullTimeout || !fullTimeout)) return pending.done;
    const { service, outside } = this.run;
    const answered = cache.beginCheck(node.name);
    const { epoch, order } = cache;
    const asking = reads ? { ...service, check: (node: HostNode) => service.check(node, true) } : service;
    const done = outside.checks.check(asking, node, fullTimeout).then((facts) => {
      const isNewest = this.#pending.get(node.name)?.done === done;
      answered(facts, !isNewest);
      if (isNewest) this.#pending.delete(node.name);
    });
    this.#pending.set(node.name, { epoch, order, at: outside.clock.now(), fullTimeout, done });
    return done;
  }

  /**
   * Whether to stop waiting for this host: it was unreachable before, and the peers report its member as dead (S4).
   * Each refresh asks the peers again.
   */
  #isGivenUp(name: string): boolean {
    const { cache } = this.current;
    if (cache.reached(name) !== false || !cache.knowsHost(name, Infinity)) return false;
    const { state, members } = this.current.now;
    const member = members.find((member) => member.node === name);
    return state === "held" && member !== undefined && isDead(member) &&
      this.current.peers[member.id] === "no";
  }

  /** Whether each of these nodes has a member that no member in the quorum gets an answer from (S4, S5). */
  #areDead(nodes: ReadonlySet<string>, question: PeerQuestion): boolean {
    const seen = this.current.without(nodes, Object.fromEntries(question.answers));
    return seen.state === "held" &&
      [...nodes].every((name) => seen.members.some((member) => member.node === name && isDead(member)));
  }

  /** Counts a node as unreachable for now. If its answer arrives, the next observation uses it. */
  #stopWaitingFor(node: HostNode): void {
    const { name } = node;
    const done = this.#pending.get(name)?.done;
    if (done === undefined) return;
    this.#silent.set(name, done.then(() => void this.#silent.delete(name)));
    this.current.cache.beginCheck(name)(stillSilent(node));
  }

  /**
   * Builds an observation without the `silent` nodes. For some services one node reads the member list for its whole
   * quorum. Another node reads the list if no such read counts, or if that node is in a quorum that has not read.
   */
  async #observeWithout(silent: ReadonlySet<string>): Promise<Observation> {
    const seen = this.current.without(silent, {});
    const [node] = this.hosts(furtherReaders(seen));
    if (node === undefined) return seen;
    await this.#startCheck(node, { reads: true });
    return this.current.without(silent, {});
  }

  /** S4: asks the healthy voters about each member whose own node does not show its health, once per refresh. */
  async #askPeers({ concerns, maxAgeMs, answers }: PeerQuestion, silent: ReadonlySet<string>): Promise<void> {
    const { service, target, outside } = this.run;
    const seen = await this.#observeWithout(silent);
    const slow = this.hosts(silent).map(({ name }) => name);
    if (slow.length > 0) outside.onSlowHosts?.(seen, slow);
    const doubtful = toAskPeers(seen).filter((member) => !answers.has(member.id) && concerns(member));
    if (doubtful.length === 0) return;
    const from = target.nodes.filter((node) =>
      seen.members.some((member) =>
        member.node === node.name && member.role === "voter" && member.health === "healthy"
      )
    );
    const replies = await outside.checks.peers(service, doubtful, from, maxAgeMs);
    doubtful.forEach((member) => answers.set(member.id, replies[member.id] ?? "unknown"));
  }
}

/** The nodes whose read could show a quorum that no other read has shown. A joiner's read would not count (S3). */
function furtherReaders({ state, nodes }: Observation): readonly string[] {
  const all = Object.values(nodes);
  const covered = state === "held" ? all.flatMap(({ view }) => view?.inQuorum ?? []) : [];
  return all.filter(({ view, join }) => {
    const isCovered = covered.includes(view?.identity?.memberId ?? "");
    return view?.couldRead === true && !isCovered && join === undefined;
  }).map(({ node }) => node);
}
