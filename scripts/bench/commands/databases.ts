/**
 * The commands that handle the data, on an etcd of three with an empty and with a large database. The deliberate waits
 * `policy.stabilize` and `policy.deadAfter` are zero.
 *
 * @module
 */
import { DATA } from "../../../test/lab/kit.ts";
import { Cluster } from "../cluster.ts";
import { Series } from "./series.ts";

export async function databases(megabytes: number, rounds: number): Promise<readonly Series[]> {
  await using cluster = await Cluster.up("bench-data");
  const { site, members } = cluster;
  const { lab, service, state } = site;
  const config = await cluster.config({ deadAfter: "0s" });
  const all: Series[] = [];
  for (const size of [0, megabytes]) {
    await cluster.fill(size);
    const series = new Series({ title: size === 0 ? "empty" : `${size} MB`, config, state, lab }, rounds);
    await series.measure(`backup ${service}`, { title: "backup" });
    await series.measure(`recover ${service} --yes-lose-writes`, {
      title: "recover",
      prepare: () => lab.each(["n2", "n3"], `systemctl stop etcd; rm -rf ${DATA} ${DATA}.quorate-*`),
    });
    await site.mustBe(...members);
    all.push(series);
  }
  return all;
}
