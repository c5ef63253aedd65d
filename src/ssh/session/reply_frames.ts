/**
 * Extracts the framed replies of a node from its output, byte for byte.
 *
 * @module
 */
import { Buffer } from "node:buffer";

/** The two streams of one answer, without the surrounding output. */
export interface ReplyStreams {
  /** The script's exit code, or the code that `say` was given. */
  readonly code: number;
  /** The node's uptime when it ended, in hundredths of a second. */
  readonly uptime: number;
  /** The script did not run, because its latest start time had passed. */
  readonly late: boolean;
  /** The output exceeded the limit, and was discarded. */
  readonly tooLong: boolean;
  readonly stdout: Uint8Array;
  readonly stderr: Uint8Array;
}

/** The part of an answer that has arrived. */
export interface PartialAnswer {
  readonly stdout: Uint8Array;
  readonly stderr: Uint8Array;
  readonly tooLong: boolean;
  /** False if the `begin` line has not arrived. */
  readonly begun: boolean;
}

/** Collects one answer. */
export class AnswerReader {
  readonly #out: StreamReader;
  readonly #err: StreamReader;
  readonly #late: string;
  readonly #done = Promise.withResolvers<ReplyStreams>();

  /** `limit`: how many bytes of output are kept, both streams together. `parts` read the answers within this one. */
  constructor(tag: string, limit: number, readonly parts: readonly AnswerReader[] = []) {
    this.#late = `${tag} late\n`;
    this.#out = new StreamReader(tag, limit);
    this.#err = new StreamReader(tag, limit);
  }

  /** Resolves when the end line has arrived on both streams. */
  get answer(): Promise<ReplyStreams> {
    return this.#done.promise;
  }

  stdout(piece: Uint8Array): void {
    for (const part of this.parts) part.stdout(piece);
    this.#take(this.#out, piece);
  }

  stderr(piece: Uint8Array): void {
    for (const part of this.parts) part.stderr(piece);
    this.#take(this.#err, piece);
  }

  /** The output so far, in case the end line never arrives. */
  heard(): PartialAnswer {
    return {
      stdout: this.#out.bytes(),
      stderr: this.#err.bytes(),
      tooLong: this.#tooLong(),
      begun: this.#out.begun,
    };
  }

  #tooLong(): boolean {
    return this.#out.tooLong || this.#err.tooLong;
  }

  #take(side: StreamReader, piece: Uint8Array): void {
    side.take(piece);
    const { end } = this.#out;
    if (end === undefined || this.#err.end === undefined) return;
    const heard = this.heard();
    const late = Buffer.from(heard.stdout.slice(-this.#late.length)).toString() === this.#late;
    this.#done.resolve({ ...end, late, ...heard });
  }
}

/** The longest end line: a tag, a word, two numbers. */
const TAIL = 128;

class StreamReader {
  end: { readonly code: number; readonly uptime: number } | undefined;
  tooLong = false;
  readonly #tag: string;
  readonly #limit: number;
  #bytes = Buffer.alloc(0);
  #length = 0;

  constructor(tag: string, limit: number) {
    this.#tag = tag;
    this.#limit = limit;
  }

  take(piece: Uint8Array): void {
    if (this.end !== undefined) return; // output of a process that the script left running
    const from = Math.max(0, this.#length - TAIL);
    this.#append(piece);
    const held = this.#bytes.subarray(0, this.#length);
    // Deno 2.9 searches a string over ten times as fast as a Buffer. In latin1, each byte is one character.
    const text = held.toString("latin1", from);
    const at = text.indexOf(`${this.#tag} end `);
    const line = at < 0 ? -1 : text.indexOf("\n", at);
    if (line >= 0) {
      const [, , code, uptime] = text.slice(at, line).split(" ");
      this.end = { code: Number(code), uptime: Number(uptime) };
      this.#length = from + at;
      this.tooLong ||= this.#length > this.#limit; // the whole output may arrive in one chunk
    } else if (this.#length > this.#limit) {
      this.tooLong = true;
      this.#bytes = Buffer.from(held.subarray(-TAIL));
      this.#length = this.#bytes.length;
    }
  }

  /** Whether the begin line has arrived. If the output is too long, that line is discarded with it. */
  get begun(): boolean {
    return this.tooLong || this.#start() > 0;
  }

  /** The output after the begin line, or all output if that line has not arrived. */
  bytes(): Uint8Array {
    return new Uint8Array(this.#bytes.subarray(this.#start(), this.#length));
  }

  #start(): number {
    const begin = `${this.#tag} begin\n`;
    const at = this.#bytes.subarray(0, this.#length).indexOf(begin);
    return at < 0 ? 0 : at + begin.length;
  }

  #append(piece: Uint8Array): void {
    const length = this.#length + piece.length;
    if (length > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(length, 2 * this.#bytes.length));
      this.#bytes.copy(larger, 0, 0, this.#length);
      this.#bytes = larger;
    }
    this.#bytes.set(piece, this.#length);
    this.#length = length;
  }
}
