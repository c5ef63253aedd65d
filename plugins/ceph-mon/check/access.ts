/**
 * Reads whether a monitor says that it has no leader (S19), and what Quorate needs in order to query it.
 *
 * @module
 */
import { type Asks, oneAtATime, outputOf, type ServiceView, type Tri } from "quorate";
import { placeOf } from "../options.ts";
import { isLoginRefused, keyCommand } from "../settings/cephx.ts";
import { answersIn, readStatus } from "./mon_status.ts";

/** The exit codes of a shell for a program that it cannot run. */
const NOT_EXECUTABLE = 126;
const NOT_FOUND = 127;

/** `id`: the name of the node's monitor. */
export function accessOf(asks: Asks, id: string): Pick<ServiceView, "leaderless" | "toQuery"> {
  const status = readStatus(answersIn(asks)[0] ?? answersIn(asks, "other-status")[0]);
  const toQuery = accessAdvice(asks, id);
  return { leaderless: leaderlessIn(status?.state ?? ""), ...toQuery !== undefined && { toQuery } };
}

/**
 * Ceph has no name for a monitor's first state (STATE_INIT in Monitor.h), which lasts until it has bound its address. A monitor
 * whose host has lost that address tries for many seconds, exits, and is restarted by systemd.
 */
export const INITIALIZING = "???";

function leaderlessIn(state: string): Tri {
  if ([INITIALIZING, "probing", "electing", "synchronizing"].includes(state)) return "yes";
  return ["leader", "peon"].includes(state) ? "no" : "unknown";
}

/** What an operator must do so that queries work. Undefined if the monitor answers, is starting, or may hang. */
function accessAdvice(asks: Asks, id: string): string | undefined {
  const { status, record } = asks;
  const { dataDir } = placeOf(id);
  if (status?.code === NOT_EXECUTABLE || status?.code === NOT_FOUND) {
    return "install perl (Debian: perl-base)";
  }
  const socket = outputOf(asks["other-socket"])?.trim();
  if (socket) {
    const fix = asks["other-status"]?.code === 0
      ? `Quorate does not support the admin socket ${socket}: remove the setting admin_socket or run_dir, and restart`
      : `the admin socket ${socket} was deleted: restart`;
    return `${fix} the monitor, ${oneAtATime()}`;
  }
  if (record?.code === NOT_EXECUTABLE || record?.code === NOT_FOUND) {
    return "install the `ceph` command (Debian: ceph-common)";
  }
  const cannotReadKey = record?.code !== 0 && record?.err.includes(`${dataDir}/keyring`);
  if (!isLoginRefused(record) && !cannotReadKey) return undefined;
  return `store the monitors' current key on the host of mon.${id} with ${keyCommand(dataDir)}`;
}
