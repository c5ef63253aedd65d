/**
 * The options of the first screen that follow from the command line.
 *
 * @module
 */
import type { ScreenOptions } from "../report/first_screen.ts";
import { COLUMNS } from "../report/wrap.ts";
import { type GlobalFlags, isVerbose, type Stream } from "./cli.ts";

export const screenOptions = (flags: GlobalFlags, stream: Stream): ScreenOptions => ({
  verbose: isVerbose(flags),
  columns: stream.terminal ? COLUMNS : undefined,
  args: [
    ...flags.config === undefined ? [] : ["-c", flags.config],
    ...flags.state === undefined ? [] : ["--state", flags.state],
  ],
});
