/**
 * Runs every command in the same state, compares what they print, and then tests what they have promised.
 *
 * @module
 */
import type { Event } from "../../../src/model/runs/event.ts";
import { invariants } from "./invariants.ts";
import { Site } from "./load.ts";
import {
  beginsWithProblem,
  commandsWithConfig,
  manualWorkOf,
  type Screen,
  screenOf,
  wordsOf,
} from "./screen.ts";
import type { Output } from "./command_line.ts";
import type { Scenario, Site as LoadedSite } from "./site.ts";

export interface Violation {
  readonly invariant: string;
  readonly story: string;
}

/** The comparisons that only some scenarios allow. The test fails if too few scenarios make one of them. */
export const comparisons = ["refusals", "alerts", "plans", "commands", "waits", "afterRuns"] as const;

/** `apply` runs this often, once a minute. That is longer than every default delay before a repair. */
const TIMER_RUNS = 12;
const FIRST_ERROR_CODE = 64;
const MOST_ALERT_WORDS = 60;
const GUESS = /\b(probabl[ey]|likely|perhaps)\b/i;

/** A latch or a snapshot only prepares a repair. */
const changesIn = (events: readonly Event[]): readonly string[] =>
  events.flatMap((event) =>
    event.event === "changeStarted" && !event.latchOnly && event.case !== "task" ? [event.case] : []
  );

const isRefused = ({ events }: Output): boolean =>
  events.some(({ event }) => event === "refused" || event === "quorumLost");

const actionOf = (screen: Screen): string =>
  [manualWorkOf(screen), ...commandsWithConfig(screen)].join(" | ");

export class Judge {
  readonly violations: Violation[] = [];
  readonly compared = new Set<typeof comparisons[number]>();
  readonly screens: Screen[] = [];

  constructor(readonly scenario: Scenario) {}

  async play(): Promise<this> {
    const status = await this.#firstScreen("status");
    // `audit --from` ignores the management node's state directory, so it is comparable only before the
    // adoption.
    const withoutConfig = this.scenario.isAdopted ? [] : ["audit --from n1"];
    let toFollow = status;
    for (const line of ["plan", "audit", "init --from n1", ...withoutConfig]) {
      const screen = await this.#firstScreen(line);
      this.#compare(status, screen, line);
      if (withoutConfig.includes(line)) toFollow = screen;
    }
    await this.#apply();
    if (toFollow.problems.length > 0) await this.#follow(toFollow);
    return this;
  }

  /** The violations, each prefixed with the arguments of `show.ts` that reproduce it. */
  get report(): readonly string[] {
    const { service, seed, isAdopted } = this.scenario;
    const name = `${service} ${seed} ${isAdopted ? "adopted" : "new"}`;
    return this.violations.map(({ invariant, story }) => `[${name}] ${invariant}\n${story}\n`);
  }

  #expect(holds: boolean, invariant: string, story: string): void {
    if (!holds) this.violations.push({ invariant, story });
  }

  async #run(site: LoadedSite, line: string): Promise<Output> {
    const output = await site.quorate(...line.split(" "));
    this.#expect(output.code < FIRST_ERROR_CODE, invariants.exit, `${line}: ${output.text}`);
    if (site.world.violation !== undefined) this.violations.push(site.world.violation);
    return output;
  }

  async #firstScreen(line: string): Promise<Screen> {
    using site = await Site.of(this.scenario, !line.includes("--from"));
    const { text } = await this.#run(site, line);
    const screen = screenOf(text);
    const isComplete = screen.problems.length > 0 && actionOf(screen) !== "";
    this.#expect(isComplete || !site.hasStoppedMember, invariants.shown, `${line}: ${text}`);
    const guess = screen.lines.find((line) => GUESS.test(line));
    this.#expect(guess === undefined, invariants.guess, `${line}: ${guess}`);
    this.screens.push(screen);
    return screen;
  }

  #compare(status: Screen, other: Screen, line: string): void {
    const [expected = ""] = status.problems;
    this.#expect(
      beginsWithProblem(other, expected),
      invariants.problem,
      `${line}: ${other.problems.join(" ")}\nstatus: ${expected}`,
    );
    // Without a problem, each command suggests the next step of the set-up.
    if (expected === "") return;
    const story = `${line}: ${actionOf(other)}\nstatus: ${actionOf(status)}`;
    this.#expect(actionOf(status) === actionOf(other), invariants.action, story);
  }

  /** `apply` writes latches and waits, and reports the state at its end. So it is compared with the `status` after it. */
  async #apply(): Promise<void> {
    using forPlan = await Site.of(this.scenario, true);
    using site = await Site.of(this.scenario, true);
    const planned = JSON.parse((await this.#run(forPlan, "plan -o json")).text).services[0].changes[0]?.case;
    const applied = await this.#run(site, "apply");
    if (planned !== undefined) {
      this.compared.add("plans");
      const started = applied.events.find((event) => event.event === "changeStarted")?.case;
      this.#expect(started === planned, invariants.plan, `plan: ${planned}\napply: ${applied.text}`);
    }
    // The reports after a run also know what that run has done.
    const status = screenOf((await this.#run(site, "status")).text);
    if (applied.code !== 0) await this.#compareAfterRun(site, status);
    if (!isRefused(applied)) return;
    this.compared.add("refusals");
    const screen = screenOf(applied.text);
    this.screens.push(screen);
    this.#compare(status, screen, "apply");
    this.#checkAlert(applied, screen);
  }

  async #compareAfterRun(site: LoadedSite, status: Screen): Promise<void> {
    const screenAfter = async (line: string): Promise<Screen> => screenOf((await this.#run(site, line)).text);
    const others = { plan: await screenAfter("plan"), audit: await screenAfter("audit") };
    // Each command takes time, in which a delayed repair may become due.
    if (!beginsWithProblem(await screenAfter("status"), status.problems[0] ?? "")) return;
    this.compared.add("afterRuns");
    for (const [line, screen] of Object.entries(others)) this.#compare(status, screen, `${line} after apply`);
  }

  #checkAlert(applied: Output, screen: Screen): void {
    // A lost quorum is reported at once, so that alert describes the state before the changes of its run.
    if (changesIn(applied.events).length > 0) return;
    const alert = applied.alerts.findLast(({ kind, protection }) =>
      protection === undefined && (kind === "refusal" || kind === "quorumLost")
    );
    if (alert === undefined) return;
    this.compared.add("alerts");
    const { text, details = "" } = alert;
    const parts = [screen.problems[0] ?? "", manualWorkOf(screen), ...screen.commands];
    const missing = parts.filter((part) => !wordsOf(details).includes(wordsOf(part)));
    this.#expect(
      missing.length === 0,
      invariants.alert,
      `details: ${details}\nlack: ${missing.join(" | ")}`,
    );
    // The text has the whole action, or none of it. An approval needs only its command.
    const commands = screen.commands.filter((command) => !command.startsWith("quorate status "));
    const manualWork = manualWorkOf(screen).replace(/ ?then check again$/, "");
    const action = text.includes("To approve it, run") ? commands : [manualWork, ...commands];
    const isWhole = action.every((part) => wordsOf(text).includes(wordsOf(part)));
    const isLeftOut = text.includes("Next: See `quorate status store`.");
    const isShort = text.split(" ").length <= MOST_ALERT_WORDS;
    this.#expect(isShort && (isWhole || isLeftOut), invariants.alert, `alert: ${text}\naction: ${action}`);
  }

  /** Checks advice that asks for no manual work: its command, or a later run, must act on the problem. */
  async #follow(screen: Screen): Promise<void> {
    const manualWork = manualWorkOf(screen);
    const isWait = /^(wait|nothing)\b/.test(manualWork) ||
      (manualWork === "" && wordsOf(screen.lines.join(" ")).includes("a later run"));
    if (manualWork !== "" && !isWait) return;
    this.compared.add(isWait ? "waits" : "commands");
    const lines = screen.commands.map((command) => command.slice("quorate ".length));
    using site = await Site.of(this.scenario, !lines[0]?.startsWith("init "));
    let last: Output | undefined;
    const hasActed = (): boolean => changesIn(last?.events ?? []).length > 0;
    for (const line of lines) last = await this.#run(site, line);
    for (let run = 0; isWait && run < TIMER_RUNS && !hasActed(); run++) {
      await site.world.settle(60_000);
      last = await this.#run(site, "apply");
    }
    this.#expect(hasActed(), invariants.promise, `${screen.lines.join("\n")}\nbut then: ${last?.text}`);
  }
}
