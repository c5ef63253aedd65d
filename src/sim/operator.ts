/**
 * The simulated operator. When the faults have ended and a refusal stays, the operator meets its preconditions, and follows its
 * remedies and those of the commands that they name. The first advice must change the verdict, and no advice may lead back to an
 * earlier state.
 *
 * @module
 */
import { advise } from "../model/advice/advise.ts";
import type { Outcome } from "../model/runs/event.ts";
import { keyOf, preconditionsOf, type Refusal } from "../model/problems/refusal.ts";
import { quorate, type Remedy } from "../model/advice/remedy.ts";
import { simulatedCommands, valuesOf } from "./command_line.ts";
import type { EditedConfig } from "./faults/config_edits.ts";
import type { Host } from "./host.ts";
import { endOnAdvice, isMember, manualWorkFor } from "./manual_work.ts";
import type { ManualTask } from "./model.ts";
import { type Disk, newer } from "./peer.ts";
import { taskToMeet } from "./preconditions.ts";
import { isLimit } from "./checks/refusal_reasons.ts";
import type { World } from "./world.ts";

/** How a command has ended. */
export interface Result {
  readonly outcome: Outcome;
  readonly refusals: readonly Refusal[];
  /** The host on which a step has failed. */
  readonly failedOn?: string | undefined;
  /** The nodes whose data a recovery has loaded in a test. If it fails, its message offers them for `--from`. */
  readonly loaded?: readonly string[];
}

/** How the simulated operator runs Quorate. Both functions return undefined once an invariant is violated. */
export interface Terminal {
  /** Runs `quorate` with these arguments, and confirms whatever it asks. */
  run(args: readonly string[]): Promise<Result | undefined>;
  /** Lets the timer run until its result stays the same. */
  wait(): Promise<Result | undefined>;
}

/** `leadsOn`: the command was refused, and the operator has followed its advice in turn. */
type Progress = "done" | "leadsOn" | "refused";

const MOST_ROUNDS = 20;
const HELPS = "advice improves the situation";

export class Operator {
  /** Each remedy with the situation in which it was followed. */
  readonly #followed = new Set<string>();
  /**
   * Each situation and refusal whose first remedy was carried out. If one of them occurs again, the advice has led in a
   * circle.
   */
  readonly #advised = new Set<string>();
  /** The last round has carried out the first remedy of the timer's refusals. */
  #wasFirst = false;
  /** A step of the last advised command has failed. A fault that no check could see may be the cause. */
  #hasFailed = false;
  /** The node that was last taken out of `members:` on advice. */
  #leaving: string | undefined;
  /** The config or the plugin does not allow an advised command. What an operator then does by hand is not simulated. */
  #isLimited = false;

  constructor(readonly world: World, readonly config: EditedConfig, readonly terminal: Terminal) {}

  /** Follows advice until there is none. Returns whether there was any. */
  async followAdvice(first: Result): Promise<boolean> {
    const { world } = this;
    let result: Result | undefined = first;
    const states = new Set<string>();
    for (let round = 0; result !== undefined; round++) {
      if (result.refusals.some(isLimit)) return round > 0;
      const verdict = verdictOf(result);
      const state = `${this.#situation()} ${verdict}`;
      // The failure has shown the operator a fault that no check could see, so an earlier state now has other remedies.
      if (this.#hasFailed) states.clear();
      if (states.has(state) && this.#hasHope()) {
        world.violate(HELPS, `advice leads back to an earlier state: ${textOf(result.refusals)}`);
        return true;
      }
      states.add(state);
      this.#wasFirst = false;
      if (round === MOST_ROUNDS && !this.#hasHope()) return true;
      if (round === MOST_ROUNDS) world.violate(HELPS, `there is still advice after ${round} rounds`);
      else if (!await this.#act(result.refusals)) {
        if (world.violation === undefined) this.#judgeDeadEnd(result);
        return round > 0;
      }
      if (this.#isLimited) return true;
      result = world.violation === undefined ? await this.terminal.wait() : undefined;
      if (result && this.#wasFirst && verdictOf(result) === verdict && this.#hasHope()) {
        world.violate(HELPS, `the first remedy does not change the verdict: ${textOf(result.refusals)}`);
        return true;
      }
    }
    return true;
  }

  /** The first refusal is the most important one. */
  async #act(refusals: readonly Refusal[]): Promise<boolean> {
    return await this.#byHand(refusals.slice(0, 1)) || await this.#follow(refusals, ["apply"]) ||
      await this.#byHand(refusals);
  }

  /** Follows the first remedy that was not tried in this situation. `command` is the command that has reported the refusals. */
  async #follow(refusals: readonly Refusal[], command: readonly string[]): Promise<boolean> {
    const { world } = this;
    const situation = this.#situation();
    // A remedy that runs `recover` leads on to that command's own advice, which may still have untried alternatives.
    const key = (remedy: Remedy): string => JSON.stringify([situation, command, remedy]);
    const remedies = refusals.flatMap((r) => r.remedies ?? []).filter((r) => this.#isPossible(r));
    const answer = JSON.stringify([situation, command, refusals.map(keyOf), remedies]);
    if (this.#advised.has(answer) && this.#hasHope()) {
      world.violate(
        HELPS,
        `${JSON.stringify(remedies[0])} was followed, and leads back to ${textOf(refusals)}`,
      );
      return false;
    }
    for (const remedy of remedies.filter((r) => !this.#followed.has(key(r)))) {
      world.tell("operator", JSON.stringify(remedy));
      world.count(`an operator follows advice: ${remedyLabel(remedy)}`);
      this.#followed.add(key(remedy));
      this.#hasFailed = false;
      const end = await this.#carryOut(remedy, command, refusals);
      const isFirst = end === "done" && remedy === remedies[0] && !this.#hasFailed;
      if (isFirst) this.#advised.add(answer);
      if (command[0] === "apply") this.#wasFirst = isFirst;
      if (end === "leadsOn") this.#followed.delete(key(remedy));
      if (end !== "refused") return true;
    }
    const hasPortToOpen = refusals.some((r) => r.reason?.kind === "pathBlocked") && command[0] === "apply";
    if (remedies.length > 0 && !hasPortToOpen && this.#hasHope()) {
      world.violate(HELPS, `no remedy helps against ${textOf(refusals)}`);
    }
    return false;
  }

  /** A replacement needs a free node. Advice that the simulator cannot follow is counted, so that the summary shows it. */
  #isPossible(remedy: Remedy): boolean {
    const { world, config } = this;
    if (remedy.do === "removeMember") return !remedy.replace || config.spare() !== undefined;
    // `--retry` only saves the wait for the next try, and helps only after a precondition was met.
    if (remedy.do === "quorate" && remedy.args.includes("--retry")) return false;
    const isKnown = this.#isSimulated(remedy);
    if (!isKnown) world.count(`advice is not simulated: ${remedyLabel(remedy)}`);
    return isKnown;
  }

  #isSimulated(remedy: Remedy): boolean {
    const { world, config } = this;
    if (remedy.do === "quorate") return simulatedCommands.includes(remedy.args[0] ?? "");
    if (remedy.do === "set") return config.setting(remedy.key, remedy.value) !== undefined;
    if (remedy.do !== "run") return true;
    return world.cluster.advised?.(world.host(remedy.node), remedy.command) !== undefined;
  }

  async #carryOut(
    remedy: Remedy,
    command: readonly string[],
    advising: readonly Refusal[],
  ): Promise<Progress> {
    const { world, config } = this;
    switch (remedy.do) {
      case "quorate":
        return await this.#run(remedy.args, advising);
      case "again":
        return await this.#run([...command, ...remedy.args], advising);
      case "removeMember":
        config.remove(remedy.node, remedy.replace === true);
        this.#leaving = remedy.node;
        return "done";
      case "set":
        config.setting(remedy.key, remedy.value)?.();
        return "done";
      case "unit":
        if (remedy.verb === "restart") this.#restart(world.host(remedy.node));
        else if (remedy.verb === "stop") endOnAdvice(this.world, world.host(remedy.node), "success");
        else world.host(remedy.node).unit.enabled = true;
        return "done";
      case "run":
        world.cluster.advised?.(world.host(remedy.node), remedy.command)?.();
        return "done";
    }
  }

  /** Kills a process. Its unit or the timer then starts it again. */
  #restart(host: Host): void {
    if (host.process) endOnAdvice(this.world, host, "signal");
    else this.world.start(host);
  }

  /** After a dry run that shows a plan, the operator runs the same command for real. */
  async #run(
    words: readonly string[],
    advising: readonly Refusal[],
  ): Promise<Progress> {
    const args = words.filter((word) => word !== "--dry-run");
    this.#isLimited ||= this.world.model.lacks?.some((feature) => feature === args[0]) === true;
    if (this.#isLimited) return "done";
    let result = await this.terminal.run(args);
    // A member that keeps restarting may change its state between the prompt and the confirmation.
    for (let left = 5; left > 0 && result?.refusals[0]?.reason?.kind === "changedMeanwhile"; left--) {
      result = await this.terminal.run(args);
    }
    const [loaded] = result?.loaded ?? [];
    const hasFailedToLoad = result?.outcome === "failed" && !result.loaded?.includes(result.failedOn ?? "");
    if (hasFailedToLoad && loaded !== undefined && !valuesOf(args, "--from").includes(loaded)) {
      const others = args.filter((word, index) => word !== "--from" && args[index - 1] !== "--from");
      return await this.#run([...others, "--from", loaded], advising);
    }
    this.#hasFailed ||= result?.outcome === "failed" || result?.outcome === "unfinished";
    // A rebuild may find a blocked path only after its first change.
    const isCutShort = result?.outcome === "unfinished" && args[0] === "rebuild";
    if (isCutShort && await this.#openPaths(result?.refusals ?? [])) return "leadsOn";
    if (result?.outcome !== "refused") return "done";
    this.#isLimited ||= result.refusals.some(isLimit);
    if (this.#isLimited) return "done";
    if (await this.#byHand(result.refusals.filter((r) => r.reason?.kind === "unqueried"))) {
      return await this.#run(args, advising);
    }
    if (await this.#byHand(result.refusals.filter((r) => this.world.cluster.manualTask?.(r)))) {
      const later = await this.terminal.wait();
      const isRemoved = args[0] === "rebuild" && later?.outcome === "steady" &&
        !isMember(this.world, args[2]);
      return later === undefined || isRemoved ? "done" : await this.#run(args, advising);
    }
    if (args[0] === "rebuild") return await this.#afterRebuild(result.refusals, advising);
    // The refusals of `apply` are handled after the next run of the timer.
    if (args[0] === "apply") return "done";
    return await this.#follow(result.refusals, args) ? "leadsOn" : "refused";
  }

  /**
   * `rebuild` compares the hashes and tests the network. It may only be refused for a finding of those tests, or because the
   * cluster is not adopted yet.
   */
  async #afterRebuild(refusals: readonly Refusal[], advising: readonly Refusal[]): Promise<Progress> {
    const isDiverged = (all: readonly Refusal[]): boolean => all.some((r) => r.reason?.kind === "diverged");
    // If `rebuild` has found diverged data, the timer reports that from now on.
    if (
      (isDiverged(refusals) && !isDiverged(advising)) ||
      await this.#openPaths(refusals)
    ) return "leadsOn";
    const unnamed = refusals.filter(({ reason }) =>
      reason?.kind === "unsupported" && reason.what === "unnamed"
    );
    if (await this.#follow(unnamed, ["apply"])) return "leadsOn";
    this.world.violate(HELPS, `rebuild was advised, and is refused: ${textOf(refusals)}`);
    return "done";
  }

  #openPaths(refusals: readonly Refusal[]): Promise<boolean> {
    return this.#byHand(refusals.filter((r) => r.reason?.kind === "pathBlocked"));
  }

  /** Meets a precondition, or does other work by hand that a refusal asks for. */
  async #byHand(refusals: readonly Refusal[]): Promise<boolean> {
    const { world } = this;
    for (const refusal of world.violation === undefined ? refusals : []) {
      const task = this.#taskFor(refusal);
      if (task === undefined) continue;
      const key = `${this.#situation()} ${keyOf(refusal)}`;
      if (this.#followed.has(key)) {
        world.violate(HELPS, `its advice does not help against ${textOf([refusal])}`);
      }
      this.#followed.add(key);
      world.tell("operator", task.name);
      world.count(`an operator follows advice: ${task.name}`);
      await task.work();
      const retry = refusal.remedies?.find(isRetry);
      if (retry !== undefined) await this.terminal.run(retry.args);
      return true;
    }
    return false;
  }

  #taskFor(refusal: Refusal): ManualTask | undefined {
    const { world } = this;
    if (refusal.reason?.kind === "undeclaredEffect") return { name: "reviews a step", work: () => {} };
    const task = manualWorkFor(world, refusal, this.#leaving);
    if (task !== undefined) return task;
    const preconditions = preconditionsOf(refusal);
    const asksFor = (what: string): boolean =>
      preconditions.some((one) => one.kind === "changedByHand" && one.what === what);
    if (asksFor("chooseData")) return { name: "chooses the right data", work: () => this.#chooseData() };
    // The quorum is lost, and only `policy.readOnly` rules out a recovery. Other work stays read-only (`isLimit`).
    if (asksFor("readOnly")) {
      return {
        name: "removes policy.readOnly",
        work: () => this.config.isWritable = true,
      };
    }
    return preconditions.map((one) => taskToMeet(world, one)).find((one) => one !== undefined);
  }

  /** S27 without a majority: all members are stopped, and the service starts again from the one with the right data. */
  async #chooseData(): Promise<void> {
    const { world } = this;
    const record = world.record() ?? [];
    const members = [...world.hosts.values()].filter((host) =>
      record.some((member) => member.id === host.peer?.id)
    );
    const gaps = (host: Host): number => host.own.disk?.gaps?.length ?? 0;
    const [best] = members.filter((host) => world.isCopy(host)).sort((one, other) => gaps(one) - gaps(other));
    if (best === undefined) return;
    world.tell("operator", `stops and disables all members; ${best.name} has the right data`);
    for (
      const host of [...world.hosts.values()].filter((host) =>
        record.some((member) =>
          member.id === host.own.disk?.memberId || world.nodeOf(member)?.name === host.name
        )
      )
    ) {
      world.end(host, "success");
      host.unit.enabled = false;
    }
    const remedies = [quorate("recover", "SERVICE", "--from", best.name)] as const;
    await this.#follow([{
      rule: "S27",
      evidence: "no majority",
      unblock: advise({ run: "quorate recover" }),
      remedies,
    }], []);
  }

  /** Checks that it is right that no advice is left. */
  #judgeDeadEnd({ outcome, refusals }: Result): void {
    const { world } = this;
    const preconditions = refusals.slice(0, 1).flatMap(preconditionsOf);
    const leaving = this.#leaving;
    // A successor cannot join with settings that its peers reject, and the simulated operator cannot change those.
    const needsSettings = preconditions.some((one) =>
      one.kind === "configured" && one.key === "options.settings"
    );
    if (isMember(this.world, leaving) && !needsSettings) {
      world.violate(HELPS, `${leaving} was taken out on advice, and stays: ${textOf(refusals)}`);
    }
    if (world.record() !== undefined || outcome !== "quorumLost" || !this.#hasHope()) return;
    // Without `recover`, the only way back is the repair by hand that the refusal must name. It is not simulated.
    if (world.lacks("recover") && refusals.some((r) => preconditionsOf(r).length > 0)) return;
    // The options of the config rule `recover` out.
    if (preconditions.some((one) => one.kind === "changedByHand" && one.what === "options")) return;
    world.violate("an intact newest disk leads back to a cluster", textOf(refusals));
  }

  /** Whether advice could help: the cluster serves, or a newest disk is intact, has every acknowledged write, and has its ids. */
  #hasHope(): boolean {
    const { world } = this;
    const hosts = [...world.hosts.values()];
    const isNewest = ({ realm, log }: Disk): boolean =>
      !hosts.some(({ volume: { disk } }) => disk?.realm === realm && newer(disk.log, log));
    return world.record() !== undefined || hosts.some((host) => {
      const { disk } = host.volume;
      return disk !== undefined && disk.clusterId !== "" && disk.commit.index > 0 && world.isCopy(host) &&
        !world.cluster.blank(disk) && isNewest(disk);
    });
  }

  /** All that advice can improve: the config, the members, the processes and the data on each host, and its faults. */
  #situation(): string {
    const { world, config } = this;
    const hosts = [...world.hosts.values()].map((
      { own, own: { disk }, volume, closedSince, process, up, full, broken, unit },
    ) => [
      process,
      [up, full, broken, volume === own, unit.enabled],
      disk?.realm,
      disk?.memberId,
      disk?.gaps?.length,
      disk?.damage,
      closedSince,
    ]);
    return JSON.stringify([
      config.desired.map((node) => node.name),
      config.policy,
      config.isWritable,
      config.version,
      world.record()?.map((member) => member.id),
      hosts,
    ]);
  }
}

const isRetry = (remedy: Remedy): remedy is Extract<Remedy, { do: "quorate" }> =>
  remedy.do === "quorate" && remedy.args.includes("--retry");

const verdictOf = ({ outcome, refusals }: Result): string =>
  JSON.stringify([outcome, refusals.map((r) => [keyOf(r), r.remedies, preconditionsOf(r)])]);

const textOf = (refusals: readonly Refusal[]): string =>
  refusals.map((r) => `${r.rule} ${r.evidence}`).join("; ");

function remedyLabel(remedy: Remedy): string {
  if (remedy.do === "quorate") return remedy.args[0] ?? remedy.do;
  return remedy.do === "set" ? `set ${remedy.key}` : remedy.do;
}
