/**
 * A run's cached view of one service. A query checks only the nodes that it depends on (`refresh_scope.ts`); counting
 * votes depends on every node.
 *
 * A node that was last checked before a membership change keeps its facts, except for its member list. That list must
 * come from a node that was checked after the change (S2).
 *
 * @module
 */
import type { NodeFacts } from "../../model/facts/node.ts";
import { memberById, memberOn, type Observation, type SettingsState } from "../../model/facts/observation.ts";
import type { Stability } from "../../model/facts/stability.ts";
import type { Tri } from "../../model/facts/tri.ts";
import { GUARD_ELECTION_MS } from "../../observe/election_limits.ts";
import { rivalLeaders } from "../../observe/observe.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { type CommandProbe, commandsOf, evaluate } from "../../playbook/dsl/evaluate.ts";
import type { Probe } from "../../playbook/dsl/probe.ts";
import { resolveWhere } from "../../playbook/dsl/late_values.ts";
import { hasTrustedList } from "../../model/quorum/member_lists.ts";
import { LEADER_CHECKS } from "../../rules/identity/s03_leaders.ts";
import type { AppliedEffect, FactCache } from "./fact_cache.ts";
import { KeptFresh } from "./kept_fresh.ts";
import { chooseReader } from "./list_reader.ts";
import { pollPause } from "./poll_pause.ts";
import { Refresher } from "./refresh.ts";
import type { ServiceRun } from "../outside.ts";
import { filledIn, script } from "../steps/command_text.ts";
import { CurrentObservation, type HistoryFindings, type Included } from "./current_observation.ts";
import { type RefreshScope, scopeOfProbe, unsettledNodes } from "./refresh_scope.ts";
import { CopyFinder } from "../probes/possible_copies.ts";

/** Facts that are older than this are read again before a decision. */
const FRESH_MS = 5_000;
/** The maximum age of facts before a step that cannot be undone. */
export const JUST_NOW_MS = 2_000;
/** A check that ended this recently is not repeated. */
const AT_ONCE_MS = 100;
/** S24: the minimum number of checks of an unknown answer. On a busy fleet, one check can take `GUARD_ELECTION_MS`. */
const UNKNOWN_CHECKS = 3;
const ANSWER_TIMEOUT_MS = 15_000;
const POLL_MS = 100;
const POLL_GROWTH = 1.3;
const LONGEST_POLL_MS = 1_000;
/** A long wait pauses for this fraction of the time waited so far, but only until the next check of all nodes is due. */
const LONG_WAIT_SHARE = 0.1;
/** Whatever a run waits for, it checks the whole service at this interval. */
export const WHOLE_CHECK_MS = 3_000;
/** While the quorum is held, the facts of a host that is not involved in the service may be this old. */
const BYSTANDER_MS = 60_000;

export const viewOf = (run: ServiceRun): View => new View(run);

export class View {
  readonly #current: CurrentObservation;
  readonly #cache: FactCache;
  readonly #refresher: Refresher;
  readonly #copyFinder: CopyFinder;
  readonly #keptFresh: KeptFresh;
  #concerned: readonly string[] = [];
  #hasChecked = false;
  readonly #listeners = new Set<(seen: Observation, ms: number) => void>();

  constructor(readonly run: ServiceRun) {
    this.#current = new CurrentObservation(run);
    this.#cache = this.#current.cache;
    this.#refresher = new Refresher(run, this.#current);
    this.#copyFinder = new CopyFinder(run);
    this.#keptFresh = new KeptFresh(this.#refresher);
  }

  /**
   * Checks every host of the config whose facts are stale. If members name different leaders, it checks again, because
   * that is temporary in an election, but permanent with two clusters. `skipDeadHosts`: a silent host counts as
   * unreachable as soon as all members in the quorum report its member as dead.
   */
  async observe(skipDeadHosts = false): Promise<Observation> {
    let seen = await this.#observeOnce(skipDeadHosts);
    let leaders = rivalLeaders(seen);
    for (let checks = 1; leaders.length > 1; checks++) {
      if (checks === LEADER_CHECKS) {
        this.#current.lastingLeaders = leaders;
        return this.#current.now;
      }
      this.invalidate();
      seen = await this.#observeOnce(skipDeadHosts);
      leaders = rivalLeaders(seen).filter((key) => leaders.includes(key));
    }
    return seen;
  }

  async #observeOnce(skipDeadHosts: boolean): Promise<Observation> {
    const { nodes } = this.run.target;
    const first = !this.#hasChecked;
    this.#hasChecked = true;
    // Uninvolved hosts were empty when the run began, and no step concerns them, so their facts expire only with time.
    // Without a quorum, every host is part of the proof that no cluster exists (S1).
    const bystanderAgeMs = this.newest.state === "held" ? BYSTANDER_MS : FRESH_MS;
    const asked = new Set<string>();
    // The member list of the first round may name further nodes, which the second round checks.
    for (let round = 0; round < 2; round++) {
      const involved = new Set(first ? nodes.map((node) => node.name) : this.#involvedNodes());
      const isStale = (name: string): boolean => {
        if (!involved.has(name)) return this.#cache.age(name) > bystanderAgeMs;
        if (this.#cache.wrote(name)) return true;
        return !this.#knowsService(name, JUST_NOW_MS) && !this.#cache.knowsEmpty(name, JUST_NOW_MS);
      };
      const stale = nodes.filter(({ name }) => !asked.has(name) && isStale(name));
      await this.#refresher.refresh(stale, { maxAgeMs: JUST_NOW_MS, skipDeadHosts });
      stale.forEach(({ name }) => asked.add(name));
    }
    return (skipDeadHosts ? undefined : await this.awaited()) ?? await this.#withCopies();
  }

  /** Tests the data that is not at its member's recorded address (S3). Returns the observation with the results. */
  async #withCopies(): Promise<Observation> {
    const before = this.#current.now;
    if (!this.#copyFinder.hasWork(before)) return before;
    this.#current.copies = await this.#copyFinder.find(before);
    // The test may have shown that a member is on none of the nodes. Only its peers can then report its health.
    await this.#refresher.askAboutStrangers(JUST_NOW_MS);
    return this.#current.now;
  }

  /** Resolves when each host that was not waited for has answered or timed out. Undefined if there is none. */
  get slowHosts(): Promise<unknown> | undefined {
    const { names, answered } = this.#refresher.skipped;
    return names.length === 0 ? undefined : answered;
  }

  /**
   * Waits for the hosts that an earlier check has skipped, and returns the full observation. Undefined if none was
   * skipped. `fullTimeout`: the run will end with this result, so unreachable hosts are tried once more.
   */
  awaited(fullTimeout = false): Promise<Observation> | undefined {
    const { names, answered } = this.#refresher.skipped;
    // A host that answered too late is no longer waited for, but its facts are still missing.
    const late = this.run.target.nodes.map((node) => node.name).filter((node) =>
      this.#cache.reached(node) === undefined || (fullTimeout && this.#cache.reached(node) === false)
    );
    if (names.length + late.length === 0) return undefined;
    return answered.then(async () => {
      // A late answer may predate the last step, and the other nodes' facts may have expired meanwhile.
      const stale = [...names, ...late, ...this.#involvedNodes()].filter((node) =>
        this.#cache.reached(node) === false ? fullTimeout : !this.#knowsService(node, JUST_NOW_MS)
      );
      await this.#refresher.refresh(this.#refresher.hosts(stale), { maxAgeMs: JUST_NOW_MS, fullTimeout });
      return await this.#withCopies();
    });
  }

  /**
   * Returns an observation in which the facts of `scope` are valid, and at most `maxAgeMs` old. `alsoWritten`: they
   * are also newer than the last file that Quorate wrote there.
   */
  async see(scope: RefreshScope, maxAgeMs = FRESH_MS, alsoWritten = false): Promise<Observation> {
    if (scope === "all") return await this.#seeAll([], maxAgeMs, alsoWritten);
    const named = [...scope.service, ...scope.host, ...scope.files.map(({ node }) => node)];
    const reader = chooseReader(
      this.newest,
      scope.service,
      (node) => this.#cache.knowsRecord(node, FRESH_MS),
    );
    // Before this run has seen a quorum, there is no member list to read, and a host's processes and data need only
    // that host. So a node can be started without checking the other nodes. If a quorum was seen and is now gone, all
    // nodes are checked.
    const needsNoList = this.#current.lastMembers === undefined && scope.service.length === 0 &&
      named.length > 0;
    if (reader === undefined && !needsNoList) return await this.#seeAll(named, maxAgeMs, alsoWritten);

    const stale = [
      ...scope.service.filter((node) => !this.#knowsService(node, maxAgeMs)),
      ...scope.host.filter((node) => !this.#cache.knowsHost(node, maxAgeMs)),
      ...scope.files.filter(({ node, fact }) => this.#cache.wrote(node, fact)).map(({ node }) => node),
    ];
    if (reader !== undefined && !this.#cache.knowsRecord(reader, maxAgeMs)) stale.push(reader);
    await this.#refresher.refresh(this.#refresher.hosts(stale), { maxAgeMs, strangers: false });
    const seen = this.#current.now;
    if (reader === undefined) return seen;
    // S2: the member that read the list may have lost the quorum, or may have been removed. Its list then proves
    // nothing.
    const view = seen.nodes[reader]?.view;
    const isTrusted = view !== undefined && hasTrustedList(view) && seen.state === "held" &&
      seen.conflicts.length === 0;
    return isTrusted ? seen : await this.#seeAll(named, maxAgeMs, alsoWritten);
  }

  /**
   * Checks all nodes that may vote, and the `named` ones. A second round covers the facts that expired while the first waited for
   * a slow node, and the further nodes that matter if the quorum is gone.
   */
  async #seeAll(named: readonly string[], maxAgeMs: number, alsoWritten: boolean): Promise<Observation> {
    const { clock } = this.run.outside;
    const startedAt = clock.now();
    let isNew = false;
    for (let round = 0; round < 2; round++) {
      const hosts = this.#refresher.hosts([...this.#votingNodes(), ...named]);
      const stale = hosts.filter(({ name }) =>
        (alsoWritten && this.#cache.wrote(name)) || !this.#knowsService(name, maxAgeMs)
      );
      isNew ||= stale.length > 0;
      // Facts that were read ahead must outlast this round, or they would cause a second one.
      const roundMs = Math.max(0, ...stale.map(({ name }) => this.#cache.durationMs(name)));
      const expiring = hosts.filter(({ name }) =>
        this.#refresher.wasCheckedAhead(name) && this.#cache.age(name) + roundMs > maxAgeMs
      );
      await this.#refresher.refresh([...new Set([...stale, ...expiring])], { maxAgeMs });
    }
    const seen = this.#current.now;
    // A step that runs in parallel may have made some of the facts stale meanwhile.
    if (isNew && this.#votingNodes().every((node) => node in seen.nodes)) {
      for (const listener of this.#listeners) listener(seen, clock.now() - startedAt);
    }
    return seen;
  }

  /**
   * Whether the cached facts show the health of this node's member. A check that was made ahead counts only if it shows
   * a healthy member, because it has neither asked the peers nor let a lagging member catch up.
   */
  #knowsService(node: string, maxAgeMs: number): boolean {
    if (!this.#cache.knowsService(node, maxAgeMs)) return false;
    return !this.#refresher.wasCheckedAhead(node) || memberOn(this.newest, node)?.health === "healthy";
  }

  /** Keeps the facts of these nodes younger than `JUST_NOW_MS` for at most `forMs`, or until the returned value is disposed. */
  keepFresh(nodes: readonly string[], forMs: number): Disposable {
    return this.#keptFresh.keep(nodes, forMs);
  }

  /** The nodes whose members may notice this effect, besides the host on which it happens. */
  othersAffectedBy(effect: Effect): "all" | readonly string[] {
    return this.#cache.othersAffectedBy(effect, this.newest);
  }

  /**
   * Calls `listener` with each check of all members that `see` makes, and with its duration, until the returned value
   * is disposed.
   */
  onWholeCheck(listener: (seen: Observation, ms: number) => void): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  /** The cached observation, however old it is. */
  get newest(): Observation {
    return this.#current.newest;
  }

  /** Makes the next query check again whether this member is dead, unless its host has just answered. */
  recheck(member: string): void {
    const node = memberById(this.newest, member)?.node;
    // If its host is silent, the only evidence comes from the other members, so all of them are checked again.
    if (node === undefined || this.#cache.reached(node) !== true) return this.invalidate();
    // Check the host again unless its facts are very recent. A slow host may have read its facts long before its answer
    // arrived.
    if (!this.#cache.hasAnswered(node, AT_ONCE_MS) || this.#cache.age(node) > JUST_NOW_MS) {
      this.#cache.recheck(node);
    }
  }

  /** Makes all facts stale. */
  invalidate(): void {
    this.#cache.invalidate();
  }

  /** Makes the facts stale that a step may have changed, except those that its command has proven. */
  recordEffect(applied: AppliedEffect): void {
    this.#cache.recordEffect(applied, this.#current.now);
  }

  /**
   * Like `invalidate`, but the next observation also checks the uninvolved hosts: another manager may have been
   * active.
   */
  forget(): void {
    this.#hasChecked = false;
    this.invalidate();
  }

  /** Adds these findings to every later observation, until other findings replace them. Returns the current observation. */
  include(inspection: Included): Observation {
    this.#current.inspection = inspection;
    return this.#current.now;
  }

  /** Makes every later observation show whether the service is unstable, according to this count. */
  includeStability(stability: Stability): void {
    this.#current.stability = stability;
  }

  /** Replaces the findings about a rollback (S32) in every later observation. */
  includeHistory(history: HistoryFindings): void {
    this.#current.history = history;
  }

  /** Makes every later observation show which keys of the config are ordered, and whether they wait. */
  includeSettings(settings: SettingsState): void {
    this.#current.settings = settings;
  }

  /** Lets every later observation know that this run has found the node empty, and begins its join (S3). */
  includeEmptyStart(node: string): void {
    this.#current.addEmptyStart(node);
  }

  /** When the check that produced this node's cached facts began, on the monotonic clock. */
  checkBeganAt(node: string): number {
    return this.#cache.known.find(({ facts }) => facts.node === node)?.at ?? -Infinity;
  }

  /** Counts these hosts as involved, because the next steps act on them. */
  concern(nodes: readonly string[]): void {
    this.#concerned = nodes;
  }

  /** Answers a probe. An unknown answer is checked again for a few seconds. */
  async ask(probe: Probe): Promise<Tri> {
    const { clock } = this.run.outside;
    const since = clock.now();
    for (let round = 1;; round++) {
      const answer = await this.#evaluate(
        probe,
        await this.see(scopeOfProbe(probe, this.newest), FRESH_MS, true),
      );
      const mayWait = round < UNKNOWN_CHECKS || clock.now() - since < GUARD_ELECTION_MS;
      if (answer !== "unknown" || !mayWait) return answer;
      await clock.sleep(pollPause(clock.now() - since, POLL_MS));
      this.invalidate();
    }
  }

  /**
   * Polls until a probe is true, and returns that observation. Undefined if `giveUp` ends the wait. `first` is the
   * scope of the first check. While single members are not healthy yet, only their nodes are polled, but such a
   * partial check never proves the probe.
   */
  async until(probe: Probe, giveUp: (answer: Tri, seen: Observation) => boolean, first?: RefreshScope) {
    const { clock } = this.run.outside;
    const startedAt = clock.now();
    let pauseMs = POLL_MS;
    let wholeCheckAt = startedAt;
    let isPartial = false;
    let spared: readonly string[] = [];
    let scope = first ?? scopeOfProbe(probe, this.newest);
    while (true) {
      if (scope === "all") wholeCheckAt = clock.now();
      const seen = await this.see(scope, FRESH_MS, true);
      const answer = await this.#evaluate(probe, seen);
      // The learner may have got its vote since the previous poll.
      if (spared.length > 0 && this.#sparedBy(scope).length === 0) this.invalidate();
      if (!isPartial && answer === "yes") return seen;

      const unsettled = unsettledNodes(probe, seen);
      const needsConfirmation = isPartial && unsettled.length === 0;
      if (!needsConfirmation) {
        if (giveUp(answer, seen)) return undefined;
        const untilWholeCheckMs = wholeCheckAt + WHOLE_CHECK_MS - clock.now();
        const longPauseMs = Math.min((clock.now() - startedAt) * LONG_WAIT_SHARE, untilWholeCheckMs);
        await clock.sleep(Math.max(pauseMs, Math.ceil(longPauseMs)));
        // Poll less and less often, because checks put load on the members that the step waits for.
        pauseMs = Math.min(pauseMs * POLL_GROWTH, LONGEST_POLL_MS);
      }

      const isWholeCheckDue = clock.now() - wholeCheckAt >= WHOLE_CHECK_MS;
      isPartial = !isWholeCheckDue && unsettled.length > 0;
      if (isPartial) {
        for (const node of unsettled) this.#cache.recheck(node);
        scope = { service: unsettled, host: [], files: [] };
      } else {
        scope = isWholeCheckDue ? "all" : scopeOfProbe(probe, this.newest);
        spared = this.#sparedBy(scope);
        if (spared.length === 0) this.invalidate();
        else this.#cache.invalidateExcept(spared);
      }
    }
  }

  /**
   * The nodes whose facts are kept fresh, and outlast a poll of this scope. Only a wait for a learner spares any, because
   * only the leader notices its progress. All members may notice what any other wait is for, such as the return of a voter.
   */
  #sparedBy(scope: RefreshScope): readonly string[] {
    if (scope === "all") return [];
    const awaited = scope.service.map((node) => memberOn(this.newest, node)).filter((one) => !one?.leader);
    if (awaited.length === 0 || awaited.some((member) => member?.role !== "learner")) return [];
    const polled = [...scope.service, ...scope.host];
    return this.#keptFresh.nodes.filter((node) => !polled.includes(node));
  }

  async #evaluate(probe: Probe, seen: Observation): Promise<Tri> {
    const answers = new Map<CommandProbe, Tri>();
    for (const command of commandsOf(probe)) answers.set(command, await answerTo(command, seen, this.run));
    return evaluate(probe, seen, answers);
  }

  /**
   * The nodes that are desired, are listed as members, hold a process or data, or are named by a step. In a large
   * fleet most hosts are none of these. Without a quorum, any member's list counts, because an operator may have added
   * a node.
   */
  #involvedNodes(): readonly string[] {
    const held = this.#cache.known.map((known) => known.facts).filter(holdsSomething).map((facts) =>
      facts.node
    );
    return [
      ...this.run.target.desired.map((node) => node.name),
      ...[...this.#current.lastMembers ?? this.newest.members, ...this.#current.now.members].flatMap((
        member,
      ) => member.node ?? []),
      ...held,
      ...this.#concerned,
    ];
  }

  /** The nodes on which the count of votes depends. While the quorum is held, only members can add or take a vote. */
  #votingNodes(): readonly string[] {
    const { state, members } = this.#current.now;
    return state === "held" ? members.flatMap((member) => member.node ?? []) : this.#involvedNodes();
  }
}

const holdsSomething = (facts: NodeFacts): boolean =>
  facts.reached && (facts.process !== "no" || facts.data.state !== "empty");

/** Runs the command of a probe. Exit code 0 is yes, 1 is no; anything else, a time-out and a lost connection are unknown (S24). */
async function answerTo(probe: CommandProbe, seen: Observation, run: ServiceRun): Promise<Tri> {
  const on = resolveWhere(probe.on, seen);
  const text = filledIn(probe.command, seen, run);
  if (on === undefined || text === undefined) return "unknown";
  const { outside } = run;
  const reply = on === "management"
    ? await outside.here(text, { timeoutMs: ANSWER_TIMEOUT_MS })
    : await outside.fleet.run(on, script(text, run, on), { timeoutMs: ANSWER_TIMEOUT_MS });
  if (reply.kind !== "exited") return "unknown";
  if (reply.code === 0) return "yes";
  return reply.code === 1 ? "no" : "unknown";
}
