/**
 * The faults that benchmarks inject.
 *
 * @module
 */
import type { Managed } from "../../test/lab/managed.ts";

/** Their names on the command line, and in tables. */
export const FAULTS = { killed: "process killed", wiped: "data wiped", lost: "host lost" } as const;
export type Kind = keyof typeof FAULTS;

/** A script that makes systemd leave this unit failed after every kill. `lines` are further settings of the service. */
export const withoutRestarts = (unit: string, ...lines: readonly string[]): string =>
  `mkdir -p /etc/systemd/system/${unit}.service.d
cat >/etc/systemd/system/${unit}.service.d/bench.conf <<END
${["[Unit]", "StartLimitIntervalSec=0", "[Service]", "Restart=no", ...lines].join("\n")}
END
systemctl daemon-reload`;

/** Returns the time of day at which the fault was complete. */
export async function inject(site: Managed, kind: Kind, host: string): Promise<number> {
  const pid = `pid=$(systemctl show -p MainPID --value ${site.unitOn(host)}) && [ "$pid" -gt 0 ]`;
  const wipe = kind === "wiped" ? `kill -STOP $pid && find ${site.dataOn(host)} -mindepth 1 -delete &&` : "";
  if (kind === "lost") {
    // The network link is cut first, so that no connection is closed cleanly. The host is connected again when it boots.
    await site.lab.cut(host);
    await site.lab.kill(host);
    await site.lab.heal(host);
  } else await site.lab.must(host, `${pid} && ${wipe} kill -KILL $pid`);
  return Date.now();
}
