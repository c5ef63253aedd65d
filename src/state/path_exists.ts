/**
 * Whether the path exists and can be looked up. Code that a steady run loads uses this function, because importing
 * `node:fs` would add 10 ms to every run.
 */
export function pathExists(path: string): boolean {
  try {
    Deno.statSync(path);
    return true;
  } catch {
    return false;
  }
}

/** Whether the path certainly does not exist. A lookup that fails for another reason, such as a permission, proves nothing. */
export function isKnownAbsent(path: string): boolean {
  try {
    Deno.statSync(path);
    return false;
  } catch (error) {
    return error instanceof Deno.errors.NotFound || error instanceof Deno.errors.NotADirectory;
  }
}
