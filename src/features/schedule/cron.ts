/**
 * The file for cron. It is in /etc/cron.d rather than in a user's crontab: a separate file can be written, compared and
 * removed without touching other entries, and it survives configuration management that rewrites a crontab.
 *
 * @module
 */
import { quote } from "../../playbook/dsl/render.ts";
import { statePaths } from "../../state/paths.ts";
import { type DesiredFile, GRACE_S, heading, jitterS, type Schedule, words } from "./schedule.ts";

export const CRON_FILE = "/etc/cron.d/quorate";

/** The maximum length of the command: cron's limit of 1000 for a line, less the user and the times. */
const LONGEST = 960;

/**
 * The file that a cron run locks, and to which it writes its exit code. Its name begins with a dot, so it cannot clash
 * with a service's lock.
 */
export const lastRun = (state: string): string => statePaths(state).cronLock;

/** The file, or why cron cannot run this schedule. */
export function cronFile(schedule: Schedule): DesiredFile | string {
  const times = timesOf(schedule.everyMs);
  if (times === undefined) {
    return "cron needs an interval that divides an hour or a day evenly: --every 1m, 2m, 3m, 4m, 5m, 6m, 10m, 12m, 15m, " +
      "20m, 30m, 1h, 2h, 3h, 4h, 6h, 8h, 12h or 24h";
  }
  const line = command(schedule).replaceAll("%", "\\%");
  const { length } = new TextEncoder().encode(line);
  if (length > LONGEST) {
    return `its line would have ${length} characters, more than cron reads: use shorter paths`;
  }
  const text = `${heading(schedule, "Do not edit: install it anew.")}
SHELL=/bin/sh
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
MAILTO=""
${schedule.cache === undefined ? "" : `QUORATE_CACHE="${schedule.cache}"\n`}${times} root ${line}
`;
  return { path: CRON_FILE, text, mode: 0o644 };
}

/**
 * The shell command of one run. Runs never overlap, and start after a random delay. The output goes to syslog instead of
 * mail, and the exit code to the lock file. Only this shell holds the lock: neither a background process of the run nor
 * `logger` inherits it, so the lock cannot outlive the run.
 */
export function command(schedule: Schedule): string {
  const { state, limitMs } = schedule;
  const file = quote(lastRun(state));
  const run = ["timeout", "-k", String(GRACE_S), String(Math.ceil(limitMs / 1000)), ...words(schedule)];
  // The file is opened for appending, so that it keeps another run's exit code until this run has the lock.
  return `umask 077; mkdir -p ${quote(statePaths(state).locks)} && { flock -n 9 || exit 0; ${
    pause(jitterS(schedule))
  }${run.map(quote).join(" ")} 9>&-; echo $? >${file}; } 2>&1 9>>${file} | logger -t quorate`;
}

/** The line for a user's own crontab. It needs no lock of its own, because runs take turns. */
export function crontabLine(schedule: Schedule): string {
  const cache = schedule.cache === undefined ? "" : `QUORATE_CACHE=${quote(schedule.cache)} `;
  const run = `${cache}${words(schedule).map(quote).join(" ")} 2>&1 | logger -t quorate`;
  return `${timesOf(schedule.everyMs) ?? "* * * * *"} ${run.replaceAll("%", "\\%")}`;
}

/** The shell text for a random delay. It reads /dev/urandom, because POSIX sh has no $RANDOM. */
const pause = (seconds: number): string =>
  seconds === 0 ? "" : `sleep $(($(od -An -N2 -tu2 /dev/urandom)*${seconds}/65536)); `;

/**
 * The times at which cron will start runs in the next days, without the random delay. cron counts from midnight in the
 * machine's time zone.
 */
export function cronStarts(everyMs: number, fromMs: number, days: number): readonly number[] {
  const from = new Date(fromMs);
  const minutes = everyMs / 60_000;
  return Array.from(
    { length: days * 1440 / minutes },
    (_, at) => new Date(from.getFullYear(), from.getMonth(), from.getDate(), 0, at * minutes).getTime(),
  );
}

function timesOf(everyMs: number): string | undefined {
  const minutes = everyMs / 60_000;
  if (minutes === 1) return "* * * * *";
  if (Number.isInteger(minutes) && minutes < 60 && 60 % minutes === 0) return `*/${minutes} * * * *`;
  const hours = minutes / 60;
  return Number.isInteger(hours) && 24 % hours === 0
    ? `0 ${hours === 1 ? "*" : `*/${hours}`} * * *`
    : undefined;
}
