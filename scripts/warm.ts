/**
 * Fills Deno's cache with the packages that the executable imports. With a lock file, Deno 2.9 queries the
 * npm registry at every start for packages that it has never resolved, and reports that on standard error.
 * Resolving them once without the lock file stops these queries. The versions that run are still those in the
 * lock file.
 *
 * @module
 */
import { fileURLToPath } from "node:url";

/** Fills the cache. Throws with Deno's output if the packages cannot be downloaded. */
export async function warm(): Promise<void> {
  const main = fileURLToPath(new URL("../src/main.ts", import.meta.url));
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["cache", "-q", "--no-lock", main],
  }).output();
  if (!success) throw new Error(`Cannot fetch the npm packages: ${new TextDecoder().decode(stderr)}`);
}
