/**
 * A config as it is written, without defaults.
 *
 * @module
 */

/** Hides the parsed document, because it may contain secrets, and so that two spellings of the same config compare as equal. */
export class WrittenConfig {
  readonly #document: Readonly<Record<string, unknown>>;

  constructor(document: Readonly<Record<string, unknown>>) {
    this.#document = document;
  }

  get document(): Readonly<Record<string, unknown>> {
    return this.#document;
  }

  /** The value of a top-level key. */
  get(key: string): unknown {
    return this.#document[key];
  }
}
