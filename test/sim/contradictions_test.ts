/**
 * Healthy clusters and ordinary faults raise no contradiction. Every check of every run in a random schedule is tested,
 * so that includes the states in the middle of a join, a repair or an upgrade.
 */
import assert from "node:assert/strict";
import { contradictionsIn } from "../../src/classify/picture/contradictions.ts";
import type { NodeFacts } from "../../src/model/facts/node.ts";
import { neverStarted, type Observation } from "../../src/model/facts/observation.ts";
import { playSchedule } from "../../src/sim/scenario.ts";
import { long } from "../lab/scope.ts";
import { upTo } from "./seeds.ts";
import { type Subject, subjects } from "./subject.ts";

const SEEDS = long ? 300 : 9;

const onSomeNode = (has: (facts: NodeFacts) => boolean) => ({ nodes, members }: Observation): boolean =>
  members.some(({ node = "" }) => nodes[node] !== undefined && has(nodes[node]));

const STATES: Readonly<Record<string, (seen: Observation) => boolean>> = {
  healthy: ({ state, members }) => state === "held" && members.every(({ health }) => health === "healthy"),
  stopped: onSomeNode(({ process, data }) => process === "no" && data.state === "present"),
  wiped: onSomeNode(({ data, latch }) => data.state === "empty" && typeof latch === "object"),
  "lost host": onSomeNode(({ reached }) => !reached),
  "mid-join": (seen) =>
    seen.members.some((member) => member.role === "learner" || neverStarted(member)) ||
    Object.values(seen.nodes).some(({ join, joining }) => join !== undefined || joining),
  "mid-upgrade": ({ members }) => new Set(members.flatMap(({ version }) => version ?? [])).size > 1,
};

/** The states that the runs have seen, and the contradictions in them. Every third schedule has an upgrade. */
async function play(subject: Subject, seeds: readonly number[]) {
  const { service, model } = subject;
  const states = new Set<string>();
  const raised = new Set<string>();
  for (const seed of seeds) {
    await playSchedule(subject, seed, () => ({
      begin: (usual) => Promise.resolve(usual()),
      round: (runs) => runs(),
      manage(run, _args, work) {
        const version = seed % 3 === 0 ? model.wanted?.at(-1) : undefined;
        const target = { ...run.history.target, ...version && { version } };
        const outside = run.outside();
        const onObserved = (seen: Observation): void => {
          outside.onObserved?.(seen);
          for (const [name, isIn] of Object.entries(STATES)) if (isIn(seen)) states.add(name);
          for (const { evidence } of contradictionsIn({ seen, target, judge: service })) {
            raised.add(`seed ${seed}: ${evidence}`);
          }
        };
        return work({ service, target, outside: { ...outside, onObserved } });
      },
    }));
  }
  return { states, raised: [...raised] };
}

for (const name of ["etcd", "zookeeper", "static", "ceph-mon", "kafka-kraft"] as const) {
  Deno.test(`${name}: ordinary faults raise no contradiction`, async () => {
    const subject = subjects[name]();
    const { states, raised } = await play(subject, upTo(SEEDS));
    assert.deepEqual(raised, []);
    const canUpgrade = (subject.model.wanted?.length ?? 0) > 0;
    const expected = Object.keys(STATES).filter((state) => canUpgrade || state !== "mid-upgrade");
    assert.deepEqual(expected.filter((state) => !states.has(state)), []);
  });
}

Deno.test("the schedules find a row that takes an ordinary upgrade for a contradiction", async () => {
  const subject = subjects.etcd();
  const service = { ...subject.service, oldestPeer: (version: string) => version };
  const { raised } = await play({ ...subject, service }, upTo(SEEDS));
  assert.match(raised[0] ?? "", /works only with members of/);
});
