/**
 * The commands that only read the config, from three hosts up to the limits of a file.
 *
 * @module
 */
import { stringify } from "yaml";
import { EXIT } from "../../../src/cli/exit_codes.ts";
import { Series } from "./series.ts";

const each = <T>(count: number, make: (index: number) => T): readonly T[] =>
  Array.from({ length: count }, (_, index) => make(index));

/** Services of three members, each on its own hosts. With `options`, each service has an alias of that one map. */
function fleet(services: number, options?: object): string {
  const node = (index: number): string => `n${index}`;
  const service = (index: number): object => ({
    plugin: "etcd",
    members: each(3, (member) => node(3 * index + member)),
    options,
  });
  return stringify({
    version: 1,
    nodes: Object.fromEntries(each(3 * services, (index) => [node(index), { host: `h${index}.example` }])),
    services: Object.fromEntries(each(services, (index) => [`s${index}`, service(index)])),
  });
}

const variables = (count: number): object => ({
  env: Object.fromEntries(each(count, (index) => [`ETCD_SETTING_${index}`, "value"])),
});

const CONFIGS = [
  { title: "3 hosts", text: () => fleet(1), code: EXIT.ok },
  { title: "300 hosts", text: () => fleet(100), code: EXIT.ok },
  { title: "9,000 hosts", text: () => fleet(3_000), code: EXIT.ok },
  { title: "750,000 aliased values", text: () => fleet(250, variables(3_000)), code: EXIT.ok },
  { title: "a list of 4 MB", text: () => `${fleet(1)}x-list: [${"a,".repeat(2e6)}]\n`, code: EXIT.config },
];

export async function configs(dir: string): Promise<readonly Series[]> {
  const all: Series[] = [];
  for (const { title, text, code } of CONFIGS) {
    const config = `${dir}/quorate.yaml`;
    await Deno.writeTextFile(config, text());
    const series = new Series({ title, config, state: `${dir}/state` });
    for (const command of ["validate", "validate --effective", "snapshots"]) {
      await series.measure(command, { code });
    }
    all.push(series);
  }
  return all;
}
