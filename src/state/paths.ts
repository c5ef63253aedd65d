/**
 * The names of a service's files in the state directory.
 *
 * @module
 */
import { join } from "node:path";

/** A name for a service's own file: none begins with a dot. */
export const fileNameOf = (service: string): string => encodeURIComponent(service).replace(/^\./, "%2E");

/** Where the snapshots of a service are. */
export const snapshotsDir = (dir: string, service: string, backupDir?: string): string =>
  backupDir === undefined
    ? join(dir, "snapshots", fileNameOf(service))
    : join(backupDir, fileNameOf(service));
