/** Compares text with golden files. `UPDATE_GOLDEN=1` rewrites them; review the diff before you commit it. */
import assert from "node:assert/strict";

export function golden(name: string, said: string): void {
  const path = new URL(`../../golden/report/${name}`, import.meta.url);
  if (Deno.env.get("UPDATE_GOLDEN") === "1") Deno.writeTextFileSync(path, said);
  assert.equal(said, Deno.readTextFileSync(path));
}
