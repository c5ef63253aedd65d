/**
 * A run's cached view of one service. A query checks only the nodes that it depends on (`refresh_scope.ts`); counting
 * votes depends on every node.
 *
 * A node that was last checked before a membership change keeps its facts, except for its member list. That list must
 * come from a node that was checked after the change (S2).
 *
 * @module
 */
import type { NodeFacts } from "../../model/node.ts";
import { memberById, type Observation } from "../../model/observation.ts";
import type { Tri } from "../../model/tri.ts";
import { rivalLeaders } from "../../observe/observe.ts";
import { type CommandProbe, commandsOf, evaluate } from "../../playbook/dsl/evaluate.ts";
import type { Probe } from "../../playbook/dsl/probe.ts";
import { resolveWhere } from "../../playbook/dsl/late_values.ts";
import { truthful } from "../../model/member_lists.ts";
import { LEADER_CHECKS } from "../../rules/s03_leaders.ts";
import type { AppliedEffect, FactCache } from "./fact_cache.ts";
import { pollPause } from "./poll_pause.ts";
import { Looks } from "./refresh.ts";
import type { ServiceRun } from "../outside.ts";
import { filledIn, script } from "../steps/step_context.ts";
import { type Included, Seen } from "./current_observation.ts";
import { unsettledNodes, type Whom, whomToAsk } from "./refresh_scope.ts";

/** Facts that are older than this are read again before a decision. */
const FRESH_MS = 5_000;
/** The same before a step that cannot be undone. */
export const JUST_NOW_MS = 2_000;
/** A look that ended so shortly ago is as new as another one would be. */
const AT_ONCE_MS = 100;
/**
 * How long something may be unknown (an election, a node that just started) before it stops the case (S24); and in how
 * many looks at least, because on a busy fleet a single one may take as long.
 */
const UNKNOWN_PATIENCE_MS = 8_000;
const UNKNOWN_LOOKS = 3;
const ANSWER_TIMEOUT_MS = 15_000;
const POLL_MS = 100;
const POLL_GROWTH = 1.3;
const LONGEST_POLL_MS = 1_000;
/** A long wait pauses for this share of its time instead, until the next check of all nodes is due. */
const LONG_WAIT_SHARE = 0.1;
/** Whatever a run waits for, it checks the whole service at this interval. */
export const WHOLE_CHECK_MS = 3_000;
/** So old may be what was seen on a host that has no part in anything, while the quorum is held. */
const BYSTANDER_MS = 60_000;

export const viewOf = (run: ServiceRun): View => new View(run);

export class View {
  readonly #seen: Seen;
  readonly #cache: FactCache;
  readonly #looks: Looks;
  #concerned: readonly string[] = [];
  #hasChecked = false;
  readonly #listeners = new Set<(seen: Observation, ms: number) => void>();

  constructor(readonly run: ServiceRun) {
    this.#seen = new Seen(run);
    this.#cache = this.#seen.ledger;
    this.#looks = new Looks(run, this.#seen);
  }

  /**
   * Looks at every host of the config that was not seen just now and after all that was done. `hasty`: does not wait for a
   * host that does not answer once all who hold the quorum have said that its member is dead; it counts as not reached.
   */
  async observe(hasty = false): Promise<Observation> {
    let seen = await this.#observeOnce(hasty), leaders = rivalLeaders(seen);
    for (let checks = 1; leaders.length > 1; checks++) {
      if (checks === LEADER_CHECKS) {
        this.#seen.lastingLeaders = leaders;
        return this.#seen.now;
      }
      this.invalidate();
      seen = await this.#observeOnce(hasty);
      leaders = rivalLeaders(seen).filter((key) => leaders.includes(key));
    }
    return seen;
  }

  async #observeOnce(hasty: boolean): Promise<Observation> {
    const { nodes } = this.run.target, first = !this.#hasChecked;
    this.#hasChecked = true;
    // Nothing was found on the others when the run began, and nothing that is done concerns them: only time makes that old,
    // and who has begun something there since is the next run's. Without a quorum every host is part of the proof (S1).
    const aside = this.newest.state === "held" ? BYSTANDER_MS : FRESH_MS;
    const asked = new Set<string>();
    // Twice, because the record that is read may name members of whom nobody knew.
    for (let looks = 0; looks < 2; looks++) {
      const part = new Set(first ? nodes.map((n) => n.name) : this.#part());
      const old = nodes.filter(({ name }) =>
        !asked.has(name) &&
        (part.has(name)
          ? this.#cache.wrote(name) ||
            !(this.#cache.knowsService(name, JUST_NOW_MS) || this.#cache.knowsEmpty(name, JUST_NOW_MS))
          : this.#cache.age(name) > aside)
      );
      await this.#looks.at(old, { maxAgeMs: JUST_NOW_MS, hasty });
      old.forEach(({ name }) => asked.add(name));
    }
    return (hasty ? undefined : await this.awaited()) ?? this.#seen.now;
  }

  /** Resolves when every host that nobody waited for has answered, or cannot be reached. Undefined: there is none. */
  get slowHosts(): Promise<unknown> | undefined {
    const { names, answered } = this.#looks.left;
    return names.length === 0 ? undefined : answered;
  }

  /**
   * What is known once every host has answered that nobody waited for; undefined: there is none. `toTheEnd`: it is the last
   * word of the run, so that they cannot be reached has to be true at this moment.
   */
  awaited(toTheEnd = false): Promise<Observation> | undefined {
    const { names, answered } = this.#looks.left;
    // Who answered while the others were looked at is not waited for any more, and has not been seen yet.
    const late = this.run.target.nodes.map((n) => n.name).filter((n) =>
      this.#cache.reached(n) === undefined || (toTheEnd && this.#cache.reached(n) === false)
    );
    if (names.length + late.length === 0) return undefined;
    return answered.then(async () => {
      // What came late may be older than what was done meanwhile, and what the others said may be old by now.
      const old = [...names, ...late, ...this.#part()].filter((n) =>
        this.#cache.reached(n) === false ? toTheEnd : !this.#cache.knowsService(n, JUST_NOW_MS)
      );
      await this.#looks.at(this.#looks.hosts(old), { maxAgeMs: JUST_NOW_MS, toTheEnd });
      return this.#seen.now;
    });
  }

  /**
   * These were seen after the last deed, at most `maxAgeMs` ago; the others as they were seen before. `alsoWritten`: and after
   * Quorate last wrote a file there.
   */
  async see(whom: Whom, maxAgeMs = FRESH_MS, alsoWritten = false): Promise<Observation> {
    const reader = whom === "all" ? undefined : this.#reader(whom.service);
    // Where nobody has served in this run there is no record to read, and what runs and lies on a host its own word tells:
    // not to ask the others lets a node start while those that started before it wait for it. A quorum that was seen and
    // is not seen now is another matter: then everybody is asked.
    const alone = whom !== "all" && this.#seen.served === undefined && whom.service.length === 0 &&
      whom.host.length + whom.files.length > 0;
    if (whom !== "all" && (reader !== undefined || alone)) {
      await this.#looks.at(
        this.#looks.hosts([
          ...whom.service.filter((n) => !this.#cache.knowsService(n, maxAgeMs)),
          ...whom.host.filter((n) => !this.#cache.knowsHost(n, maxAgeMs)),
          ...whom.files.filter(({ node, fact }) => this.#cache.wrote(node, fact)).map(({ node }) => node),
          ...(reader === undefined || this.#cache.knowsRecord(reader, maxAgeMs) ? [] : [reader]),
        ]),
        { maxAgeMs, strangers: false },
      );
      const seen = this.#seen.now;
      if (reader === undefined) return seen;
      // Who was to read the record may have lost the quorum, or have been removed: then everybody is asked (S2).
      const view = seen.nodes[reader]?.view;
      if (view !== undefined && truthful(view) && seen.state === "held" && seen.conflicts.length === 0) {
        return seen;
      }
    }
    const named = whom === "all" ? [] : [...whom.service, ...whom.host, ...whom.files.map((f) => f.node)];
    // A look may have waited long for one node, and what the others said is old by then: those are asked once more. Where
    // the quorum was held and is not seen any more, the others have a part in it, too.
    const { clock } = this.run.outside, began = clock.now();
    let isNew = false;
    for (let looks = 0; looks < 2; looks++) {
      const old = this.#looks.hosts([...this.#voting(), ...named]).filter(({ name }) =>
        (alsoWritten && this.#cache.wrote(name)) || !this.#cache.knowsService(name, maxAgeMs)
      );
      isNew ||= old.length > 0;
      await this.#looks.at(old, { maxAgeMs });
    }
    const seen = this.#seen.now;
    // A step in another lane may have made some of the facts obsolete meanwhile.
    if (isNew && this.#voting().every((node) => node in seen.nodes)) {
      for (const listener of this.#listeners) listener(seen, clock.now() - began);
    }
    return seen;
  }

  /** Until the result is disposed, `listener` gets each check of all members that `see` makes, and its duration. */
  onWholeCheck(listener: (seen: Observation, ms: number) => void): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  /** What is known, however old. */
  get newest(): Observation {
    return this.#seen.newest;
  }
  /** Whether this member is still dead has to be seen anew on its own host, unless that has answered just now. */
  recheck(member: string): void {
    const node = memberById(this.newest, member)?.node;
    // A silent host says nothing against what the others said seconds ago: then each of them is looked at anew.
    if (node === undefined || this.#cache.reached(node) !== true) return this.invalidate();
    // A slow host may have read long before it answered.
    if (!this.#cache.hasAnswered(node, AT_ONCE_MS) || this.#cache.age(node) > JUST_NOW_MS) {
      this.#cache.recheck(node);
    }
  }
  /** What was seen before does not count any more. */
  invalidate(): void {
    this.#cache.invalidate();
  }
  /** This was done on a node, or was tried: what it changes has to be seen anew, unless its command has proven it. */
  recordEffect(deed: AppliedEffect): void {
    this.#cache.recordEffect(deed, this.#seen.now);
  }
  /** All of it is old: somebody else may have been at work. */
  forget(): void {
    this.#hasChecked = false;
    this.invalidate();
  }
  /** Every observation includes these findings, until others replace them. Returns the current one. */
  include(inspection: Included): Observation {
    this.#seen.inspection = inspection;
    return this.#seen.now;
  }
  /** Hosts that have a part in what comes, beside members, desired ones and those that hold something. */
  concern(nodes: readonly string[]): void {
    this.#concerned = nodes;
  }

  /** Answers a probe; unknown only after some patience. */
  async ask(probe: Probe): Promise<Tri> {
    const { clock } = this.run.outside;
    const since = clock.now();
    for (let looks = 1;; looks++) {
      const said = await this.#judge(probe, await this.see(whomToAsk(probe, this.newest), FRESH_MS, true));
      const patient = looks < UNKNOWN_LOOKS || clock.now() - since < UNKNOWN_PATIENCE_MS;
      if (said !== "unknown" || !patient) return said;
      await clock.sleep(pollPause(clock.now() - since, POLL_MS));
      this.invalidate();
    }
  }

  /**
   * Checks until a probe is answered with yes, at `first` to begin with; undefined when `giveUp` says so first. While single members
   * are not healthy yet, only their nodes are polled. Such a partial check never proves the probe.
   */
  async until(probe: Probe, giveUp: (answer: Tri, seen: Observation) => boolean, first?: Whom) {
    const { clock } = this.run.outside;
    const began = clock.now();
    let pauseMs = POLL_MS, wholeAt = began, only: readonly string[] = [];
    for (let whom = first ?? whomToAsk(probe, this.newest);;) {
      if (whom === "all") wholeAt = clock.now();
      const seen = await this.see(whom, FRESH_MS, true);
      const said = await this.#judge(probe, seen), awaited = unsettledNodes(probe, seen);
      if (only.length === 0 && said === "yes") return seen;
      if (only.length === 0 || awaited.length > 0) {
        if (giveUp(said, seen)) return undefined;
        const longMs = Math.min(
          (clock.now() - began) * LONG_WAIT_SHARE,
          wholeAt + WHOLE_CHECK_MS - clock.now(),
        );
        await clock.sleep(Math.max(pauseMs, Math.ceil(longMs)));
        // Checks load the very members that are waited for.
        pauseMs = Math.min(pauseMs * POLL_GROWTH, LONGEST_POLL_MS);
      }
      const isWholeDue = clock.now() - wholeAt >= WHOLE_CHECK_MS;
      only = isWholeDue ? [] : awaited;
      if (only.length === 0) this.invalidate();
      for (const node of only) this.#cache.recheck(node);
      whom = isWholeDue
        ? "all"
        : only.length === 0
        ? whomToAsk(probe, this.newest)
        : { service: only, host: [], files: [] };
    }
  }

  async #judge(probe: Probe, seen: Observation): Promise<Tri> {
    const answers = new Map<CommandProbe, Tri>();
    for (const c of commandsOf(probe)) answers.set(c, await answerTo(c, seen, this.run));
    return evaluate(probe, seen, answers);
  }

  // ---- whom to look at ---------------------------------------------------------------------------------------------

  /**
   * On all others nothing was found when the run began. In a large fleet they are most, and looking is the cost. Without a
   * quorum also whom members list since: a person may have added one.
   */
  #part(): readonly string[] {
    const held = this.#cache.known.map((k) => k.facts).filter(holdsSomething).map((f) => f.node);
    return [
      ...this.run.target.desired.map((n) => n.name),
      ...[...this.#seen.served ?? this.newest.members, ...this.#seen.now.members].flatMap((m) =>
        m.node ?? []
      ),
      ...held,
      ...this.#concerned,
    ];
  }

  /** Whose votes a quorum that is held is made of; whatever lies on other nodes adds none and takes none. */
  #voting(): readonly string[] {
    const { state, members } = this.#seen.now;
    return state === "held" ? members.flatMap((m) => m.node ?? []) : this.#part();
  }

  /** A healthy voter of the newest observation who reads the record, rather one of these nodes; undefined: there is none. */
  #reader(nodes: readonly string[]): string | undefined {
    const { members, nodes: facts, state } = this.newest;
    if (state !== "held") return undefined;
    const able = members.filter((m) =>
      m.role === "voter" && m.health === "healthy" && m.node !== undefined &&
      facts[m.node]?.reached === true && facts[m.node]?.view?.couldRead !== true
    );
    const fresh = able.find((m) => this.#cache.knowsRecord(m.node ?? "", FRESH_MS));
    return (able.find((m) => nodes.includes(m.node ?? "")) ?? fresh ?? able.find((m) => m.leader) ?? able[0])
      ?.node;
  }
}

const holdsSomething = (f: NodeFacts): boolean =>
  f.reached && (f.process !== "no" || f.data.state !== "empty");

/** Runs the command of a probe. Exit code 0 is yes, 1 is no; anything else, a time-out and a lost connection are unknown (S24). */
async function answerTo(probe: CommandProbe, seen: Observation, run: ServiceRun): Promise<Tri> {
  const on = resolveWhere(probe.on, seen);
  const text = filledIn(probe.command, seen, run);
  if (on === undefined || text === undefined) return "unknown";
  const { outside } = run;
  const reply = on === "management"
    ? await outside.here(text, { timeoutMs: ANSWER_TIMEOUT_MS })
    : await outside.fleet.run(on, script(text, run, on), { timeoutMs: ANSWER_TIMEOUT_MS });
  return reply.kind !== "exited" ? "unknown" : reply.code === 0 ? "yes" : reply.code === 1 ? "no" : "unknown";
}
