/**
 * Lists everything in the state directory `dir`. Existing state directories must keep opening, so none of these paths
 * may change.
 *
 * Two kinds of file are temporary: `NAME.*.new` while a file is replaced, and `.alert-*` while an alert command runs.
 *
 * @module
 */
import { basename, dirname, join } from "node:path";

/** The file name for a service's own files. It never begins with a dot, which is reserved for shared files. */
export const fileNameOf = (service: string): string => encodeURIComponent(service).replace(/^\./, "%2E");

/** The files and folders that all services share. */
export const statePaths = (dir: string) => ({
  /** The journal. Rotated files have a suffix, such as `.1`. */
  journal: join(dir, "journal.jsonl"),
  histories: join(dir, "history"),
  /** Holds a complete state directory, `SERVICE@KEY`, for each additional cluster that shares a service's name. */
  clusters: join(dir, "clusters"),
  /** The progress of `quorate reboot`, and of `policy.reboot`. */
  reboot: join(dir, "reboot.json"),
  rebootByPolicy: join(dir, "reboot-by-policy.json"),
  /** The metrics that `watch --listen` serves, if the config names no file. */
  metrics: join(dir, "quorate.prom"),
  /** For each metrics file: why its last write failed. */
  metricsErrors: join(dir, "metrics-errors"),
  /** For each config, by a hash of its path: its last valid receivers, and its incidents while it does not load. */
  configs: join(dir, "configs"),
  /** For each config file, by a hash of its path: an outline of the text that a run has last accepted, and its limits. */
  acceptedConfigs: join(dir, "accepted"),
  configsLock: join(dir, "locks", ".configs"),
  /** For each target of `publish:`, what it last received. */
  published: join(dir, "published"),
  /** When runs without a terminal have started, so that a scheduler is recognized that Quorate has not installed. */
  unattendedRuns: join(dir, "unattended"),
  /** For each config, by a hash of its path: the lock and the last start of `watch --cron`. */
  cronWatches: join(dir, "watches"),
  locks: join(dir, "locks"),
  metricsLock: join(dir, "locks", ".metrics"),
  /** The lock for rolling reboots. Its name cannot clash with a service's lock, because no service name begins with `_`. */
  rebootLock: join(dir, "locks", "_reboot"),
  /** The lock of the cron job. It contains the job's last exit code. */
  cronLock: join(dir, "locks", ".schedule"),
} as const);

/** The files and folders of one service. */
export function servicePaths(dir: string, service: string) {
  const name = fileNameOf(service);
  return {
    /** The manager's memory, which can forbid or delay a change. It is the only record that safety depends on. */
    memory: join(dir, "memory", `${name}.json`),
    /** The cluster that these files belong to. */
    owner: join(dir, "owners", `${name}.json`),
    /** How to reach the members, even after their hosts were deleted from the config. */
    hosts: join(dir, "hosts", `${name}.json`),
    /** The pauses of `maintain --pause`, and their ends. */
    pauses: join(dir, "pauses", name),
    /** A temporary file that tests whether the disk has room. */
    writeTest: join(dir, "memory", `.probe-${name}`),
    /** Snapshots and their manifests, unless `backup.dir` is set. */
    snapshots: join(dir, "snapshots", name),
    /** The failures and copies of backups. */
    backups: join(dir, "backups", `${name}.json`),
    /** The hooks that have not succeeded. */
    failedHooks: join(dir, "hooks", `${name}.json`),
    /** Open incidents, and undelivered alerts. */
    alerts: join(dir, "alerts", `${name}.json`),
    /** The history of the service's members and its quorum. Rotated files have a suffix, such as `.1`. */
    history: join(dir, "history", `${name}.jsonl`),
    /** The last check, with which the history compares the next one. */
    lastCheck: join(dir, "history", "last", `${name}.json`),
    /** The last results of the readiness checks. */
    readiness: join(dir, "readiness", `${name}.json`),
    /** The last healthy state of each member's host. */
    healthy: join(dir, "healthy", name),
    /** The output of the last `provision` command. */
    provisionLog: join(dir, "provision", `${name}.log`),
    lastDrill: join(dir, "drills", "last", `${name}.json`),
    drillReports: join(dir, "drills", "reports", name),
    /** One record for each certificate of `certs client`. */
    clients: join(dir, "clients", name),
    /** The local lock (S20). */
    lock: join(dir, "locks", name),
    alertsLock: join(dir, "locks", `.alerts-${name}`),
    pausesLock: join(dir, "locks", `.pauses-${name}`),
    backupLock: join(dir, "locks", `.backup-${name}`),
    watchLock: join(dir, "locks", `.watch-${name}`),
    drillLock: join(dir, "drills", `${name}.lock`),
  } as const;
}

/** Whether this name is `SERVICE@KEY`. */
export const isClusterFolder = (name: string, service: string): boolean =>
  /^(.*)@[0-9a-f]{8}$/.exec(name)?.[1] === fileNameOf(service);

/** Whether `dir` is the state directory of an additional cluster with this service name. */
export const isClusterDir = (dir: string, service: string): boolean =>
  basename(dirname(dir)) === "clusters" && isClusterFolder(basename(dir), service);

/** The KEY of `clusters/SERVICE@KEY`; undefined for any other directory. */
export const clusterKeyIn = (dir: string, service: string): string | undefined =>
  isClusterDir(dir, service) ? basename(dir).split("@").at(-1) : undefined;

/** Where the snapshots of a service are. Clusters with the same name may share `backupDir`, so each has its own folder there. */
export function snapshotsDir(dir: string, service: string, backupDir?: string): string {
  if (backupDir === undefined) return servicePaths(dir, service).snapshots;
  return join(backupDir, isClusterDir(dir, service) ? basename(dir) : fileNameOf(service));
}
