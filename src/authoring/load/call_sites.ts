/**
 * Wraps the module that an author's file imports as `"quorate"`, so that `step`, `sh` and `extend` record their call sites. A
 * mistake in their result can then be shown at its line.
 *
 * @module
 */
import { type Arg, sh } from "../../playbook/dsl/command.ts";

/** One call of `extend`: the base playbook, and the ids that were amended. */
interface Extension {
  readonly base: unknown;
  /** The ids that an amendment of each case names. */
  readonly ids: readonly { readonly case: string; readonly id: string }[];
  /** The keys of each case's amendments: `before`, `after` and `replace`, unless one is misspelt. */
  readonly places: readonly { readonly case: string; readonly place: string }[];
  readonly at: Error;
}

/** One sh`…` in an author's file. */
export interface Template {
  readonly parts: readonly string[];
  /** The positions at which any call has passed a value that gets quotes. */
  readonly quoted: Set<number>;
  readonly at: Error;
}

let templates: Map<TemplateStringsArray, Template> | undefined;
const callSites = new WeakMap<object, Error>();
const extensions: Extension[] = [];

/** Where a step was created: an error with the stack of that call. */
export const placeOfStep = (step: object): Error | undefined =>
  callSites.get(step) ?? callSites.get(actionOf(step));

/** The action identifies a step even in a copy of that step, such as one that a hook has renamed. */
const actionOf = (step: object): object =>
  "action" in step && typeof step.action === "object" && step.action !== null ? step.action : step;
/** Every call of `extend` so far in an author's file. */
export const extended = (): readonly Extension[] => extensions;

/** Clears the recorded calls before the files are loaded again. */
export function forgetCalls(): void {
  extensions.length = 0;
  templates?.clear();
}

/** Records each sh`…` from now on. Only `check` needs them. */
export function recordTemplates(): void {
  templates ??= new Map();
}

export const recordedTemplates = (): readonly Template[] => [...templates?.values() ?? []];

/** Whether `sh` quotes this value. Numbers and nested commands are inserted unquoted. */
function getsQuotes(value: Arg | null): boolean {
  if (typeof value !== "object" || value === null) return typeof value === "string";
  if (Array.isArray(value)) return value.some(getsQuotes);
  return "secret" in value || !("sh" in value);
}

type Call = (...args: readonly unknown[]) => unknown;

/** The module, with `sh`, `extend` and the functions that make steps wrapped. */
export function located(module: object): object {
  const exported: Readonly<Record<string, unknown>> = { ...module };
  const { step, local, webhook, extend } = exported;
  if (!isCall(step) || !isCall(extend)) throw new TypeError("Cannot watch a module without step and extend");
  return {
    ...exported,
    sh: (parts: TemplateStringsArray, ...values: readonly Arg[]) => {
      const template = templates?.getOrInsertComputed(
        parts,
        () => ({ parts: [...parts], quoted: new Set(), at: new Error("written here") }),
      );
      for (const [index, value] of values.entries()) if (getsQuotes(value)) template?.quoted.add(index);
      return sh(parts, ...values);
    },
    step: withCallSite(step),
    ...isCall(local) && { local: withCallSite(local) },
    ...isCall(webhook) && { webhook: withCallSite(webhook) },
    extend: (...args: readonly unknown[]) => {
      const [base, amend] = args;
      const result = extend(...args);
      extensions.push({ base, ids: idsOf(amend), places: placesOf(amend), at: new Error("extended here") });
      return result;
    },
  };
}

const withCallSite = (makeStep: Call): Call => (...args) => {
  const result = makeStep(...args);
  if (typeof result !== "object" || result === null) return result;
  const callSite = new Error("made here");
  callSites.set(result, callSite).set(actionOf(result), callSite);
  return result;
};

const isCall = (value: unknown): value is Call => typeof value === "function";

function idsOf(amend: unknown): Extension["ids"] {
  return entries(amend).flatMap(([kind, amendment]) =>
    entries(amendment).flatMap(([, steps]) => entries(steps).map(([id]) => ({ case: kind, id })))
  );
}
const placesOf = (amend: unknown): Extension["places"] =>
  entries(amend).flatMap(([kind, amendment]) => entries(amendment).map(([place]) => ({ case: kind, place })));
const entries = (value: unknown): readonly (readonly [string, unknown])[] =>
  typeof value === "object" && value !== null ? Object.entries(value) : [];
