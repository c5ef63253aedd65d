/**
 * Reads, installs and removes the files of a schedule on this machine, and enables its systemd units.
 *
 * @module
 */
import type { ManagementNode } from "../protection_sources.ts";
import { dirname } from "node:path";
import { writeAside } from "../../state/atomic_write.ts";
import { CRON_FILE, lastRun } from "./cron.ts";
import { LOGROTATE_FILE } from "./logrotate.ts";
import { askedIn, type DesiredFile, isOurs, type SchedulerKind } from "./schedule.ts";
import { SERVICE, TIMER, WATCH } from "./systemd.ts";

/** A file on the machine, and its desired state. */
export interface FoundFile {
  readonly path: string;
  /** Undefined if the file does not exist. */
  readonly text?: string;
  readonly ours: boolean;
  readonly wanted?: DesiredFile;
}

const TIMER_FILE = `/etc/systemd/system/${TIMER}`;
const WATCH_FILE = `/etc/systemd/system/${WATCH}`;

/** All files that a schedule of any kind has. */
const FILES = [
  `/etc/systemd/system/${SERVICE}`,
  TIMER_FILE,
  CRON_FILE,
  LOGROTATE_FILE,
  WATCH_FILE,
] as const;

/** Whether the machine runs systemd. This is the same test as sd_booted(3). */
export const runsSystemd = (machine: ManagementNode): boolean =>
  isFolder(`${machine.root}/run/systemd/system`);

/**
 * Whether logrotate can rotate the journal. Under SELinux it may rename nothing below /var/lib (selinux-policy,
 * logrotate.te), and fails each night; the journal then limits its own size.
 */
export const hasLogrotate = ({ root }: ManagementNode): boolean =>
  isFolder(`${root}${dirname(LOGROTATE_FILE)}`) &&
  !/^\s*SELINUX=(?:enforcing|permissive)\b/m.test(textOf(`${root}/etc/selinux/config`) ?? "");
export const hasCron = (machine: ManagementNode): boolean => isFolder(`${machine.root}${dirname(CRON_FILE)}`);

/**
 * The shell test for a running cron daemon. /proc also lists the processes of containers, whose cron reads other files,
 * and only root can tell them apart.
 */
const CRON_RUNS =
  'for process in /proc/[0-9]*; do read -r name <"$process/comm" && case $name in cron | crond) ' +
  'case $(readlink "$process/ns/pid") in "" | "$(readlink /proc/self/ns/pid)") echo yes; exit ;; esac ;; esac; ' +
  "done 2>/dev/null; if systemctl is-active --quiet cron.target 2>/dev/null; then echo yes; fi";

/** Whether anything reads /etc/cron.d: a daemon, or systemd-cron. */
export const runsCron = async (machine: ManagementNode): Promise<boolean> =>
  (await machine.sh(CRON_RUNS)).trim() === "yes";

/** Reads every file that a schedule may have. */
export const find = (machine: ManagementNode, wanted: readonly DesiredFile[]): readonly FoundFile[] =>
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

/** Whether the file has to be written or removed. */
export const differs = ({ text, ours, wanted }: FoundFile): boolean =>
  wanted === undefined ? ours : text !== wanted.text;

export const kindOf = (found: readonly FoundFile[]): SchedulerKind | undefined => {
  const has = (path: string): boolean => found.some((one) => one.path === path && one.ours);
  if (has(WATCH_FILE)) return "watch";
  if (has(TIMER_FILE)) return "systemd";
  return has(CRON_FILE) ? "cron" : undefined;
};

const POLL_MS = 1_000;

/** Waits while a run is in progress, and calls `onWait` once if one is. */
async function awaitEnd(isRunning: () => Promise<boolean>, onWait: () => void): Promise<void> {
  if (!await isRunning()) return;
  onWait();
  do await new Promise((resolve) => setTimeout(resolve, POLL_MS)); while (await isRunning());
}

const isUnitRunning = async (machine: ManagementNode, unit: string): Promise<boolean> =>
  ["active", "activating", "deactivating"].includes(
    (await machine.sh(`systemctl is-active ${unit} || :`)).trim(),
  );

/** The cron job holds its lock from before its random delay until its run has exited. */
async function isCronJobRunning({ root }: ManagementNode, state: string): Promise<boolean> {
  try {
    using lock = await Deno.open(`${root}${lastRun(state)}`);
    return !await lock.tryLock(true);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}

/**
 * Brings the files to their desired state, and starts the systemd timer or `watch`. Files that Quorate has not written
 * are not touched. The previous schedule is removed last, so it keeps running if a step fails. Returns when its last run has
 * ended, because the operator may delete the executable next.
 */
export async function put(
  machine: ManagementNode,
  found: readonly FoundFile[],
  onWait: () => void = () => {},
): Promise<void> {
  const changes = found.filter(differs);
  for (const { path, wanted } of changes) {
    if (wanted !== undefined) await writeAside(`${machine.root}${path}`, wanted.text, wanted.mode);
  }
  const starters = [[TIMER_FILE, TIMER], [WATCH_FILE, WATCH]].map(([path, unit]) => ({
    unit,
    ...found.find((one) => one.path === path),
  }));
  for (const { unit } of starters.filter(({ wanted }) => wanted !== undefined)) {
    // Reload even if the files are unchanged, because an interrupted installation may not have reloaded systemd.
    await machine.sh("systemctl daemon-reload");
    await machine.sh(`systemctl enable --quiet ${unit}`);
    // Restart the unit, because a running timer keeps its old times. Do not block on `watch`, which first finishes its
    // step, and that may take long.
    await machine.sh(`systemctl restart ${unit === WATCH ? "--no-block " : ""}${unit}`);
  }
  for (const { unit } of starters.filter(({ wanted, ours }) => wanted === undefined && ours)) {
    // Stop the unit before its file is removed. `watch` first finishes its step, and without the file it would lose its
    // stop timeout.
    await machine.sh(`systemctl disable --quiet --now ${unit === WATCH ? "--no-block " : ""}${unit}`);
    await awaitEnd(() => isUnitRunning(machine, unit === WATCH ? WATCH : SERVICE), onWait);
  }
  const gone = changes.filter((one) => one.wanted === undefined);
  for (const { path } of gone) await Deno.remove(`${machine.root}${path}`);
  const cronState = askedIn(gone.find(({ path }) => path === CRON_FILE)?.text ?? "")?.state;
  if (cronState !== undefined) await awaitEnd(() => isCronJobRunning(machine, cronState), onWait);
  if (gone.some((one) => one.path.startsWith("/etc/systemd/"))) {
    await machine.sh("systemctl daemon-reload");
    // systemd lists a failed unit even after its file is removed.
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
