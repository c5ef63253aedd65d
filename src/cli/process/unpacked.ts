/**
 * Checks the permissions of the folder that the self-extracting executable has unpacked.
 *
 * @module
 */
import { dirname } from "node:path";
import { type Distrust, distrust } from "../../authoring/load/file_permissions.ts";
import { KIND } from "../version.ts";

/**
 * Why another user may have modified the unpacked files. The launcher has checked the folder's owner. It cannot check the mode
 * without starting another process on each run.
 */
export function distrustOfUnpacked(): Distrust | undefined {
  if (KIND !== "self-extracting") return undefined;
  const build = dirname(Deno.execPath());
  for (const folder of [build, dirname(build)]) {
    const found = distrust(folder, Deno.statSync(folder), Deno.uid(), true);
    if (found !== undefined) return found;
  }
  return undefined;
}
