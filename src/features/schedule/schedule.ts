/**
 * What is run, and how often. `quorate schedule` generates its files from this.
 *
 * @module
 */

/** A schedule. Its paths are absolute and have no control characters; `flawOf` checks the characters. */
export interface Schedule {
  /** The executable, and its arguments before the command. It has several words if Quorate runs from source. */
  readonly program: readonly string[];
  readonly config: string;
  /** The state directory. */
  readonly state: string;
  readonly everyMs: number;
  /** After this long a run is asked to stop. */
  readonly limitMs: number;
  /** The value of `QUORATE_CACHE`. */
  readonly cache?: string;
  /** The address on which `watch` serves HTTP. */
  readonly listen?: string;
  /** Whether the executable unpacks itself. */
  readonly unpacks: boolean;
  /** Folders besides the state directory that are written to: those of backups and of the metrics file. */
  readonly writes: readonly string[];
}

/** The desired state of a file. */
export interface DesiredFile {
  readonly path: string;
  readonly text: string;
  readonly mode: number;
}

const KINDS = ["systemd", "cron", "watch"] as const;
/** The kind of scheduler that starts the runs. */
export type SchedulerKind = typeof KINDS[number];

/** How long a running step may take to finish after the run was asked to stop. */
export const GRACE_S = 600;

/** The command line of one run. */
export const words = ({ program, config, state }: Schedule, command = "apply"): readonly string[] => [
  ...program,
  command,
  "--config",
  config,
  "--state",
  state,
];

/**
 * The maximum random delay of a run, in seconds: a tenth of the interval. It keeps managers that were installed
 * together, for example from one image, from checking all nodes at the same moment.
 */
export const jitterS = ({ everyMs }: Pick<Schedule, "everyMs">): number => Math.floor(everyMs / 10_000);

/** The settings of an installation. Each generated file records them in its second line. */
export interface ScheduleSettings {
  readonly config: string;
  readonly state: string;
  readonly everyMs: number;
  /** The value of `QUORATE_CACHE` at the time of the installation. */
  readonly cache?: string;
  readonly listen?: string;
}

const GENERATED_MARKER = "Made by `quorate schedule install`, taken away by `quorate schedule remove`.";

/** The first lines of every generated file. A file without them is not Quorate's. */
export const heading = ({ config, state, everyMs, cache, listen }: ScheduleSettings, hint: string): string =>
  `# ${GENERATED_MARKER} ${hint}\n# ${JSON.stringify({ config, state, everyMs, cache, listen })}\n`;

export const isOurs = (text: string): boolean => text.startsWith(`# ${GENERATED_MARKER}`);

/** The settings that a generated file records; undefined if they cannot be parsed. */
export function askedIn(text: string): ScheduleSettings | undefined {
  const line = text.split("\n", 2)[1] ?? "";
  try {
    const { config, state, everyMs, cache, listen } = JSON.parse(line.slice(2));
    if (typeof config !== "string" || typeof state !== "string" || typeof everyMs !== "number") {
      return undefined;
    }
    return {
      config,
      state,
      everyMs,
      ...(typeof cache === "string" ? { cache } : {}),
      ...(typeof listen === "string" ? { listen } : {}),
    };
  } catch {
    return undefined;
  }
}

// deno-lint-ignore no-control-regex -- the pattern has to match control characters
const UNWRITABLE = /[\x00-\x1f\x7f\\"]/;

/** Why no file can be written for this schedule; undefined if one can. */
export function flawOf(schedule: Schedule, kind: SchedulerKind): string | undefined {
  const { program, config, state, writes, cache } = schedule;
  const paths = [...program, config, state, ...writes, ...cache === undefined ? [] : [cache]];
  const unwritablePath = paths.find((path) => UNWRITABLE.test(path));
  if (unwritablePath !== undefined) {
    return `${
      JSON.stringify(unwritablePath)
    } contains a quotation mark, a backslash or a control character. Such a path cannot be written into a unit or a ` +
      "crontab: give it another path";
  }
  if (kind !== "cron" && program[0]?.includes("'")) {
    return `systemd does not start ${
      program[0]
    }, because the path contains an apostrophe: move the executable, for example to /usr/local/bin`;
  }
  // A unit with PrivateTmp= has its own /tmp, which other processes cannot see, and which is deleted after each run.
  const temporaryPath = paths.find((path) => /^\/(?:var\/)?tmp(?:\/|$)/.test(path));
  return kind !== "cron" && temporaryPath !== undefined
    ? `${temporaryPath} is in a temporary folder. A scheduler must not depend on such a path: move it, for ` +
      "example to /etc/quorate or /usr/local/bin"
    : undefined;
}
