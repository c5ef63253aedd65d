/**
 * Talks to a long-lived client process of a service, because starting a JVM or Python for each query would
 * cost more than the test. A query is the line `ID WORD…`, and its answer is the line `ID TEXT`. The text is
 * `-` if the service did not answer.
 *
 * @module
 */
import type { Lab, Running } from "../hosts/mod.ts";

/**
 * The client has shorter timeouts of its own, so this timeout expires only if the client hangs or has
 * crashed.
 */
const HANGS_MS = 180_000;

export class Session {
  readonly #questions = new TextEncoderStream();
  readonly #writer = this.#questions.writable.getWriter();
  readonly #client: Running;
  #asked = 0;
  /** Whether the client has exited. It exits with the lab, and on the management node also at `Lab.reset`. */
  hasExited = false;

  constructor(spawn: Lab["spawn"], argv: readonly string[], readonly timeoutMs: number = HANGS_MS) {
    this.#client = spawn(argv, { stdin: this.#questions.readable });
    this.#client.exited.finally(() => this.hasExited = true);
  }

  async ask(...words: readonly (string | number)[]): Promise<string | undefined> {
    const id = ++this.#asked;
    // Ignore a write error. If the client has exited, the wait for its answer reports that, with the client's
    // output.
    this.#writer.write(`${id} ${words.join(" ")}\n`).catch(() => {});
    const [, text] = await this.#client.says(new RegExp(`^${id} (.*)\\n`, "m"), this.timeoutMs);
    return text === "-" ? undefined : text;
  }
}
