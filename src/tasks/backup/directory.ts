/**
 * Copies in a directory of the management node, such as a mounted share.
 *
 * @module
 */
import { join } from "node:path";
import { syncDir, writeAll } from "../../state/atomic_write.ts";
import type { Destination } from "./destination.ts";

/** `root` has to exist: if a share is not mounted, the copies must not go to the local disk instead. */
export function directory(root: string, service: string): Destination {
  const dir = join(root, service);
  return {
    async list() {
      if (await Deno.stat(root).catch(() => undefined) === undefined) {
        throw new Error(`${root} does not exist: create or mount it`);
      }
      const entries = await Array.fromAsync(Deno.readDir(dir)).catch((error) => {
        if (error instanceof Deno.errors.NotFound) return [];
        throw error;
      });
      return entries.map(({ name }) => name);
    },
    async write(name, chunks) {
      const path = join(dir, name), part = `${path}.part`;
      await Deno.mkdir(dir, { recursive: true, mode: 0o700 });
      try {
        using file = await Deno.open(part, { write: true, create: true, truncate: true, mode: 0o600 });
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
