/**
 * Checks who can write a playbook or a plugin. Its code runs with the rights of the user who runs Quorate, so nobody
 * else may be able to change the file or to put another one in its place.
 *
 * @module
 */
import { dirname, join, resolve } from "node:path";

/** Why a file is not trusted, and what to do about it. */
export interface Distrust {
  readonly message: string;
  readonly hint: string;
}

/** The attributes of a file or folder that decide whether it is trusted. */
type Owned = Pick<Deno.FileInfo, "uid" | "mode">;

const WRITABLE = 0o022;
const STICKY = 0o1000;
/** Linux follows at most this many symbolic links in one path. */
const MAX_LINKS = 40;

/** Why an open file is not trusted. `info` comes from its descriptor, so the file cannot be swapped after the check. */
export function distrustOf(path: string, info: Owned, uid: number | null): Distrust | undefined {
  const fileProblem = distrust(path, info, uid, false);
  if (fileProblem !== undefined) return fileProblem;
  for (const folder of foldersTo(path)) {
    const found = distrust(folder, Deno.statSync(folder), uid, true);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Why one file or folder is not trusted, regardless of the folders above it. */
export function distrust(
  path: string,
  { uid: owner, mode }: Owned,
  uid: number | null,
  folder: boolean,
): Distrust | undefined {
  // The platform has no file owners.
  if (owner === null || mode === null || uid === null) return undefined;
  if (owner !== 0 && owner !== uid) {
    return {
      message: `${path} belongs to uid ${owner}, who could change the code that Quorate runs`,
      hint: uid === 0 ? `chown root ${path}` : `chown it to yourself (uid ${uid}) or to root`,
    };
  }
  // In a sticky folder, such as /tmp, a user cannot rename or remove another user's files.
  if ((mode & WRITABLE) === 0 || (folder && (mode & STICKY) !== 0)) return undefined;
  const writers = (mode & 0o002) !== 0 ? "everybody" : "its group";
  return { message: `${path} can be written by ${writers}`, hint: `chmod go-w ${path}` };
}

/** Every folder that resolving this path passes through. Links are followed, because each of them could be replaced. */
function foldersTo(path: string): ReadonlySet<string> {
  const folders = new Set<string>();
  let names = resolve(path).split("/").filter((name) => name !== "");
  let current = "/";
  for (let links = 0; names.length > 0;) {
    const [name = "", ...rest] = names;
    folders.add(current);
    const next = join(current, name);
    if (!Deno.lstatSync(next).isSymlink) {
      [current, names] = [next, rest];
      continue;
    }
    if (++links > MAX_LINKS) throw new Error(`Cannot read ${path}: too many links`);
    const target = resolve(dirname(next), Deno.readLinkSync(next));
    [current, names] = ["/", [...target.split("/").filter((part) => part !== ""), ...rest]];
  }
  return folders;
}
