/** An operator in a small world, who does exactly what a remedy or a precondition says. */
import { classify } from "../../src/classify/classify.ts";
import type { Precondition } from "../../src/model/advice/precondition.ts";
import { preconditionsOf, type Refusal } from "../../src/model/problems/refusal.ts";
import type { Remedy } from "../../src/model/advice/remedy.ts";
import type { Surveyed } from "../../src/playbook/contract/plugin.ts";
import { cannotBeginOn } from "../../src/rules/recovery/s19_new_cluster.ts";
import { judgeRecovery } from "../../src/rules/recovery/s19_recover_newest_disk.ts";
import { forbidsNewCluster } from "../../src/rules/recovery/s19_split_brain.ts";
import { input } from "../unit/core_samples.ts";
import { type End, follow, refusalsOf } from "./follow.ts";
import type { SmallWorld } from "./small_world.ts";

export class Operator {
  /** The last command that the operator has run. */
  command: readonly string[] = [];
  refusals: readonly Refusal[] = [];
  /** The invariant that was violated, if any. */
  wrong: string | undefined;
  #isRecovered = false;
  #end: End;

  constructor(readonly world: SmallWorld) {
    this.#end = this.#apply();
    this.#settleDoubt();
  }

  get serves(): boolean {
    return this.#isRecovered || this.world.held;
  }

  /** A summary of all state that following advice can change. */
  get state(): string {
    const { spots, record, target: { desired, policy } } = this.world;
    return JSON.stringify([
      [...spots],
      record,
      desired.map((n) => n.name),
      policy,
      this.command,
      this.#isRecovered,
    ]);
  }

  /**
   * The remedies of the last command that are possible in this world. It has no snapshot, no changeable
   * options, and no host outside the config.
   */
  get remedies(): readonly Remedy[] {
    return this.refusals.flatMap((r) => r.remedies ?? []).filter((remedy) => {
      if (remedy.do === "removeMember") return !remedy.replace || this.#freeNode() !== undefined;
      if (remedy.do === "set") return !remedy.key.startsWith("options.");
      // Skip `restore`, because this world has no snapshot. Skip `forget`, because the cluster was not
      // destroyed on purpose, and `--retry`, which only saves a wait.
      return remedy.do !== "quorate" ||
        !["restore", "forget", "--retry"].some((word) => remedy.args.includes(word));
    });
  }

  follow(remedy: Remedy): void {
    const { world } = this;
    const { target } = world;
    switch (remedy.do) {
      case "quorate":
        return this.#run(remedy.args);
      case "again":
        return this.#run([...this.command, ...remedy.args]);
      case "unit":
        if (remedy.verb === "stop") world.change(remedy.node, { process: false });
        else if (remedy.verb === "restart") world.change(remedy.node, { answers: true, deceived: false });
        else world.change(remedy.node, { held: false, fenced: false, enabled: true });
        break;
      case "removeMember": {
        const free = remedy.replace ? this.#freeNode() : undefined;
        this.#desire([...target.desired.map((n) => n.name).filter((n) => n !== remedy.node), free ?? ""]);
        // A change of `members:` takes effect with `apply`, also if a `rebuild` has advised it.
        if (this.command[0] === "rebuild") this.command = ["apply"];
        break;
      }
      case "set":
        if (remedy.key === "members" && typeof remedy.value === "object") this.#desire(remedy.value);
        else if (remedy.key === "existing") {
          world.target = { ...target, policy: { ...target.policy, existing: true } };
        } else this.wrong = `this world has no key ${remedy.key}`;
        break;
      case "run":
        this.wrong = `this world cannot run ${remedy.command}`;
    }
    this.#run(this.command);
  }

  /** Makes these true, and runs the last command again. */
  meet(preconditions: readonly Precondition[]): void {
    const { world } = this;
    for (const one of preconditions) {
      let nodes: readonly string[];
      if ("nodes" in one) nodes = one.nodes;
      else if ("node" in one && one.node !== undefined) nodes = [one.node];
      else nodes = world.record.flatMap((m) => "member" in one && m.id === one.member ? m.node : []);
      for (const node of nodes) world.change(node, metBy(one));
    }
    this.#run(this.command);
  }

  #freeNode(): string | undefined {
    const { target, record } = this.world;
    return target.nodes.find((n) =>
      !target.desired.includes(n) && record.every((m) => m.node !== n.name) && this.world.spot(n.name).reached
    )?.name;
  }

  #desire(names: readonly string[]): void {
    const { world } = this;
    world.target = { ...world.target, desired: world.target.nodes.filter((n) => names.includes(n.name)) };
  }

  #run(words: readonly string[]): void {
    // If a dry run shows a plan, the operator runs the real command.
    this.command = words.filter((word) => word !== "--dry-run");
    const [name, , node = ""] = this.command;
    if (name === "recover") this.#recover();
    else if (name === "rebuild") this.#rebuild(node);
    else this.#end = this.#apply();
    this.#settleDoubt();
  }

  /**
   * Quorate may say that it cannot tell whether the cluster serves. The operator then supplies what it asks for, and repairs nothing
   * else. If that changes nothing, the doubt was unfounded, and the refusal stays as a dead end.
   */
  #settleDoubt(): void {
    const doubts = this.refusals.filter(({ reason }) =>
      reason?.kind === "quorumUnknown" || reason?.kind === "unqueried"
    );
    if (doubts.length === 0) return;
    const before = this.state;
    for (const one of doubts.flatMap(preconditionsOf)) {
      if (one.kind === "membersConnected") {
        for (const node of one.nodes) this.world.change(node, { answers: true, deceived: false });
      } else if (one.kind === "serviceStopped") {
        this.world.change(one.node, { process: false, enabled: false });
      } else if ("node" in one && one.node !== undefined) this.world.change(one.node, metBy(one));
    }
    if (this.state !== before) this.#run(this.command);
  }

  #apply(end: End = follow(this.world)): End {
    this.command = ["apply"];
    this.refusals = refusalsOf(end.verdict);
    this.wrong ??= end.wrong;
    return end;
  }

  #rebuild(node: string): void {
    const { world } = this;
    const request = { do: "rebuild", node } as const;
    const { memory } = this.#end;
    const verdict = classify(input(world.target, world.look(), { memory, judge: world.judge, request }));
    if (verdict.kind !== "change") {
      this.wrong = `the rebuild is refused: ${refusalsOf(verdict).map((r) => r.evidence).join("; ")}`;
    }
    // The operator vouches that the data is gone.
    if (!world.spot(node).mounted) world.change(node, { data: undefined, blank: false, mounted: true });
    this.#end = this.#apply(follow(world, request));
    if (this.refusals.some(({ rule }) => rule === "S12")) {
      this.command = ["rebuild", world.target.service, node];
    }
  }

  #recover(): void {
    const { world, command } = this;
    const after = (flag: string) => command.filter((_, at) => command[at - 1] === flag);
    const gone = after("--gone");
    const from = after("--from").at(-1);
    const seen = world.look();
    const wishes = { gone, known: this.#end.memory, ...from !== undefined && { from } };
    const begins = judgeRecovery(world.target, seen, this.#survey(), wishes);
    this.refusals = "kind" in begins ? cannotBeginOn(begins.node, seen) : begins;
    if (!("kind" in begins) || this.refusals.length > 0) return;
    // An operator who declares a host gone has also switched it off.
    for (const node of gone) world.change(node, { process: false });
    for (const { name } of begins.others) world.change(name, { process: false, fenced: true });
    world.change(begins.node.name, { process: false });
    this.wrong = forbidsNewCluster(world.look(), begins.node.name)?.evidence ??
      (world.hasCopy(begins.node.name, world.spot(begins.node.name).cluster)
        ? undefined
        : `${begins.node.name} has no usable copy`);
    this.#isRecovered = true;
  }

  #survey(): Readonly<Record<string, Surveyed>> {
    const { spots } = this.world;
    const answering = [...spots].filter(([, s]) => !s.reached && s.process && s.serves && s.told).map(([n]) =>
      n
    );
    return Object.fromEntries(
      [...spots].filter(([, s]) => s.reached).map(([node, spot]): readonly [string, Surveyed] => {
        if (!spot.readable || spot.damaged) return [node, { log: "unknown", answering }];
        const hasLog = spot.data && spot.mounted && !spot.blank;
        return [node, { log: hasLog ? { term: 3n, index: 100n } : "none", answering }];
      }),
    );
  }
}

function metBy(one: Precondition): Parameters<SmallWorld["change"]>[1] {
  switch (one.kind) {
    case "hostUp":
      return { reached: true };
    case "dataMounted":
      return { mounted: true };
    case "readable":
      return { readable: true, mounted: true, marks: true, scanned: true };
    case "installed":
      return { lacks: false };
    case "serviceWorks":
    case "membersConnected":
      return { starts: true, serves: true, deceived: false, answers: true, scanned: true };
    case "serviceStopped":
      return { process: false };
    case "foreignDataRemoved":
      return { process: false, data: undefined, latch: undefined, blank: false, damaged: false };
    default:
      return {};
  }
}
