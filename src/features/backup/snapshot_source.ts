/**
 * The snapshot that copies are made from, which may still be downloading. Each copy reads the file at its own pace, so a slow
 * destination delays neither the download nor another copy, and needs no further memory.
 *
 * @module
 */
import { measured } from "./chunks.ts";
import type { Manifest } from "./manifest.ts";

const CHUNK = 1024 ** 2;

/** The snapshot on this machine does not match its manifest. */
export class DamagedBackup extends Error {}

export class SnapshotSource {
  #manifest: Manifest | undefined;
  readonly #waiting = new Set<() => void>();
  #changes = 0;

  /** `path` is the snapshot's final path. Until the backup is stored, the file name has `.part` appended. */
  constructor(readonly name: string, readonly path: string) {}

  /** Reports that the file has grown. */
  notify(): void {
    this.#changes++;
    for (const wake of this.#waiting) wake();
  }

  /** Reports that the snapshot has passed all checks, and is stored. No copy can end before that. */
  accept(manifest: Manifest): void {
    this.#manifest = manifest;
    this.notify();
  }

  /** Waits until `accept` is called. Rejects if `stop` aborts. */
  async accepted(stop: AbortSignal): Promise<Manifest> {
    while (this.#manifest === undefined) await this.#changeAfter(this.#changes, stop);
    return this.#manifest;
  }

  /**
   * Streams the snapshot as it grows. The stream ends only after `accept`. It throws if `stop` aborts, or if the bytes
   * differ from the manifest.
   */
  chunks(stop: AbortSignal): AsyncGenerator<Uint8Array> {
    return measured(this.#follow(stop), ({ sha256 }) => {
      if (sha256 === this.#manifest?.sha256) return;
      throw new DamagedBackup(`${this.path} is damaged: its SHA-256 has changed`);
    });
  }

  async *#follow(stop: AbortSignal): AsyncGenerator<Uint8Array> {
    using file = this.#manifest === undefined
      ? await Deno.open(`${this.path}.part`).catch(() => this.accepted(stop).then(() => Deno.open(this.path)))
      : await Deno.open(this.path);
    const read = (buffer: Uint8Array) => {
      const changes = this.#changes;
      const isComplete = this.#manifest !== undefined;
      const reading = file.read(buffer).then((length) => ({ buffer, length, changes, isComplete }));
      reading.catch(() => {});
      return reading;
    };
    // One buffer is filled while the consumer works on the other.
    for (let next = read(new Uint8Array(CHUNK)), spare: Uint8Array = new Uint8Array(CHUNK);;) {
      const { buffer, length, changes, isComplete } = await next;
      if (stop.aborted) throw new Error("stopped");
      if (length === null && isComplete) return;
      if (length === null) await this.#changeAfter(changes, stop);
      next = read(spare);
      spare = buffer;
      if (length !== null) yield buffer.subarray(0, length);
    }
  }

  async #changeAfter(changes: number, stop: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const wake = (): void => resolve();
    this.#waiting.add(wake);
    stop.addEventListener("abort", wake);
    if (changes === this.#changes && !stop.aborted) await promise;
    stop.removeEventListener("abort", wake);
    this.#waiting.delete(wake);
    if (stop.aborted) throw new Error("stopped");
  }
}
