/**
 * Asks the operator for confirmation before something that cannot be undone.
 *
 * @module
 */
import type { Cli } from "./cli.ts";

const TRIES = 3;

/** Whether the operator types this word. After a typo, the question is repeated. An empty answer or "no" declines. */
export function confirmed({ ask }: Pick<Cli, "ask">, what: string, word: string): boolean {
  let question = `To ${what}, type ${word} (Enter: change nothing):`;
  for (let tries = 0; tries < TRIES; tries++) {
    const typed = ask?.(question)?.trim();
    if (typed === word) return true;
    if (!typed || /^no?$/i.test(typed)) return false;
    question = `That was not ${word}. To ${what}, type ${word} (Enter: change nothing):`;
  }
  return false;
}
