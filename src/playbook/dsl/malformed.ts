/**
 * Errors for an author's file that gives something else than steps. The messages are whole sentences, and need no name
 * of an error before them.
 *
 * @module
 */

/** A step that cannot be made. */
export class Malformed extends TypeError {
  constructor(id: string, lacking: string) {
    super(`Cannot make step ${id}: ${lacking}`);
  }
}

/** An amendment that gives no list of steps. */
export class NoSteps extends TypeError {
  /** `id`: the step that is amended. */
  constructor(readonly id: string, what: string) {
    super(`The steps at ${id}: ${what}`);
  }
}

/** Whether an async function gave this. Nobody waits for it any more, so its failure must not end the process. */
export function isLate(given: unknown): boolean {
  if (!(given instanceof Promise)) return false;
  given.catch(() => {});
  return true;
}

/** Why this is no list of steps. */
export const noList = (given: unknown): string =>
  isLate(given)
    ? "the function is async, but must return its steps synchronously: remove async and await"
    : "the function must return a list: [step(…)]";

/** How many steps were made so far: a function that makes some and returns nothing lacks its `return`. */
export const made = { steps: 0 };
