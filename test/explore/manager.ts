/**
 * The management node of a scenario: Quorate's processes, its config, and its alerts.
 *
 * @module
 */
import { parseDocument } from "yaml";
import type { Lab, Running } from "../hosts/mod.ts";
import { exists } from "../hosts/place.ts";
import { within } from "../hosts/process.ts";
import type { Message } from "../../src/alerts/message.ts";
import type { Event, Outcome } from "../../src/model/runs/event.ts";
import type { Refusal } from "../../src/model/problems/refusal.ts";
import { environment, writeSshConfig } from "../lab/managed.ts";
import { Violation } from "./findings.ts";
import type { Program } from "./program.ts";
import type { Ran, Setting } from "./types.ts";

/** How a run has ended. The outcome `none` means that it was killed, or has not started. */
export interface RunEnd {
  readonly outcome: Outcome | "none";
  readonly refusals: readonly Refusal[];
  /** A summary for the log. */
  readonly text: string;
}

/** The timeout of a run: several times the longest `policy.deadline` of a scenario. */
const RUN_MS = 900_000;
const hung = (what: string) => new Violation("crash", `${what} has not ended in ${RUN_MS / 60_000} minutes`);
const WATCH_EVERY = "6s";

export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

const jsonLines = <T>(text: string): readonly T[] =>
  text.split("\n").slice(0, -1).filter((line) => /^\{".*\}$/.test(line)).map((line) => JSON.parse(line));

/** Parses how the last run in this output has ended. */
export function endOf({ code, out, err }: Ran): RunEnd {
  const all = jsonLines<Event>(out);
  return summary(all.filter(({ run }) => run === all.at(-1)?.run), `exit code ${code}: ${err.trim()}`);
}

function summary(events: readonly Event[], otherwise: string): RunEnd {
  const end = events.findLast((e) => e.event === "runEnded");
  const refusals = events.flatMap((event) => {
    if (event.event === "refused") return event.refusals;
    return event.event === "quorumLost" ? [event.refusal] : [];
  });
  const reasons = [
    ...events.flatMap((event) =>
      event.event === "stepFailed"
        ? `${event.step.id}: ${event.failure.what}: ${event.failure.output?.slice(-400) ?? ""}`
        : []
    ),
    ...refusals.map((r) => `${r.rule} ${r.evidence} (fix: ${r.unblock})`),
  ];
  if (end === undefined) return { outcome: "none", refusals, text: otherwise };
  return { outcome: end.outcome, refusals, text: `${end.outcome}: ${reasons.join("; ") || (end.why ?? "")}` };
}

export class Manager {
  readonly config: string;
  readonly alertsFile: string;
  readonly state: string;
  /** When the state directory was last replaced. Quorate cannot close an incident from before. */
  stateSince: number = 0;
  /** Every process, with its arguments. */
  readonly processes: { readonly args: readonly string[]; readonly at: number; readonly running: Running }[] =
    [];
  #watch: Running | undefined;
  #watches = false;
  #killAtStep: number | undefined;
  #killer: ReturnType<typeof setInterval> | undefined;
  #armedAt = 0;
  #parsed: { readonly text: string; readonly value: unknown } | undefined;
  readonly #scanned = new Map<Running, number>();

  constructor(
    readonly lab: Lab,
    readonly program: Program,
    readonly service: string,
    readonly log: (line: string) => void,
  ) {
    const { dir } = lab;
    this.config = `${dir}/quorate.yaml`;
    this.alertsFile = `${dir}/alerts.jsonl`;
    this.state = `${dir}/state`;
    writeSshConfig(lab);
  }

  #start(args: readonly string[]): Running {
    const running = this.lab.spawn([
      ...environment(this.lab.dir),
      "NO_COLOR=1",
      ...this.program.argv,
      ...args,
    ]);
    this.processes.push({ args, at: Date.now(), running });
    return running;
  }

  async run(...args: readonly string[]): Promise<Ran> {
    this.log(`$ quorate ${args.join(" ")}`);
    const running = this.#start(args);
    const ended = await within(running.exited, RUN_MS);
    if (ended === undefined) throw hung(`quorate ${args.join(" ")}`);
    const { code, stdout: out, stderr: err } = await running.exited;
    const ran = { code, out, err };
    this.log(args.includes("json") ? `  ${endOf(ran).text}` : `  exit code ${code}\n${err}${out}`.trimEnd());
    return ran;
  }

  /** Switches from the timer to `watch` for all further runs. */
  useWatch(): void {
    this.#watches = true;
  }

  /** One run of the timer, or the next pass of `watch` that starts from now on. A `watch` that has exited is started again. */
  async runOnce(): Promise<RunEnd> {
    if (!this.#watches) return endOf(await this.run("apply", "-o", "json"));
    const since = Date.now();
    const watch = this.#watch ??= this.#start(["watch", "-o", "json", "--every", WATCH_EVERY]);
    for (let hasExited = false, read = 0; !hasExited;) {
      if (Date.now() - since > RUN_MS) throw hung("a pass of watch");
      hasExited = await within(watch.exited, 200) !== undefined;
      if (read === watch.stdout().length) continue;
      read = watch.stdout().length;
      const events = jsonLines<Event>(watch.stdout());
      const fresh = events.filter((e) => e.event === "runStarted" && Date.parse(e.time) >= since).map((e) =>
        e.run
      );
      const run = events.findLast((e) => e.event === "runEnded" && fresh.includes(e.run))?.run;
      if (run === undefined) continue;
      const end = summary(events.filter((e) => e.run === run), "");
      this.log(`watch, run ${run}: ${end.text}`);
      return end;
    }
    const { code, stderr } = await watch.exited;
    const text = `watch has ended with ${code}: ${stderr.slice(-400)}`;
    this.#watch = undefined;
    this.log(text);
    return { outcome: "none", refusals: [], text };
  }

  /** Stops `watch` until the next `runOnce`. */
  async stopWatch(): Promise<void> {
    if (this.#watch === undefined) return;
    this.#watch.kill("SIGTERM");
    if (await within(this.#watch.exited, RUN_MS) === undefined) throw hung("a stopped watch");
    this.#watch = undefined;
  }

  /** Keeps `watch` from reacting to `work`. */
  async suspended<T>(work: () => Promise<T>): Promise<T> {
    this.#watch?.kill("SIGSTOP");
    return await work().finally(() => this.#watch?.kill("SIGCONT"));
  }

  /** The events of all runs, the oldest first. */
  events(): readonly Event[] {
    return this.processes.flatMap(({ running }) => jsonLines<Event>(running.stdout()))
      .filter(({ event }) => event !== undefined).toSorted((a, b) => a.time.localeCompare(b.time));
  }

  alerts(): readonly Message[] {
    return exists(this.alertsFile) ? jsonLines<Message>(Deno.readTextFileSync(this.alertsFile)) : [];
  }

  /** Returns a function that gives the events since a time of day. It is cheap enough to poll, because it parses each line once. */
  follower(): (sinceMs: number) => readonly Event[] {
    const read = new Map<Running, number>();
    const events: Event[] = [];
    return (sinceMs) => {
      for (const { running } of this.processes) {
        const out = running.stdout();
        const end = out.lastIndexOf("\n") + 1;
        events.push(...jsonLines<Event>(out.slice(read.get(running), end)));
        read.set(running, end);
      }
      return events.filter(({ time }) => Date.parse(time) >= sinceMs);
    };
  }

  /** Kills the process that starts the `step`th step from now on. Pass undefined to cancel the kill. */
  killAt(step: number | undefined): void {
    this.#killAtStep = step;
    this.#armedAt = Date.now();
    clearInterval(this.#killer);
    if (step !== undefined) this.#killer = setInterval(() => this.#killIfDue(), 20);
  }

  #killIfDue(): void {
    if (this.#killAtStep === undefined) return;
    for (const { running } of this.processes) {
      const out = running.stdout();
      if (this.#scanned.get(running) === out.length) continue;
      this.#scanned.set(running, out.length);
      const steps = jsonLines<Event>(out).filter((e) => e.event === "stepStarted")
        .filter((e) => Date.parse(e.time) >= this.#armedAt);
      if (steps.length < this.#killAtStep) continue;
      running.kill("SIGKILL");
      this.log(`the manager is killed at ${steps.at(-1)?.step.id}`);
      return this.killAt(undefined);
    }
  }

  #pathOf(path: Setting[0]): readonly string[] {
    const keys = typeof path === "string" ? path.split(".") : path;
    return ["nodes", "ssh", "alerts"].includes(keys[0] ?? "") ? keys : ["services", this.service, ...keys];
  }

  get(path: Setting[0]): unknown {
    const text = Deno.readTextFileSync(this.config);
    if (this.#parsed?.text !== text) this.#parsed = { text, value: parseDocument(text).toJS() };
    return structuredClone(this.#pathOf(path).reduce((value, key) => Object(value)[key], this.#parsed.value));
  }

  /** Edits the config, and returns the settings that revert the edit. */
  set(...settings: readonly Setting[]): readonly Setting[] {
    const document = this.#document();
    const before: Setting[] = [];
    for (const [path, value] of settings) {
      const keys = this.#pathOf(path);
      const own = keys[0] === "services" ? keys.slice(2) : keys;
      // If this edit creates a parent map, reverting the edit deletes that map too.
      const created = own.findIndex((_, at) => at > 0 && this.get(own.slice(0, at + 1)) === undefined);
      before.unshift(created < 0 ? [own, this.get(own)] : [own.slice(0, created + 1), undefined]);
      if (value !== undefined) document.setIn(keys, document.createNode(value));
      else if (document.hasIn(keys)) document.deleteIn(keys);
      this.log(`config: ${own.join(".")}: ${JSON.stringify(value) ?? "deleted"}`);
    }
    // Without a last comment, the deletion of the last key would look like a truncated file.
    document.comment = " end";
    Deno.writeTextFileSync(`${this.config}.new`, document.toString({ lineWidth: 0 }));
    Deno.renameSync(`${this.config}.new`, this.config);
    return before;
  }

  #document() {
    return parseDocument(Deno.readTextFileSync(this.config));
  }

  [Symbol.dispose](): void {
    clearInterval(this.#killer);
    this.processes.forEach(({ running }) => running.kill("SIGKILL"));
  }
}
