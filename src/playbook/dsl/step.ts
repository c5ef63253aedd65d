/**
 * A step is plain data: it can be printed, hashed, compared and tested without a network.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import type { HookCall } from "../../model/runs/hook_call.ts";
import type { Refusal, RuleName } from "../../model/problems/refusal.ts";
import { SEE_STATUS } from "../../model/advice/usual_advice.ts";
import type { Command } from "./command.ts";
import { type Effect, nothing } from "./effect.ts";
import { lacks, made, Malformed } from "./malformed.ts";
import type { Probe } from "./probe.ts";
import { management, type Where } from "./where.ts";

/**
 * Another command, whose output becomes the standard input of the step's command. It copies a key or a small file between nodes.
 * Its output is never shown, logged or stored.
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
  /** Downloads a file to the management node, and verifies its hash. `kind` names the backup series. */
  | { readonly do: "fetch"; readonly from: string; readonly kind: string }
  /** Uploads a file from the management node, and verifies its hash, a SHA-256 in lower-case hex. */
  | { readonly do: "put"; readonly from: string; readonly to: string; readonly sha256: string };

/** Steps that change nothing: they wait, check a condition, or refuse. */
export type Asking =
  | { readonly do: "wait"; readonly until: Probe }
  | {
    readonly do: "must";
    readonly hold: Probe;
    readonly why: string;
    readonly unblock: AdviceText;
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
/** Refuses the change unless this condition holds. With `actionable: false`, an operator has nothing to do, and gets no alert. */
export const must = (
  hold: Probe,
  why: string,
  unblock: AdviceText,
  options: { readonly actionable?: false } = {},
): Asking => ({ do: "must", hold, why, unblock, ...options });
/**
 * Refuses the change, with an existing refusal or with the parts of a new one.
 *
 * The refusal sends an alert, unless it has `actionable: false`.
 */
export function refuse(refusal: Refusal): Asking;
export function refuse(rule: RuleName, why: string, unblock: AdviceText): Asking;
export function refuse(first: Refusal | RuleName, why = "", unblock = SEE_STATUS): Asking {
  if (typeof first === "string") return { do: "refuse", rule: first, why, unblock };
  const { evidence, ...rest } = first;
  return { do: "refuse", ...rest, why: evidence };
}

export const isActing = (action: Acting | Asking): action is Acting =>
  action.do === "run" || action.do === "fetch" || action.do === "put";

/** Describes a transfer, for the places that show a step's command. */
export const transferText = (action: Exclude<Acting, { readonly do: "run" }>): string =>
  action.do === "fetch" ? `fetch ${action.from}` : `put ${action.from} as ${action.to}`;

/** A command, with a shell comment that names the source of its input. */
export const withInputText = (text: string, of: string, on: string): string =>
  `${text} # standard input: what \`${of}\` prints on ${on}`;

/** Repeats a failed command every `everyMs`, for at most `forMs`. */
export interface Retry {
  readonly forMs: number;
  readonly everyMs: number;
  /** Only an error with this text is retried, such as etcd's "unhealthy cluster". If omitted, every error is retried. */
  readonly when?: string;
  /**
   * The step also waits up to `forMs` for a quorum, and for its `verify` condition. Other steps wait about 10 s, and an
   * election may take longer.
   */
  readonly unserved?: true;
}

interface Common {
  /** One line for plans and reports. */
  readonly title?: string;
  /** The time limit in milliseconds. Default: 60 s. */
  readonly timeoutMs?: number;
  /**
   * Consecutive steps in different lanes run in parallel, and those of one lane in order. A step without a lane waits for all
   * earlier steps.
   */
  readonly lane?: string;
  /** If the step fails, Quorate reports that and continues. Only for a wait, or a command with the effect `nothing`. */
  readonly optional?: boolean;
}

/** A step that changes something says what it does, and why doing it twice is safe. */
export type Safe =
  & Common
  & {
    readonly on: Where;
    readonly effect: Effect;
    /** Checked after the command. The step fails unless this holds. */
    readonly verify?: Probe;
    /** Runs when a later step of the same change fails, provided that its condition `if` holds then (S13). */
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
  readonly optional?: boolean;
  readonly unless?: Probe;
  readonly onlyIf?: Probe;
  readonly idempotent?: true;
  readonly verify?: Probe;
  readonly undo?: {
    readonly command: Command;
    readonly if: Probe;
    readonly effect: Effect;
    /**
     * The id of the later step that confirms this one. Until that step is done, an interruption also runs the undo.
     * Afterwards, the undo never runs.
     */
    readonly until?: string;
  };
  readonly retry?: Retry;
  /** The step was written in the operator's playbook, not in the plugin. Set by the loader. */
  readonly custom?: true;
  /** The step belongs to a hook that follows a complete change. Set by `withHooks`. */
  readonly afterChange?: true;
  /** The step belongs to one of the hooks. Set by `withHooks`. */
  readonly inHook?: true;
  /** The hook that the step belongs to. Set by `withHooks`, except for `beforeJoin` and `beforeLeave`. */
  readonly hook?: HookCall;
  /** The node to whose `beforeJoin` the step belongs. Set by `withHooks`. */
  readonly beforeJoinOf?: string;
}

/**
 * Makes a step. Throws TypeError if a step that changes something lacks its place, its effect or its guard.
 *
 * @example
 * ```ts
 * import assert from "node:assert/strict";
 * import { management, nothing, run, sh, step } from "quorate";
 *
 * const notify = step("tell-oncall", run(sh`notify ${"a member joined"}`), {
 *   on: management,
 *   effect: nothing,
 *   idempotent: true,
 * });
 * assert.deepEqual(JSON.parse(JSON.stringify(notify)), notify);
 * ```
 */
export function step<const Id extends string>(id: Id, action: Acting, options: Safe): Step<Id>;
export function step<const Id extends string>(id: Id, action: Asking, options?: Common): Step<Id>;
export function step(id: string, action: Acting | Asking, options: Common = {}): Step {
  const lacking = isActing(action) ? lacks({ ...options }) : undefined;
  if (lacking !== undefined) throw new Malformed(id, lacking);
  made.steps++;
  return Object.freeze({ id, action, on: management, effect: nothing, timeoutMs: 60_000, ...options });
}

/** Builds steps from a value that may be missing. Without the value, there are no steps. */
export const given = <T, S extends Step>(
  value: T | undefined | false,
  steps: (value: T) => readonly S[],
): readonly S[] => (value === undefined || value === false ? [] : steps(value));

/** The id of a step without its node: `start:n4` → `start`. */
export const baseId = (id: string): string => id.split(":", 1)[0] ?? id;

/** The title of a step, or else its id in words. */
export const titleOf = (step: Step): string => step.title ?? step.id.replaceAll("-", " ").replace(":", " ");
