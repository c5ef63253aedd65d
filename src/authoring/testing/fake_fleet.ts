/**
 * In-memory hosts for testing a playbook. The real engine runs on them with all its rules, and each step has exactly its
 * declared effect. So a test shows the order of the steps, and what happens if one fails. Only real hosts show whether a
 * command does what it declares.
 *
 * @module
 */
import { applyService } from "../../engine/apply.ts";
import type { Outside } from "../../engine/outside.ts";
import type { Happening, Outcome } from "../../model/runs/event.ts";
import type { FailedHook } from "../../model/runs/failed_hook.ts";
import type { About, Reply, SessionReply } from "../../model/io/fleet.ts";
import type { NodeFacts, RecordedMember } from "../../model/facts/node.ts";
import type { Memory, Target } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { known } from "../../model/facts/tri.ts";
import { sampleNode } from "../../plan/sample.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { votesByItself } from "../../playbook/dsl/effect_traits.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { FakeHostState, nodeOf, urlOf } from "./host.ts";
import { bound, type Subject } from "./subject.ts";

export interface FakeFleetOptions extends Subject {
  /** False if the cluster was never bootstrapped. @default true */
  readonly formed?: boolean;
}

/** The result of one run. */
export interface Applied {
  readonly outcome: Outcome;
  /** Each command that ran, with its node: "n4: systemctl start etcd.service". */
  readonly ran: readonly string[];
  /** The cases of the changes that were completed, with their nodes: "add n4". */
  readonly changes: readonly string[];
  readonly refusals: readonly Refusal[];
}

const clusterId = "c1a5700000000000";
const place = { dataPath: "/var/lib/data", fsId: "1" };
const NO_SUM = "0".repeat(64);
const exited = (code: number, out = "", err = ""): Reply => ({
  kind: "exited",
  code,
  stdout: new TextEncoder().encode(out),
  stderr: new TextEncoder().encode(err),
});

/**
 * A fleet of in-memory hosts, on which the real engine runs a playbook.
 *
 * @example
 * ```ts
 * import assert from "node:assert/strict";
 * import { etcd } from "quorate/plugins/etcd";
 * import { FakeFleet } from "quorate/testing";
 *
 * const fleet = new FakeFleet({ plugin: etcd });
 * const { outcome, changes } = await fleet.apply("n1", "n2", "n4");
 * assert.deepEqual([outcome, changes], ["converged", ["replace n3→n4"]]);
 * assert.deepEqual(fleet.members, ["n1", "n2", "n4"]);
 * ```
 */
export class FakeFleet {
  /** Called for each step on a node before its command runs. A returned text makes the command fail with that error. */
  onStep: (step: string, on: string) => string | undefined = () => undefined;
  readonly #service: Service;
  readonly #target: Target;
  readonly #hosts: ReadonlyMap<string, FakeHostState>;
  #members: readonly RecordedMember[] = [];
  readonly #former = new Set<string>();
  #leader: string | undefined;
  #memory: Memory = { attempts: {} };
  #failedHooks: readonly FailedHook[] = [];
  #now = 0;
  #ids = 0;

  constructor(of: FakeFleetOptions) {
    const { service, target } = bound(of);
    // A member that has never started is identified by its address. The plugin's URLs are not used.
    this.#service = {
      ...service,
      claims: (member, node) => member.peerUrls.includes(urlOf(node.name)),
      caughtUp: (learner) => learner.local,
      drift: () => ({ settings: {} }),
      derived: (key, seen, desired) => service.derived(key, seen, desired) ?? this.#inherited(key),
    };
    this.#target = target;
    this.#hosts = new Map(target.nodes.map((node) => [node.name, new FakeHostState(node)]));
    if (of.formed ?? true) { for (const node of target.desired) this.#form(node.name); }
    for (const node of target.desired) this.#latch(node.name);
  }

  /** The nodes in the member list, in the order in which they joined. The name of a learner ends with `*`. */
  get members(): readonly string[] {
    return this.#members.map((member) => `${nodeOf(member)}${member.role === "learner" ? "*" : ""}`);
  }

  /** Stops the member's process, and keeps its data. */
  stop(node: string): void {
    this.#host(node).running = false;
    this.#elect();
  }
  /** Stops the member's process, and deletes its data. */
  wipe(node: string): void {
    this.stop(node);
    this.#host(node).data = undefined;
  }
  /** Makes the host unreachable over SSH. Its process keeps running. */
  cut(node: string): void {
    this.#host(node).reached = false;
  }
  mend(node: string): void {
    this.#host(node).reached = true;
  }

  /** One run of `apply` with these desired members. Without names, those of the config are desired. */
  async apply(...members: readonly string[]): Promise<Applied> {
    const { nodes, desired } = this.#target;
    const wanted = members.length === 0 ? desired : members.map((name) => this.#host(name).node);
    const events: Happening[] = [];
    const stop = new AbortController();
    const target = { ...this.#target, desired: wanted, nodes };
    const run = { service: this.#service, target, outside: this.#outside() };
    const { outcome } = await applyService(run, (happening) => events.push(happening), stop.signal);
    return {
      outcome,
      ran: events.flatMap((event) =>
        event.event === "stepStarted" && event.command !== undefined ? [`${event.on}: ${event.command}`] : []
      ),
      changes: events.flatMap((event) =>
        event.event === "changeDone" ? [`${event.case} ${event.subject}`] : []
      ),
      refusals: events.flatMap(refusalsIn),
    };
  }

  #host(name: string): FakeHostState {
    const found = this.#hosts.get(name);
    if (found === undefined) throw new RangeError(`Cannot find ${name}: it is not a node of this fleet`);
    return found;
  }

  // ---- the declared effects ----------------------------------------------------------------------------------------

  #applyEffect(effect: Effect): void {
    switch (effect.does) {
      case "intends":
        this.#host(effect.node).intent = effect.intent;
        break;
      case "formed":
        this.#host(effect.node).intent = undefined;
        break;
      case "configures":
        if (effect.join === "existing") {
          Object.assign(this.#host(effect.node), { intent: undefined, started: false });
        }
        break;
      case "starts":
        if (votesByItself(effect) && !this.#members.some((member) => nodeOf(member) === effect.node)) {
          this.#members = [...this.#members, this.#newMember(effect.node)];
        }
        this.#start(effect.node, effect.as);
        break;
      case "restarts":
      case "reboots":
        // Another leader is elected at once.
        if (this.#leads(effect.node)) this.#elect(effect.node);
        break;
      case "fences":
        Object.assign(this.#host(effect.node), { running: false, enabled: false, fenced: true });
        break;
      case "unfences":
        this.#host(effect.node).fenced = false;
        break;
      case "setsAside":
        Object.assign(this.#host(effect.node), { data: undefined, latch: undefined, started: false });
        break;
      case "latches":
        this.#latch(effect.node);
        break;
      case "unlatches":
        this.#host(effect.node).latch = undefined;
        break;
      case "registersLearner":
        this.#members = [...this.#members, { ...this.#newMember(effect.node), name: "", role: "learner" }];
        break;
      case "promotes":
        this.#updateMembers((member) => nodeOf(member) === effect.node, { role: "voter" });
        break;
      case "removes":
        this.#members = this.#members.filter((member) => member.id !== effect.member);
        this.#former.add(effect.member);
        break;
      case "movesLeaderFrom":
        this.#leader = this.#members.find((member) => member.id !== effect.member && this.#serves(member))
          ?.id;
        break;
    }
    this.#elect();
  }

  #start(name: string, as: "new" | "existing" | "itself"): void {
    const host = this.#host(name);
    if (as === "new") {
      host.started = true;
      for (const one of host.intent?.members ?? [name]) {
        if (!this.#members.some((member) => nodeOf(member) === one)) {
          this.#members = [...this.#members, this.#newMember(one)];
        }
      }
    }
    const own = this.#members.find((member) => nodeOf(member) === name);
    if (own === undefined) return;
    Object.assign(host, { running: true, enabled: true, data: own.id });
    this.#updateMembers((member) => member.id === own.id, { name });
  }

  #form(name: string): void {
    this.#members = [...this.#members, this.#newMember(name)];
    this.#start(name, "itself");
    this.#elect();
  }
  #newMember = (node: string): RecordedMember => ({
    // ZooKeeper's ids are small numbers.
    id: this.#service.sampleSettings === undefined ? `a${++this.#ids}`.padEnd(16, "0") : `${++this.#ids}`,
    name: node,
    role: "voter",
    peerUrls: [urlOf(node)],
    clientUrls: [urlOf(node)],
  });
  /**
   * A placeholder for a derived value that reuses a former member's id, such as `registering:n4:3`. The plugin derives that
   * value from the former member's set-aside data, and a fake host has no such data.
   */
  #inherited = (key: string): string | undefined =>
    key.split(":").some((part) => this.#former.has(part)) ? `<${key}>` : undefined;
  #updateMembers(which: (member: RecordedMember) => boolean, over: Partial<RecordedMember>): void {
    this.#members = this.#members.map((member) => which(member) ? { ...member, ...over } : member);
  }
  #latch(name: string): void {
    const host = this.#host(name);
    if (host.data === undefined) return;
    const voters = this.#members.filter((member) => member.role === "voter").map(nodeOf);
    host.latch = { clusterId, memberId: host.data, ...place, voters };
  }
  #serves = (member: RecordedMember): boolean =>
    member.role === "voter" && this.#host(nodeOf(member)).running;
  get #hasQuorum(): boolean {
    const voters = this.#members.filter((member) => member.role === "voter");
    return voters.length > 0 && voters.filter(this.#serves).length > voters.length / 2;
  }
  #leads = (node: string): boolean =>
    this.#members.some((member) => member.id === this.#leader && nodeOf(member) === node);
  /** `excluded`: the member that must not lead again, if another one can. */
  #elect(excluded?: string): void {
    const serving = this.#members.filter(this.#serves);
    if (excluded === undefined && serving.some((member) => member.id === this.#leader)) return;
    this.#leader = (serving.find((member) => nodeOf(member) !== excluded) ?? serving[0])?.id;
  }

  // ---- what the engine sees ----------------------------------------------------------------------------------------

  #facts(host: FakeHostState): NodeFacts {
    const { name } = host.node;
    const base = sampleNode(name);
    if (!host.reached) {
      const trouble = { code: "unreachable", detail: "it was cut off", unblock: `mend("${name}")` } as const;
      const data = { state: "unknown", identity: "unknown", place: undefined } as const;
      const nothing = {
        process: "unknown",
        latch: "unknown",
        intent: "unknown",
        started: "unknown",
      } as const;
      return { ...base, ...nothing, reached: false, trouble, data, fenced: "unknown" };
    }
    const own = this.#members.find((member) => member.id === host.data);
    const identity = host.data === undefined ? undefined : { clusterId, memberId: host.data };
    const enabled = host.enabled ? "enabled" : "disabled";
    return {
      ...base,
      unit: { ...base.unit, active: host.running ? "active" : "inactive", enabled },
      process: known(host.running),
      fenced: known(host.fenced),
      started: host.started ? place : "none",
      intent: host.intent ?? "none",
      latch: host.latch ?? "none",
      settings: this.#service.sampleSettings?.(this.#members),
      details: this.#service.sampleDetails?.(this.#members),
      data: identity === undefined
        ? { state: "empty", identity: "none", place }
        : { state: "present", identity, place },
      view: !host.running || identity === undefined ? undefined : {
        identity,
        linearizable: known(this.#hasQuorum && own?.role === "voter"),
        local: known(this.#hasQuorum),
        members: this.#members,
        leaderId: this.#hasQuorum ? this.#leader : undefined,
        role: own?.role,
        term: 1n,
        index: 1n,
        version: undefined,
        alarms: [],
        pristine: "no",
        trouble: undefined,
      },
    };
  }

  #execute(on: string, about: About | undefined): Reply {
    if (about === undefined) return exited(0, `${NO_SUM}\n`);
    const why = this.onStep(about.step, on);
    if (why !== undefined) return exited(1, "", why);
    if (isEffect(about.effect)) this.#applyEffect(about.effect);
    return exited(0);
  }

  #lock(node: string): SessionReply {
    const host = this.#host(node);
    const gone: Reply = { kind: "lost", detail: "the connection went away" };
    if (!host.reached) return { kind: "failed", reply: exited(255, "", "no route") };
    return {
      kind: "held",
      session: {
        node,
        found: "",
        held: true,
        alive: () => Promise.resolve(host.reached),
        run: (_script, { about }) => Promise.resolve(host.reached ? this.#execute(node, about) : gone),
        close: () => Promise.resolve(),
      },
    };
  }

  #outside(): Outside {
    return {
      clock: {
        now: () => this.#now,
        wall: () => 1_700_000_000_000 + this.#now,
        sleep: (ms) => {
          this.#now += ms;
          return Promise.resolve();
        },
      },
      checks: {
        check: (_, node) => {
          this.#now += 5;
          return Promise.resolve(this.#facts(this.#host(node.name)));
        },
        late: () => Promise.resolve(),
        peers: (_, members) =>
          Promise.resolve(
            Object.fromEntries(
              members.map((member) => [member.id, known(this.#hasQuorum && this.#serves(member))]),
            ),
          ),
        survey: () => Promise.resolve(undefined),
        fingerprints: () => Promise.resolve([]),
        paths: () => Promise.resolve({ blocked: [], untested: [], outside: [] }),
      },
      fleet: {
        run: (node) => Promise.resolve(this.#execute(node, undefined)),
        lock: (node) => Promise.resolve(this.#lock(node)),
        fetch: () => Promise.resolve(exited(0)),
        close: () => Promise.resolve(),
      },
      here: () => Promise.resolve(exited(0)),
      store: {
        readMemory: () => Promise.resolve(this.#memory),
        writeMemory: (memory) => {
          this.#memory = memory;
          return Promise.resolve();
        },
        lock: () => Promise.resolve({ [Symbol.asyncDispose]: () => Promise.resolve() }),
        trouble: () => Promise.resolve(undefined),
        open: (path) => Promise.reject(new Error(`there is no ${path} here`)),
        snapshot: (kind) =>
          Promise.resolve({
            path: kind,
            write: () => Promise.resolve(),
            sha256: () => NO_SUM,
            keep: () => Promise.resolve(),
            drop: () => Promise.resolve(),
          }),
      },
      failedHooks: {
        read: () => this.#failedHooks,
        write: (hooks) => {
          this.#failedHooks = hooks;
          return Promise.resolve();
        },
      },
      token: () => "token",
      holder: "test",
    };
  }
}

function refusalsIn(happening: Happening): readonly Refusal[] {
  if (happening.event === "quorumLost") return [happening.refusal];
  return happening.event === "refused" ? happening.refusals : [];
}

/** The engine always passes the step's own effect, so this check is enough. */
const isEffect = (effect: About["effect"]): effect is Effect => "does" in effect;
