/**
 * Checks the runtime of `deno compile`, which Deno downloads without a checksum.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { must } from "./process.ts";
import { DENO, type Machine } from "./runtime.ts";

/** Returns the reason why the runtime that `deno compile` would use cannot be verified, if there is one. */
export function whyUnpinned(machine: Machine): string | undefined {
  if (machine.denortSha256 === undefined) return "scripts/compile/runtime.ts has no checksum of denort";
  if (Deno.env.has("DENORT_BIN")) return "DENORT_BIN replaces the pinned denort";
  if (Deno.version.deno !== DENO) return `the pinned denort is for Deno ${DENO}, not ${Deno.version.deno}`;
  return undefined;
}

/** Throws unless the archive in Deno's cache is the pinned one. Call it after `deno compile`, and before its result is started. */
export async function verifyDenort({ target, denortSha256 }: Machine): Promise<void> {
  const { denoDir } = JSON.parse(await must([Deno.execPath(), "info", "--json", "--no-config"]));
  const path = `${denoDir}/dl/release/v${DENO}/denort-${target}.zip`;
  const found = createHash("sha256").update(await Deno.readFile(path)).digest("hex");
  if (found !== denortSha256) {
    throw new Error(`${path} has the SHA-256 ${found}, not the pinned ${denortSha256}`);
  }
}
