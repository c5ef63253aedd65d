/**
 * The four services on new hosts, for tests that apply to each of them. `--filter` chooses one by its name.
 *
 * @module
 */
import { until } from "../hosts/mod.ts";
import { Monitors } from "./ceph_kit.ts";
import { Controllers } from "./kafka_kit.ts";
import { Site } from "./kit.ts";
import type { Managed } from "./managed.ts";
import { Ensemble } from "./zookeeper_kit.ts";

interface ServiceOnHosts {
  readonly name: string;
  up(lab: string): Promise<Managed>;
  /** The options that `recover` needs. */
  readonly options: object;
}

export const eachService: readonly ServiceOnHosts[] = [
  { name: "etcd", up: (lab) => Site.up(lab, { hosts: 3, etcd: "3.5" }), options: {} },
  { name: "ZooKeeper", up: (lab) => Ensemble.up(lab, 3), options: {} },
  { name: "Ceph", up: (lab) => Monitors.up(lab, 3, {}), options: {} },
  { name: "Kafka", up: (lab) => Controllers.up(lab, 3, "4.4"), options: { unofficialRecovery: true } },
];

export const PATIENCE_MS = 240_000;

export const write = (site: Managed, key: string, host = "n1"): Promise<void> =>
  until("a write is acknowledged", () => site.note(host, key), PATIENCE_MS);

/** Runs a script on these hosts at once. It can use `$unit` and `$data`. */
export async function onHosts(site: Managed, hosts: readonly string[], script: string): Promise<void> {
  await Promise.all(
    hosts.map((host) =>
      site.lab.must(host, `set -e; unit=${site.unitOn(host)} data=${site.dataOn(host)}; ${script}`)
    ),
  );
}

/** A script for {@linkcode onHosts} that kills and stops the member. */
export const KILL = "systemctl kill -s KILL $unit || :; systemctl stop $unit";
export const WIPE = `${KILL}; find $data -mindepth 1 -delete`;
