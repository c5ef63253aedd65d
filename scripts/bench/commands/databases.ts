/**
 * `quorate backup` on an etcd of three, with an empty and with a large database. ../recover.ts measures `quorate recover`.
 *
 * @module
 */
import { Cluster } from "../cluster.ts";
import { Series } from "./series.ts";

export async function databases(megabytes: number, rounds: number): Promise<readonly Series[]> {
  await using cluster = await Cluster.up("bench-data");
  const { lab, service, state } = cluster.site;
  const config = await cluster.config();
  const all: Series[] = [];
  for (const size of [0, megabytes]) {
    await cluster.fill(size);
    const series = new Series({ title: size === 0 ? "empty" : `${size} MB`, config, state, lab }, rounds);
    await series.measure(`backup ${service}`, { title: "backup" });
    all.push(series);
  }
  return all;
}
