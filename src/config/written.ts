/**
 * A config as it is written, without defaults.
 *
 * @module
 */

/** The document is private: it may contain secrets, and two spellings of the same config are equal. */
export class WrittenConfig {
  readonly #document: Readonly<Record<string, unknown>>;

  constructor(document: Readonly<Record<string, unknown>>) {
    this.#document = document;
  }

  /** The value of a top-level key. */
  get(key: string): unknown {
    return this.#document[key];
  }
}
