/**
 * The files of a schedule on this machine, and what systemd is told about them.
 *
 * @module
 */
import type { Machine } from "../protection_sources.ts";
import { dirname } from "node:path";
import { writeAside } from "../../state/atomic_write.ts";
import { CRON_FILE } from "./cron.ts";
import { LOGROTATE_FILE } from "./logrotate.ts";
import { isOurs, type Kind, type Wanted } from "./schedule.ts";
import { SERVICE, TIMER, WATCH } from "./systemd.ts";

/** A file on the machine against what it shall be. */
export interface Found {
  readonly path: string;
  /** Undefined where there is none. */
  readonly text?: string;
  readonly ours: boolean;
  readonly wanted?: Wanted;
}

/** All files that a schedule of any kind has. */
const FILES = [
  `/etc/systemd/system/${SERVICE}`,
  `/etc/systemd/system/${TIMER}`,
  CRON_FILE,
  LOGROTATE_FILE,
  `/etc/systemd/system/${WATCH}`,
] as const;

/** As sd_booted(3) tells it. */
export const runsSystemd = (machine: Machine): boolean => isFolder(`${machine.root}/run/systemd/system`);

/**
 * Whether logrotate can rotate the journal. Under SELinux it may rename nothing below /var/lib (selinux-policy, logrotate.te),
 * and fails each night; the journal bounds itself there.
 */
export const hasLogrotate = ({ root }: Machine): boolean =>
  isFolder(`${root}${dirname(LOGROTATE_FILE)}`) &&
  !/^\s*SELINUX=(?:enforcing|permissive)\b/m.test(textOf(`${root}/etc/selinux/config`) ?? "");
export const hasCron = (machine: Machine): boolean => isFolder(`${machine.root}${dirname(CRON_FILE)}`);

/** /proc also lists the processes of containers, whose cron reads files of its own. Who is not root cannot tell them apart. */
const CRON_RUNS =
  'for process in /proc/[0-9]*; do read -r name <"$process/comm" && case $name in cron | crond) ' +
  'case $(readlink "$process/ns/pid") in "" | "$(readlink /proc/self/ns/pid)") echo yes; exit ;; esac ;; esac; ' +
  "done 2>/dev/null; if systemctl is-active --quiet cron.target 2>/dev/null; then echo yes; fi";

/** Whether anything reads /etc/cron.d: a daemon, or systemd-cron. */
export const runsCron = async (machine: Machine): Promise<boolean> =>
  (await machine.sh(CRON_RUNS)).trim() === "yes";

/** What lies at all places that a schedule may have. */
export const find = (machine: Machine, wanted: readonly Wanted[]): readonly Found[] =>
  FILES.map((path) => {
    const text = textOf(`${machine.root}${path}`);
    const file = wanted.find((one) => one.path === path);
    return {
      path,
      ...(text === undefined ? {} : { text }),
      ours: text !== undefined && isOurs(text),
      ...(file === undefined ? {} : { wanted: file }),
    };
  });

/** Differs from what it shall be: to be written, or to be taken away. */
export const differs = ({ text, ours, wanted }: Found): boolean =>
  wanted === undefined ? ours : text !== wanted.text;

export const kindOf = (found: readonly Found[]): Kind | undefined => {
  const has = (path: string): boolean => found.some((one) => one.path === path && one.ours);
  return has(FILES[4]) ? "watch" : has(FILES[1]) ? "systemd" : has(CRON_FILE) ? "cron" : undefined;
};

/** A run that ends badly after its unit has gone would be remembered as failed; one that takes longer is let go on. */
const AWAIT_END = `n=0; while [ "$(systemctl is-active ${SERVICE})" = activating ] && [ $n -lt 50 ]; do ` +
  "n=$((n + 1)); sleep 1; done";

/**
 * Makes the files what they shall be; those of others are not touched. Starts the timer where it is systemd's. What ran
 * before is taken away last: where something fails on the way, it still runs.
 */
export async function put(machine: Machine, found: readonly Found[]): Promise<void> {
  const changes = found.filter(differs);
  for (const { path, wanted } of changes) {
    if (wanted !== undefined) await writeAside(`${machine.root}${path}`, wanted.text, wanted.mode);
  }
  const starters = [[FILES[1], TIMER], [FILES[4], WATCH]].map(([path, unit]) => ({
    unit,
    ...found.find((one) => one.path === path),
  }));
  for (const { unit } of starters.filter(({ wanted }) => wanted !== undefined)) {
    // Also when the files are as they shall be: an install that was killed may have told systemd none of it.
    await machine.sh("systemctl daemon-reload");
    await machine.sh(`systemctl enable --quiet ${unit}`);
    // A timer that runs keeps the times that it was started with. A watch first finishes its step, which may take long.
    await machine.sh(`systemctl restart ${unit === WATCH ? "--no-block " : ""}${unit}`);
  }
  for (const { unit } of starters.filter(({ wanted, ours }) => wanted === undefined && ours)) {
    await machine.sh(`systemctl disable --quiet --now ${unit}`);
    await machine.sh(AWAIT_END);
  }
  const gone = changes.filter((one) => one.wanted === undefined);
  for (const { path } of gone) await Deno.remove(`${machine.root}${path}`);
  if (gone.some((one) => one.path.startsWith("/etc/systemd/"))) {
    await machine.sh("systemctl daemon-reload");
    // A unit that failed is remembered by its name, also when its file is gone.
    await machine.sh(`systemctl reset-failed --quiet ${SERVICE} 2>/dev/null || :`);
  }
}

function textOf(path: string): string | undefined {
  try {
    return Deno.readTextFileSync(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}

export function isFolder(path: string): boolean {
  try {
    return Deno.statSync(path).isDirectory;
  } catch {
    return false;
  }
}
