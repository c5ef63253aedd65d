/**
 * Replaces files atomically and durably.
 *
 * @module
 */
import { basename, dirname, join } from "node:path";
import { resolveForWrite } from "./links.ts";

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/**
 * Replaces a file atomically: a reader sees either the whole former text or the whole new one, even after a crash or a
 * power cut. A failure leaves no temporary file behind. Another user may own the folder, so a link at `path` is
 * replaced, and the new file is changed only through its descriptor.
 */
export async function writeAside(
  path: string,
  text: string,
  mode = 0o600,
  owner?: Owner,
): Promise<void> {
  const real = join(await resolveForWrite(dirname(path)), basename(path));
  const aside = `${real}.${crypto.getRandomValues(new Uint8Array(6)).toHex()}.new`;
  try {
    {
      using file = await Deno.open(aside, { write: true, createNew: true, mode });
      await writeAll(file, new TextEncoder().encode(text));
      const created = await file.stat();
      // The umask may have cleared bits of the mode.
      if (owner !== undefined || ((created.mode ?? 0) & 0o777) !== mode) {
        await setRights(aside, created, mode, owner);
      }
      await file.sync();
    }
    await Deno.rename(aside, real);
  } catch (error) {
    await Deno.remove(aside).catch(() => {});
    throw error;
  }
  await syncDir(real);
}

/**
 * Sets the mode and owner of the new file through a descriptor, because Deno's own `chmod` and `chown` take only a
 * path.
 */
async function setRights(path: string, created: Deno.FileInfo, mode: number, owner?: Owner): Promise<void> {
  const { constants, open } = await import("node:fs/promises");
  await using file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  const { dev, ino } = await file.stat();
  if (dev !== created.dev || ino !== created.ino) throw new Error(`another process has replaced ${path}`);
  if (owner !== undefined) await file.chown(owner.uid, owner.gid);
  await file.chmod(mode);
}

/** Flushes the folder of this file, which makes a rename durable. */
export async function syncDir(path: string): Promise<void> {
  using dir = await Deno.open(dirname(path));
  await dir.sync();
}

export async function writeAll(file: Deno.FsFile, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length;) at += await file.write(bytes.subarray(at));
}
