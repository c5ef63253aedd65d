/**
 * Connections through a program: what `ProxyCommand` of ssh_config starts speaks SSH on its standard input and output.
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

/** How much is kept of what a program says on stderr, and how much it may print before it speaks SSH. */
const SAID = 4_096;
const PREFACE = 65_536;
/** How long a program that closed its output may take to end and to say why. */
const LAST_WORDS_MS = 500;

/** Starts a command to connect through. Rejects if nothing can be started. */
export async function startProxy(command: string, warden: Warden): Promise<ProxySocket> {
  const process = await warden.start(["sh", "-c", START, "sh", `exec ${command}`]);
  return new ProxySocket(process, () => warden.end(process));
}

type Done = (error?: Error | null) => void;

/** The input and output of one program, as a socket. When the program ends by itself, the error says why. */
export class ProxySocket extends Duplex {
  readonly #process: Deno.ChildProcess;
  readonly #stdin: WritableStreamDefaultWriter;
  readonly #stdout: ReadableStreamDefaultReader<Uint8Array>;
  readonly #stderr: ReadableStreamDefaultReader<Uint8Array>;
  readonly #listening: Promise<void>;
  readonly #end: () => void;
  /** What came before the server's first line of SSH; undefined since. */
  #preface: Buffer | undefined = Buffer.alloc(0);
  #said = "";

  /** `end`: ends the program and all that it started. */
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

  /** The last lines of what the program said that is not SSH. */
  get said(): string {
    const printed = stderrLines(this.#said);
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
   * What is written in one turn goes out as one piece. Programs seldom turn Nagle's algorithm off, and it delays each
   * further piece until the server has acknowledged the one before.
   */
  override write(piece: unknown, encoding?: BufferEncoding | Done, done?: Done): boolean {
    if (this.writableCorked === 0) {
      this.cork();
      setImmediate(() => this.uncork());
    }
    return typeof encoding === "string" ? super.write(piece, encoding, done) : super.write(piece, encoding);
  }

  override _writev(pieces: readonly { readonly chunk: Uint8Array }[], done: Done): void {
    // Why a program takes no more is told when its output ends.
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
   * A server, and the program before it, may print lines before the SSH protocol begins. They are left out: ssh2 loses
   * bytes when they come in more than two pieces.
   */
  #take(piece: Buffer): void {
    if (this.#preface === undefined) return void this.push(piece);
    this.#preface = Buffer.concat([this.#preface, piece]);
    const first = /(?<![^\n])SSH-[^\n]*\n/.exec(this.#preface.toString("latin1"));
    if (first !== null) {
      const rest = this.#preface.subarray(first.index);
      this.#preface = undefined;
      this.push(rest);
    } else if (this.#preface.length > PREFACE) {
      this.destroy(new Error(`ProxyCommand does not lead to an SSH server: ${this.said}`));
    } else this._read();
  }

  /** The program closed its output: after a goodbye that is how it should be. */
  async #ended(): Promise<void> {
    if (this.destroyed) return;
    if (this.writableEnded) return void this.push(null);
    const status = await within(LAST_WORDS_MS, this.#process.status);
    await within(LAST_WORDS_MS, this.#listening); // a program in the background may keep stderr open
    const how = status === undefined ? "closed its output" : `ended with exit code ${status.code}`;
    this.destroy(new Error(`ProxyCommand ${how}${this.said === "" ? "" : `: ${this.said}`}`));
  }

  async #listen(): Promise<void> {
    const decoder = new TextDecoder();
    for (;;) {
      const { value } = await this.#stderr.read().catch(() => ({ value: undefined }));
      if (value === undefined) return;
      this.#said = (this.#said + decoder.decode(value, { stream: true })).slice(-SAID);
    }
  }
}
