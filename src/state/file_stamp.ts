/**
 * Detects changes of the files that a process has read: configs, playbooks and SSH keys.
 *
 * @module
 */
import { join } from "node:path";

/** A text that changes when one of these files, or an entry of one of these folders, is written, replaced or deleted. */
export const stampOf = (paths: readonly string[]): string =>
  paths.map((path) => stamp(path, true)).join("\n");

function stamp(path: string, withEntries: boolean): string {
  try {
    const { isDirectory, isFile, ino, size, mtime, mode } = Deno.statSync(path);
    if (!isDirectory) return isFile ? `${ino} ${size} ${mtime?.getTime()} ${mode}` : "";
    // Ignore hidden files, which editors create next to the file that is being edited.
    const names = withEntries
      ? [...Deno.readDirSync(path)].map(({ name }) => name).filter((name) => !name.startsWith("."))
      : [];
    return names.sort().map((name) => [name, stamp(join(path, name), false)]).filter(([, one]) => one !== "")
      .join(" ");
  } catch {
    return "missing";
  }
}

/** Returns a function that says whether one of the files was written or replaced since this call. Never true for a pipe. */
export function changeWatch(paths: readonly string[]): () => boolean {
  const written = (path: string): string => {
    try {
      const { isFile, ino, size, mtime } = Deno.statSync(path);
      return isFile ? `${ino} ${size} ${mtime?.getTime()}` : "";
    } catch {
      return "";
    }
  };
  const before = paths.map(written);
  return () => paths.some((path, i) => written(path) !== before[i]);
}
