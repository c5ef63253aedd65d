/**
 * Faults that slow one member down. Each runs inside its test host, and affects only the member's process, disk or link.
 *
 * @module
 */
import type { Managed } from "./managed.ts";

/** Begins a fault, which lasts until the result is disposed of. */
export type SlowFault = (site: Managed, host: string) => Promise<AsyncDisposable>;

const fault = (begin: string, end: string): SlowFault => async (site, host) => {
  const peers = site.lab.hosts.filter(({ name }) => name !== host).map(({ address }) => address);
  const variables = `unit=${site.unitOn(host)} data=${site.dataOn(host)} peers=${peers.join(",")}
    pid=$(systemctl show -p MainPID --value $unit) group=/run/limits/quorate-lab-${Deno.pid}-${host}\n`;
  await using undo = new AsyncDisposableStack();
  undo.defer(async () => void await site.lab.must(host, variables + end));
  await site.lab.must(host, `set -e; ${variables}${begin}`);
  return undo.move();
};

/** Test hosts get no controller of cgroup v2, so this needs a machine with cgroup v1. */
const limited = (controller: string, settings: string): SlowFault =>
  fault(
    `mkdir -p /run/limits; mount -t cgroup -o ${controller} none /run/limits
    mkdir $group; cd $group; ${settings}; echo $pid >cgroup.procs`,
    `for one in $(cat $group/cgroup.procs); do echo $one >/run/limits/cgroup.procs; done
    rmdir $group && umount /run/limits`,
  );

export const cpuQuota = (ms: number, periodMs: number): SlowFault =>
  limited("cpu", `echo ${periodMs * 1000} >cpu.cfs_period_us; echo ${ms * 1000} >cpu.cfs_quota_us`);

/** Fails unless the data is on one of the host's own block disks. */
const OWN_DISK = "findmnt -n -o SOURCE -T $data | grep -q ^/dev/loop";

export const writeLimit = (perSecond: number): SlowFault =>
  limited(
    "blkio",
    `${OWN_DISK}; echo $(findmnt -n -o MAJ:MIN -T $data) ${perSecond} >blkio.throttle.write_iops_device`,
  );

export const diskFreezes = (seconds: number, pauseSeconds: number): SlowFault =>
  fault(
    `${OWN_DISK}; systemd-run -q -u freezes -p "ExecStopPost=-fsfreeze -u $data" sh -c \\
      "while fsfreeze -f $data; do sleep ${seconds}; fsfreeze -u $data; sleep ${pauseSeconds}; done"`,
    "systemctl stop freezes",
  );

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
