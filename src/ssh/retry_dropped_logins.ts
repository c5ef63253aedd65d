/**
 * Retries connections that sshd drops at random while many clients log in (`MaxStartups`). That happens when several
 * hosts share a jump host, each with its own ProxyCommand. OpenSSH 9.8 and later drop connections in the same way while
 * an address is penalised for failed logins (`PerSourcePenalties`), which affects all users of a jump host.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { isTrouble } from "./trouble.ts";
import type { Trouble } from "../model/io/fleet.ts";

/** The advice if a server keeps dropping connections. It also marks a `Trouble` as worth a retry. */
export const TURNED_AWAY =
  "run the command again; if that does not help, read sshd's log (journalctl -u ssh). If sshd drops connections, raise its MaxStartups. " +
  "If PerSourcePenalties blocks this address after failed logins, wait up to 10 minutes or add the address to " +
  "PerSourcePenaltyExemptList";

/** Average pauses before the next tries. */
const PAUSES_MS = [200, 400, 800, 1_600];

/** Connects, and retries a dropped connection while `mayRetry` returns true. */
export async function connectWithRetries<T extends object>(
  connect: () => Promise<T | Trouble>,
  mayRetry: () => boolean,
  signal: AbortSignal,
): Promise<T | Trouble> {
  for (const pause of PAUSES_MS) {
    const opened = await connect();
    if (!isTrouble(opened) || opened.unblock !== TURNED_AWAY || !mayRetry()) return opened;
    await sleep(pause * (0.5 + Math.random()), undefined, { signal }).catch(() => {});
  }
  return await connect();
}
