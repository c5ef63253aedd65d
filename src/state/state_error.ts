/**
 * Errors of the state directory.
 *
 * @module
 */

/** The state directory cannot be used as it is; the message says what to do. */
export class StateError extends Error {
  override readonly name = "StateError";
}

export const messageOf = (error: unknown): string => error instanceof Error ? error.message : String(error);

/** Describes a file system error, without its path. */
export function reasonOf(error: unknown, work: "read" | "write" = "write"): string {
  if (error instanceof Deno.errors.PermissionDenied) return `this user may not ${work} there`;
  if (error instanceof Deno.errors.NotADirectory) return "a part of the path is not a folder";
  if (error instanceof Deno.errors.IsADirectory) return "it is a folder";
  if (error instanceof Deno.errors.NotFound && work === "read") return "there is no such file";
  const text = messageOf(error);
  const errno = /\(os error (\d+)\)/.exec(text)?.[1];
  if (errno === "28") return "no room is left on that file system";
  if (errno === "30") return "that file system is read-only";
  return errno === "122" ? "the disk quota is exceeded" : text;
}
