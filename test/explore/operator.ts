/**
 * An operator who follows Quorate's machine-readable remedies literally, but never confirms what is untrue.
 *
 * @module
 */
import type { Refusal } from "../../src/model/refusal.ts";
import type { Remedy } from "../../src/model/remedy.ts";
import { endOf } from "./manager.ts";
import type { Stage } from "./stage.ts";

/** How often the same advice is followed. More would be a circle. */
const MOST_TIMES = 2;
const MOST_DEPTH = 6;
/** These obstacles are no limits of Quorate. If they outlast the faults, taking the edit back would hide a defect. */
const FAILURES = ["start", "certificate", "failedBefore"];

/** Quorate does not make this change by design. With fewer than three voters, it leaves a restart to the operator. */
const isLimit = ({ reason }: Refusal): boolean =>
  reason?.kind === "restartStopsAll" || reason?.kind === "unsupported" && !FAILURES.includes(reason.what);

export class Operator {
  readonly #followed = new Map<string, number>();

  constructor(readonly stage: Stage) {}

  /** Advice that has not helped may help now that the faults are gone. */
  forget(): void {
    this.#followed.clear();
  }

  #isNew(...advice: readonly unknown[]): boolean {
    const key = JSON.stringify(advice), times = this.#followed.get(key) ?? 0;
    this.#followed.set(key, times + 1);
    return times < MOST_TIMES;
  }

  /** Follows the first remedy that is possible. `command` has given the refusals. Returns whether anything was done. */
  async follow(
    refusals: readonly Refusal[],
    command: readonly string[] = ["apply"],
    depth = 0,
  ): Promise<boolean> {
    for (const remedy of depth > MOST_DEPTH ? [] : refusals.flatMap((r) => r.remedies ?? [])) {
      if (!this.#isPossible(remedy) || !this.#isNew(command, remedy)) continue;
      this.stage.log(`operator: ${JSON.stringify(remedy)}`);
      if (await this.#carryOut(remedy, command, depth)) return true;
    }
    return false;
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
        // Nobody has destroyed the cluster on purpose.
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
    const { stage } = this, free = replace ? this.#freeHost() : undefined;
    stage.set(
      ...stage.asMembers([...stage.members().filter((other) => other !== host), ...free ? [free] : []]),
    );
  }

  /** A dry run is an invitation to the real command. What that one refuses has advice of its own. */
  async #run(words: readonly string[], depth: number): Promise<boolean> {
    const { stage } = this, args = words.filter((word) => word !== "--dry-run");
    const confirms = args[0] === "recover" || args[0] === "restore" ? ["--yes-lose-writes"] : [];
    const ran = await stage.quorate(...args, ...confirms, "-o", "json");
    return ran.code === 0 || ran.code === 5 || await this.follow(endOf(ran).refusals, args, depth + 1);
  }

  /**
   * What is left when no remedy is possible and the faults are gone: advice in words. The scenario's notes record it, because a
   * script could not have followed it.
   */
  async improvise(refusals: readonly Refusal[]): Promise<boolean> {
    const { stage } = this;
    const did = (what: string): true => (stage.notes.add(`without a remedy, the operator ${what}`), true);
    const lost = stage.faults.flatMap((f) => f.needsReplacement ? f.hosts : [])
      .find((host) => stage.members().includes(host) && stage.isHurt(host));
    if (lost !== undefined && stage.members().length > 1) {
      this.#takeOut(lost, true);
      return did("replaced a lost host");
    }
    // `init` has reported this limit beforehand. The advice is in words, because Quorate edits no setting of another tool.
    const advice = refusals.map((r) => `${r.evidence}. ${r.unblock}`).join("\n");
    for (
      const [, host = "", setting = ""] of advice.matchAll(
        / on (\S+) .*\(([\w-]+)\).*\. remove that setting from/g,
      )
    ) {
      if (stage.isDown(host) || !this.#isNew("setting", host)) continue;
      // A flag shares its line with others; a variable or a key of a config file does not.
      const edit = setting.startsWith("--") ? `s/${setting}=[^ ]*//` : `/${setting}[=:]/d`;
      const files = `grep -rlI -e '${setting}[=:]' /etc`;
      await stage.lab.must(host, `${files} | xargs -r sed -i '${edit}' && systemctl daemon-reload`);
      return did(`removed ${setting}`);
    }
    // The commands stand between the first and the last line of the advice.
    const alarm = refusals.find(({ reason }) => reason?.kind === "refusesWrites")?.unblock ?? "";
    const [, node, commands] = /^.* as root on (\S+) .*\n([^]+)\n.*$/.exec(alarm) ?? [];
    if (node !== undefined && commands !== undefined && !stage.isDown(node) && this.#isNew("alarm")) {
      await this.#carryOut({ do: "run", node, command: commands }, [], 0);
      return did("typed the commands that end an alarm");
    }
    const limit = refusals.find(isLimit),
      takeBack = limit && stage.wishes.pop();
    takeBack?.();
    return takeBack !== undefined && did(`took back an unsupported edit: ${limit?.evidence}`);
  }
}

/** The name of a service's setting may contain dots. */
function keysOf(key: string): string | readonly string[] {
  const [, name] = /^options\.settings\.(.+)/.exec(key) ?? [];
  return name === undefined ? key : ["options", "settings", name];
}
