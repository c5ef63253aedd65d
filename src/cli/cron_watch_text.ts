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

/** For a config whose `watch` has died, or exits at each start. `dir` is the state directory. */
export const exitedWatchText = (config: string, dir: string): readonly Line[] => [
  [["bold", "watch --cron was started within the last 3 min, but is not running"]],
  ["  config  ", config],
  ["  state   ", dir],
  ["  do      ", "if the next start by cron does not stay either, read `journalctl -t quorate`"],
];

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
