/**
 * Converts the notices of plugins to problems.
 *
 * @module
 */
import type { Warning } from "../../model/problems/assessment.ts";
import type { Notice } from "../../model/facts/node.ts";

/** `node` is left out for a notice about the whole service. */
export function fromNotice(
  { code, text, minor, about, cure, loses, effect, certainty }: Notice,
  node?: string,
): Warning {
  return {
    code,
    nodes: node === undefined ? [] : [node],
    evidence: text,
    ...certainty !== undefined && { certainty },
    ...effect && { effect: { ...node !== undefined && { nodes: [node] }, ...effect } },
    ...cure !== undefined && { unblock: cure },
    ...loses !== undefined && { loses },
    ...minor && { minor },
    ...about !== undefined && { about },
    ...code === "zonesSurvived" && { actionable: false },
  };
}
