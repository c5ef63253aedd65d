/**
 * Edits of a config that tests of spares and of `watch` share.
 *
 * @module
 */
import { parse, stringify } from "yaml";

/** Rewrites the first service of a config file. */
export function editService(config: string, change: (service: Record<string, unknown>) => void): void {
  const all = parse(Deno.readTextFileSync(config));
  change(Object.values<Record<string, unknown>>(all.services)[0]!);
  Deno.writeTextFileSync(config, stringify(all));
}
