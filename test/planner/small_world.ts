/**
 * A model of a cluster that is small enough to enumerate: its processes, its data, its member list, and which
 * of those Quorate can see. Effects change the model, and `sight.ts` derives the observation from it. The
 * quorum arithmetic and the invariants are implemented again here, independently of the rules.
 */
import type { Effect } from "../../mod.ts";
import type { NodeFacts, RecordedMember } from "../../src/model/facts/node.ts";
import type { Observation, Target } from "../../src/model/facts/observation.ts";
import type { Judge } from "../../src/classify/input.ts";
import type { Command } from "../../src/playbook/dsl/command.ts";
import type { Service } from "../../src/playbook/contract/plugin.ts";
import { clusterId } from "../unit/core_samples.ts";
import { etcdHabits, type Habits } from "./habits.ts";
import { look } from "./sight.ts";
import { nothing, type Recorded, type Spot } from "./spot.ts";

/** The result of an effect. `wrong` means that an invariant was violated. */
export type Outcome =
  | { readonly kind: "done" }
  | { readonly kind: "failed"; readonly why: string }
  | { readonly kind: "wrong"; readonly what: string };

export class SmallWorld {
  readonly service: Service;
  /** The lowest margin after any effect, or during any restart, since this was last set. */
  lowestMargin = Infinity;
  /** An effect has restarted, stopped or removed a voter that served. */
  hasStoppedMember = false;
  /** The node that an operator has asked to rebuild. */
  requested: string | undefined;
  #leader: string | undefined;
  #ids = 0;

  constructor(
    public target: Target,
    readonly spots: Map<string, Spot>,
    public record: readonly Recorded[],
    readonly habits: Habits = etcdHabits,
  ) {
    this.service = habits.bind(target);
  }

  spot(node: string): Spot {
    return this.spots.get(node) ?? nothing;
  }
  change(node: string, over: Partial<Spot>): void {
    this.spots.set(node, { ...this.spot(node), ...over });
  }
  /** Whether the member's process runs with the recorded identity, and can reach the other members. */
  up(member: Recorded): boolean {
    const s = this.spot(member.node);
    return s.process && s.serves && s.data === member.id;
  }
  /** The node can be reached, and has a member's data that a new cluster could start from. */
  hasCopy(node: string, cluster = clusterId): boolean {
    const s = this.spot(node);
    return s.reached && s.readable && s.mounted && !s.blank && !s.damaged && s.data !== undefined &&
      s.cluster === cluster && this.record.length > 0;
  }
  get voters(): readonly Recorded[] {
    return this.record.filter((m) => m.voter);
  }
  get margin(): number {
    return this.voters.filter((m) => this.up(m)).length - (Math.floor(this.voters.length / 2) + 1);
  }
  get held(): boolean {
    return this.voters.length > 0 && this.margin >= 0;
  }
  get leader(): Pick<Recorded, "id" | "node"> | undefined {
    if (!this.held) return undefined;
    const up = this.voters.filter((m) => this.up(m));
    const now = up.find((m) => m.id === this.#leader) ?? up[0];
    this.#leader = now?.id;
    return now;
  }

  /** Whether the cluster could change to these members, as far as the necessary restarts are concerned. */
  canRoll(_next: readonly Recorded[]): boolean {
    return true;
  }
  /** Whether the member may be removed from the member list. */
  canLeave(_m: Recorded): boolean {
    return true;
  }
  /** Returns the member entry with which the node would join. */
  joining(node: string): Recorded {
    return { id: "", node, voter: true, named: true, inSync: true };
  }
  /** The serving members whose running list differs from the recorded list. */
  get late(): readonly Recorded[] {
    return [];
  }
  /**
   * Why the initial state is unsafe, if it is. No real cluster reaches such a state, so the case is skipped.
   */
  get unsafe(): string | undefined {
    return undefined;
  }

  /**
   * Whether each unmounted data disk has left a trace, such as a latch. Without a trace, nobody could
   * distinguish it from no data.
   */
  leavesTraces(): boolean {
    return [...this.spots.values()].every((s) =>
      s.mounted || s.data === undefined || s.latch !== undefined || s.started
    );
  }
  /** Forms the cluster if enough members of an unfinished bootstrap already run. */
  begin(): void {
    this.#form();
  }

  // ---- the observed facts that differ between services ----

  look(): Observation {
    return look(this);
  }
  /** Whether the node's process is part of the quorum, so that its answers are current. */
  follows(node: string): boolean {
    return this.held && this.spot(node).serves;
  }
  /** The id of the leader, according to the process on a node. */
  leaderBy(_node: string): string | undefined {
    return this.leader?.id;
  }
  /** The members as the process on a node lists them. */
  listBy(_node: string): readonly RecordedMember[] {
    return this.record.map((member) => {
      const host = this.target.nodes.find((n) => n.name === member.node);
      return {
        id: member.id,
        name: member.named || !this.habits.namesLate ? member.node : "",
        role: member.voter ? "voter" : "learner",
        peerUrls: host === undefined ? [] : [this.habits.peerUrl(host)],
        clientUrls: member.named ? [`http://${host?.address}:2379`] : [],
      };
    });
  }
  votersLatched(_node: string): readonly string[] {
    return this.voters.map((m) => m.node);
  }
  /** Additional service-specific facts that the node reports. */
  told(_node: string): Partial<NodeFacts> {
    return {};
  }
  get judge(): Judge {
    return {
      drift: (facts) => ({
        settings: this.spot(facts.node).drifted ? { SETTING: "as the config says" } : {},
      }),
      forbids: () => undefined,
    };
  }

  // ---- the results of effects ----

  /** Returns the late values of a command by key, or undefined if one of the values does not exist. */
  texts(_command: Command, _seen: Observation): ReadonlyMap<string, string> | undefined {
    return new Map();
  }
  /** Applies an effect; `texts` are the late values of its command. */
  apply(effect: Effect, texts: ReadonlyMap<string, string>): Outcome {
    const before = this.margin;
    const serving = this.voters.filter((m) => this.up(m));
    const stops = effect.does === "restarts" && this.voters.some((m) => m.node === effect.node && this.up(m));
    const what = this.happens(effect, texts) ??
      (before >= 0 && this.margin < 0 ? "the quorum is lost" : undefined);
    this.hasStoppedMember ||= stops ||
      serving.some((m) => !this.up(m) || this.voters.every(({ id }) => id !== m.id));
    this.lowestMargin = Math.min(this.lowestMargin, this.margin, before - Number(stops));
    return what === undefined ? { kind: "done" } : { kind: "wrong", what };
  }

  /** Applies an effect to the model. Returns the violated invariant, or undefined. */
  protected happens(effect: Effect, _texts: ReadonlyMap<string, string>): string | undefined {
    const node = "node" in effect ? effect.node : "";
    const s = this.spot(node);
    const own = this.record.find((m) => m.node === node);
    const hurt = (not?: Recorded) => this.voters.find((m) => m !== not && !this.up(m));
    if ("node" in effect && effect.does !== "registersLearner" && effect.does !== "promotes" && !s.reached) {
      return `${node} cannot be reached, and ${effect.does} is done on it`;
    }
    switch (effect.does) {
      case "intends":
        this.change(node, { intent: true });
        return undefined;
      case "formed":
        this.change(node, { intent: false });
        return undefined;
      case "configures":
        if (effect.join === "existing") {
          this.change(node, { intent: false, started: false });
        }
        return undefined;
      case "unfences":
        this.change(node, { fenced: false });
        return undefined;
      case "latches":
        if (s.data !== undefined) this.change(node, { latch: s.data, marks: true });
        return undefined;
      case "unlatches":
        this.change(node, { latch: undefined });
        return undefined;
      case "starts":
        return this.#start(node, effect.as);
      case "restarts": {
        this.change(node, { drifted: false });
        if (own === undefined || !own.voter || !this.up(own)) return undefined;
        const others = this.voters.filter((m) => m !== own && this.up(m)).length;
        if (this.margin >= 0 && others > 0 && this.margin < 1) return `restarting ${node} stops the service`;
        return this.habits.handsOver && this.leader === own && others > 0
          ? `the leader on ${node} has not handed over`
          : undefined;
      }
      case "fences":
        if (own?.voter && this.up(own) && this.margin === 0) return `fencing ${node} stops the service`;
        this.change(node, { process: false, fenced: true });
        return undefined;
      case "setsAside":
        return effect.rebuilds ? this.#rebuild(node) : this.#setAside(node);
      case "registersLearner":
        if (this.record.some((m) => !m.voter || (this.habits.namesLate && !m.named))) {
          return "a second learner";
        }
        if (s.data !== undefined || s.fenced || s.process) return `${node} was not made ready`;
        if (!s.starts) return `${node} is registered, and cannot start`;
        this.record = [...this.record, {
          id: `${80 + ++this.#ids}`,
          node,
          voter: false,
          named: false,
          inSync: false,
        }];
        return undefined;
      case "promotes":
        if (own === undefined) return "nobody to promote";
        if (!this.up(own)) return `${node} becomes a voter before it runs`;
        if (!own.inSync) return `${node} becomes a voter before it is in sync`;
        this.member(own.id, { voter: true });
        return undefined;
      case "removes": {
        const gone = this.record.find((m) => m.id === effect.member);
        if (gone === undefined) return undefined;
        if (
          this.habits.handsOver && this.leader === gone && this.voters.filter((m) => this.up(m)).length > 1
        ) {
          return "the leader has not handed over";
        }
        const margin = this.margin;
        const other = hurt(gone);
        this.record = this.record.filter((m) => m !== gone);
        if (this.up(gone) && !this.habits.runsOn) this.change(gone.node, { process: false });
        return other !== undefined && this.margin < margin
          ? `safety is spent while ${other.node} is out of order`
          : undefined;
      }
      case "movesLeaderFrom": {
        const next = this.voters.find((m) => m.id !== effect.member && this.up(m));
        if (next !== undefined) this.#leader = next.id;
        return undefined;
      }
      default:
        return undefined;
    }
  }

  protected member(id: string, over: Partial<Recorded>): void {
    this.record = this.record.map((m) => m.id === id ? { ...m, ...over } : m);
  }

  #start(node: string, as: "new" | "existing" | "itself"): string | undefined {
    const s = this.spot(node);
    const own = this.record.find((m) => m.node === node);
    if (s.held) return `a person's word on ${node} is not respected`;
    if (as === "new") {
      const other = [...this.spots].find(([, x]) =>
        x.data !== undefined && !x.pristine && x.cluster !== "boot"
      );
      if (other !== undefined && !this.held) return `${node} starts as new, and ${other[0]} holds data`;
      if (s.started || s.data !== undefined) return `${node} starts as new again`;
      this.change(node, { process: true, started: true, data: `b${node}`, cluster: "boot" });
      this.#form();
      return undefined;
    }
    const first = own !== undefined && (!own.named || this.habits.returnsEmpty);
    if (s.data === undefined && as === "existing" && first && this.held) {
      this.change(node, { process: true, data: own.id, cluster: this.cluster, serves: true });
      this.member(own.id, { named: true, inSync: true });
      return undefined;
    }
    if (s.blank) return `${node} starts as itself, and has lost what it knew`;
    // A member that has run before exits if its data is lost or damaged. The step fails, but does no harm.
    if (s.data === undefined || s.damaged) return undefined;
    this.change(node, { process: true });
    this.#form();
    // A learner that is started again catches up.
    if (own !== undefined && this.held && this.up(own)) this.member(own.id, { named: true, inSync: true });
    return undefined;
  }
  get cluster(): string {
    return this.spot(this.leader?.node ?? "").cluster;
  }

  /** Completes a bootstrap once a majority of its members runs. */
  #form(): void {
    const names = this.target.desired.map((n) => n.name);
    const run = names.filter((n) => this.spot(n).cluster === "boot" && this.spot(n).process);
    if (this.record.length > 0) {
      for (const m of this.record) if (this.up(m)) this.member(m.id, { named: true });
    } else if (run.length > names.length / 2) {
      this.record = names.map((name) => ({
        id: `b${name}`,
        node: name,
        voter: true,
        named: run.includes(name),
        inSync: true,
      }));
    }
  }

  /** Rebuilds a member's data. The member stays in the list, and keeps its latch. */
  #rebuild(node: string): string | undefined {
    const s = this.spot(node);
    if (s.process) return `${node} still runs`;
    if (!s.damaged && this.requested !== node) return `${node} loses data that is not damaged`;
    if (!this.held) return `${node} may hold writes that no majority has`;
    this.change(node, { data: undefined, damaged: false });
    return undefined;
  }

  #setAside(node: string): string | undefined {
    const s = this.spot(node);
    if (s.process) return `${node} still runs`;
    if (s.data !== undefined && !s.pristine) {
      if (this.record.some((m) => m.id === s.data)) return `${node} loses the data of a current member`;
      if (!this.held) return `${node} may hold the last copy`;
      if (s.cluster !== this.cluster) return `${node} loses the data of another cluster`;
    }
    this.change(node, {
      data: undefined,
      pristine: false,
      blank: false,
      damaged: false,
      latch: undefined,
      started: false,
      cluster: clusterId,
    });
    return undefined;
  }
}
