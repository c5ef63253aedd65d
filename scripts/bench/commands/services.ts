/**
 * The commands that decide for every service, with few and with 200 services: in one config, and in a folder with one config for each.
 * Every service is a copy of one real etcd of three (copies.ts), on three nodes of its own. The executable cannot use such copies,
 * so this part runs the source, which starts more slowly.
 *
 * @module
 */
import { stringify } from "yaml";
import { type Lab, labUp } from "../../../test/hosts/mod.ts";
import { policy, sshSettings, THREE } from "../../../test/lab/managed.ts";
import { applyBy, deno } from "../manager.ts";
import { copyName, nodeOf, ORIGINAL } from "./copies.ts";
import { executable, Series } from "./series.ts";

const MANY = 200;

export async function manyServices(rounds: number): Promise<readonly Series[]> {
  await using lab = await labUp({ name: "bench-copies", hosts: THREE, domain: `${ORIGINAL}.test` });
  const inputs = [
    { title: "1 service", config: oneConfig(lab, 1) },
    { title: `${MANY} services`, config: oneConfig(lab, MANY) },
    { title: "2 configs", config: folder(lab, 2) },
    { title: `${MANY} configs`, config: folder(lab, MANY) },
  ];
  await applyBy(executable(), lab, oneConfig(lab, 1), "state");
  const all: Series[] = [];
  for (const { title, config } of inputs) {
    const series = new Series(
      { title, config, state: `${config}.state`, lab, program: programFor(lab) },
      rounds,
    );
    // The first run records each cluster, and tests its readiness for repairs.
    await series.measure("apply", { title: "first apply", rounds: 1 });
    for (const command of ["status", "plan", "apply"]) await series.measure(command);
    all.push(series);
  }
  return all;
}

function programFor({ dir }: Lab): readonly string[] {
  const ssh = { user: "root", identityFiles: [`${dir}/id_ed25519`], knownHosts: [`${dir}/known_hosts`] };
  return deno(
    "commands/copies_main.ts",
    JSON.stringify(THREE.map((host) => ({ ...nodeOf(ORIGINAL, host), ssh }))),
  );
}

const copyNames = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, index) => copyName(index));

function oneConfig(lab: Lab, services: number): string {
  const path = `${lab.dir}/services-${services}.yaml`;
  Deno.writeTextFileSync(path, configText(lab, copyNames(services)));
  return path;
}

function folder(lab: Lab, configs: number): string {
  const path = `${lab.dir}/configs-${configs}`;
  Deno.mkdirSync(path);
  for (const copy of copyNames(configs)) {
    Deno.writeTextFileSync(`${path}/${copy}.yaml`, configText(lab, [copy]));
  }
  return path;
}

function configText(lab: Lab, copies: readonly string[]): string {
  const nodesOf = (copy: string) => THREE.map((host) => nodeOf(copy, host));
  const serviceOf = (copy: string) => ({
    plugin: "etcd",
    members: nodesOf(copy).map(({ name }) => name),
    policy,
  });
  return stringify({
    version: 1,
    ssh: sshSettings(lab),
    nodes: Object.fromEntries(copies.flatMap(nodesOf).map(({ name, host }) => [name, { host }])),
    services: Object.fromEntries(copies.map((copy) => [copy, serviceOf(copy)])),
  }, { aliasDuplicateObjects: false });
}
