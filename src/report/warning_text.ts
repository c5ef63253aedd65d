/**
 * Warnings as text.
 *
 * @module
 */
import type { Warning } from "../model/problems/assessment.ts";
import type { Target } from "../model/facts/observation.ts";
import { endOfPause, pauseText } from "../model/policy/pause.ts";
import type { Line } from "./lines.ts";

const PAUSED = "nothing is changed or repaired until you remove policy.paused";

/** The value of the line `paused`. Undefined if the service is not paused. */
export function pausedText(target: Target): string | undefined {
  const { paused, pause } = target.policy;
  if (pause === undefined) return paused ? PAUSED : undefined;
  return `${pauseText(pause)}. Nothing is changed or repaired until you ${endOfPause(target)}`;
}

export const isGoodNews = ({ actionable }: Warning): boolean => actionable === false;

export const warningText = ({ nodes, evidence, unblock }: Warning): string =>
  [nodes.join(", "), evidence, unblock].filter(Boolean).join(": ");

export const warningLines = (warnings: readonly Warning[]): readonly Line[] =>
  warnings.map((warning) => [isGoodNews(warning) ? "  " : ["yellow", "  ! "], warningText(warning)]);
