/**
 * Kills `apply` at a step, and checks that the next runs finish the work. The product has no hooks for this.
 * A test reads the events that `apply -o json` prints, and kills the process at the chosen step.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Running, until } from "../hosts/mod.ts";
import type { Event } from "../../src/model/runs/event.ts";
import type { Managed, Ran } from "./managed.ts";
import { reportFigures } from "../figures.ts";

/** The maximum number of runs until the cluster matches the config. */
const RUNS = 4;
/**
 * The delays in milliseconds from a step's start to the kill. They hit the command before it is sent, while
 * it runs, and after it is done.
 */
const DELAYS = [0, 0, 5, 15, 30, 60, 120, 300];

/**
 * An extra silent run is required only after one in this many kills, because a converged run has already
 * checked that nothing differs.
 */
const SILENT_EACH = 4;

/** The minimum number of steps in the last of several changes. */
const SHORTEST = 4;

/** A run reaches any of its steps within this time. */
const REACHES_STEP_MS = 300_000;

/** The point at which a run was killed. */
export interface Death {
  readonly step: string;
  readonly delayMs: number;
  /** The number of changes that the run has begun. */
  readonly changes: number;
  readonly steps: number;
}

/** A config to apply, and the members that it names. */
export interface Goal {
  readonly config: string;
  readonly hosts: readonly string[];
}

/** One case to test, such as a bootstrap or a removal. */
export interface Leg {
  readonly name: string;
  /** The number of changes that one run of this case makes. @default 1 */
  readonly changes?: number;
  /** Prepares the cluster for the k-th kill, and returns the config to apply. */
  readonly round: (k: number) => Promise<Goal>;
}

/** Kills runs on one cluster, at one step after another. */
export class Crash {
  #seed: number;

  /** One in `each` steps gets a kill, and the seed chooses which. */
  constructor(readonly site: Managed, readonly seed: number, readonly each = 1) {
    this.#seed = seed;
  }

  #random<T>(of: readonly T[]): T | undefined {
    this.#seed = (Math.imul(this.#seed, 1_103_515_245) + 12_345) >>> 0;
    return of[(this.#seed >>> 8) % of.length];
  }

  /**
   * Kills a run at each step in turn, or at one in `each` steps. After each kill, further runs must finish
   * the work. Several legs take turns, so that each starts from what the previous leg has left. A leg with no
   * steps left is applied without a kill.
   */
  async everyStep(...legs: readonly Leg[]): Promise<void> {
    const runs = legs.map((): number[] => []);
    const steps = legs.map(() => Infinity);
    // If a run has several changes, the kills must be close enough together to reach the last change.
    const each = legs.some((leg) => (leg.changes ?? 1) > 1) ? Math.min(this.each, SHORTEST) : this.each;
    // The first kill is always at step 1, because it shows how many steps there are.
    const after = (step: number): number => step + (step === 1 ? each - (this.seed - 1) % each : each);
    for (let k = 1; k <= Math.max(...steps); k = after(k)) {
      for (const [at, leg] of legs.entries()) {
        let goal = await leg.round(k);
        if (k > (steps[at] ?? 0)) {
          await this.converge(goal.config);
          continue;
        }
        let death = await this.killAt(goal.config, k);
        // A run may end between two changes because a fact was briefly unknown. The next run then continues.
        for (let tries = 1; death === undefined; tries++) {
          assert(tries < RUNS, `${leg.name}: no run comes as far as step ${k}`);
          await this.converge(goal.config);
          goal = await leg.round(k);
          death = await this.killAt(goal.config, k);
        }
        const last = death.changes === (leg.changes ?? 1) && after(k) > death.steps;
        try {
          await this.#afterDeath(goal);
          runs[at]?.push(await this.converge(goal.config));
          await this.landed(goal, k % SILENT_EACH === 0 || last);
        } catch (error) {
          const where = `${leg.name}, killed ${death.delayMs} ms into step ${k}, ${death.step}`;
          throw new Error(`${where}: ${error instanceof Error ? error.message : error}`, { cause: error });
        }
        if (last) steps[at] = death.steps;
      }
    }
    for (const [at, { name }] of legs.entries()) {
      let kills = 0;
      for (let k = 1; k <= (steps[at] ?? 0); k = after(k)) kills++;
      assert.equal(runs[at]?.length, kills, `${name}: every kill was made`);
      reportFigures({ kills });
      console.log(
        `${name}: killed at ${kills} of ${steps[at]} steps; then ${Math.max(...runs[at] ?? [])} runs at most`,
      );
    }
  }

  /**
   * Starts a run, and kills it at step number `step`, counted over all of its changes. Returns undefined if
   * the run ends before that step.
   */
  async killAt(config: string, step: number): Promise<Death | undefined> {
    const begun = `"event":"step(?:Started|Skipped)"`;
    // The pattern can match in only one way. Otherwise the regex engine would backtrack exponentially while
    // there are fewer steps.
    const come = await this.#until(config, new RegExp(`^(?:(?:(?!${begun})[^])*${begun}){${step}}.*\n`));
    if (come === undefined) return undefined;
    const { running, said } = come;
    const delayMs = this.#random(DELAYS) ?? 0;
    if (delayMs > 0) await new Promise((r) => setTimeout(r, delayMs));
    running.kill("SIGKILL");
    await running.exited;
    const events = eventsOf(said);
    const lengths = events.flatMap((e) => e.event === "changeStarted" ? [e.steps.length] : []);
    const steps = lengths.reduce((sum, n) => sum + n, 0);
    const at = events.at(-1);
    assert(at !== undefined && "step" in at && typeof at.step !== "string");
    return { step: at.step.id, delayMs, changes: lengths.length, steps };
  }

  /**
   * Starts a run, and waits until its output matches `far`. On a busy machine a host may answer too slowly,
   * so it retries with a new run.
   */
  async #until(
    config: string,
    far: RegExp,
    tries = 1,
  ): Promise<{ readonly running: Running; readonly said: string } | undefined> {
    const running = this.site.start(config, "apply", "-o", "json");
    try {
      const [said] = await running.says(far, REACHES_STEP_MS);
      return { running, said };
    } catch (error) {
      await running[Symbol.asyncDispose]();
      if (/"event":"changeDone"[^]*"outcome":"unfinished"/.test(running.stdout())) return undefined;
      if (tries === RUNS || running.stdout().includes('"changeStarted"')) throw error;
      return await this.#until(config, far, tries + 1);
    }
  }

  /** Runs `apply` until the cluster is as desired. Returns the number of runs that changed something. */
  async converge(config: string): Promise<number> {
    const told: string[] = [];
    for (let runs = 1; runs <= RUNS; runs++) {
      let ran = await this.#run(config);
      // A command of the killed run may still hold its node's lock. A run that yields to it does not count,
      // because a timer's next run would be later.
      await until("the locks of the dead run are free", async () => {
        if (ran.outcome !== "yielded") return true;
        ran = await this.#run(config);
        return ran.outcome !== "yielded";
      }, 60_000);
      told.push(ran.told);
      if (ran.code === 0) return runs;
    }
    throw new Error(`${RUNS} runs did not converge:\n${told.join("\n---\n")}`);
  }

  async #run(config: string) {
    const { code, out, err } = await this.site.quorate(config, "apply", "-o", "json");
    const events = eventsOf(out);
    const end = events.at(-1);
    assert(end?.event === "runEnded", `no end was told: ${code} ${out} ${err}`);
    const told = events.flatMap((event) => {
      if (event.event === "stepFailed") {
        return [
          `${event.step.id} on ${event.failure.on}: ${event.failure.what}: ${event.failure.output ?? ""}`,
        ];
      }
      return event.event === "refused" ? event.refusals.map((r) => `${r.rule}: ${r.evidence}`) : [];
    });
    return { code, outcome: end.outcome, told: [`${end.outcome}: ${end.why ?? ""}`, ...told].join("\n") };
  }

  /**
   * Checks the state between the kill and the next run: there is at most one cluster. It also tries a client
   * write.
   */
  async #afterDeath({ hosts: [host = ""] }: Goal): Promise<void> {
    await this.oneCluster();
    await this.write(host);
  }

  readonly #written: string[] = [];

  /** Tries to write a key. If the write is acknowledged, the key must exist from then on. */
  async write(host: string): Promise<void> {
    const key = crypto.randomUUID();
    if (await this.site.note(host, key)) this.#written.push(key);
  }

  /** Forgets the written keys, because the cluster was recreated. */
  forget(): void {
    this.#written.length = 0;
    this.site.forget();
  }

  /**
   * Asserts that exactly these members form one healthy cluster, that no key is lost, and that nothing is
   * left behind. With `then`, the next `apply` must also be silent.
   */
  async landed({ config, hosts }: Goal, then = true): Promise<void> {
    await this.site.mustBe(...hosts);
    assert.equal(
      (await this.oneCluster()).length,
      hosts.length,
      "the service runs on the members, and nowhere else",
    );
    assert.deepEqual(await this.#intents(), [], "hosts with the intent of an unfinished bootstrap");
    const kept = await this.site.noted(hosts[0] ?? "");
    assert.deepEqual(this.#written.filter((key) => !kept.has(key)), [], "acknowledged writes that were lost");
    if (!then) return;
    const again: Ran = await this.site.quorate(config, "apply");
    assert.deepEqual(again, { code: 0, out: "", err: "" }, "the next apply is silent");
  }

  /** Returns the hosts on which the service runs, and asserts that all of them report the same cluster. */
  async oneCluster(): Promise<readonly string[]> {
    const running = await this.site.running();
    const clusters = new Set(running.flatMap(({ cluster }) => cluster ?? []));
    assert(clusters.size <= 1, `two clusters: ${JSON.stringify(running)}`);
    return running.map(({ name }) => name);
  }

  /** The hosts that still have the intent of a bootstrap. */
  async #intents(): Promise<readonly string[]> {
    const said = await Promise.all(this.site.lab.hosts.map(async ({ name }) => {
      const { code } = await this.site.lab.on(name, "ls /var/lib/quorate/*/intent").catch(() => ({
        code: 1,
      }));
      return code === 0 ? [name] : [];
    }));
    return said.flat();
  }
}

/** Parses NDJSON events. A last line that a kill has cut off is dropped. */
export const eventsOf = (out: string): readonly Event[] =>
  out.split("\n").slice(0, -1).map((line): Event => JSON.parse(line));
