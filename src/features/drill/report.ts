/**
 * The report of a drill, as a JSON document and as text for a reader who does not know Quorate.
 *
 * @module
 */
import { type Drill, type DrillCheck, type DrillPart, verdictOf } from "../../model/policy/drill.ts";
import { duration } from "../../model/text/duration.ts";
import { blank, type Line, type Style } from "../../report/lines.ts";
import { COLUMNS, wrap } from "../../report/wrap.ts";

type Verdict = ReturnType<typeof verdictOf>;

export interface DrillReport {
  readonly schemaVersion: 1;
  /** Quorate's version, and the management node. */
  readonly version: string;
  readonly host: string;
  readonly result: Verdict;
  readonly services: readonly (Drill & { readonly result: Verdict })[];
}

export function drillReport(drills: readonly Drill[], version: string, host: string): DrillReport {
  const services = drills.map((drill) => ({ ...drill, result: verdictOf(drill.checks) }));
  return { schemaVersion: 1, version, host, result: verdictOf(services), services };
}

const TITLES: Readonly<Record<DrillPart, string>> = {
  restore: "Restore of the newest backup",
  spare: "Spare host",
  certificate: "Certificate authority",
  alert: "Alert channel",
  leadership: "Leadership transfer",
  rebuild: "Rebuild of a follower",
};

const RESULTS: Readonly<Record<DrillCheck["result"], readonly [Style, string]>> = {
  passed: ["green", "passed"],
  failed: ["red", "FAILED"],
  refused: ["yellow", "refused"],
  unproven: ["yellow", "not proven"],
  unused: ["dim", "not configured"],
  unsupported: ["dim", "not supported"],
};
const INDENT = 16;

const timeText = (time: string): string => time.replace("T", " ").replace(/\.\d+Z$/, " UTC");

function checkLines({ part, subject, result, evidence, unblock, ms }: DrillCheck): readonly Line[] {
  const [style, word] = RESULTS[result];
  const details = [evidence, ...unblock === undefined ? [] : [`Fix: ${unblock}`]];
  return [
    [
      [style, word.padEnd(INDENT)],
      ["bold", subject === "" ? TITLES[part] : `${TITLES[part]}: ${subject}`],
      ms === undefined || result === "unsupported" ? "" : ` (${duration(ms)})`,
    ],
    ...details.flatMap((text) => wrap(text, COLUMNS - INDENT)).map((text) => [" ".repeat(INDENT) + text]),
  ];
}

export const drillText = ({ version, host, services }: DrillReport): readonly Line[] =>
  services.flatMap(({ service, plugin, startedAt, endedAt, checks, result }, at): readonly Line[] => [
    ...at === 0 ? [] : [blank],
    [["bold", `Drill of ${service} (${plugin})`]],
    [`From ${timeText(startedAt)} to ${timeText(endedAt)}`],
    [`By Quorate ${version} on ${host}`],
    blank,
    ...checks.flatMap(checkLines),
    blank,
    [
      "Result: ",
      RESULTS[result],
      ` (${
        [...Map.groupBy(checks, (one) => RESULTS[one.result][1].toLowerCase())]
          .map(([word, same]) => `${same.length} ${word}`).join(", ")
      })`,
    ],
  ]);
