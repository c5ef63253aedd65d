/**
 * Copies in a directory of the management node, such as a mounted share.
 *
 * @module
 */
import { dirname, join } from "node:path";
import { syncDir, writeAll } from "../state/atomic_write.ts";
import { resolveForWrite } from "../state/links.ts";
import type { Destination } from "./copy_target.ts";
import { type Backups, readRecord } from "./records.ts";
import { checkShare } from "./unmounted_share.ts";

/** A share that is not mounted is neither listed as empty, nor written to. */
export function directory(root: string, backups: Backups): Destination {
  const dir = join(root, backups.service);
  const check = () => checkShare(root, dirname(backups.recordFile), readRecord(backups).copies[root]?.mount);
  return {
    check,
    async list() {
      await check();
      const entries = await Array.fromAsync(Deno.readDir(dir)).catch((error) => {
        if (error instanceof Deno.errors.NotFound) return [];
        throw error;
      });
      return entries.map(({ name }) => name);
    },
    async write(name, chunks) {
      await check();
      await Deno.mkdir(dir, { recursive: true, mode: 0o700 });
      // Another user may own the share, and can predict the name.
      const path = join(await resolveForWrite(dir), name), part = `${path}.part`;
      await Deno.remove(part).catch(() => {});
      try {
        using file = await Deno.open(part, { write: true, createNew: true, mode: 0o600 });
        for await (const chunk of chunks) await writeAll(file, chunk);
        await file.sync();
        await Deno.rename(part, path);
      } catch (error) {
        await Deno.remove(part).catch(() => {});
        throw error;
      }
      await syncDir(path);
    },
    async read(name, sink) {
      for await (const chunk of (await Deno.open(join(dir, name))).readable) await sink(chunk);
    },
    remove: (name) => Deno.remove(join(dir, name)),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}
