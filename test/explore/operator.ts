/**
 * An operator who follows Quorate's preconditions and remedies literally, reads no text, and never confirms what is untrue. The
 * causes of faults, such as a full disk, are removed by the scenario in its own time.
 *
 * @module
 */
import type { Precondition } from "../../src/model/advice/precondition.ts";
import type { Refusal } from "../../src/model/problems/refusal.ts";
import type { Remedy } from "../../src/model/advice/remedy.ts";
import { endOf } from "./manager.ts";
import type { Stage } from "./stage.ts";

/** How often the same advice is followed. More often would be a loop. */
const MOST_TIMES = 2;
const MOST_DEPTH = 6;

/**
 * Whether the precondition says that Quorate does not support a change on this set-up. A fault that outlasts
 * its cause does not count as such a limit.
 */
const isLimit = (precondition: Precondition): boolean =>
  precondition.kind === "changedByHand" || precondition.kind === "configured" ||
  precondition.kind === "hostSetting" ||
  precondition.kind === "installed" && precondition.version !== undefined;

const preconditionsOf = (refusals: readonly Refusal[]): readonly Precondition[] =>
  refusals.flatMap((r) => r.preconditions ?? []);

export class Operator {
  readonly #followed = new Map<string, number>();

  constructor(readonly stage: Stage) {}

  /**
   * Forgets which advice was followed, because advice that has not helped may help once the faults are gone.
   */
  forget(): void {
    this.#followed.clear();
  }

  #isNew(...advice: readonly unknown[]): boolean {
    const key = JSON.stringify(advice);
    const times = this.#followed.get(key) ?? 0;
    this.#followed.set(key, times + 1);
    return times < MOST_TIMES;
  }

  /**
   * Meets the first possible precondition, or else follows the first possible remedy. `command` is the
   * command that gave the refusals. Returns whether anything was done.
   */
  async follow(
    refusals: readonly Refusal[],
    command: readonly string[] = ["apply"],
    depth = 0,
  ): Promise<boolean> {
    if (depth <= MOST_DEPTH && await this.#stopUnqueried(refusals)) return await this.#run(command, depth);
    for (const precondition of preconditionsOf(refusals)) if (await this.#meet(precondition)) return true;
    for (const remedy of depth > MOST_DEPTH ? [] : refusals.flatMap((r) => r.remedies ?? [])) {
      if (!this.#isPossible(remedy) || !this.#isNew(command, remedy)) continue;
      this.stage.log(`operator: ${JSON.stringify(remedy)}`);
      if (await this.#carryOut(remedy, command, depth)) return true;
    }
    return false;
  }

  /**
   * Reverts the last edit if Quorate names a limit that the operator cannot lift, and records that in the
   * scenario's notes.
   */
  withdraw(refusals: readonly Refusal[]): boolean {
    const limit = preconditionsOf(refusals).find(isLimit);
    const takeBack = limit && this.stage.wishes.pop();
    if (takeBack === undefined) return false;
    takeBack();
    this.stage.notes.add(`the operator took back an edit that needs ${JSON.stringify(limit)}`);
    return true;
  }

  /** Members that cannot be queried block `recover` and `restore`. The operator stops them only if the client gets no service. */
  async #stopUnqueried(refusals: readonly Refusal[]): Promise<boolean> {
    const { stage } = this;
    const hosts = refusals.flatMap(({ reason }) => reason?.kind === "unqueried" ? reason.nodes : [])
      .filter((host) => !stage.isDown(host));
    if (hosts.length === 0 || await stage.writesContinue() || !this.#isNew("stop", hosts)) return false;
    stage.log(`operator: stops and disables ${hosts.join(", ")}`);
    await Promise.all(hosts.map((host) => {
      const unit = stage.cluster.unit(host);
      // The unit must stop even if a read-only disk keeps it from being disabled.
      return stage.lab.on(host, `systemctl disable ${unit}; systemctl stop ${unit}`, { timeoutMs: 180_000 });
    }));
    return true;
  }

  /** Tries to meet a precondition. The operator can only remove a setting from a host. */
  async #meet(precondition: Precondition): Promise<boolean> {
    const { stage } = this;
    if (
      precondition.kind !== "hostSetting" || precondition.setting === undefined || precondition.value !== null
    ) return false;
    const hosts = (precondition.node === undefined ? stage.members() : [precondition.node]).filter((host) =>
      !stage.isDown(host)
    );
    if (hosts.length === 0 || !this.#isNew(precondition)) return false;
    stage.log(`operator: ${JSON.stringify(precondition)}`);
    // A flag shares its line with other flags, so only the flag is deleted. For a variable or a config key,
    // the whole line is deleted.
    const edit = precondition.setting.startsWith("--")
      ? `s/${precondition.setting}=[^ ]*//`
      : `/${precondition.setting}[=:]/d`;
    const files = `grep -rlI -e '${precondition.setting}[=:]' ${precondition.file ?? "/etc"}`;
    for (const host of hosts) {
      // The disk may be read-only. The operator tries again when the faults are gone.
      const script = `${files} | xargs -r sed -i '${edit}' && systemctl daemon-reload`;
      const { code, stderr } = await stage.lab.on(host, script);
      stage.log(`  exit code ${code} ${stderr}`);
    }
    return true;
  }

  /** A host that no fault has hit, and that the config or the cluster does not use yet. */
  #freeHost(): string | undefined {
    const { stage } = this;
    return stage.lab.hosts.map(({ name }) => name).find((host) =>
      host === "n4" && !stage.members().includes(host) && !stage.isHurt(host)
    );
  }

  #isPossible(remedy: Remedy): boolean {
    const { stage } = this;
    switch (remedy.do) {
      case "quorate":
      case "again":
        // The operator never runs `forget`, and passes `--gone` only for hosts that are really gone.
        return remedy.args[0] !== "forget" &&
          remedy.args.every((word, at) => remedy.args[at - 1] !== "--gone" || stage.isGone(word));
      case "removeMember":
        return stage.members().includes(remedy.node) && (!remedy.replace || this.#freeHost() !== undefined);
      case "run":
      case "unit":
        return !stage.isDown(remedy.node);
      case "set":
        return true;
    }
  }

  async #carryOut(remedy: Remedy, command: readonly string[], depth: number): Promise<boolean> {
    const { stage } = this;
    switch (remedy.do) {
      case "quorate":
        return await this.#run(remedy.args, depth);
      case "again":
        return await this.#run([...command, ...remedy.args], depth);
      case "removeMember":
        this.#takeOut(remedy.node, remedy.replace === true);
        return true;
      case "set":
        stage.set([keysOf(remedy.key), remedy.value]);
        return true;
      case "run":
      case "unit": {
        const script = remedy.do === "run"
          ? remedy.command
          : `systemctl ${remedy.verb} ${stage.cluster.unit(remedy.node)}`;
        const { code, stderr } = await stage.lab.on(remedy.node, "timeout 50 sh", { stdin: script });
        stage.log(`  exit code ${code} ${stderr}`);
        return true;
      }
    }
  }

  #takeOut(host: string, replace: boolean): void {
    const { stage } = this;
    const free = replace ? this.#freeHost() : undefined;
    stage.set(
      ...stage.asMembers([...stage.members().filter((other) => other !== host), ...free ? [free] : []]),
    );
  }

  /**
   * Runs an advised command. If the advice is a dry run, the real command is run, and the advice of its own
   * refusals is followed too.
   */
  async #run(words: readonly string[], depth: number): Promise<boolean> {
    const { stage } = this;
    const args = words.filter((word) => word !== "--dry-run");
    const confirms = args[0] === "recover" || args[0] === "restore" ? ["--yes-lose-writes"] : [];
    const ran = await stage.quorate(...args, ...confirms, "-o", "json");
    return ran.code === 0 || ran.code === 5 || await this.follow(endOf(ran).refusals, args, depth + 1);
  }
}

/** Splits a config key into its path. The name of a service's setting may itself contain dots. */
function keysOf(key: string): string | readonly string[] {
  const [, name] = /^options\.settings\.(.+)/.exec(key) ?? [];
  return name === undefined ? key : ["options", "settings", name];
}
