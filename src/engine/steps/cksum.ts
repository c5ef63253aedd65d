/**
 * The checksum of POSIX `cksum`: a CRC-32 and the size. It detects accidental damage to a large file at a fraction of the cost of
 * SHA-256, which takes longer than the transfer itself. SSH already authenticates the data on the network.
 *
 * @module
 */
import { crc32 } from "../../state/zlib.ts";

/** Reverses the bits of each of the four bytes. */
function reflect(word: number): number {
  word = ((word >>> 1) & 0x55555555) | ((word & 0x55555555) << 1);
  word = ((word >>> 2) & 0x33333333) | ((word & 0x33333333) << 2);
  return ((word >>> 4) & 0x0f0f0f0f) | ((word & 0x0f0f0f0f) << 4);
}

/** zlib's CRC has the same polynomial, but reads the bits of each byte in the opposite order. */
export class Cksum {
  readonly #words = new Int32Array(16_384);
  /** zlib inverts this value first, and `cksum` starts with zero. */
  #crc = 0xffffffff;
  #size = 0;

  update(piece: Uint8Array): void {
    this.#crc = this.#continued(piece);
    this.#size += piece.length;
  }

  /** As `cksum` prints it: "CRC SIZE". */
  text(): string {
    const size: number[] = [];
    for (let rest = this.#size; rest > 0; rest = Math.floor(rest / 256)) size.push(rest % 256);
    const view = new DataView(new ArrayBuffer(4));
    view.setInt32(0, reflect(this.#continued(Uint8Array.from(size))), true);
    return `${view.getUint32(0)} ${this.#size}`;
  }

  #continued(piece: Uint8Array): number {
    const words = this.#words, bytes = new Uint8Array(words.buffer);
    let crc = this.#crc;
    for (let at = 0; at < piece.length; at += bytes.length) {
      const length = Math.min(bytes.length, piece.length - at), count = (length + 3) >> 2;
      bytes.set(piece.subarray(at, at + length));
      for (let i = 0; i < count; i++) words[i] = reflect(words[i] ?? 0);
      crc = crc32(bytes.subarray(0, length), crc);
    }
    return crc;
  }
}
