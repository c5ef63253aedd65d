/**
 * Talks to a long-lived client of a service, because a JVM or a Python for each question would cost more than the test.
 * A question is the line `ID WORD…`, and its answer the line `ID TEXT`. The text is `-` if the service did not answer.
 *
 * @module
 */
import type { Lab, Running } from "../../lab/mod.ts";

/** The client has shorter deadlines of its own, so this one only passes if the client hangs or has crashed. */
const HANGS_MS = 180_000;

export class Session {
  readonly #questions = new TextEncoderStream();
  readonly #writer = this.#questions.writable.getWriter();
  readonly #client: Running;
  #asked = 0;
  /** The client exits with the lab. On the management side, `Lab.reset` also kills it. */
  hasExited = false;

  constructor(spawn: Lab["spawn"], argv: readonly string[], readonly timeoutMs: number = HANGS_MS) {
    this.#client = spawn(argv, { stdin: this.#questions.readable });
    this.#client.exited.finally(() => this.hasExited = true);
  }

  async ask(...words: readonly (string | number)[]): Promise<string | undefined> {
    const id = ++this.#asked;
    // If the client has exited, the wait for its answer reports that with its output.
    this.#writer.write(`${id} ${words.join(" ")}\n`).catch(() => {});
    const [, text] = await this.#client.says(new RegExp(`^${id} (.*)\\n`, "m"), this.timeoutMs);
    return text === "-" ? undefined : text;
  }
}
