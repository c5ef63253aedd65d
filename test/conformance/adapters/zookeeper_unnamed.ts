/**
 * A simulated ensemble that Quorate has never seen: it has no `/quorate`, and no name beside its data.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Entry } from "../../../src/sim/peer.ts";
import type { World } from "../../../src/sim/world.ts";
import { ZooKeeper } from "../../../src/sim/zookeeper/model.ts";
import { session } from "../../../src/sim/zookeeper/view.ts";
import type { Adapter } from "../adapter.ts";

const modelIn = ({ cluster }: World): ZooKeeper => cluster instanceof ZooKeeper ? cluster : assert.fail();

export const unnamedEnsemble: NonNullable<Adapter["simulator"]["firstContact"]> = {
  erase(world) {
    for (const { own: { disk, files } } of world.hosts.values()) {
      files.delete("quorate-ensemble");
      if (disk === undefined) continue;
      files.set("built by hand", disk.realm);
      disk.clusterId = "";
      for (let at: Entry | undefined = disk.log; at; at = at.prev) Reflect.deleteProperty(at, "note");
    }
  },

  options(world) {
    const zk = modelIn(world);
    const reached = [...world.hosts.values()].filter((h) => h.awake && world.open("manager", h.name));
    const [newest] = reached.filter((h) => h.own.disk)
      .toSorted((a, b) => (b.own.disk?.log.index ?? 0) - (a.own.disk?.log.index ?? 0));
    const members = newest === undefined ? [] : zk.stored(newest);
    const unnamed = members.flatMap((member) => {
      const h = world.host(world.nodeOf(member)?.name ?? "");
      return reached.includes(h) && session(zk, h) ? [] : [[h.name, member.id]];
    });
    return {
      ensemble: `adopted${Math.round(world.time.now)} ${Math.max(0, ...members.map(({ id }) => Number(id)))}`,
      ...unnamed.length > 0 && { unnamedData: Object.fromEntries(unnamed) },
    };
  },

  configure(world, options) {
    const zk = modelIn(world);
    const { ensemble: _, unnamedData: __, ...others } = zk.options;
    zk.options = { ...others, ...options };
  },
};
