/**
 * Writes docs/commands.md from the same texts and parsers as `--help` and the man page, and from the metrics' help texts.
 *
 * @module
 */
import { metricFamilies } from "../../src/alerts/metrics.ts";
import { groups } from "../../src/cli/help/groups.ts";
import { type HelpRow, usageLines } from "../../src/cli/help/layout.ts";
import { allCommands, exits, files, variables } from "../../src/cli/help/manual_sections.ts";
import { code, row } from "./markdown.ts";

type Commands = Awaited<ReturnType<typeof allCommands>>;

const list = (rows: readonly HelpRow[]): string =>
  rows.map(([name, meaning]) => `- ${code(name.trim())}: ${meaning}`).join("\n");

const table = (heading: string, rows: readonly HelpRow[]): string =>
  [row(heading, "meaning"), row("-", "-"), ...rows.map(([name, meaning]) => row(code(name), meaning))].join(
    "\n",
  );

/**
 * Matches the standard `-o` flag. It needs no row, because the usage line shows the formats and the
 * introduction explains the flag.
 */
const isPlainOutput = ([name, meaning]: HelpRow): boolean =>
  name.startsWith("-o,") && meaning === "The output format [default: text]";

/** The flags that at least three commands have with the same meaning, each with the names of those commands. */
function commonFlags(commands: Commands): ReadonlyMap<string, { flag: HelpRow; users: readonly string[] }> {
  const uses = commands.flatMap(({ name, own }) =>
    own.filter((flag) => !isPlainOutput(flag)).map((flag) => ({ name, flag }))
  );
  return new Map(
    [...Map.groupBy(uses, ({ flag }) => flag.join())].flatMap(([key, same]) =>
      same[0] !== undefined && same.length >= 3
        ? [[key, { flag: same[0].flag, users: same.map(({ name }) => name) }] as const]
        : []
    ),
  );
}

export async function commandsPage(): Promise<string> {
  const commands = await allCommands();
  const common = commonFlags(commands);
  const section = (wanted: string): readonly string[] =>
    commands.filter(({ name }) => name === wanted).flatMap(({ name, brief, usage, own }) => [
      `### ${name}`,
      `${brief}.`,
      ["```text", ...usageLines(name, usage, 100).map((line) => line.slice(2)), "```"].join("\n"),
      list(own.filter((flag) => !isPlainOutput(flag) && !common.has(flag.join()))),
    ]);
  return [
    "# Commands",
    "<!-- Generated from src/cli/help by `deno task docs`. Do not edit. -->",
    "`quorate COMMAND --help` and `quorate man` also show examples. `-o` or `--output` chooses the output format, which is " +
    "`text` by default. Every command accepts these flags:",
    list(commands[0]?.shared ?? []),
    "Several commands share these:",
    list(
      [...common.values()].map((
        { flag: [name, meaning], users },
      ) => [name, `${meaning} (${users.map(code).join(", ")})`]),
    ),
    ...groups.flatMap(([heading, names]) => [
      `## ${heading.charAt(0)}${heading.slice(1).toLowerCase()}`,
      ...names.flatMap(section),
    ]),
    "## Exit codes",
    "[`status --check`](on-call.md#check-the-status-from-a-script), [`audit`](on-call.md#check-the-status-from-a-script), [`init`](adopt.md#if-init-writes-no-config) and [`drill`](backups.md#drills) have their own rules.",
    table("code", exits),
    "## Environment",
    table("variable", variables),
    "## Files",
    table("path", files),
    "## Metrics",
    "[Alerts and metrics](alerts.md#collect-metrics) shows how to collect them.",
    table("metric", Object.entries(metricFamilies).map(([name, [, help]]) => [name, help])),
  ].join("\n\n");
}
