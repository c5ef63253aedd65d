/**
 * What a command gets: the environment of its process, and the values of the flags that all commands share.
 *
 * @module
 */
import type { CommandContext, StricliProcess } from "@stricli/core";
import { isAbsolute, join } from "node:path";
import { ink, type Line } from "../report/lines.ts";
import type { Around } from "./process/process_env.ts";
import { jsonText, yamlText } from "../report/json.ts";
import { EXIT } from "./exit_codes.ts";
import type { Stream } from "./process/streams.ts";

export { EXIT, type Stream };

export interface Cli extends CommandContext, Around {
  readonly process: StricliProcess;
  /** The number of arguments after `--`. */
  readonly escaped?: number;
  /** The service and node names in the config, for shell completion. Empty if no config can be read. */
  readonly names: () => Promise<{ readonly services: readonly string[]; readonly nodes: readonly string[] }>;
}

export type GlobalFlags = {
  readonly config?: string;
  readonly quiet: boolean;
  /** How often `-v` was given. */
  readonly verbose?: number;
  readonly color: "auto" | "always" | "never";
  readonly noInput: boolean;
  readonly state?: string;
};

/**
 * Whether to use colours. Unless `--color` decides, they are off with NO_COLOR (no-color.org), or if the terminal has
 * none.
 */
export const coloured = (cli: Cli, stream: Stream, { color }: GlobalFlags): boolean =>
  color === "always" ||
  (color === "auto" && stream.terminal && !cli.env["NO_COLOR"] && cli.env["TERM"] !== "dumb");

export const isVerbose = ({ verbose }: GlobalFlags): boolean => (verbose ?? 0) > 0;

/** Prints the command's result on stdout. */
export const print = (cli: Cli, flags: GlobalFlags, lines: readonly Line[]): void =>
  cli.out.write(ink(lines, coloured(cli, cli.out, flags)));

/** Prints messages other than the command's result on stderr. */
export const say = (cli: Cli, flags: GlobalFlags, lines: readonly Line[]): void =>
  cli.err.write(ink(lines, coloured(cli, cli.err, flags)));

/** Returns a function that reports, with `-v`, why a host is reached through the system's `ssh`. */
export const viaSsh = (cli: Cli, flags: GlobalFlags) => (host: string, why: string): void => {
  if (isVerbose(flags)) say(cli, flags, [viaSshLine(host, why)]);
};
export const viaSshLine = (host: string, why: string): Line => [
  `quorate: connecting to ${host} with the system's \`ssh\`: ${why}`,
];

/**
 * Ends a command with this exit code. A message is printed as an error; without a message, the reason must have been
 * printed already.
 */
export class Exit extends Error {
  constructor(readonly code: number, message?: string) {
    super(message);
  }
}

/** The command cannot be carried out as it was typed. */
export class UsageError extends Exit {
  constructor(message: string) {
    super(EXIT.usage, message);
  }
}

export const errorLine = (text: string): Line => [["red", "quorate: "], text];
export const warningLine = (text: string): Line => [["yellow", `quorate: ${text}`]];

/** Prints a usage error, and returns its exit code. */
export function misused(cli: Cli, flags: GlobalFlags, message: string): number {
  say(cli, flags, [errorLine(message)]);
  return EXIT.usage;
}

/** The state directory, which holds the memory, the journal, the locks and the snapshots. */
export function stateDir({ env, cwd }: Cli, { state }: GlobalFlags): string {
  const named = state ?? env["QUORATE_STATE"];
  if (named) return isAbsolute(named) ? named : join(cwd, named);
  if (Deno.uid() === 0) return "/var/lib/quorate";
  const xdg = env["XDG_STATE_HOME"];
  return xdg && isAbsolute(xdg)
    ? join(xdg, "quorate")
    : join(env["HOME"] ?? cwd, ".local", "state", "quorate");
}

/** Prints a document as JSON or YAML, or its text. */
export async function printDocument(
  cli: Cli,
  flags: GlobalFlags & { readonly output: string },
  document: object,
  text: () => readonly Line[],
): Promise<void> {
  if (flags.output === "text") print(cli, flags, text());
  else cli.out.write(flags.output === "json" ? jsonText(document) : await yamlText(document));
}
