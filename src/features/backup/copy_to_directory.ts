/**
 * Stores copies in a directory of the management node, such as a mounted share.
 *
 * @module
 */
import { dirname, join } from "node:path";
import { syncDir } from "../../state/atomic_write.ts";
import { resolveForWrite } from "../../state/links.ts";
import type { Destination } from "./copy_target.ts";
import { fileWriter } from "./file_writer.ts";
import { type Backups, readRecord } from "./records.ts";
import { CLEAN_UP_MS, limited, OPERATION_MS } from "./time_limit.ts";
import { checkShare } from "./unmounted_share.ts";

const CHUNK = 1024 ** 2;
/**
 * The timeout for a sync, and on NFS for a write. Both wait for all data that the kernel has buffered, which may be
 * gigabytes on a slow link.
 */
const SYNC_MS = 3_600_000;

/**
 * The destination for a local directory. It throws if the directory's share is not mounted, instead of listing it as
 * empty or writing to it.
 */
export function directory(root: string, backups: Backups, stop?: AbortSignal): Destination {
  const dir = join(root, backups.service);
  const inTime = <T>(work: Promise<T>, ms = OPERATION_MS): Promise<T> => limited(work, ms, stop);
  const check = () =>
    inTime(checkShare(root, dirname(backups.recordFile), readRecord(backups).copies[root]?.mount));
  return {
    check,
    async sharesDiskWith(path) {
      const [own, other] = await inTime(Promise.all([Deno.stat(root), Deno.stat(path)]));
      return own.dev === other.dev;
    },
    async list() {
      await check();
      const entries = await inTime(Array.fromAsync(Deno.readDir(dir))).catch((error) => {
        if (error instanceof Deno.errors.NotFound) return [];
        throw error;
      });
      return entries.map(({ name }) => name);
    },
    async write(name, chunks) {
      await check();
      await inTime(Deno.mkdir(dir, { recursive: true, mode: 0o700 }));
      // Resolve the path safely, because another user may own the share, and could plant a link at the predictable
      // name.
      const path = join(await inTime(resolveForWrite(dir)), name);
      const part = `${path}.part`;
      const opening = fileWriter(part, { isDurable: true });
      try {
        const file = await inTime(opening);
        for await (const chunk of chunks) await inTime(file.write(chunk), SYNC_MS);
        await inTime(file.end(), SYNC_MS);
        file[Symbol.dispose]();
        await inTime(Deno.rename(part, path));
      } catch (error) {
        const closed = opening.then((file) => file[Symbol.dispose](), () => {});
        await limited(closed.then(() => Deno.remove(part)), CLEAN_UP_MS).catch(() => {});
        throw error;
      }
      await inTime(syncDir(path));
    },
    async read(name, sink) {
      using file = await inTime(Deno.open(join(dir, name)));
      const buffer = new Uint8Array(Math.min(CHUNK, (await inTime(file.stat())).size + 1));
      for (let length; (length = await inTime(file.read(buffer))) !== null;) {
        await sink(buffer.subarray(0, length));
      }
    },
    remove: (name) => inTime(Deno.remove(join(dir, name))),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}
