/**
 * The commands that handle the data, on an etcd of three with an empty and with a large database. The deliberate waits
 * `policy.stabilize` and `policy.deadAfter` are zero.
 *
 * @module
 */
import { DATA } from "../../../test/lab/kit.ts";
import { Cluster } from "../cluster.ts";
import { Series } from "./series.ts";

export async function databases(megabytes: number): Promise<readonly Series[]> {
  await using cluster = await Cluster.up("bench-data");
  const { site, members } = cluster;
  const { lab, service, state } = site;
  const config = await cluster.config({ deadAfter: "0s" });
  const wipe = (hosts: readonly string[]) =>
    lab.each(hosts, `systemctl stop etcd; rm -rf ${DATA} ${DATA}.quorate-*`);
  const all: Series[] = [];
  for (const size of [0, megabytes]) {
    await cluster.fill(size);
    const series = new Series({ title: size === 0 ? "empty" : `${size} MB`, config, state, lab });
    await series.measure("status");
    for (const command of ["backup", "move-leader", "restart", "defrag"]) {
      await series.measure(`${command} ${service}`, { title: command });
    }
    await series.measure(`rebuild ${service} ${await site.follower(members)}`, { title: "rebuild" });
    await wipe(["n2", "n3"]);
    await series.measure(`recover ${service} --yes-lose-writes`, { title: "recover" });
    await wipe(members);
    await series.measure(`restore ${service} --yes-lose-writes`, { title: "restore" });
    await site.mustBe(...members);
    all.push(series);
  }
  return all;
}
