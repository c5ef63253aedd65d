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

const LEAST_SEEDS = long ? 300 : 6;
const MOST_SEEDS = LEAST_SEEDS + 60;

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

/**
 * Plays schedules until the runs have seen every state, or until `isDone`. Every third schedule has an upgrade. Returns
 * the states that were missed, and the contradictions.
 */
async function play(subject: Subject, isDone = (missed: number, _raised: number): boolean => missed === 0) {
  const { service, model } = subject;
  const missed = new Set(Object.keys(STATES));
  if (!model.wanted?.length) missed.delete("mid-upgrade");
  const raised = new Set<string>();
  for (const seed of upTo(MOST_SEEDS)) {
    if (seed > LEAST_SEEDS && isDone(missed.size, raised.size)) break;
    await playSchedule(subject, seed, () => ({
      begin: (usual) => Promise.resolve(usual()),
      round: (runs) => runs(),
      manage(run, _args, work) {
        const version = seed % 3 === 0 ? model.wanted?.at(-1) : undefined;
        const target = { ...run.history.target, ...version && { version } };
        const outside = run.outside();
        const onObserved = (seen: Observation): void => {
          outside.onObserved?.(seen);
          for (const [name, isIn] of Object.entries(STATES)) if (isIn(seen)) missed.delete(name);
          for (const { evidence } of contradictionsIn({ seen, target, judge: service })) {
            raised.add(`seed ${seed}: ${evidence}`);
          }
        };
        return work({ service, target, outside: { ...outside, onObserved } });
      },
    }));
  }
  return { missed: [...missed], raised: [...raised] };
}

for (const name of ["etcd", "zookeeper", "static", "ceph-mon", "kafka-kraft"] as const) {
  Deno.test(`${name}: ordinary faults raise no contradiction`, async () => {
    assert.deepEqual(await play(subjects[name]()), { missed: [], raised: [] });
  });
}

Deno.test("the schedules find a row that takes an ordinary upgrade for a contradiction", async () => {
  const subject = subjects.etcd();
  const service = { ...subject.service, oldestPeer: (version: string) => version };
  const { raised } = await play({ ...subject, service }, (_missed, raised) => raised > 0);
  assert.match(raised[0] ?? "", /works only with members of/);
});
