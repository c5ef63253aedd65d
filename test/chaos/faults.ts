/**
 * Random faults on hosts, and how each is removed. A fault that only Quorate or an operator can repair has no
 * removal here.
 *
 * Clock jumps and slow or lossy links are not included, because the hosts are containers that share one
 * clock, and the test machines' kernels have no netem. The simulator covers clock jumps and lost replies.
 *
 * @module
 */
import type { Lab } from "../hosts/mod.ts";
import type { Random } from "../../src/sim/random.ts";
import { DATA } from "../lab/kit.ts";

export interface Fault {
  readonly kind: Kind;
  readonly host: string;
  /** The host at the other end, for a fault that cuts only one network path. */
  readonly other: string;
  /** How long the fault lasts. */
  readonly forMs: number;
}

const weights = [
  [4, "process killed"],
  [3, "process stopped"],
  [3, "power off"],
  [2, "reboot"],
  [3, "frozen"],
  [3, "cut off"],
  [3, "cut off from hosts"],
  [2, "cut off from management"],
  [2, "deaf one way"],
  [2, "one pair cut"],
  [2, "disk full"],
  [3, "data wiped"],
  [1, "disk lost"],
] as const;
export type Kind = typeof weights[number][1];

/** Whether this kind of fault destroys the host's data. */
export const loses = (kind: Kind): boolean => kind === "data wiped" || kind === "disk lost";

/**
 * Draws a random fault, which hits the leader more often than other members. Pass `whole` if the cluster can
 * afford to lose data now. Such moments are rare, so data loss is then drawn more often.
 */
export function draw(
  random: Random,
  hosts: readonly string[],
  leader: string | undefined,
  whole: boolean,
): Fault {
  const lossy = whole && random.percent(30);
  const kind = random.weighted<Kind>(lossy ? weights.filter(([, k]) => loses(k)) : weights) ??
    "process killed";
  const anyone = random.pick(hosts) ?? "";
  const led = random.percent(25);
  const host = led && leader !== undefined ? leader : anyone;
  const other = random.pick(hosts.filter((h) => h !== host)) ?? "";
  return { kind, host, other, forMs: random.int(1_000, 20_000) };
}

export async function inject(lab: Lab, { kind, host, other }: Fault): Promise<void> {
  switch (kind) {
    case "process killed":
      await lab.on(host, "systemctl kill -s KILL etcd");
      return;
    case "process stopped":
      await lab.on(host, "systemctl stop etcd");
      return;
    case "power off":
      return await lab.kill(host);
    case "reboot":
      return await lab.reboot(host);
    case "frozen":
      return await lab.freeze(host);
    case "cut off":
      return await lab.cut(host);
    case "cut off from hosts":
      return await lab.isolate(host);
    case "cut off from management":
      return await lab.cutManagement(host);
    case "deaf one way":
      return await lab.cutOneWay(other, host);
    case "one pair cut":
      return await lab.cutPair(host, other);
    case "disk full":
      return await lab.fillDisk(host, DATA);
    case "data wiped":
      await lab.on(host, "systemctl stop etcd");
      return await lab.wipe(host, DATA);
    case "disk lost":
      return await lab.freshDisk(host);
  }
}

export async function cure(lab: Lab, { kind, host }: Fault): Promise<void> {
  switch (kind) {
    case "power off":
      return await lab.boot(host);
    case "frozen":
      return await lab.thaw(host);
    case "cut off":
    case "cut off from hosts":
    case "cut off from management":
    case "deaf one way":
    case "one pair cut":
      return await lab.heal(host);
    case "disk full":
      return await lab.freeDisk(host, DATA);
    default:
      return;
  }
}
