/**
 * Writes a large file while the caller produces its next bytes.
 *
 * @module
 */
import { writeAll } from "../../state/atomic_write.ts";

/** Each write costs a switch to another thread, so small chunks are gathered. */
const BLOCK = 1024 ** 2;
/**
 * Sync after this many bytes. The kernel would otherwise buffer gigabytes, and the last `fsync` would wait for them
 * all.
 */
const SYNC_BYTES = 32 * 1024 ** 2;

/** A buffered writer. Writes happen in the background, so a failed write makes a later call reject. */
interface FileWriter extends Disposable {
  /** The caller may reuse the chunk when this has resolved. */
  write(chunk: Uint8Array): Promise<void>;
  /** Waits until all bytes are written, and for a durable file until they are on the disk. */
  end(): Promise<void>;
}

interface Options {
  readonly isDurable: boolean;
  /** Called when more bytes can be read from the file. */
  readonly onWritten?: () => void;
}

/** Replaces what is at `path`, and does not follow a link there. */
export async function fileWriter(path: string, { isDurable, onWritten }: Options): Promise<FileWriter> {
  await Deno.remove(path).catch(() => {});
  using files = new DisposableStack();
  const file = files.use(await Deno.open(path, { write: true, createNew: true, mode: 0o600 }));
  // Open a second descriptor for syncing, because the runtime serializes the calls on one descriptor.
  const syncHandle = isDurable ? files.use(await Deno.open(path)) : undefined;
  const owned = files.move();
  let block = new Uint8Array(BLOCK);
  let spareBlock = new Uint8Array(BLOCK);
  let filled = 0;
  let unsynced = 0;
  let writing = Promise.resolve();
  let syncing: Promise<void> | undefined;
  const flush = async (): Promise<void> => {
    await writing;
    writing = writeAll(file, block.subarray(0, filled)).then(onWritten);
    writing.catch(() => {});
    unsynced += filled;
    [block, spareBlock, filled] = [spareBlock, block, 0];
    if (syncHandle === undefined || syncing !== undefined || unsynced < SYNC_BYTES) return;
    unsynced = 0;
    // After a failure, `syncing` keeps the rejected promise, so `end` throws its error.
    syncing = syncHandle.syncData().then(() => syncing = undefined);
    syncing.catch(() => {});
  };
  return {
    async write(chunk) {
      for (let offset = 0; offset < chunk.length;) {
        const piece = chunk.subarray(offset, offset + BLOCK - filled);
        block.set(piece, filled);
        filled += piece.length;
        offset += piece.length;
        if (filled === BLOCK) await flush();
      }
    },
    async end() {
      await flush();
      await writing;
      await syncing;
      if (isDurable) await file.sync();
    },
    [Symbol.dispose]: () => owned.dispose(),
  };
}
