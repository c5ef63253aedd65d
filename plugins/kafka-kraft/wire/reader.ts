/**
 * Reads Kafka's answers from hex text. An answer counts only if it is complete.
 *
 * @module
 */

export function decode<T>(hex: string | undefined, body: (reader: Reader) => T): T | undefined {
  if (hex === undefined || hex.length % 2 !== 0 || /[^0-9a-f]/.test(hex)) return undefined;
  const reader = new Reader(Uint8Array.fromHex(hex));
  try {
    reader.int32(); // the correlation id
    reader.tags();
    const value = body(reader);
    return reader.isAtEnd ? value : undefined;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/**
 * ApiVersionsResponse is the only answer without tags in its header. This inserts an empty tag list, so that
 * `decode` can read it.
 */
export const withHeaderTags = (hex: string): string => `${hex.slice(0, 8)}00${hex.slice(8)}`;

/** The types of Kafka's flexible message versions. Throws RangeError at the end of the bytes. */
export class Reader {
  #offset = 0;
  readonly #view: DataView;
  constructor(readonly all: Uint8Array) {
    this.#view = new DataView(all.buffer, all.byteOffset, all.length);
  }

  get isAtEnd(): boolean {
    return this.#offset === this.all.length;
  }
  /** Skips `count` bytes, and returns the offset at which they begin. */
  #take(count: number): number {
    if (this.#offset + count > this.all.length) throw new RangeError("the answer is incomplete");
    const start = this.#offset;
    this.#offset += count;
    return start;
  }
  bytes(count: number): Uint8Array {
    const start = this.#take(count);
    return this.all.subarray(start, start + count);
  }
  int16(): number {
    return this.#view.getInt16(this.#take(2));
  }
  int32(): number {
    return this.#view.getInt32(this.#take(4));
  }
  int64(): bigint {
    return this.#view.getBigInt64(this.#take(8));
  }
  uuid(): string {
    return this.bytes(16).toBase64({ alphabet: "base64url", omitPadding: true });
  }
  /** An integer of up to four bytes with seven bits each, the lowest first. The eighth bit means that another byte follows. */
  #varint(): number {
    for (let value = 0, shift = 0; shift < 28; shift += 7) {
      const byte = this.#view.getUint8(this.#take(1));
      value |= (byte & 127) << shift;
      if (byte < 128) return value;
    }
    throw new RangeError("a length is too large");
  }
  /** Kafka stores a length plus one, and 0 for null. Null counts as empty here. */
  #length(): number {
    return Math.max(0, this.#varint() - 1);
  }
  string(): string {
    return new TextDecoder().decode(this.bytes(this.#length()));
  }
  array<T>(element: () => T): readonly T[] {
    const found: T[] = [];
    for (let left = this.#length(); left > 0; left--) found.push(element());
    return found;
  }
  /** An array whose elements end in tagged fields that are not needed. */
  structs<T>(fields: () => T): readonly T[] {
    return this.array(() => {
      const value = fields();
      this.tags();
      return value;
    });
  }
  /** The optional fields at the end of a structure, by their tag. */
  tags(): ReadonlyMap<number, Reader> {
    const found = new Map<number, Reader>();
    for (let left = this.#varint(); left > 0; left--) {
      const tag = this.#varint();
      const size = this.#varint();
      found.set(tag, new Reader(this.bytes(size)));
    }
    return found;
  }
}
