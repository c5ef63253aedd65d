/**
 * Clusters of three whose data is on a real disk.
 *
 * @module
 */
import assert from "node:assert/strict";
import { labUp, SMALL_JVM, zkWord } from "../../../test/hosts/mod.ts";
import { Site } from "../../../test/lab/kit.ts";
import { type Managed, THREE } from "../../../test/lab/managed.ts";
import { Ensemble } from "../../../test/lab/zookeeper_kit.ts";
import { withoutRestarts } from "../faults.ts";
import { deno } from "../manager.ts";
import { Witness } from "../witness.ts";
import { type LargeService, LEASES, VALUES_PER_MEGABYTE } from "./sizes.ts";

export interface LargeSubject {
  readonly site: Managed;
  readonly witness: Witness;
  /** The unit of the sizes. */
  readonly unit: string;
  /** Raises the size of the data. */
  fill(from: number, to: number): Promise<void>;
  /** Throws unless this host's member has data of that size. */
  mustHave(host: string, size: number): Promise<void>;
}

/** The short log keeps etcd from holding a second copy of all values in memory. */
const ETCD_SETTINGS =
  "ETCD_QUOTA_BACKEND_BYTES=8000000000 ETCD_SNAPSHOT_COUNT=200 ETCD_SNAPSHOT_CATCHUP_ENTRIES=500 ETCD_MAX_WALS=2";

const hostsWith = (dataDisk: string, realDisksIn: string) => ({
  hosts: 3,
  disks: [dataDisk, "/var/lib/quorate"],
  realDisksIn,
});

async function createMany(
  site: Managed,
  kind: "values" | "leases" | "znodes",
  from: number,
  to: number,
): Promise<void> {
  const leader = site.address(await site.leader(THREE));
  await site.lab.mustExec(deno("large/fill_main.ts", kind, leader, `${from}`, `${to}`), {
    timeoutMs: 1_800_000,
  });
}

async function etcd(dir: string): Promise<LargeSubject> {
  const site = await Site.up("large-etcd", { etcd: "3.7", ...hostsWith("/var/lib/etcd", dir) });
  await site.lab.each(
    THREE,
    `chown etcd: /var/lib/etcd; ${withoutRestarts("etcd", `Environment=${ETCD_SETTINGS}`)}`,
  );
  const witness = new Witness(site.lab);
  return {
    site,
    witness,
    unit: "MB",
    async fill(from, to) {
      await createMany(site, "leases", 0, LEASES);
      await createMany(site, "values", from * VALUES_PER_MEGABYTE, to * VALUES_PER_MEGABYTE);
    },
    async mustHave(host, megabytes) {
      const { out, err } = await site.etcdctl(host, "get --prefix large- --count-only -w fields");
      assert.match(out + err, new RegExp(`"Count" : ${megabytes * VALUES_PER_MEGABYTE}$`, "m"));
    },
  };
}

async function zookeeper(dir: string): Promise<LargeSubject> {
  const lab = await labUp({ name: "large-zk", zookeeper: "3.8", ...hostsWith("/var/lib/zookeeper", dir) });
  const site = new Ensemble(lab, "dynamic", { jvm: `-Xmx2g ${SMALL_JVM}` });
  await lab.each(THREE, withoutRestarts(site.unit));
  return {
    site,
    witness: new Witness(lab),
    unit: "znodes",
    fill: (from, to) => createMany(site, "znodes", from, to),
    async mustHave(host, znodes) {
      const answer = await zkWord(lab, host, "srvr");
      assert.ok(Number(/^Node count: (\d+)/m.exec(answer)?.[1]) >= znodes, answer);
    },
  };
}

/** Each function gets the directory in which it creates the cluster's disks. */
export const largeSubjects: Readonly<Record<LargeService, (dir: string) => Promise<LargeSubject>>> = {
  etcd,
  zookeeper,
};
