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
  /** The mount point of the directory, unless it is on the file system of `/` or of the state directory. */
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
  const parent = dirname(path);
  return parent === path || await deviceOf(parent) !== await deviceOf(path) ? path : await mountOf(parent);
}

/**
 * Throws if `fstab` has a file system for this path that is not mounted. Skips bind mounts, because they may have the
 * same device as their parent.
 */
export async function assertMounted(path: string, fstab = "/etc/fstab"): Promise<void> {
  const real = await Deno.realPath(path).catch(() => path);
  for (const line of (await Deno.readTextFile(fstab).catch(() => "")).split("\n")) {
    const [source = "", escaped = "", , options = ""] = line.trim().split(/\s+/);
    const mountPoint = escaped.replaceAll("\\040", " ").replace(/\/+$/, "");
    if (source.startsWith("#") || !mountPoint.startsWith("/") || /\br?bind\b/.test(options)) continue;
    if (![path, real].some((candidate) => `${candidate}/`.startsWith(`${mountPoint}/`))) continue;
    const found = await Deno.realPath(mountPoint).catch(() => undefined);
    if (found === undefined || await mountOf(found) !== found) {
      throw new Error(`${mountPoint} is in ${fstab}, but is not mounted: mount it`);
    }
  }
}

/** Throws if `root` may be a share that is not mounted. `formerMount` is its mount point at the time of the last copy. */
export async function checkShare(
  root: string,
  stateDir: string,
  formerMount: string | undefined,
): Promise<Share> {
  // Accessing the marker also triggers an automount.
  const isMarked = await stat(join(root, MARKER)) !== undefined;
  await assertMounted(root);
  if (await stat(root) === undefined) throw new Error(`${root} does not exist: create or mount it`);
  const mount = await mountOf(await Deno.realPath(root));
  const isLocal = [await deviceOf("/"), await deviceOf(stateDir)].includes(await deviceOf(root));
  const found = isLocal ? {} : { mount };
  if (isMarked) return found;
  const markerAdvice = `If the copies belong on that disk, run \`touch ${join(root, MARKER)}\``;
  if (formerMount !== undefined && formerMount.startsWith(mount) && formerMount !== mount) {
    throw new Error(`${formerMount} was mounted at the last copy, and is not now: mount it. ${markerAdvice}`);
  }
  if (!isLocal) return found;
  const text = `${root} is on this machine's own disk. If it is a share, mount it. ${markerAdvice}`;
  // Only warn if the folder already has copies, because a folder in use may lack the marker.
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
