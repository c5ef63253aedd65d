/**
 * `quorate validate` on a config of three hosts, and on one of thousands.
 *
 * @module
 */
import { stringify } from "yaml";
import { Series } from "./series.ts";

const each = <T>(count: number, make: (index: number) => T): readonly T[] =>
  Array.from({ length: count }, (_, index) => make(index));

/** Services of three members, each on its own hosts. */
function fleet(services: number): string {
  const node = (index: number): string => `n${index}`;
  const service = (index: number): object => ({
    plugin: "etcd",
    members: each(3, (member) => node(3 * index + member)),
  });
  return stringify({
    version: 1,
    nodes: Object.fromEntries(each(3 * services, (index) => [node(index), { host: `h${index}.example` }])),
    services: Object.fromEntries(each(services, (index) => [`s${index}`, service(index)])),
  });
}

export async function configs(dir: string, rounds: number): Promise<readonly Series[]> {
  const all: Series[] = [];
  for (const services of [1, 3_000]) {
    const config = `${dir}/quorate.yaml`;
    await Deno.writeTextFile(config, fleet(services));
    const title = `${(3 * services).toLocaleString("en")} hosts`;
    const series = new Series({ title, config, state: `${dir}/state` }, rounds);
    await series.measure("validate");
    all.push(series);
  }
  return all;
}
