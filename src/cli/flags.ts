/**
 * Flags and arguments that commands share.
 *
 * @module
 */
import type { FlagParametersForType, TypedPositionalParameters } from "@stricli/core";
import { A_DURATION, durationHint, LONGEST_MS, millis } from "../model/text/duration.ts";
import type { Cli, GlobalFlags } from "./cli.ts";

/**
 * Rejects an empty path, which usually comes from an unset variable in a script. It would mean the current folder, and
 * could select the wrong config.
 */
function path(input: string): string {
  if (input === "") throw new RangeError("it must name a file or a folder");
  return input;
}

/** A boolean flag. */
export const toggle = (brief: string) =>
  ({ kind: "boolean", default: false, withNegated: false, brief }) as const;

export const globalFlags: FlagParametersForType<GlobalFlags, Cli> = {
  config: {
    kind: "parsed",
    parse: path,
    optional: true,
    placeholder: "FILE",
    brief:
      "The config: a file or a folder [default: $QUORATE_CONFIG, ./quorate.yaml, ~/.config/quorate/, /etc/quorate/]",
  },
  state: {
    kind: "parsed",
    parse: path,
    optional: true,
    placeholder: "DIR",
    brief:
      "The folder for journal, state files, locks and snapshots [default: $QUORATE_STATE, for root /var/lib/quorate]",
  },
  quiet: toggle("Print problems only"),
  verbose: { kind: "counter", optional: true, brief: "Also print observations, step ids and commands" },
  color: {
    kind: "enum",
    values: ["auto", "always", "never"],
    default: "auto",
    brief: "Use colours; $NO_COLOR turns them off, too",
  },
  noInput: toggle("Never ask a question"),
};
export const globalAliases = { c: "config", q: "quiet", v: "verbose" } as const;

/** A flag that is a duration; its value in milliseconds. */
export const time = {
  kind: "parsed",
  parse(input: string): number {
    const ms = millis(input);
    if (ms === undefined) {
      const hint = durationHint(input);
      throw new RangeError(`it must be ${A_DURATION}${hint === undefined ? "" : `; ${hint}`}`);
    }
    if (ms < 1 || ms > LONGEST_MS) throw new RangeError("it must be a duration from 1ms to 596h");
    return ms;
  },
  optional: true,
  placeholder: "DURATION",
} as const;
/** The services that a command is about. */
export const services: TypedPositionalParameters<readonly string[], Cli> = {
  kind: "array",
  parameter: {
    parse: String,
    placeholder: "SERVICE",
    brief: "A service of the config [default: all]",
    proposeCompletions: proposeServices,
  },
};

/** One positional argument that is a service. */
export const oneService = {
  parse: String,
  optional: true,
  placeholder: "SERVICE",
  proposeCompletions: proposeServices,
} as const;

/** Proposes service names for shell completion. It does not read the config if the word is a flag. */
async function proposeServices(this: Cli, partial: string): Promise<readonly string[]> {
  return partial.startsWith("-") ? [] : (await this.names()).services;
}

/** The output format; text is the default. */
export const output = <const V extends string>(values: readonly V[]) =>
  ({ kind: "enum", values, default: "text", brief: "The output format" }) as const;
export const withOutput = { ...globalAliases, o: "output" } as const;

export function atLeastOne(input: string): number {
  const value = Number(input);
  if (!Number.isSafeInteger(value) || value < 1) {
    throw new RangeError("it must be a whole number of at least 1");
  }
  return value;
}

/** A flag or an argument that is any text. */
export const anyText = { kind: "parsed", parse: String, optional: true } as const;

/** The flag `--option` of the commands that have `--from`. */
export const serviceOptions = {
  ...anyText,
  variadic: true,
  placeholder: "NAME=VALUE",
  brief: "With --from: set a service option that Quorate cannot detect on the hosts",
} as const;

/** A flag that names a node. */
export const oneNode = {
  ...anyText,
  placeholder: "NODE",
  async proposeCompletions(this: Cli) {
    return (await this.names()).nodes;
  },
} as const;

/** The arguments of a command that needs exactly one service. */
export const theService = {
  kind: "tuple",
  parameters: [{ ...oneService, optional: false, brief: "A service of the config" }],
} as const;

/** The flags of a command that prints a document. */
export type DocumentFlags = GlobalFlags & { readonly output: "text" | "json" | "yaml" };
export const documentFlags = { output: output(["text", "json", "yaml"]) } as const;

/** The positional parameters of a command that takes a single argument. */
export const oneArgument = <const P>(parameter: P) => ({ kind: "tuple", parameters: [parameter] }) as const;
