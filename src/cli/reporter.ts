/**
 * Where the events of a run go: a live list, plain lines or NDJSON.
 *
 * @module
 */
import type { Event } from "../model/runs/event.ts";
import { ndjson } from "../report/json.ts";
import type { Line } from "../report/lines.ts";
import type { ScreenOptions } from "../report/first_screen.ts";
import { endingInScreen } from "../report/refused_run.ts";
import { liveList } from "../report/run_checklist.ts";
import { plain } from "../report/run_log_lines.ts";
import { draw } from "../report/terminal.ts";
import { type Cli, coloured, type GlobalFlags, isVerbose, say, warningLine } from "./cli.ts";

export type RunFlags = GlobalFlags & { readonly output: "text" | "json" };

/** Selects which of an event's lines are printed. */
export type LineFilter = (event: Event, lines: readonly Line[]) => readonly Line[];

export interface Reporter {
  /** Reports one event. Never throws, because a closed pipe or a full disk must not end a change halfway. */
  onEvent(event: Event): void;
  say(lines: readonly Line[]): void;
  /** Reports that another run is working on this service. The service's further events print no text. */
  busy(service: string, why: string): void;
  /** Prints each distinct message only once. */
  warn(text: string): void;
  /** Erases the live list before a prompt. */
  hide(): void;
  close(): void;
}

/** The reporter that suits the flags and the terminal. With `screen`, a refused run ends with the first screen. */
export function reporter(cli: Cli, flags: RunFlags, screen?: ScreenOptions, filter?: LineFilter): Reporter {
  const { env, err } = cli;
  const warned = new Set<string>();
  const live = flags.output === "text" && !flags.quiet && err.terminal && env["TERM"] !== "dumb";
  const muted = new Set<string>();
  const filtered = screen ? endingInScreen(screen) : filter;
  const shown: LineFilter = (event, lines) =>
    muted.has(event.service) ? [] : filtered?.(event, lines) ?? lines;
  const list = liveList({ verbose: isVerbose(flags), unicode: supportsUnicode(env) });
  const base = live
    ? draw({ ...list, onEvent: (event, now) => shown(event, list.onEvent(event, now)) }, {
      write: err.write,
      size: err.size,
      colour: coloured(cli, err, flags),
      now: () => performance.now(),
    })
    : plainReporter(cli, flags, shown);
  const warn = (text: string): void => {
    if (warned.has(text)) return;
    warned.add(text);
    base.say([warningLine(text)]);
  };
  return {
    ...base,
    warn,
    busy(service, why) {
      muted.add(service);
      base.say([[["yellow", `${service}: ${why}`]]]);
    },
    onEvent(event) {
      try {
        base.onEvent(event);
      } catch (error) {
        warn(`the report could not be written: ${error instanceof Error ? error.message : error}`);
      }
    },
  };
}

function plainReporter(cli: Cli, flags: RunFlags, shown: LineFilter): Omit<Reporter, "warn" | "busy"> {
  const { quiet } = flags;
  const lines = plain({ quiet, verbose: isVerbose(flags) || (cli.err.terminal && !quiet) });
  return {
    onEvent: flags.output === "json"
      ? (event) => cli.out.write(ndjson(event))
      : (event) => say(cli, flags, shown(event, lines(event))),
    say: (message) => say(cli, flags, message),
    hide: () => {},
    close: () => {},
  };
}

const supportsUnicode = (env: Cli["env"]): boolean =>
  /utf-?8/i.test(env["LC_ALL"] || env["LC_CTYPE"] || env["LANG"] || "");
