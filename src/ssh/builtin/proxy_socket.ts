/**
 * Connects through the `ProxyCommand` of ssh_config, which relays SSH over its standard input and output.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { Duplex } from "node:stream";
import { setImmediate } from "node:timers";
import type { Warden } from "../kill_children.ts";
import { stderrLines } from "../stderr.ts";
import { within } from "../within.ts";

/** Starts a command as OpenSSH does, by `exec` in the user's shell. */
const START = 'exec "${SHELL:-/bin/sh}" -c "$1"';

/** How much of the command's stderr is kept, and how much it may print before the SSH banner. */
const STDERR_LIMIT = 4_096;
const PREFACE_LIMIT = 65_536;
/** How long a command that has closed its output may take to exit and to print its error. */
const EXIT_MS = 500;

/** Starts a proxy command. Rejects if the process cannot be started. */
export async function startProxy(command: string, warden: Warden): Promise<ProxySocket> {
  const process = await warden.start(["sh", "-c", START, "sh", `exec ${command}`]);
  return new ProxySocket(process, () => warden.end(process));
}

type Done = (error?: Error | null) => void;

/** The input and output of a process as a socket. If the process exits unexpectedly, the error has its last output. */
export class ProxySocket extends Duplex {
  readonly #process: Deno.ChildProcess;
  readonly #stdin: WritableStreamDefaultWriter;
  readonly #stdout: ReadableStreamDefaultReader<Uint8Array>;
  readonly #stderr: ReadableStreamDefaultReader<Uint8Array>;
  readonly #listening: Promise<void>;
  readonly #end: () => void;
  /** The output before the server's SSH banner. Undefined after the banner. */
  #preface: Buffer | undefined = Buffer.alloc(0);
  #errorOutput = "";

  /** `end` terminates the process and its children. */
  constructor(process: Deno.ChildProcess, end: () => void) {
    super();
    this.#process = process;
    this.#stdin = process.stdin.getWriter();
    this.#stdout = process.stdout.getReader();
    this.#stderr = process.stderr.getReader();
    this.#end = end;
    this.#listening = this.#listen();
  }

  /** Whether an SSH server has answered. */
  get answered(): boolean {
    return this.#preface === undefined;
  }

  /** The last lines of the output that is not SSH. */
  get said(): string {
    const printed = stderrLines(this.#errorOutput);
    const lines = printed.length > 0 ? printed : stderrLines(this.#preface?.toString("utf8") ?? "");
    return lines.slice(-4).join("; ").slice(-600);
  }

  override _read(): void {
    this.#stdout.read().then(
      ({ value }) => value === undefined ? this.#ended() : this.#take(Buffer.from(value)),
      (thrown) => this.destroy(thrown),
    );
  }

  /**
   * Combines the writes of one turn of the event loop. Proxies rarely disable Nagle's algorithm, which delays each write until
   * the server has acknowledged the previous one.
   */
  override write(piece: unknown, encoding?: BufferEncoding | Done, done?: Done): boolean {
    if (this.writableCorked === 0) {
      this.cork();
      setImmediate(() => this.uncork());
    }
    return typeof encoding === "string" ? super.write(piece, encoding, done) : super.write(piece, encoding);
  }

  override _writev(pieces: readonly { readonly chunk: Uint8Array }[], done: Done): void {
    // A write error is reported when the output of the process ends.
    this.#stdin.write(Buffer.concat(pieces.map(({ chunk }) => chunk))).then(() => done(), () => done());
  }

  override _final(done: Done): void {
    this.#stdin.close().then(() => done(), () => done());
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#end();
    this.#stdin.abort().catch(() => {});
    this.#stdout.cancel().catch(() => {});
    this.#stderr.cancel().catch(() => {});
    done(error);
  }

  /**
   * A server or a proxy may print lines before the SSH banner. They are dropped, because ssh2 loses bytes if these lines arrive
   * in more than two chunks.
   */
  #take(piece: Buffer): void {
    if (this.#preface === undefined) return void this.push(piece);
    this.#preface = Buffer.concat([this.#preface, piece]);
    const first = /(?<![^\n])SSH-[^\n]*\n/.exec(this.#preface.toString("latin1"));
    if (first !== null) {
      const rest = this.#preface.subarray(first.index);
      this.#preface = undefined;
      this.push(rest);
    } else if (this.#preface.length > PREFACE_LIMIT) {
      this.destroy(new Error(`ProxyCommand does not lead to an SSH server: ${this.said}`));
    } else this._read();
  }

  /** The process has closed its output, which is expected after a disconnect. */
  async #ended(): Promise<void> {
    if (this.destroyed) return;
    if (this.writableEnded) return void this.push(null);
    const status = await within(EXIT_MS, this.#process.status);
    await within(EXIT_MS, this.#listening); // a background process may keep stderr open
    const how = status === undefined ? "closed its output" : `ended with exit code ${status.code}`;
    this.destroy(new Error(`ProxyCommand ${how}${this.said === "" ? "" : `: ${this.said}`}`));
  }

  async #listen(): Promise<void> {
    const decoder = new TextDecoder();
    for (;;) {
      const { value } = await this.#stderr.read().catch(() => ({ value: undefined }));
      if (value === undefined) return;
      this.#errorOutput = (this.#errorOutput + decoder.decode(value, { stream: true })).slice(-STDERR_LIMIT);
    }
  }
}
