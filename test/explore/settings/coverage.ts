/**
 * Records which settings have run, and summarizes that. The record is beside that of the other tests, in git's own folder.
 *
 * @module
 */
import { TestRecord } from "../../../scripts/test/record.ts";
import { exists } from "../../hosts/place.ts";
import type { Verdict } from "../findings.ts";
import { rowNamesOf, subjectOf, subjects } from "./subjects.ts";

export interface Lived {
  readonly service: string;
  /** The arguments that repeat the life. */
  readonly args: readonly string[];
  readonly commit: string;
  readonly seconds: number;
  readonly outcome: Verdict;
  /** The drawn settings, by their names in the plugin's table. */
  readonly settings: readonly string[];
  /** The settings that the set-up has without a draw, such as those for TLS. */
  readonly ofSetUp: readonly string[];
  /** Whether the life has passed all events. Only then have its settings run. */
  readonly isComplete: boolean;
}

const recordPath = (): string | undefined => new TestRecord().path?.replace(/tests(?=\.jsonl$)/, "settings");

export function record(lived: Lived): void {
  const path = recordPath();
  if (path !== undefined) Deno.writeTextFileSync(path, `${JSON.stringify(lived)}\n`, { append: true });
}

export function recorded(): readonly Lived[] {
  const path = recordPath();
  if (path === undefined || !exists(path)) return [];
  return Deno.readTextFileSync(path).split("\n").filter((line) => line.endsWith("}")).map((line) =>
    JSON.parse(line)
  );
}

/** The settings of a service that have run, by their names in its table. */
export const coveredIn = (lives: readonly Lived[], service: string): ReadonlySet<string> =>
  new Set(
    lives.filter((one) => one.service === service && one.isComplete).flatMap(({ settings }) => settings),
  );

/** For each service: its lives, how many settings have run, and the names in its table that matter and have not. */
export function summaryOf(all: readonly Lived[]): string {
  return Object.keys(subjects).flatMap((service) => {
    const lives = all.filter((one) => one.service === service);
    const minutes = Math.round(lives.reduce((sum, { seconds }) => sum + seconds, 0) / 60);
    const covered = coveredIn(all, service);
    const drawable = new Set(rowNamesOf(service, subjectOf(service).candidates));
    const present = [...covered, ...lives.flatMap(({ isComplete, ofSetUp }) => isComplete ? ofSetUp : [])];
    const rows = subjectOf(service).table.rows.filter(({ kind }) => kind !== "harmless");
    const missing = [...Map.groupBy(rows, ({ kind }) => kind)].map(([kind, some]) => {
      const names = some.flatMap((row) => row.names.filter((name) => !hasRun(name, present)));
      return `  never run, ${kind}: ${names.join(" ") || "none"}`;
    });
    return [
      `${service}: ${lives.length} lives in ${minutes} min, ${
        lives.filter((one) => one.isComplete).length
      } ` +
      `of them complete; ${covered.size} of ${drawable.size} candidate settings have run`,
      ...missing,
    ];
  }).join("\n");
}

/** A name in a table may have `*` for any text. */
function hasRun(name: string, present: readonly string[]): boolean {
  const pattern = new RegExp(`^${name.split("*").map(RegExp.escape).join(".*")}$`);
  return present.some((setting) => pattern.test(setting));
}
