/**
 * The text of `quorate check --on`.
 *
 * @module
 */
import { count } from "../../report/format.ts";
import { blank, hang, type Line, type Style } from "../../report/lines.ts";
import { wrap } from "../../report/wrap.ts";
import type { Played } from "./play.ts";
import { SCENARIO_KEYS } from "./selection.ts";
import type { TestHost, Unusable } from "./test_host.ts";

const paragraph = (text: string): readonly Line[] => wrap(text).map((line) => [line]);

const ADVICE: Readonly<Record<Unusable["source"], string>> = {
  connection: "To set SSH options, pass a config with -c, and the names of its nodes to --on.",
  reservation: "If that check was killed, repeat this command with --clean-up.",
  search: "Use hosts on which the service is installed, is stopped, and has no data.",
  plugin: 'The plugin\'s `read` must return `disk: "none"` for a missing or empty data directory.',
};

export const refusalLines = (unusable: readonly Unusable[]): readonly Line[] => [
  [["red", "This check destroys data, and these hosts are not proven empty. Nothing was changed."]],
  ...unusable.flatMap(({ host, reasons }) => hang(`  ${host}  `, reasons.join("\n"))),
  ...[...new Set(unusable.map(({ source }) => source))].flatMap((source) => paragraph(ADVICE[source])),
];

export const hostLine = ({ name, node }: TestHost, reserved: readonly string[]): Line => [
  `  ${name}${node.host === name ? "" : ` (${node.host})`}: ${reserved.join(", ")}`,
];

export const proposalLines = (file: string, hosts: readonly TestHost[]): readonly Line[] => [
  ["These hosts have no data, identity record or process of the service:"],
  ...hosts.map((host) => hostLine(host, [host.service.unit, ...host.directories])),
  ...paragraph(
    `The check runs the commands of ${file} there as root, and forms a cluster. It kills members, and deletes all that is written to ` +
      "these directories meanwhile. At the end, it restores the unit and its settings files.",
  ),
];

const STYLES: Readonly<Record<Played["result"], Style>> = {
  passed: "green",
  failed: "red",
  skipped: "dim",
  "not run": "yellow",
};

/** The columns have fixed widths, because each row is printed as soon as its scenario ends. */
const row = (
  key: string,
  [style, result]: readonly [Style, string],
  commands: string,
  time: string,
  text: string,
): Line => [
  key.padEnd(16),
  [style, result.padEnd(8)],
  `${commands.padStart(8)} ${time.padStart(6)}  ${text}`.trimEnd(),
];

export const TABLE_HEAD: Line = row("SCENARIO", ["bold", "RESULT"], "COMMANDS", "TIME", "");

export const tableRow = ({ key, result, compared, ms, text }: Played): Line =>
  row(
    key,
    [STYLES[result], result],
    `${compared ?? ""}`,
    ms === undefined ? "" : `${Math.round(ms / 1000)}s`,
    text,
  );

export const failureLines = (played: readonly Played[]): readonly Line[] =>
  played.flatMap(({ key, evidence }): readonly Line[] =>
    evidence === undefined ? [] : [blank, [["bold", `${key} failed`]], ...evidence]
  );

export function summaryLines(file: string, played: readonly Played[], hasClient: boolean): readonly Line[] {
  const keysWith = (result: Played["result"]): readonly string[] =>
    played.filter((one) => one.result === result).map(({ key }) => key);
  const failed = keysWith("failed");
  if (failed.length > 0) {
    return [blank, [
      ["red", `${file} failed ${count(failed.length, "scenario")}.`],
      ` To repeat, use --only ${failed.join(",")}; -v shows each step.`,
    ]];
  }
  if (keysWith("not run").length > 0) return [blank, [["yellow", `The check of ${file} is incomplete.`]]];
  const commands = played.reduce((sum, { compared = 0 }) => sum + compared, 0);
  const writes = played.reduce((sum, { concurrentWrites = 0 }) => sum + concurrentWrites, 0);
  const skipped = keysWith("skipped");
  const leftOut = SCENARIO_KEYS.length - played.length;
  const unchecked = [
    ...leftOut > 0 ? [`${count(leftOut, "scenario")} that --only left out`] : [],
    ...skipped.length > 0 ? [`${skipped.join(", ")} (skipped)`] : [],
    ...hasClient && writes === 0 ? ["writes during a change"] : [],
    ...hasClient ? [] : ["whether writes survive (use --write and --read)"],
    "network and disk faults, reboots, upgrades, changed settings, certificates, adoption",
  ];
  return [
    blank,
    [
      ["green", `${file} passed ${count(keysWith("passed").length, "scenario")}.`],
      ` ${count(commands, "command")} had the declared effect.`,
    ],
    ...writes > 0
      ? [[`The client made ${count(writes, "acknowledged write")} during the scenarios, and none was lost.`]]
      : [],
    ...paragraph(`Not checked: ${unchecked.join("; ")}.`),
  ];
}
