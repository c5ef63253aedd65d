/**
 * Follows symbolic links for a write, unless another user could redirect the write with them.
 *
 * @module
 */
import { dirname, isAbsolute, join } from "node:path";

/** The maximum number of links to follow, the same as in Linux. */
const MAX_LINKS = 40;

/**
 * Resolves the symbolic links in a path, which need not exist. Another user's link is followed only if that user also
 * owns its target, or cannot have created the link. Otherwise it throws. `quorate_check_links` applies the same rule on
 * nodes.
 */
export async function resolveForWrite(path: string): Promise<string> {
  if (await Deno.realPath(path).catch(() => undefined) === path) return path;
  const foreign: { readonly link: string; readonly uid: number | null }[] = [];
  const rest = (isAbsolute(path) ? path : `${Deno.cwd()}/${path}`).split("/");
  let target = "/";
  let links = 0;
  for (let name; (name = rest.shift()) !== undefined;) {
    const next = join(target, name);
    const found = await lstat(next);
    if (found?.isSymlink !== true) {
      target = next;
      continue;
    }
    if (++links > MAX_LINKS) throw new Error(`${path} has too many levels of symbolic links`);
    const folder = await lstat(target);
    const isProtected = folder !== undefined && isOurs(folder) && ((folder.mode ?? 0) & 0o022) === 0;
    if (!isOurs(found) && !isProtected) foreign.push({ link: next, uid: found.uid });
    const to = await Deno.readLink(next);
    if (isAbsolute(to)) target = "/";
    rest.unshift(...to.split("/"));
  }
  const owners = foreign.length === 0 ? [] : await ownersOf(target);
  const unsafe = foreign.find(({ uid }) => !owners.includes(uid));
  if (unsafe === undefined) return target;
  throw new Error(
    `Quorate does not write to ${target} through the link ${unsafe.link}, because user ${unsafe.uid} owns the link but not ` +
      `its target. If the link is correct, run \`chown -h root ${unsafe.link}\``,
  );
}

const lstat = (path: string): Promise<Deno.FileInfo | undefined> => Deno.lstat(path).catch(() => undefined);

const isOurs = ({ uid }: Deno.FileInfo): boolean => uid === 0 || uid === Deno.uid();

/** The owners of a file and of the nearest folder that exists. */
async function ownersOf(path: string): Promise<readonly (number | null)[]> {
  const found = await lstat(path);
  const own = found === undefined ? [] : [found.uid];
  return found?.isDirectory || path === "/" ? own : [...own, ...await ownersOf(dirname(path))];
}
