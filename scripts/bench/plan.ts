/**
 * Measures planning without hosts: 1,000 services of five members with one change each.
 *
 * @module
 */
import { cpuUsage } from "node:process";
import * as v from "valibot";
import { etcd } from "../../plugins/etcd/mod.ts";
import { optionsSchema } from "../../src/config/options.ts";
import type { HostNode } from "../../src/model/facts/node.ts";
import type { Observation, Target } from "../../src/model/facts/observation.ts";
import { planService } from "../../src/plan/plan.ts";
import { sampleCase, sampleCluster, samplePolicy } from "../../src/plan/sample.ts";
import type { Row } from "./rows.ts";
import { imagine } from "../../src/classify/imagine.ts";
import { decide } from "../../src/classify/decide.ts";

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
  const planning: Timed[] = [];
  for (let round = 0; round < rounds; round++) {
    const all = samples();
    planning.push(await timed(() => planAll(all)));
  }
  const what = `${SERVICES} services × ${MEMBERS}`;
  return [
    { what: `plan ${what}: wall`, unit: "ms", ours: planning.map((t) => t.ms), budget: { most: 1_000 } },
    { what: `plan ${what}: CPU`, unit: "ms", ours: planning.map((t) => t.cpuMs) },
  ];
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
    const { verdict } = decide(imagine({ target, seen, judge: service, wallMs: 1_000_000 }));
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
