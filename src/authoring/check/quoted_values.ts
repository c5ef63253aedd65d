/**
 * Finds values that an author has put inside shell quotes. `sh` already quotes each value. Inside the author's quotes,
 * the added quotes either become part of the value, or cancel out and leave it unquoted.
 *
 * @module
 */
import { parse } from "unbash";
import type { Template } from "../load/call_sites.ts";
import { nodesIn } from "../load/shell_functions.ts";
import type { AuthoringFinding } from "./finding.ts";

const VALUE = "quorate_value";
/** The innermost of these decides, because `$(…)` begins a new context for quotes. */
const CONTEXTS: readonly string[] = [
  "SingleQuoted",
  "DoubleQuoted",
  "AnsiCQuoted",
  "HereDocBody",
  "CommandExpansion",
];

/** The findings never include the value, because it may be a secret. */
export function quotingFindings({ parts, quoted, at }: Template): readonly AuthoringFinding[] {
  const contexts = nodesIn(parse(parts.join(VALUE))).filter(({ type }) => CONTEXTS.includes(type));
  return [...quoted].flatMap((index): readonly AuthoringFinding[] => {
    const before = parts.slice(0, index + 1).join(VALUE);
    const context = contexts.findLast(({ pos, end }) => pos <= before.length && before.length < end)?.type;
    if (context === undefined || context === "CommandExpansion") return [];
    const excerpt = before.replaceAll(VALUE, "${…}").trimEnd().split("\n").at(-1)?.trim().slice(-60);
    if (context === "HereDocBody") {
      return [{
        severity: "warning",
        message:
          `the value after \`${excerpt}\` is in a here-document, which keeps the quotes that Quorate adds`,
        hint: "unless a shell reads that text, write printf '%s\\n' ${value} | COMMAND",
        at,
      }];
    }
    return [{
      severity: "error",
      message: `the value after \`${excerpt}\` is inside shell quotes, but Quorate quotes each value itself`,
      hint:
        'close the quotes before it, as in "Bearer "${value}. For a password or a token, use secret({ file: "PATH" })',
      at,
    }];
  });
}
