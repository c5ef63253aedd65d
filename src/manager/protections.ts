/**
 * Gives the state of every protection of a service. Runs, `status` and `audit` all use it, so they cannot disagree.
 *
 * @module
 */
import { messageOf } from "../state/state_error.ts";
import { alertsState, metricsState } from "../alerts/protection.ts";
import { caState, clientCertificatesState } from "../features/certs/protection.ts";
import {
  notConfigured,
  type Protection,
  type ProtectionName,
  type ProtectionState,
  unknown,
} from "../model/problems/protection.ts";
import { readinessState } from "../features/readiness/protection.ts";
import { backupsState, copiesState } from "../features/backup/protection.ts";
import { drillState } from "../features/drill/protection.ts";
import { schedulerInWindowState } from "../features/schedule/windows.ts";
import type { ProtectedRun, Sources } from "../features/protection_sources.ts";
import { sparesState } from "../features/readiness/spare_protection.ts";
import { hooksState } from "../features/hooks/protection.ts";
import { defragState } from "../features/defrag/protection.ts";
import { rebootsInWindowState } from "../features/maintenance/protection.ts";
import { ownershipState } from "./former_hosts/protection.ts";
import { isUnconfirmedCopy } from "../model/policy/unconfirmed_copy.ts";

type Check = (run: ProtectedRun, sources: Sources) => ProtectionState | Promise<ProtectionState>;

/**
 * Runs a check against the records of the service's own cluster. The other checks read the records of the management
 * node.
 */
const inClusterDir = (check: Check): Check => (run, sources) =>
  check(run, { ...sources, dir: run.stateDir ?? sources.dir });

/** Skips a check whose file may be the original's, and is not written for an unconfirmed copy (S33). */
const unlessOnCopy = (check: Check): Check => (run, sources) =>
  isUnconfirmedCopy(run.target)
    ? notConfigured("not written for an unconfirmed cluster copy")
    : check(run, sources);

const CHECKS: readonly (readonly [ProtectionName, Check])[] = [
  ["spares", sparesState],
  ["readiness", readinessState],
  ["ca", caState],
  ["clientCertificates", clientCertificatesState],
  ["backups", backupsState],
  ["copies", copiesState],
  ["drill", inClusterDir(drillState)],
  ["reboots", rebootsInWindowState],
  ["defrag", defragState],
  ["hooks", hooksState],
  ["ownership", ownershipState],
  ["metrics", unlessOnCopy(metricsState)],
  ["alerts", inClusterDir(alertsState)],
  ["scheduler", schedulerInWindowState],
];

/**
 * The state of each protection. It contacts no host, except for the original of a copy. It writes nothing, and never
 * throws: a check that fails gives `unknown`. `only` selects a single protection.
 */
export const protectionsOf = (
  run: ProtectedRun,
  sources: Sources,
  only?: ProtectionName,
): Promise<readonly Protection[]> =>
  Promise.all(
    CHECKS.filter(([name]) => name === (only ?? name)).map(async ([name, check]): Promise<Protection> => {
      try {
        return { name, ...await check(run, sources) };
      } catch (error) {
        return { name, ...unknown(messageOf(error)) };
      }
    }),
  );
