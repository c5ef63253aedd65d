/**
 * Names what the author of a plugin has to add before a command works.
 *
 * @module
 */
import type { Service } from "./plugin.ts";

/** What the plugin lacks for the command, such as "it has no `survey`". Undefined if it has all that the command needs. */
export function missingFor(
  command: "recover" | "restore",
  service: Pick<Service, "lacks" | "survey" | "cannotRestore">,
): string | undefined {
  const needed = command === "recover" ? "survey" : "cannotRestore";
  const names = service.lacks?.[command] ?? (service[needed] === undefined ? [needed] : []);
  return names.length === 0 ? undefined : `it has no ${names.map((name) => `\`${name}\``).join(" and no ")}`;
}
