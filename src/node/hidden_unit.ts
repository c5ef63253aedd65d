/**
 * Reports a unit of Quorate in /etc/systemd/system, if it hides a unit that a package or an installer has added since.
 * Quorate does not delete it: an operator may have edited it, and the other unit may start another binary.
 *
 * @module
 */
import type { Notice } from "../model/facts/node.ts";
import type { Asks } from "../playbook/contract/plugin.ts";

export function hiddenUnitNotices(asks: Asks): readonly Notice[] {
  const [own, hidden] = asks["hidden-unit"]?.out.split(" ") ?? [];
  return hidden === undefined ? [] : [{
    code: "unit",
    certainty: "proven",
    text:
      `Quorate wrote ${own}, which hides ${hidden}. To use that unit from the next start on, delete ${own}, and run ` +
      `\`systemctl daemon-reload\` and \`systemctl reenable ${own?.split("/").at(-1)}\``,
  }];
}
