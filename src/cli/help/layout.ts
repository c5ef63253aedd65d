/**
 * Lays out `--help` in 80 columns.
 *
 * @module
 */
import type { Command, RouteMap } from "@stricli/core";
import { definitions, wrap } from "../../report/wrap.ts";
import type { Cli } from "../cli.ts";
import { globalFlags } from "../flags.ts";
import { commonCommands, groups } from "./groups.ts";
import { type CommandHelp, type CommandName, manual, purpose } from "./texts.ts";

/** A name and its description. */
export type HelpRow = readonly [name: string, meaning: string];

/** The parts of a command's help and man page. */
interface Parts extends CommandHelp {
  readonly args: readonly HelpRow[];
  /** The flags that only this command has. */
  readonly own: readonly HelpRow[];
  /** Flags that every command has. */
  readonly shared: readonly HelpRow[];
}

/** Replaces the parser's help of a command, which does not wrap long lines. */
export const shown = <C extends Command<Cli>>(name: CommandName, command: C): C => ({
  ...command,
  formatUsageLine: ({ prefix }: { readonly prefix: readonly string[] }) =>
    [...prefix, manual[name].usage].join(" ").trimEnd(),
  formatHelp: () => text(helpOf(name, partsOf(name, command))),
});

/** The help of `quorate` itself. */
export const rootShown = <R extends RouteMap<Cli>>(routes: R): R => ({
  ...routes,
  formatHelp: () =>
    text([
      ...wrap(purpose),
      ...section("COMMON COMMANDS", commonCommands.map((name) => [name, manual[name].brief])),
      ...section("OTHER COMMANDS", otherCommands()),
      "",
      "USAGE",
      "  quorate COMMAND [FLAGS] [ARGUMENTS]",
      "  quorate COMMAND --help",
      "  quorate --version",
      "",
      'To begin, follow "Get started" in the README.',
    ]),
});

/** Each purpose, with the names of its commands that are not among the common ones. */
function otherCommands(): readonly HelpRow[] {
  const common = new Set<string>(commonCommands);
  return groups.map(([heading, names]) => [
    heading.toLowerCase(),
    names.filter((name) => !common.has(name)).join(", "),
  ]);
}

/** Reads the arguments and flags of a command from its parser. */
export function partsOf(name: CommandName, { parameters }: Pick<Command<Cli>, "parameters">): Parts {
  const { flags = {}, aliases = {}, positional } = parameters;
  const letters = new Map(Object.entries(aliases).map(([letter, flag]) => [String(flag), letter]));
  const rows = Object.entries(flags).map(([flag, about]) => ({
    isShared: Object.hasOwn(globalFlags, flag),
    row: [flagLabel(flag, letters.get(flag), about), meaningOf(about)] as const,
  }));
  const args = positional?.kind === "array" ? [positional.parameter] : positional?.parameters ?? [];
  return {
    ...manual[name],
    args: args.map(({ placeholder = "ARGUMENT", brief }) => [placeholder, brief]),
    own: rows.filter((one) => !one.isShared).map((one) => one.row),
    shared: [...rows.filter((one) => one.isShared).map((one) => one.row), ["-h, --help", "Print this help"]],
  };
}

const helpOf = (
  name: CommandName,
  { usage, brief, examples, args, own, shared }: Parts,
): readonly string[] => [
  `${brief}.`,
  "",
  "USAGE",
  ...usageLines(name, usage),
  "",
  "EXAMPLES",
  ...definitions(examples.map(([line, what]) => [`quorate ${line}`, what]), 44),
  ...section("ARGUMENTS", args),
  ...section("FLAGS", own),
  ...section("FLAGS OF EVERY COMMAND", shared),
];

const section = (heading: string, rows: readonly HelpRow[]): readonly string[] =>
  rows.length === 0 ? [] : ["", heading, ...definitions(rows)];

/** The usage of a command, wrapped between its parts. */
export function usageLines(name: string, usage: string, width = 80): readonly string[] {
  const first = `  quorate ${name} `;
  // Use non-breaking spaces inside brackets, so that an optional part is not split.
  const whole = usage.replaceAll(/\[[^\]]*\]/g, (part) => part.replaceAll(" ", "\u00a0"));
  return wrap(whole, width - first.length).map((line, i) =>
    `${i === 0 ? first : " ".repeat(first.length)}${line.replaceAll("\u00a0", " ")}`.trimEnd()
  );
}

interface Flag {
  readonly kind: string;
  readonly brief: string;
  readonly placeholder?: string;
  readonly values?: readonly string[];
  readonly default?: unknown;
}

function flagLabel(flag: string, letter: string | undefined, { kind, placeholder, values }: Flag): string {
  const long = `--${flag.replaceAll(/[A-Z]/g, (capital) => `-${capital.toLowerCase()}`)}`;
  const value = values?.join("|") ?? (kind === "parsed" ? placeholder ?? "VALUE" : "");
  return `${letter === undefined ? "   " : `-${letter},`} ${long} ${value}`.trimEnd();
}

const meaningOf = ({ kind, brief, default: value }: Flag): string =>
  kind === "boolean" || typeof value !== "string" ? brief : `${brief} [default: ${value}]`;

const text = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join("");
