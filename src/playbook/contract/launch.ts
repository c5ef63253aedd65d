/**
 * How Quorate recognizes a service in units and processes, and finds the directories that a start will use.
 *
 * @module
 */
import { quote, terse } from "../dsl/render.ts";

/** The defaults suit a service whose process has a name of its own. Regular expressions are POSIX extended ones. */
export interface Launch {
  /** Matches a name of the service in a unit, in lower case. Default: the names of the process and of the plugin. */
  readonly names?: string;
  /** Matches the command that starts a member, with a space after each word. Default: the name of the process as first word. */
  readonly command?: string;
  /** Text in the command line of a member, if other services have a process of the same name. */
  readonly marker?: string;
  /** A shell pattern for a file in the data directory that a running member keeps open. Default: `dataFiles.data`. */
  readonly openFile?: string;
  /**
   * Shell text for the start guard. It defines `start_directories`, which sets `start_data` and `start_log` to the directories that
   * this start will use, or fails. It can call only the `start_*` functions of `src/supervisors/start/command.sh`.
   * Default: the guard follows the flag, variable or setting that named the data directory when the guard was installed.
   */
  readonly directories?: string;
}

/** The part of a service that says how it is launched. */
export interface Launched {
  readonly plugin?: string;
  readonly process?: string;
  readonly launch?: Launch;
}

const literal = (name: string): string => name.replaceAll(/[^\w-]/g, ".");

/**
 * Shell text that sets these facts as variables for the node's functions. With `functions`, it sets only the variables that
 * those functions read.
 */
export function launchVariables({ plugin, process, launch = {} }: Launched, functions?: string): string {
  if (!process) return "";
  const names = [...new Set([process, plugin ?? process])].map(literal).join("|").toLowerCase();
  // The kernel cuts the name of a process to 15 characters.
  const binary = literal(process).replace(/^.{15}$/, "$&[^ /]*");
  const variables = {
    quorate_launch_process: process,
    quorate_launch_names: launch.names ?? names,
    quorate_launch_command: launch.command ?? `^([^ ]*/)?${binary} `,
    quorate_launch_marker: launch.marker,
    quorate_launch_open_file: launch.openFile,
    // A runbook needs each variable on one line. `printf %b` decodes this.
    quorate_launch_directories: terse(launch.directories ?? "").replaceAll("\\", "\\\\").replaceAll(
      "\n",
      "\\n",
    ),
  };
  return Object.entries(variables)
    .filter(([name]) => functions?.includes(name) ?? true)
    .map(([name, value]) => `${name}=${quote(value ?? "")}\n`)
    .join("");
}
