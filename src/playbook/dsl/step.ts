/**
 * A step is plain data: it can be printed, hashed, compared and tested without a network.
 *
 * @module
 */
import type { HookCall } from "../../model/failed_hook.ts";
import type { Refusal, RuleName } from "../../model/refusal.ts";
import type { Command } from "./command.ts";
import { type Effect, nothing } from "./effect.ts";
import { lacks } from "./validate_step.ts";
import { made, Malformed } from "./malformed.ts";
import type { Probe } from "./probe.ts";
import { management, type Where } from "./where.ts";

/**
 * Another command, whose output becomes the standard input of a step's own: it brings a key or a small file from one node
 * to another. The output is never shown, logged or kept; what is shown is the command.
 */
export interface StepInput {
  readonly of: Command;
  readonly on: Where;
}

/** Steps that act on a node. */
export type Acting =
  | {
    readonly do: "run";
    readonly command: Command;
    readonly input?: StepInput;
    /** Commands with the same effect on other nodes. The rules are asked once, and all commands are sent at the same time. */
    readonly alongside?: readonly { readonly node: string; readonly command: Command }[];
    /** The command prints the signing request for this certificate file, and the management node signs it. */
    readonly signs?: string;
    /** The command succeeds only after it has verified its fence, or that the data is set aside. That saves a check. */
    readonly proves?: true;
  }
  /** Brings a file from the node to the management node, its hash verified. `kind` names the backup series. */
  | { readonly do: "fetch"; readonly from: string; readonly kind: string }
  /** Brings a file of the management node to the node, its hash (lower-case hex SHA-256) verified there. */
  | { readonly do: "put"; readonly from: string; readonly to: string; readonly sha256: string };

/** Steps that only look. */
export type Asking =
  | { readonly do: "wait"; readonly until: Probe }
  | {
    readonly do: "must";
    readonly hold: Probe;
    readonly why: string;
    readonly unblock: string;
    readonly actionable?: false;
  }
  | { readonly do: "refuse"; readonly why: string } & Omit<Refusal, "evidence">;

export const run = (command: Command, input?: StepInput): Acting => ({
  do: "run",
  command,
  ...(input === undefined ? {} : { input }),
});
export const runProven = (command: Command): Acting => ({ do: "run", command, proves: true });
export const fetch = (from: string, kind: string): Acting => ({ do: "fetch", from, kind });
export const put = (from: string, to: string, sha256: string): Acting => ({ do: "put", from, to, sha256 });
export const wait = (until: Probe): Asking => ({ do: "wait", until });
/** Says no unless this holds; `actionable: false` where a person has nothing to do, so that nobody is alerted. */
export const must = (
  hold: Probe,
  why: string,
  unblock: string,
  options: { readonly actionable?: false } = {},
): Asking => ({ do: "must", hold, why, unblock, ...options });
/** Says no: with a refusal that is there already, or by a rule and in words. */
export function refuse(refusal: Refusal): Asking;
export function refuse(rule: RuleName, why: string, unblock: string): Asking;
export function refuse(first: Refusal | RuleName, why = "", unblock = ""): Asking {
  if (typeof first === "string") return { do: "refuse", rule: first, why, unblock };
  const { evidence, ...rest } = first;
  return { do: "refuse", ...rest, why: evidence };
}

export const isActing = (a: Acting | Asking): a is Acting =>
  a.do === "run" || a.do === "fetch" || a.do === "put";

/** A transfer in words, where a command would stand. */
export const transferText = (a: Exclude<Acting, { readonly do: "run" }>): string =>
  a.do === "fetch" ? `fetch ${a.from}` : `put ${a.from} as ${a.to}`;

/** A command with where its input comes from, as a shell would read it: that is a comment. */
export const withInputText = (text: string, of: string, on: string): string =>
  `${text} # standard input: what \`${of}\` prints on ${on}`;

/** Try again: every `everyMs`, for at most `forMs`; only when the output holds `when`, if that is given. */
export interface Retry {
  readonly forMs: number;
  readonly everyMs: number;
  /** A part of the output that says "not yet" (e.g. etcd's 5 s rule); anything else fails at once. */
  readonly when?: string;
  /** Waits as long for a quorum, too: its election may take longer than any step waits, some 10 s. */
  readonly unserved?: true;
}

export interface Common {
  /** One line for a person. */
  readonly title?: string;
  /** Deadline in milliseconds, 60 s unless told. */
  readonly timeoutMs?: number;
  /**
   * Steps in a row that have lanes run side by side, those of one lane one after the other. A step without one waits for all
   * before it.
   */
  readonly lane?: string;
}

/** A step that changes something says what it does, and why doing it twice is safe. */
export type Safe =
  & Common
  & {
    readonly on: Where;
    readonly effect: Effect;
    /** Asked of a fresh observation afterwards: the step has failed unless it holds. */
    readonly verify?: Probe;
    /** Run when a later step of the same change fails, if `undoIf` holds then (S13). */
    readonly undo?: { readonly command: Command; readonly if: Probe; readonly effect: Effect };
    readonly retry?: Retry;
  }
  & (
    | { readonly unless: Probe; readonly onlyIf?: never; readonly idempotent?: never }
    | { readonly onlyIf: Probe; readonly unless?: never; readonly idempotent?: never }
    | { readonly idempotent: true; readonly unless?: never; readonly onlyIf?: never }
  );

export interface Step<Id extends string = string> {
  readonly id: Id;
  readonly action: Acting | Asking;
  readonly on: Where;
  readonly effect: Effect;
  readonly timeoutMs: number;
  readonly title?: string;
  readonly lane?: string;
  readonly unless?: Probe;
  readonly onlyIf?: Probe;
  readonly idempotent?: true;
  readonly verify?: Probe;
  readonly undo?: {
    readonly command: Command;
    readonly if: Probe;
    readonly effect: Effect;
    /** The id of the step that confirms this one. Before that step is done, an interruption also runs the undo; after it, nothing does. */
    readonly until?: string;
  };
  readonly retry?: Retry;
  /** The step was written in the operator's playbook, not in the plugin. Set by the loader. */
  readonly custom?: true;
  /** The step follows a change that is complete, so no later run repeats it. Set by `withHooks`. */
  readonly afterChange?: true;
  /** The hook of such a step. */
  readonly hook?: HookCall;
}

/**
 * Makes a step. Throws TypeError for one that changes something and does not say where, what, or why twice is safe.
 *
 * @example
 * ```ts
 * import assert from "node:assert/strict";
 * import { management, nothing, run, sh, step } from "quorate";
 *
 * const tell = step("tell-oncall", run(sh`notify ${"a member joined"}`), {
 *   on: management,
 *   effect: nothing,
 *   idempotent: true,
 * });
 * assert.deepEqual(JSON.parse(JSON.stringify(tell)), tell);
 * ```
 */
export function step<const Id extends string>(id: Id, action: Acting, options: Safe): Step<Id>;
export function step<const Id extends string>(id: Id, action: Asking, options?: Common): Step<Id>;
export function step(id: string, action: Acting | Asking, options: Common = {}): Step {
  const lacking = isActing(action) ? lacks(options) : undefined;
  if (lacking !== undefined) throw new Malformed(id, lacking);
  made.steps++;
  return Object.freeze({ id, action, on: management, effect: nothing, timeoutMs: 60_000, ...options });
}

/** Steps for a value that may be missing: they are built only when it is there. */
export const given = <T, S extends Step>(
  value: T | undefined | false,
  steps: (value: T) => readonly S[],
): readonly S[] => (value === undefined || value === false ? [] : steps(value));

/** What a step's id is without the node that it names: `start:n4` → `start`. */
export const baseId = (id: string): string => id.split(":", 1)[0] ?? id;

/** One line for a person. */
export const titleOf = (step: Step): string => step.title ?? step.id.replaceAll("-", " ").replace(":", " ");
