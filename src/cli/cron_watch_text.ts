/**
 * How `schedule show` describes a `watch --cron`.
 *
 * @module
 */
import { CRON_LIMITS } from "../manager/watch/under_cron.ts";
import { spanText } from "../model/problems/protection.ts";
import type { Line } from "../report/lines.ts";
import type { RunningCronWatch } from "../state/cron_watch.ts";

export const isFrozen = ({ aliveMs }: RunningCronWatch, nowMs: number): boolean =>
  nowMs - aliveMs >= CRON_LIMITS.silentMs;

/** `dir` is the state directory. */
export const cronWatchText = (watch: RunningCronWatch, dir: string, nowMs: number): readonly Line[] => [
  [["bold", "watch --cron, which a crontab line has to start every minute"]],
  ["  config  ", watch.config],
  [
    "  pid     ",
    String(watch.pid),
    isFrozen(watch, nowMs)
      ? ["yellow", `, frozen for ${spanText(nowMs - watch.aliveMs)}; the next start replaces it`]
      : "",
  ],
  ["  last    ", `started ${spanText(nowMs - watch.lastStartMs)} ago; it ends after 3 min without a start`],
  ["  state   ", dir],
];
