/**
 * Makes the copy of a config that an operator edits. One rename installs it, so no run reads a partial file.
 *
 * @module
 */
import { basename, dirname, extname, join } from "node:path";
import { readLimited } from "../config/size_limit.ts";
import { reasonOf } from "../config/find_file.ts";

/** Why a config cannot be edited, or an edit cannot be saved. */
export class DraftError extends Error {
  override readonly name = "DraftError";
}

interface Draft {
  /** The path of the copy. It is next to the config, because the config names playbooks relative to itself. */
  readonly copy: string;
  /** The text as it was when the copy was made. */
  readonly before: string;
  read(): Promise<string>;
  /** Replaces the config with this text. Throws a {@linkcode DraftError} if the config has changed meanwhile. */
  place(text: string): Promise<void>;
  remove(): Promise<void>;
}

/** Copies the config at an absolute path. Throws a {@linkcode DraftError}. */
export async function draftOf(path: string): Promise<Draft> {
  const [real, before] = await orDraftError(`cannot read ${path}`, async () => {
    const at = await Deno.realPath(path);
    return [at, await readLimited(at)] as const;
  });
  const { uid, gid, mode, nlink } = await Deno.stat(real);
  if ((nlink ?? 1) > 1) {
    throw new DraftError(
      `${real} has ${nlink} hard links, and an edit would change only one of them: replace the others with symbolic links`,
    );
  }
  // The copy's name begins with a dot, so that a config folder does not load it.
  const hidden = (folder: string, end: string): string => {
    const name = basename(path, extname(path));
    return join(folder, `.${name}.${crypto.randomUUID().slice(0, 8)}${end}`);
  };
  const copy = hidden(dirname(path), extname(path));
  // Only the owner may read the copy, because a config may hold the URL of a webhook, which is a secret.
  await orDraftError(
    `cannot write in ${dirname(path)}`,
    () => Deno.writeFile(copy, before, { createNew: true, mode: 0o600 }),
  );
  const isUnchanged = async (): Promise<boolean> => {
    const now = await Deno.realPath(path).then((at) => at === real ? readLimited(at) : undefined)
      .catch(() => undefined);
    return now !== undefined && now.length === before.length && now.every((byte, i) => byte === before[i]);
  };
  return {
    copy,
    before: textOf(before),
    read: () => orDraftError(`cannot read ${copy}`, async () => textOf(await readLimited(copy))),
    async place(text) {
      const next = hidden(dirname(real), ".new");
      try {
        await orDraftError(`cannot write ${real}`, async () => {
          await Deno.writeTextFile(next, text, { createNew: true, mode: 0o600 });
          using file = await Deno.open(next, { read: true, write: true });
          const own = await file.stat();
          if (own.uid !== uid || own.gid !== gid) await Deno.chown(next, uid, gid);
          if (mode !== null) await Deno.chmod(next, mode & 0o7777);
          // Sync before the rename. Otherwise a crash could keep the rename and lose the content.
          await file.sync();
        });
        if (!await isUnchanged()) throw new DraftError(`${path} was changed by somebody else meanwhile`);
        await orDraftError(`cannot write ${real}`, () => Deno.rename(next, real));
      } catch (error) {
        await Deno.remove(next).catch(() => {});
        throw error;
      }
    },
    remove: () => Deno.remove(copy).catch(() => {}),
  };
}

async function orDraftError<T>(what: string, act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    throw new DraftError(`${what}: ${reasonOf(error)}`, { cause: error });
  }
}

/** Decodes a file, and keeps any byte order mark. */
const textOf = (bytes: Uint8Array): string => new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
