/**
 * The type of a finding's advice, which can appear under `Next` and `Other`.
 *
 * @module
 */

/**
 * Other files add a key to this interface to say what is being compiled, which decides `IsStrict`. See
 * `src/cli/strict_refusals.ts`.
 */
// deno-lint-ignore no-empty-interface
export interface Compiled {}
export type IsStrict = "tests" extends keyof Compiled ? false
  : "executable" extends keyof Compiled ? true
  : false;

declare const IS_ADVICE: unique symbol;

/**
 * Text that `advise` has written. In the core and the built-in plugins, no other string has this type. Custom plugins
 * and tests may give any string.
 */
export type AdviceText = IsStrict extends true ? string & { readonly [IS_ADVICE]: true } : string;

/** Declares that a text is advice. test/files/advice_sources_test.ts lists the files that may do that, and why. */
export const asAdvice = (text: string): AdviceText => text as AdviceText;
