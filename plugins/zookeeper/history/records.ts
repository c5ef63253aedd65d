/**
 * The records of a transaction log (FileTxnLog, Util.readTxnBytes).
 *
 * A log is a header of 16 bytes, and then one record after the other: a checksum (8 bytes), the length of the transaction (4), the
 * transaction, and a `B`. A transaction begins with a session (8), the client's counter (4), its zxid (8), its time (8) and its
 * type (4). Zeros follow the last record, because the file is allocated ahead.
 *
 * @module
 */
import { adler32 } from "./adler32.ts";

export const LOG_HEADER_BYTES = 16;
/** The offsets in a record. */
const AT = { checksum: 4, length: 8, session: 12, request: 20, zxid: 24, time: 32, type: 40 } as const;
/** A record without a body, up to its end mark. */
const HEAD_BYTES = 44;
const END_MARK = "B".charCodeAt(0);
/** No value of `jute.maxbuffer` makes a longer transaction work. */
const LONGEST_TRANSACTION = 100_000_000;

/** What ZooKeeper makes of the bytes at an offset. */
type Parsed =
  | { readonly is: "record"; readonly end: number }
  /** It takes them for the end of the file, whatever follows, and continues with the next file. */
  | { readonly is: "end" }
  /** It exits with this error. */
  | { readonly is: "fault"; readonly error: string }
  /** That depends on the bytes up to the offset `needs`. */
  | { readonly is: "open"; readonly needs: number };

export interface Transaction {
  readonly zxid: bigint;
  readonly session: bigint;
  /** The client's counter. It is 0 if no client has requested the transaction, as for the expiry of a session. */
  readonly request: number;
  readonly timeMs: number;
  readonly type: number;
}

/** A part of a log. Offsets count from the beginning of that part. */
export class LogBytes {
  readonly #view: DataView;

  constructor(readonly bytes: Uint8Array) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  parse(at: number): Parsed {
    if (at + AT.session > this.bytes.length) return { is: "open", needs: at + AT.session };
    const length = this.#view.getUint32(at + AT.length);
    if (length === 0) return { is: "end" };
    if (length > LONGEST_TRANSACTION) return { is: "fault", error: "a record has an unreasonable length" };
    const mark = at + AT.session + length;
    if (mark >= this.bytes.length) return { is: "open", needs: mark + 1 };
    if (this.bytes[mark] !== END_MARK) return { is: "end" };
    const isIntact = this.#view.getUint32(at) === 0 &&
      this.#view.getUint32(at + AT.checksum) === adler32(this.bytes, at + AT.session, mark);
    if (!isIntact) return { is: "fault", error: "a record has a wrong checksum" };
    return mark < at + HEAD_BYTES ? { is: "end" } : { is: "record", end: mark + 1 };
  }

  /**
   * The first offset from `from` on at which a record may begin: the upper half of its checksum is zero, the lower half is not, and its
   * time is between 2004 and 2109. If there is none, it returns the first offset that cannot be judged without more bytes.
   */
  candidate(from: number): number {
    const last = this.bytes.length - HEAD_BYTES;
    let at = from;
    while (at <= last) {
      // A zero checksum and length rule out this offset and the next four.
      if (this.#view.getUint32(at + AT.checksum) === 0 && this.#view.getUint32(at + AT.length) === 0) at += 5;
      else if (this.#view.getUint32(at) === 0 && this.#hasPlausibleTime(at)) return at;
      else at++;
    }
    return Math.min(at, this.bytes.length);
  }

  /** Whether {@linkcode candidate} could judge this offset. */
  hasHeadAt(at: number): boolean {
    return at + HEAD_BYTES <= this.bytes.length;
  }

  #hasPlausibleTime(at: number): boolean {
    const upper = this.#view.getUint32(at + AT.time);
    return upper >= 0x100 && upper < 0x400;
  }

  zxid(at: number): bigint {
    return this.#view.getBigUint64(at + AT.zxid);
  }

  /** The intact records from the offset `from` on. Anything between them is skipped. */
  *transactions(from: number): Generator<Transaction> {
    for (let at = this.candidate(from); this.hasHeadAt(at);) {
      const parsed = this.parse(at);
      if (parsed.is === "record") yield this.#transaction(at);
      at = this.candidate(parsed.is === "record" ? parsed.end : at + 1);
    }
  }

  #transaction(at: number): Transaction {
    return {
      zxid: this.zxid(at),
      session: this.#view.getBigUint64(at + AT.session),
      request: this.#view.getUint32(at + AT.request),
      timeMs: Number(this.#view.getBigUint64(at + AT.time)),
      type: this.#view.getInt32(at + AT.type),
    };
  }
}
