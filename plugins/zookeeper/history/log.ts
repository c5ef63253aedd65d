/**
 * Reads a whole transaction log in pieces, and keeps only the ranges of its zxids. The memory is bounded by the longest record.
 *
 * ZooKeeper stops reading a file at the first place that is no record (FileTxnLog.FileTxnIterator). If intact records follow, that
 * place is a "hole". This reader continues there, because those records show what the server has lost.
 *
 * @module
 */
import { joinedBytes } from "quorate";
import { LOG_HEADER_BYTES, LogBytes } from "./records.ts";

/** Adjacent records with consecutive zxids. */
export interface RecordRun {
  readonly first: bigint;
  readonly last: bigint;
  /** Where the first of these records begins in the file. */
  readonly offset: number;
}

export interface LogContents {
  /** The records that ZooKeeper reads, in the order of the file. */
  readonly runs: readonly RecordRun[];
  /** The intact records after the place where ZooKeeper stops. */
  readonly stranded: readonly RecordRun[];
  /** Why ZooKeeper exits after `runs`, instead of continuing with the next file. */
  readonly fault?: string;
  /** The first bytes as hexadecimal digits. They have the checksum, session, zxid and time of a record, so they identify the file. */
  readonly identity: string;
}

const MAGIC = "ZKLG";
/** `zk_cut_log` compares as many. */
const IDENTITY_BYTES = 64;

/** Reads a log. With `through`, it stops at that zxid, because a running server may be writing the later records. */
export async function readLog(pieces: AsyncIterable<Uint8Array>, through?: bigint): Promise<LogContents> {
  const scan = new Scan(through);
  for await (const piece of pieces) {
    scan.add(piece);
    if (scan.isThrough) break;
  }
  return scan.finish();
}

class Scan {
  isThrough = false;
  readonly #runs: RecordRun[] = [];
  readonly #stranded: RecordRun[] = [];
  #hasStopped = false;
  #fault: string | undefined;
  #identity: string | undefined;
  /** The bytes that are not interpreted yet, their offset in the file, and how many more are needed for that. */
  #pending: Uint8Array[] = [];
  #offset = 0;
  #missing = IDENTITY_BYTES;
  /** The last run, and the offset at which a record would continue it. */
  #run: { first: bigint; last: bigint; offset: number } | undefined;
  #runEnd = -1;

  constructor(readonly through: bigint | undefined) {}

  add(piece: Uint8Array): void {
    this.#pending.push(piece);
    this.#missing -= piece.length;
    if (this.#missing <= 0) this.#interpret(false);
  }

  finish(): LogContents {
    if (!this.isThrough) this.#interpret(true);
    return {
      runs: this.#runs,
      stranded: this.#stranded,
      ...this.#fault !== undefined && { fault: this.#fault },
      identity: this.#identity ?? "",
    };
  }

  #interpret(isAtEnd: boolean): void {
    const log = new LogBytes(joinedBytes(this.#pending));
    let at = this.#identity === undefined ? this.#readHeader(log.bytes) : 0;
    this.#missing = 1;
    while (!this.isThrough) {
      if (this.#hasStopped) at = log.candidate(at);
      if (this.#hasStopped && !log.hasHeadAt(at)) break;
      const parsed = log.parse(at);
      if (parsed.is === "open" && !isAtEnd) {
        this.#missing = parsed.needs - log.bytes.length;
        break;
      }
      if (parsed.is === "record") {
        this.#note(log.zxid(at), this.#offset + at, this.#offset + parsed.end);
        at = parsed.end;
        continue;
      }
      if (parsed.is === "fault" && !this.#hasStopped) this.#fault = parsed.error;
      this.#hasStopped = true;
      at++;
    }
    this.#pending = [log.bytes.subarray(at)];
    this.#offset += at;
  }

  /** Returns the offset of the first record. */
  #readHeader(bytes: Uint8Array): number {
    this.#identity = bytes.subarray(0, IDENTITY_BYTES).toHex();
    const magic = String.fromCharCode(...bytes.subarray(0, MAGIC.length));
    if (bytes.length < LOG_HEADER_BYTES || magic !== MAGIC) {
      this.#fault = "its header is damaged";
      this.#hasStopped = true;
    }
    return LOG_HEADER_BYTES;
  }

  #note(zxid: bigint, offset: number, end: number): void {
    if (this.#run !== undefined && offset === this.#runEnd && zxid === this.#run.last + 1n) {
      this.#run.last = zxid;
    } else {
      this.#run = { first: zxid, last: zxid, offset };
      (this.#hasStopped ? this.#stranded : this.#runs).push(this.#run);
    }
    this.#runEnd = end;
    this.isThrough = this.through !== undefined && zxid >= this.through;
  }
}
