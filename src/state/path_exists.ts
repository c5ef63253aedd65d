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
