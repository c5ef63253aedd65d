/**
 * Commands as plain data: shell text with arguments, which are quoted when the command is rendered. So a plan prints exactly
 * what runs.
 *
 * @module
 */

/** What a fact or a late value is about: a node of the config, or a member by its id. A member may have no node. */
export type Subject = { readonly node: string } | { readonly member: string };

/**
 * A late value is read from the newest observation when its step starts, and is never passed from one step to the next. So a
 * step that is repeated after a crash finds the value in the same way.
 */
export type Late =
  | { readonly late: "memberId"; readonly of: Subject }
  /** What the plugin derives from an observation, e.g. etcd's live `initialCluster`. */
  | { readonly late: "derived"; readonly key: string };

/** Where the management node has a secret. */
export type SecretSource =
  | { readonly file: string; readonly env?: never }
  | { readonly env: string; readonly file?: never };

/** One shell word that expands to a secret. */
export interface Secret extends Command {
  readonly secret: SecretSource;
}

/** Several pieces that form one shell word or the content of one file. The pieces are joined without quotes between them. */
export interface Text {
  readonly plain: readonly string[];
  readonly with: readonly (string | number | Late | Secret)[];
}

/** An argument of a command. Strings, numbers, late values and texts become one quoted word each. */
export type Arg = string | number | Late | Text | Command | readonly Arg[];

export interface Command {
  readonly sh: readonly string[];
  readonly args: readonly Arg[];
  /** Set by {@linkcode judged}. */
  readonly judged?: { readonly question: object; readonly byHand: string };
}

/**
 * A shell command (POSIX sh). Arguments are quoted when it is rendered. A nested command is inserted as it is, and a list becomes
 * separate words.
 *
 * @example
 * ```ts
 * import assert from "node:assert/strict";
 * import { sh } from "./command.ts";
 * import { renderCommand } from "./render.ts";
 *
 * assert.equal(renderCommand(sh`rm -- ${"a b"}`, () => ""), "rm -- 'a b'");
 * ```
 */
export const sh = (parts: TemplateStringsArray, ...args: readonly Arg[]): Command => ({
  sh: [...parts],
  args,
});

/**
 * A command that only fetches facts. The plugin's `judge` gets `question`, which is plain data, with the output, and decides how the
 * step ends. It must be the whole command of a step, and fails anywhere else. `byHand` tells the reader of a runbook what to check.
 */
export const judged = (command: Command, question: object, byHand: string): Command => ({
  ...sh`quorate_judged && ${command}`,
  judged: { question, byHand },
});

/** One word or one file content made of pieces. */
export const text = (parts: TemplateStringsArray, ...pieces: Text["with"]): Text => ({
  plain: [...parts],
  with: pieces,
});

/** The id that the service gave a member. It is known only once the member is in the member list. */
export const memberId = (of: Subject): Late => ({ late: "memberId", of });

/** A value that the plugin derives from the newest observation; a plugin narrows `key` to the ones it has. */
export const derived = <K extends string>(key: K): Late => ({ late: "derived", key });

/** All late values that a command reads. */
export function latesOf(command: Command): readonly Late[] {
  const latesIn = (arg: Arg): readonly Late[] => {
    if (typeof arg === "string" || typeof arg === "number") return [];
    if ("late" in arg) return [arg];
    if ("plain" in arg) return arg.with.flatMap(latesIn);
    if ("sh" in arg) return arg.args.flatMap(latesIn);
    return arg.flatMap(latesIn);
  };
  return command.args.flatMap(latesIn);
}
