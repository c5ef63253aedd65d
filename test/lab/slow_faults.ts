/**
 * Faults that slow one member down. Each runs inside its test host, and affects only the member's process or its links.
 *
 * @module
 */
import type { Managed } from "./managed.ts";

/** Begins a fault, which lasts until the result is disposed of. */
type SlowFault = (site: Managed, host: string) => Promise<AsyncDisposable>;

const fault = (begin: string, end: string): SlowFault => async (site, host) => {
  const peers = site.lab.hosts.filter(({ name }) => name !== host).map(({ address }) => address);
  const variables = `unit=${site.unitOn(host)} peers=${peers.join(",")}
    pid=$(systemctl show -p MainPID --value $unit)\n`;
  await using undo = new AsyncDisposableStack();
  undo.defer(async () => void await site.lab.must(host, variables + end));
  await site.lab.must(host, `set -e; ${variables}${begin}`);
  return undo.move();
};

/** Delays each flush, on any machine and any file system. */
export const slowFlushes = (ms: number): SlowFault =>
  fault(
    `systemd-run -q -u flushes strace -f -o /run/flushes -e trace=fsync,fdatasync \\
      -e inject=fsync,fdatasync:delay_enter=${ms}ms -p $pid
    until grep -qs DELAYED /run/flushes; do sleep 0.1; done`,
    "systemctl stop flushes",
  );

/** Needs `netAdmin`. The receiver drops the packets, because a sender's own filter would report each drop to TCP. */
export const packetLoss = (share: number, direction: "inbound" | "both"): SlowFault => async (site, host) => {
  const drop = (from: string): SlowFault =>
    fault(
      `iptables -A INPUT -s ${from} -m statistic --mode random --probability ${share} -j DROP`,
      "iptables -F INPUT",
    );
  await using undo = new AsyncDisposableStack();
  undo.use(await drop("$peers")(site, host));
  for (const { name } of direction === "both" ? site.lab.hosts : []) {
    if (name !== host) undo.use(await drop(site.address(host))(site, name));
  }
  return undo.move();
};
