/**
 * Reads whether a monitor says that it has no leader (S19), and what Quorate needs in order to query it.
 *
 * @module
 */
import {
  type AdviceStep,
  type AdviceText,
  advise,
  type Asks,
  oneAtATime,
  outputOf,
  type ServiceView,
  type Tri,
} from "quorate";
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
function accessAdvice(asks: Asks, id: string): AdviceText | undefined {
  const { status, record } = asks;
  const { dataDir } = placeOf(id);
  if (status?.code === NOT_EXECUTABLE || status?.code === NOT_FOUND) {
    return advise({ install: "perl (Debian: perl-base)" });
  }
  const socket = outputOf(asks["other-socket"])?.trim();
  if (socket) {
    const restart: AdviceStep = { restart: `the monitor, ${oneAtATime()}` };
    if (asks["other-status"]?.code !== 0) {
      return advise({ note: `the admin socket ${socket} was deleted` }, ":", restart);
    }
    return advise(
      { note: `Quorate does not support the admin socket ${socket}` },
      ":",
      { unset: ["admin_socket or run_dir", "the monitor's settings"] },
      "and",
      restart,
    );
  }
  if (record?.code === NOT_EXECUTABLE || record?.code === NOT_FOUND) {
    return advise({ install: "the `ceph` command (Debian: ceph-common)" });
  }
  const cannotReadKey = record?.code !== 0 && record?.err.includes(`${dataDir}/keyring`);
  if (!isLoginRefused(record) && !cannotReadKey) return undefined;
  return advise({ give: [`the host of mon.${id}`, "the monitors' current key"], with: keyCommand(dataDir) });
}
