/**
 * etcd's entry in the table of services.
 *
 * @module
 */
import { labUp } from "../../hosts/mod.ts";
import { type Service, Skip, type Table } from "../types.ts";
import { disksOf, EtcdCluster } from "./cluster.ts";
import { allows, merged, tables } from "./set_ups.ts";

/** A script that lowers the index of the last applied log entry in the database, and changes no key. */
const REWIND = `import re, struct, sys
db = bytearray(open(sys.argv[1], "rb").read())
for found in re.finditer(b"consistent_index", bytes(db)):
    struct.pack_into(">Q", db, found.end(), max(1, struct.unpack_from(">Q", db, found.end())[0] - 24))
open(sys.argv[1], "r+b").write(db)`;

const QUOTA_KIB = 16_384;

const events: Table = {
  // Clients overwrite their keys, and nothing compacts the history. Source: https://github.com/autobase-tech/autobase/issues/528
  "quota-exceeded": {
    alone: true,
    managed: true,
    // All members must restart with the small quota.
    fits: ({ condition, events }) => condition === "none" && events.lastIndexOf("quota-exceeded") === 0,
    async happen(scene, host) {
      const takeBack = scene.edit(["options.env.ETCD_QUOTA_BACKEND_BYTES", `${QUOTA_KIB * 1024}`]);
      await scene.runOnce();
      scene.fault({ hosts: scene.members() });
      for (let kib = 0; kib < 2 * QUOTA_KIB; kib += 900) await scene.cluster.load(host, 900);
      if (!await scene.writesContinue()) return;
      takeBack();
      throw new Skip("the small quota is not in effect");
    },
  },
  // Some releases of 3.5 did not record the index of requests that change no key.
  "databases-behind-log": {
    fits: ({ setUp }) => setUp.snapshots === "frequent",
    async happen(scene) {
      const { lab, cluster } = scene;
      const hosts = scene.members();
      if (hosts.some((host) => scene.isDown(host) || !lab.hosts.some(({ name }) => name === host))) {
        throw new Skip("a host is down");
      }
      scene.fault({ hosts });
      const onAll = (script: (host: string) => string) =>
        Promise.all(hosts.map((host) => lab.on(host, script(host), { stdin: REWIND, timeoutMs: 120_000 })));
      // Suspend `watch`, because the database of a member that it restarted would be overwritten.
      await scene.unwatched(async () => {
        await onAll((host) => `systemctl stop ${cluster.unit(host)}`);
        await onAll((host) =>
          `python3 - ${cluster.dataDirs(host)[0]}/member/snap/db; systemctl start --no-block ${
            cluster.unit(host)
          }`
        );
      });
    },
  },
};

export const etcd: Service = {
  share: 45,
  dimensions: Object.fromEntries(Object.entries(tables).map(([name, table]) => [name, Object.keys(table)])),
  events,
  allows,
  traits(setUp) {
    const { pki, next } = merged(setUp);
    return [
      "defrag",
      "moveLeader",
      ...pki === undefined ? [] : ["certificates" as const],
      ...next === undefined ? [] : ["upgrade" as const],
      ...setUp.layout === "container" ? ["container" as const] : [],
    ];
  },
  async up(options, setUp) {
    const lab = await labUp({ ...options, etcd: merged(setUp).etcd ?? "3.4", disks: disksOf(setUp) });
    const cluster = new EtcdCluster(lab, setUp, await lab.clientSide());
    await cluster.install();
    return cluster;
  },
};
