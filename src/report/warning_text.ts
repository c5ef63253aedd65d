/**
 * Warnings as text.
 *
 * @module
 */
import type { Warning } from "../model/problems/assessment.ts";
import type { Line } from "./lines.ts";

export const PAUSED = "nothing is changed or repaired until you remove policy.paused";

export const isGoodNews = ({ actionable }: Warning): boolean => actionable === false;

export const warningText = ({ nodes, evidence, unblock }: Warning): string =>
  [nodes.join(", "), evidence, unblock].filter(Boolean).join(": ");

export const warningLines = (warnings: readonly Warning[]): readonly Line[] =>
  warnings.map((warning) => [isGoodNews(warning) ? "  " : ["yellow", "  ! "], warningText(warning)]);
