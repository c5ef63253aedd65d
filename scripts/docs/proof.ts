/**
 * The table of results in docs/proof.md, made of the record of the tests. The rest of that page is written by hand.
 *
 * @module
 */
import { type Figures, sumOf } from "../../test/figures.ts";
import { jobsOf } from "../test/jobs.ts";
import {
  CAMPAIGN,
  DEFAULT_RUN,
  type Entries,
  type Entry,
  isCampaign,
  type Pass,
  type TestRecord,
} from "../test/record.ts";
import { code, formatted, row } from "./markdown.ts";

const PAGE = new URL("../../docs/proof.md", import.meta.url);
const GENERATED = /(?<=<!-- `deno task docs` writes this table\. -->\n)[^]*(?=<!-- end -->)/;

/** What each part of `deno task test --long` tests. The other groups run in full in the default run. */
export const parts: Readonly<Record<string, string>> = {
  conformance: "all scenarios of the suite on real hosts, with each version",
  explore: "the kept scenarios, and a batch of drawn ones",
  lab: "each feature on real hosts, with its versions and variations",
  exe: "the executable, its package, timers and `watch`",
  fleets: "clusters that others have set up, through their whole life",
  kubeadm: "kubeadm's etcd through its whole life, with killed repairs",
  crash: "`apply` is killed at every step of every case",
  loss: "`recover` is killed at every step while lost hosts return",
  upgrades: "etcd 3.4 to 3.7 and back, ZooKeeper, Ceph; bad binaries",
  watch: "an hour of random faults under one `quorate watch`",
  frozen: "one of two managers is frozen at random; no change may repeat or overlap",
  soak: "steady runs print nothing, and no file grows",
  unit: "unit, golden and property tests, with more draws",
  sim: "the simulator's tests, with more seeds and all planted bugs",
  seeds: "large ranges of seeds for each model",
  planner: "the planner check over its large ranges",
  mutants: "each planted bug is caught",
};

const NONE = "no recorded pass";
const at = ({ commit, date }: Pass): string => `${code(commit)}, ${date.slice(0, 10)}`;
const duration = (seconds: number): string =>
  seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
const figuresText = (figures: Figures): string =>
  Object.entries(figures).map(([noun, count]) => `${count.toLocaleString("en-US")} ${noun}`).join(", ");

/** The last pass of one test or of several, and its figures. It has no total, so that a new test file seldom changes the page. */
export function resultOf(entries: readonly (Entry | undefined)[]): readonly [pass: string, figures: string] {
  const passes = entries.flatMap((entry) => entry?.passed ?? []).toSorted((a, b) => a.date < b.date ? -1 : 1);
  const [oldest] = passes, isOne = entries.length === 1;
  const failed = entries.flatMap((entry) => entry?.failed ?? []);
  const failures = failed.length === 0 ? [] : [
    `**${isOne ? "" : `${failed.length} `}failed** at ${
      [...new Set(failed.map(({ commit }) => code(commit)))].join(", ")
    }`,
  ];
  if (oldest === undefined) return [[NONE, ...failures].join("; "), ""];
  const isWhole = passes.length === entries.length;
  const isOneCommit = passes.every(({ commit }) => commit === oldest.commit);
  const sources = [...Map.groupBy(passes, ({ source }) => source)].flatMap(([source, { length }]) =>
    source === undefined ? [] : length === passes.length ? source : `${length} ${source}`
  );
  const seconds = passes.reduce((sum, pass) => sum + (pass.seconds ?? NaN), 0);
  const pass = [
    `${isWhole ? "" : `${passes.length} at `}${at(oldest)}${isOneCommit ? "" : " or later"}`,
    ...Number.isNaN(seconds) ? [] : [duration(seconds)],
    ...sources,
  ].join(", ");
  const rest = isWhole ? [] : [`the others have ${NONE}`];
  return [[pass, ...rest, ...failures].join("; "), figuresText(sumOf(passes.map(({ figures }) => figures)))];
}

/** The same for the page, which leaves commits and durations to the record. */
function summaryOf(entries: readonly (Entry | undefined)[]): readonly [pass: string, figures: string] {
  const dates = entries.flatMap((entry) => entry?.passed?.date.slice(0, 10) ?? []).toSorted();
  const failed = entries.filter((entry) => entry?.failed !== undefined).length;
  const pass = [
    dates[0] ?? NONE,
    ...dates.length > 0 && dates.length < entries.length ? [`some have ${NONE}`] : [],
    ...failed > 0 ? [`**${failed} failed**`] : [],
  ];
  return [pass.join("; "), resultOf(entries)[1]];
}

/** The page as it should be with this record. */
export function proofPage(entries: Entries): Promise<string> {
  const page = Deno.readTextFileSync(PAGE), jobs = jobsOf([], true);
  if (!GENERATED.test(page)) {
    throw new Error("docs/proof.md has lost the comments around its table of results");
  }
  const ofPart = (part: string) =>
    jobs.filter(({ group }) => group === part).map(({ name }) => entries[name]);
  const table = [
    row("part", "what it tests", "last pass", "figures"),
    row("-", "-", "-", "-"),
    row("default run", "each feature once, and samples of the rest", ...summaryOf([entries[DEFAULT_RUN]])),
    ...Object.entries(parts).map(([part, what]) => row(code(part), what, ...summaryOf(ofPart(part)))),
    row(
      "campaign",
      "a search with `deno task explore`",
      ...summaryOf([entries[CAMPAIGN]]),
    ),
    ...Object.keys(entries).filter((name) => isCampaign(name) && name !== CAMPAIGN)
      .map((name) => row(name, "the same with one service", ...summaryOf([entries[name]]))),
  ];
  return formatted(page.replace(GENERATED, () => `\n${table.join("\n")}\n\n`));
}

/** Saves the new results, if there are any, in the record and on the page. */
export async function saveResults(record: TestRecord): Promise<void> {
  if (!record.save()) return;
  Deno.writeTextFileSync(PAGE, await proofPage(record.saved()));
  console.log("The results are in scripts/test/record.json and docs/proof.md. Commit both files.");
}
