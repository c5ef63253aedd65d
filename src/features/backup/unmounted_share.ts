/**
 * Distinguishes a directory for copies from the empty mount point of a share that is not mounted.
 *
 * @module
 */
import { dirname, join } from "node:path";
import { isManifest } from "./manifest.ts";

/** With this file, an operator declares that a directory is meant for copies, whatever disk it is on. */
const MARKER = ".quorate-copies";

/** Where a directory for copies was found. */
export interface Share {
  /** Its mount point, unless it is on the file system of `/` or of the state directory. */
  readonly mount?: string;
  readonly warning?: string;
}

/** Undefined only if the path does not exist. */
const stat = (path: string): Promise<Deno.FileInfo | undefined> =>
  Deno.stat(path).catch((error) => {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  });

/** The device of a path, or of the nearest folder above it that exists. */
const deviceOf = async (path: string): Promise<number> =>
  (await stat(path))?.dev ?? await deviceOf(dirname(path));

async function mountOf(path: string): Promise<string> {
  const above = dirname(path);
  return above === path || await deviceOf(above) !== await deviceOf(path) ? path : await mountOf(above);
}

/** Throws if `fstab` has a file system for this path that is not mounted. A bind mount may have the device of its parent. */
export async function assertMounted(path: string, fstab = "/etc/fstab"): Promise<void> {
  const real = await Deno.realPath(path).catch(() => path);
  for (const line of (await Deno.readTextFile(fstab).catch(() => "")).split("\n")) {
    const [source = "", escaped = "", , options = ""] = line.trim().split(/\s+/);
    const point = escaped.replaceAll("\\040", " ").replace(/\/+$/, "");
    if (source.startsWith("#") || !point.startsWith("/") || /\br?bind\b/.test(options)) continue;
    if (![path, real].some((one) => `${one}/`.startsWith(`${point}/`))) continue;
    const found = await Deno.realPath(point).catch(() => undefined);
    if (found === undefined || await mountOf(found) !== found) {
      throw new Error(`${point} is in ${fstab}, but is not mounted: mount it`);
    }
  }
}

/** Throws if `root` may be a share that is not mounted. `formerMount`: where the last copy found it. */
export async function checkShare(
  root: string,
  stateDir: string,
  formerMount: string | undefined,
): Promise<Share> {
  // This also triggers an automount.
  const isMarked = await stat(join(root, MARKER)) !== undefined;
  await assertMounted(root);
  if (await stat(root) === undefined) throw new Error(`${root} does not exist: create or mount it`);
  const mount = await mountOf(await Deno.realPath(root));
  const isLocal = [await deviceOf("/"), await deviceOf(stateDir)].includes(await deviceOf(root));
  const found = isLocal ? {} : { mount };
  if (isMarked) return found;
  const otherwise = `If the copies belong on that disk, run \`touch ${join(root, MARKER)}\``;
  if (formerMount !== undefined && formerMount.startsWith(mount) && formerMount !== mount) {
    throw new Error(`${formerMount} was mounted at the last copy, and is not now: mount it. ${otherwise}`);
  }
  if (!isLocal) return found;
  const text = `${root} is on this machine's own disk. If it is a share, mount it. ${otherwise}`;
  // Earlier releases needed no marker.
  if (await holdsCopies(root)) return { warning: text };
  throw new Error(text);
}

async function holdsCopies(root: string): Promise<boolean> {
  for await (const { name } of Deno.readDir(root)) {
    const files = await Array.fromAsync(Deno.readDir(join(root, name))).catch(() => []);
    if (files.some((file) => isManifest(file.name))) return true;
  }
  return false;
}
