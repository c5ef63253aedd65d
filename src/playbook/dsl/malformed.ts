/**
 * Errors for a playbook that returns something other than steps. The messages are printed without the name of the error.
 *
 * @module
 */

/** A step that cannot be made. */
export class Malformed extends TypeError {
  constructor(id: string, lacking: string) {
    super(`Cannot make step ${id}: ${lacking}`);
  }
}

/** An amendment that does not return a list of steps. */
export class NoSteps extends TypeError {
  /** `id`: the step that is amended. */
  constructor(readonly id: string, what: string) {
    super(`The steps at ${id}: ${what}`);
  }
}

/**
 * Whether this is the result of an async function. Nothing awaits that result, so its rejection is ignored here, or it would
 * end the process.
 */
export function isPromise(given: unknown): boolean {
  if (!(given instanceof Promise)) return false;
  given.catch(() => {});
  return true;
}

/** Explains why a function's result is not a list of steps. */
export const noList = (given: unknown): string =>
  isPromise(given)
    ? "the function is async, but must return its steps synchronously: remove async and await"
    : "the function must return a list: [step(…)]";

/** Counts the steps that were made. A function that makes steps but returns nothing has forgotten its `return`. */
export const made = { steps: 0 };

const NO_GUARD =
  "it has no guard: a step that changes something must be safe to run twice. Add one of these fields: unless, onlyIf or idempotent: true";
export const WHERE = "node(n), anyVoter(), onLeader or management";

/** What a step that changes something lacks: where it runs, what it does, and its guard. */
export function lacks(options: Readonly<Record<string, unknown>>): string | undefined {
  if (options.on === undefined) return `it does not say where it runs: add on: ${WHERE}`;
  if (options.effect === undefined) {
    return "it has no effect: add effect: nothing, or what it changes, such as effect: restarts(n)";
  }
  const guards = [options.unless, options.onlyIf, options.idempotent].filter((guard) => guard !== undefined);
  if (guards.length === 0) return NO_GUARD;
  return guards.length > 1
    ? "it has more than one guard: use only one of the fields unless, onlyIf and idempotent"
    : undefined;
}
