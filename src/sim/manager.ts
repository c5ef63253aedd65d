/**
 * A simulated management host. It implements the engine's `Outside`, with faults: connections fail before, during and after
 * commands, and the manager may be killed between any two of its actions.
 *
 * @module
 */
import type { Checks } from "../engine/view/node_checks.ts";
import type { Outside, PauseCopies, ReturnNotes } from "../engine/outside.ts";
import type { Store } from "../model/io/store.ts";
import type { PathQuery, PathResult } from "../engine/probes/port_probe.ts";
import type { Fleet, Reply, SessionReply } from "../model/io/fleet.ts";
import type { Fingerprint, HostNode, NodeFacts } from "../model/facts/node.ts";
import type { Memory, Observation, Target } from "../model/facts/observation.ts";
import { memoryOf } from "../state/memory_format.ts";
import { pauseLines, pauseMarkText, readPauses } from "../node/pause_mark.ts";
import { unreached } from "../node/parse.ts";
import type { Surveyed } from "../playbook/contract/plugin.ts";
import { EMPTY_SHA256, pairs } from "./commands.ts";
import { factsOf, pauseMarkOn, peersOf, surveyOf } from "./facts.ts";
import { judgeSnapshot } from "./checks/hazards.ts";
import type { Host } from "./host.ts";
import { hashOf, isOpen, pathsIn } from "./inspections.ts";
import { begins, completes, RunHistory } from "./checks/invariants.ts";
import type { Random } from "./random.ts";
import { exited, SimSession, unreachable } from "./session.ts";
import type { World } from "./world.ts";
import { told } from "./story.ts";
import type { Case } from "../model/runs/change.ts";
import type { Happening } from "../model/runs/event.ts";

const CONNECT_MS = 3_000;
const lucks = {
  before: "a connection dies before a command",
  during: "a connection dies in the middle of a command",
  after: "a connection dies after a command, its answer lost",
  twice: "a command is run twice",
} as const;

/** What a state directory has about the service. */
export class StoredState {
  memory: Memory = { attempts: {} };
  /** The text of the record of pauses. */
  pauses: string | undefined;
  /** A process holds the local lock. */
  busy = false;
  /** The newest verified snapshot, by the true time and by the manager's clock. */
  stored: { readonly at: number; readonly wallMs: number; readonly change: string | undefined } | undefined;
}

/** A management host. Its stored state outlives its processes. */
export class SimulatedManager extends StoredState {
  clockMs = 1_700_000_000_000;
  /** The failed runs for each change since the cluster was last healthy. */
  readonly failed = new Map<string, number>();
  constructor(readonly name: string) {
    super();
  }
}

/** One process on a management host: one run. */
export class Run {
  readonly history: RunHistory;
  dead = false;
  #moves = 0;
  readonly #sessions = new Set<SimSession>();
  readonly #states = new Set<StoredState>();
  /** The number of lost replies in 1000 commands. */
  lossPerMille = 0;
  /** The run is killed at the action with this number. */
  diesAt = Infinity;

  constructor(
    readonly world: World,
    readonly manager: SimulatedManager,
    readonly random: Random,
    readonly id: string,
    target: Target,
    /** Whether the run may act on a host: because of its config, the member list, or the remains of a member there. */
    readonly mayTouch: (host: Host) => boolean,
  ) {
    this.history = new RunHistory(`${manager.name}:${id}`, target);
  }

  readonly #died = Promise.withResolvers<undefined>();

  get death(): Promise<undefined> {
    return this.#died.promise;
  }
  kill(): void {
    this.dead = true;
    this.#died.resolve(undefined);
    this.world.time.wakes();
    for (const state of this.#states) state.busy = false;
    this.world.tell(this.manager.name, "is killed");
    this.world.count("a manager is killed");
    for (const session of this.#sessions) session.abandon();
  }

  /** Judges and traces an event of this run. */
  follow(happening: Happening): void {
    if (happening.event === "changeStarted") {
      begins(this.world, this.history, happening.case as Case, happening.subject);
    }
    if (happening.event === "changeDone") completes(this.world, this.history);
    const line = told(happening);
    if (line !== undefined) this.world.tell(this.manager.name, line);
  }

  /** A run may be killed whenever it waits for a reply. A killed run never continues. */
  async move<T>(answer: Promise<T>): Promise<T> {
    const value = await answer;
    if (++this.#moves === this.diesAt && !this.dead) this.kill();
    return this.dead ? await new Promise<never>(() => {}) : value;
  }

  /** Waits for a packet to or from a host, with TCP's retransmissions. False if the connection times out. */
  async way(from: string, to: string, patienceMs: number): Promise<boolean> {
    const { world } = this;
    for (const until = world.time.now + patienceMs; !world.open(from, to) || !world.responds(to);) {
      if (world.time.now >= until) return false;
      await world.time.sleep(500);
    }
    const slow = world.hosts.get(to)?.slowMs ?? world.hosts.get(from)?.slowMs ?? 0;
    await world.time.sleep(this.random.int(1, 12) + (slow === 0 ? 0 : this.random.int(0, slow)));
    return world.responds(to);
  }

  /** `state`: another state directory than the manager's first one. */
  outside(state: StoredState = this.manager): Outside {
    const { world, manager } = this;
    this.#states.add(state);
    const store: Store = {
      readMemory: () => Promise.resolve(state.memory),
      writeMemory: (memory) => {
        const text = JSON.stringify(memory);
        if (memoryOf(text) === undefined) throw new Error(`The next run could not read this memory: ${text}`);
        const rollback = memory.committed?.rollback;
        if (rollback !== undefined && !world.wasRolledBack) {
          world.violate(
            "no rollback is reported without one",
            `${manager.name}: ${JSON.stringify(rollback)}`,
          );
        }
        state.memory = memory;
        return Promise.resolve();
      },
      lock: () => {
        if (state.busy) return Promise.resolve(undefined);
        state.busy = true;
        return Promise.resolve({
          [Symbol.asyncDispose]: () => {
            state.busy = false;
            return Promise.resolve();
          },
        });
      },
      trouble: () => Promise.resolve(undefined),
      // The file is empty. The simulator passes a snapshot's content through the world, not through commands.
      open: () =>
        Promise.resolve({
          size: 1,
          read: () => Promise.resolve(new Uint8Array(1)),
          sha256: () => Promise.resolve("0".repeat(64)),
          [Symbol.dispose]: () => {},
        }),
      snapshot: (kind) =>
        Promise.resolve({
          path: kind,
          write: () => Promise.resolve(),
          sha256: () => EMPTY_SHA256,
          keep: () => {
            state.stored = {
              at: this.history.storedAt = world.time.now,
              wallMs: manager.clockMs + world.time.now,
              change: this.history.storedFor = this.history.change,
            };
            return Promise.resolve();
          },
          drop: () => Promise.resolve(),
        }),
      newestSnapshot: () => {
        this.history.storedAt = state.stored?.at ?? -Infinity;
        this.history.storedFor = state.stored?.change;
        return Promise.resolve(state.stored?.wallMs);
      },
    };
    const fleet: Fleet = {
      run: (node, script, options) =>
        options.about === undefined
          ? this.move(Promise.resolve(unreachable(node, "nothing but checks and steps is simulated")))
          : new SimSession(this, world.host(node), "", false).run(script, options),
      lock: (node) => this.move(this.#lock(world.host(node))),
      fetch: (node, path) => this.move(this.#fetch(world.host(node), path)),
      close: () => Promise.resolve(),
    };
    return {
      fleet,
      checks: this.#checks(),
      returns: this.#returns(),
      pauses: this.#pauses(state),
      here: () => Promise.resolve(exited(0)),
      clock: {
        now: () => world.time.now,
        wall: () => manager.clockMs + world.time.now,
        sleep: (ms) => this.move(world.time.sleep(ms)),
      },
      timer: (ms) => world.time.sleep(ms),
      store,
      token: () => this.random.hex(32),
      holder: `${manager.name}:${this.id}`,
    };
  }

  #pauses(state: StoredState): PauseCopies {
    const { world, manager } = this;
    return {
      read: () => state.pauses,
      update(change) {
        const record = change(readPauses(state.pauses));
        if (record !== undefined) state.pauses = pauseMarkText(record);
        return Promise.resolve(undefined);
      },
      replaceOn: async (name, checked, record) => {
        if (!await this.move(this.way(manager.name, name, CONNECT_MS))) return "it did not answer in time";
        const host = world.host(name);
        if (readPauses(checked) && pauseMarkOn(host) !== checked) return "another run has just changed it";
        host.marks.set("pause", pairs(["quorate=1", ...pauseLines(record)]));
        return undefined;
      },
    };
  }

  #returns(): ReturnNotes {
    const { world } = this;
    const on = async (name: string): Promise<Host["returnNotes"] | undefined> => {
      await this.move(world.time.sleep(20));
      return world.linked(this.manager.name, name) ? world.host(name).returnNotes : undefined;
    };
    return {
      write: async (name, node) => (await on(name))?.set(node, world.time.now) !== undefined,
      async ageMs(name, node) {
        const notes = await on(name);
        return notes && world.time.now - (notes.get(node) ?? -Infinity);
      },
    };
  }

  #checks(): Checks {
    const { world, manager } = this;
    return {
      check: (_service, node) => this.move(this.#check(node)),
      survey: (_service, node, silent) => this.move(this.#survey(node, silent)),
      fingerprints: (_service, node, seen) => this.move(this.#hash(world.host(node.name), seen)),
      paths: (_service, query) => this.move(this.#paths(query)),
      late: (tookMs) => world.time.sleep(Math.max(300, tookMs / 2)),
      peers: (_service, members, from) =>
        this.move((async () => {
          await world.time.sleep(this.random.int(20, 80));
          const asked = from.filter((node) => world.linked(manager.name, node.name));
          const said = peersOf(world, members, asked);
          if (Object.values(said).includes("no")) await world.time.sleep(3_000);
          return said;
        })()),
    };
  }

  async #check(node: HostNode): Promise<NodeFacts> {
    const { world, manager } = this;
    const host = world.host(node.name);
    using _check = this.history.checks.begin(host.name);
    if (!await this.way(manager.name, host.name, CONNECT_MS)) {
      this.#misses(host.name);
      return unreached(node, unreachable(node.name, "timed out"));
    }
    await world.time.sleep(this.random.int(30, 90));
    const facts = factsOf(world, host);
    this.history.checkedAt = world.time.now;
    // Without a majority, the query times out.
    if (facts.view?.linearizable === "unknown" && facts.view.local !== "no") await world.time.sleep(2_000);
    const lost = this.#unlucky();
    if (lost) world.count("the answer to a look is lost");
    if (lost || !await this.way(host.name, manager.name, CONNECT_MS)) {
      this.#misses(host.name);
      return unreached(node, { kind: "lost", detail: "the connection went away" });
    }
    return facts;
  }

  #misses(host: string): void {
    this.history.missed.set(host, this.world.time.now);
  }

  /** Whether a question reaches a host, and its answer comes back. */
  #isAnswered(host: string): boolean {
    const answered = this.world.linked(this.manager.name, host) && !this.#unlucky();
    if (!answered) this.#misses(host);
    return answered;
  }

  async #hash(host: Host, seen: Observation): Promise<readonly Fingerprint[]> {
    await this.world.time.sleep(this.random.int(100, 2_500));
    return this.#isAnswered(host.name) ? hashOf(this.world, host, seen) : [];
  }

  /** A path counts as blocked if a second, longer attempt fails too. */
  async #paths(query: PathQuery): Promise<PathResult> {
    const { world } = this;
    await world.time.sleep(this.random.int(50, 300));
    const asked = [...new Set(query.paths.map((peer) => peer.from))].filter((from) => this.#isAnswered(from));
    const first = pathsIn(world, query, asked);
    if (first.blocked.length === 0) return first;
    await world.time.sleep(6_000);
    return { ...first, blocked: first.blocked.filter((path) => !isOpen(world, path)) };
  }

  async #survey(node: HostNode, silent: readonly HostNode[]): Promise<Surveyed | undefined> {
    const host = this.world.host(node.name);
    if (!await this.way(this.manager.name, host.name, CONNECT_MS)) return undefined;
    await this.world.time.sleep(this.random.int(50, 2_000));
    const said = surveyOf(this.world, host, silent);
    return await this.way(host.name, this.manager.name, CONNECT_MS) ? said : undefined;
  }

  async #lock(host: Host): Promise<SessionReply> {
    const { world, manager } = this;
    this.history.triedLocks.add(host.name);
    if (!await this.way(manager.name, host.name, CONNECT_MS)) {
      return { kind: "failed", reply: unreachable(host.name, "timed out") };
    }
    if (host.lock !== undefined) return { kind: "busy", holder: host.lock.holder };
    const session = new SimSession(this, host, host.lockLine);
    host.lockLine = session.holder;
    host.lock = session;
    this.#sessions.add(session);
    if (this.dead) session.abandon();
    if (!await this.way(host.name, manager.name, CONNECT_MS)) {
      session.abandon();
      return { kind: "failed", reply: unreachable(host.name, "no answer") };
    }
    world.tell(manager.name, `holds the lock on ${host.name}`);
    return { kind: "held", session };
  }

  async #fetch(host: Host, path: string): Promise<Reply> {
    const { world } = this;
    await world.time.sleep(this.random.int(20, 200));
    const kept = world.cluster.fileOn(host, path);
    if (kept === undefined) return exited(1, "", "No such file or directory");
    const arrives = world.linked(this.manager.name, host.name) && !this.#unlucky();
    if (arrives) {
      this.history.snapshot = true;
      world.snapshots.push(kept);
      judgeSnapshot(world, this.history, host);
    }
    return arrives ? exited(0) : { kind: "lost", detail: "the connection went away" };
  }

  #unlucky(): boolean {
    return this.lossPerMille > 0 && this.random.percent(this.lossPerMille / 10);
  }

  /**
   * Draws the fate of a command: its connection is lost before, during or after it, or the command runs twice. Undefined:
   * nothing goes wrong.
   */
  bad(): "before" | "during" | "after" | "twice" | undefined {
    const luck = this.#unlucky()
      ? this.random.pick(["before", "during", "after", "twice"] as const)
      : undefined;
    if (luck !== undefined) this.world.count(lucks[luck]);
    return luck;
  }
}
