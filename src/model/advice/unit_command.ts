/**
 * Formats `systemctl` commands for advice.
 *
 * @module
 */
import type { UnitFacts } from "../facts/node.ts";

/** Formats a command for these units, for example "`systemctl enable etcd.service`". */
export function systemctl(verb: string, ...units: readonly Pick<UnitFacts, "name">[]): string {
  const names = [...new Set(units.flatMap(({ name }) => name ?? []))];
  if (names.length === 0) return `\`systemctl ${verb}\``;
  return names.map((name) => `\`systemctl ${verb} ${name}\``).join(" or ");
}
