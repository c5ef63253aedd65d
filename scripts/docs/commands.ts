/**
 * Writes docs/commands.md from the same texts and parsers as `--help` and the man page, from the metrics' help texts,
 * and from the descriptions of the JSON documents.
 *
 * @module
 */
import { metricFamilies } from "../../src/alerts/metrics.ts";
import { groups } from "../../src/cli/help/groups.ts";
import { type HelpRow, usageLines } from "../../src/cli/help/layout.ts";
import { allCommands, exits, files, variables } from "../../src/cli/help/manual_sections.ts";
import { endpointFormats } from "../../src/model/network/endpoints.ts";
import { alertFields, alertKinds, assessmentFields, journalFields } from "./formats.ts";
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

/** The paragraphs that follow a command's flags, by its name. */
const notes: Readonly<Record<string, readonly string[]>> = {
  endpoints: [`FORMAT is one of ${endpointFormats.map(code).join(", ")}.`],
  journal: ["`-o json` prints [events](#the-journal), or the incident whose id you give."],
  reboot: [
    "A host needs a reboot if it has `/run/reboot-required` or a newer kernel, or if `needs-restarting -r` says so. " +
    "A window that spans midnight belongs to the day on which it opens.",
  ],
  backup: [
    "A scheduled backup is overdue when it is late by a quarter of `every`, and by at least 15 minutes.",
  ],
  apply: ["`--wait` stops waiting if the config is edited meanwhile."],
  status: [
    "`-o html` prints a self-contained page with each service's state and incidents. `-v` shows the path from each member to each other one:",
    list([
      ["timed out, no route", "No connection can be opened."],
      ["no listener", "The host answers, but the member does not listen."],
      ["wrong address", "The name leads to another host than on the other members."],
      ["loses 1500 B", "Only small packets arrive. Check the MTUs."],
    ]),
  ],
};

export async function commandsPage(): Promise<string> {
  const commands = await allCommands();
  const common = commonFlags(commands);
  const section = (wanted: string): readonly string[] =>
    commands.filter(({ name }) => name === wanted).flatMap(({ name, brief, usage, own }) => [
      `### ${name}`,
      `${brief}.`,
      ["```text", ...usageLines(name, usage, 100).map((line) => line.slice(2)), "```"].join("\n"),
      list(own.filter((flag) => !isPlainOutput(flag) && !common.has(flag.join()))),
      ...notes[name] ?? [],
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
    table("code", exits),
    "These commands have their own rules:",
    list([
      ["status --check", "See [On call](on-call.md#check-the-status-from-a-script)."],
      [
        "audit",
        "The first that applies: 4 for a lost quorum, 3 for a dangerous event, 1 for an unhealthy member or unchecked host, and 2 for an unprotected event.",
      ],
      [
        "init --from",
        "78 if it cannot adopt the cluster, and 1 if it cannot log in. Otherwise 0 if the first `apply` only writes identity records, 2 if it changes more, 3 if it is refused, and 4 without a quorum.",
      ],
      [
        "drill",
        "0 if the tests pass, 1 if one fails, 3 if `--live` is refused, and 5 if a test could not be completed.",
      ],
    ]),
    "## Environment",
    table("variable", variables),
    'If the start fails with "Oilpan: CagedHeap reservation", raise `ulimit -v` or `LimitAS=` to 64 GiB, and limit the memory with `MemoryMax=` instead.',
    "## Files",
    table("path", files),
    "## Metrics",
    "[Alerts and metrics](alerts.md#collect-metrics) shows how to collect them.",
    table("metric", Object.entries(metricFamilies).map(([name, [, help]]) => [name, help])),
    'If the members run but Quorate cannot query them, `quorate_quorum_held` keeps its last value, and `quorate_refused{rule="S24"}` is 1. ' +
    "If `quorate_voters_healthy` equals `quorate_voters_needed`, one more failure would cost the quorum.",
    "## The assessment",
    "With `-o json`, `status`, `plan` and `audit` have the state, the problems and the advice under `assessment`:",
    list(assessmentFields),
    "## The journal",
    "`quorate journal -o json` prints one event on each line. `--since` has no counterpart for the end, so filter by `time`. " +
    "A run with nothing to do is not recorded. The journal has at most six files of 10 MiB. These are the main fields:",
    list(journalFields),
    "## The alert document",
    "A webhook with the format `json` and `alerts.command` get this document. `on` selects alerts by their kind:",
    list(Object.entries(alertKinds)),
    table("field", Object.entries(alertFields)),
    "Each management node sends its own messages. To remove duplicates, compare `fingerprint`, `kind` and `service`. " +
    "Undelivered alerts about changes are kept for a week. An alert never changes a run's exit code. " +
    "A problem is sent again if it had been gone for an hour, or if no run has checked the service for two days.",
    "Quorate withholds the [heartbeat](alerts.md#notice-a-dead-management-node) in these cases:",
    [
      "- The config or its playbook does not load, or the config looks truncated.",
      "- No receiver has accepted an alert about trouble for `policy.alertAfter`.",
      "- No receiver gets alerts about trouble, and the quorum is lost or a repair is blocked.",
    ].join("\n"),
  ].join("\n\n");
}
