/**
 * A config as it is written, without defaults.
 *
 * @module
 */
import type { LastEntries } from "./last_entries.ts";

/** Hides the parsed document, because it may contain secrets, and so that two spellings of the same config compare as equal. */
export class WrittenConfig {
  readonly #document: Readonly<Record<string, unknown>>;
  readonly #last: LastEntries;

  constructor(document: Readonly<Record<string, unknown>>, last: LastEntries) {
    this.#document = document;
    this.#last = last;
  }

  get document(): Readonly<Record<string, unknown>> {
    return this.#document;
  }

  get last(): LastEntries {
    return this.#last;
  }

  /** The value of a top-level key. */
  get(key: string): unknown {
    return this.#document[key];
  }
}
