/**
 * Warnings as text.
 *
 * @module
 */
import type { Warning } from "../model/assessment.ts";
import type { Line } from "./lines.ts";

export const PAUSED = "policy.paused is true, so nothing is changed or repaired";

export const isGoodNews = ({ actionable }: Warning): boolean => actionable === false;

export const warningText = ({ nodes, evidence, unblock }: Warning): string =>
  [nodes.join(", "), evidence, unblock].filter(Boolean).join(": ");

export const warningLines = (warnings: readonly Warning[]): readonly Line[] =>
  warnings.map((warning) => [isGoodNews(warning) ? "  " : ["yellow", "  ! "], warningText(warning)]);
