/**
 * Measures planning without hosts: 1,000 services of five members with one change each. It also measures reading a config
 * with that many services.
 *
 * @module
 */
import { cpuUsage } from "node:process";
import * as v from "valibot";
import { stringify } from "yaml";
import { etcd } from "../../plugins/etcd/mod.ts";
import { classify } from "../../src/classify/classify.ts";
import { loadConfig } from "../../src/config/find_file.ts";
import { optionsSchema } from "../../src/config/options.ts";
import { targetsOf } from "../../src/config/targets.ts";
import type { HostNode } from "../../src/model/node.ts";
import { type Observation, type Target, voters } from "../../src/model/observation.ts";
import { planService } from "../../src/plan/plan.ts";
import { sampleCase, sampleCluster, samplePolicy } from "../../src/plan/sample.ts";
import type { Row } from "./rows.ts";
import { configFormat } from "../../src/manager/registry.ts";

const SERVICES = 1_000;
const MEMBERS = 5;

/** Each change as the desired members among six nodes, and the observation of those nodes. */
const changes:
  readonly ((nodes: readonly HostNode[]) => readonly [HostNode[], (target: Target) => Observation])[] = [
    (nodes) => [nodes.slice(0, 5), (target) => sampleCluster(target, nodes.slice(0, 4))],
    (nodes) => [nodes.slice(0, 4), (target) => sampleCluster(target, nodes.slice(0, 5))],
    (
      nodes,
    ) => [[...nodes.slice(0, 4), ...nodes.slice(5)], (target) => sampleCluster(target, nodes.slice(0, 5))],
    (nodes) => [nodes.slice(0, 5), (target) => sampleCase(target, "repairCrashed").seen],
    (nodes) => [nodes.slice(0, 5), (target) => sampleCase(target, "repairWiped").seen],
  ];

export async function plan(rounds = 5): Promise<readonly Row[]> {
  const file = await Deno.makeTempFile({ suffix: ".yaml" });
  await Deno.writeTextFile(file, config());
  const planning: Timed[] = [];
  const reading: Timed[] = [];
  for (let round = 0; round < rounds; round++) {
    const all = samples();
    planning.push(await timed(() => planAll(all)));
    reading.push(await timed(() => read(file)));
  }
  await Deno.remove(file);
  const what = `${SERVICES} services × ${MEMBERS}`;
  return [
    { what: `plan ${what}: wall`, unit: "ms", ours: planning.map((t) => t.ms), budget: { most: 1_000 } },
    { what: `plan ${what}: CPU`, unit: "ms", ours: planning.map((t) => t.cpuMs) },
    { what: `read a config of ${what}: wall`, unit: "ms", ours: reading.map((t) => t.ms) },
    { what: `read a config of ${what}: CPU`, unit: "ms", ours: reading.map((t) => t.cpuMs) },
  ];
}

async function read(path: string): Promise<void> {
  const { config } = await loadConfig({ env: {}, cwd: "/", path }, { ...configFormat, plugins: [etcd] });
  if (config === undefined || targetsOf(config).length !== SERVICES) {
    throw new Error(`${path} was not read`);
  }
}

interface Sample {
  readonly target: Target;
  readonly seen: Observation;
}

function samples(): readonly Sample[] {
  return Array.from({ length: SERVICES }, (_, index) => {
    const nodes = Array.from({ length: MEMBERS + 1 }, (_, j) => node(`s${index}-n${j + 1}`, index, j));
    const [desired, seen] = changes[index % changes.length]?.(nodes) ?? [[], () => sampleCluster(target, [])];
    const target: Target = { service: `s${index}`, desired, nodes, policy: samplePolicy };
    return { target, seen: seen(target) };
  });
}

const address = (service: number, at: number) => `10.${service >> 5}.${service & 31}.${at + 1}`;
const node = (name: string, service: number, at: number): HostNode => ({
  name,
  host: name,
  address: address(service, at),
  labels: {},
});

function planAll(all: readonly Sample[]): void {
  const options = v.parse(optionsSchema(etcd.options), {});
  for (const { target, seen } of all) {
    const service = etcd.bind({ name: target.service, options, nodes: target.nodes });
    const memory = { attempts: {} };
    const removals = { done: 0, votersAtStart: voters(seen).length };
    const verdict = classify({
      target,
      seen,
      memory,
      judge: service,
      wallMs: 1_000_000,
      token: "<token>",
      removals,
      mayWait: false,
    });
    const { changes, refusals } = planService(service, target, { seen, verdict, memory, wallMs: 1_000_000 });
    if (changes.length !== 1 || refusals.length > 0) {
      throw new Error(`${target.service}: ${changes.length} changes, ${JSON.stringify(refusals)}`);
    }
  }
}

interface Timed {
  readonly ms: number;
  /** The user and system time of this process, in milliseconds. A busy machine does not affect it. */
  readonly cpuMs: number;
}

async function timed(work: () => void | Promise<void>): Promise<Timed> {
  const began = performance.now();
  const before = cpuUsage();
  await work();
  const { user, system } = cpuUsage(before);
  return { ms: performance.now() - began, cpuMs: (user + system) / 1000 };
}

function config(): string {
  const each = <T>(count: number, make: (index: number) => T) =>
    Array.from({ length: count }, (_, i) => make(i));
  return stringify({
    version: 1,
    nodes: Object.fromEntries(
      each(SERVICES, (i) => each(MEMBERS, (j) => [`s${i}-n${j + 1}`, { host: address(i, j) }])).flat(),
    ),
    services: Object.fromEntries(
      each(SERVICES, (i) => [`s${i}`, { plugin: "etcd", members: each(MEMBERS, (j) => `s${i}-n${j + 1}`) }]),
    ),
  });
}
