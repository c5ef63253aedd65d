import assert from "node:assert/strict";
import type { Change, Observation } from "quorate";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { cluster, host, target } from "../core_samples.ts";

const { service } = bound({ plugin: kafkaKraft });

/** A static quorum whose nodes list these voters. `1234` stands for four node ids. */
function quorumWith(lists: readonly string[], more: Partial<Observation> = {}): Observation {
  const names = lists.map((_, at) => `n${at + 1}`).join(" ");
  const nodes = lists.map((
    list,
    at,
  ) => [`n${at + 1}`, { details: { staticQuorum: true, listedVoters: [...list] } }]);
  return { ...cluster(target(names, names), names, { nodes: Object.fromEntries(nodes) }), ...more };
}

function changesOn(seen: Observation, name: string) {
  const due = { member: seen.members.find(({ node }) => node === name) ?? assert.fail(), node: host(name) };
  const task = { case: "task", ...due, why: "", task: "own", disturbs: false } as const;
  return {
    start: { case: "repairCrashed", ...due },
    stop: { ...task, disturbs: true, requested: { do: "stop", on: [], entries: {} } },
    restart: { ...task, disturbs: true, requested: { do: "restart" } },
    convert: { ...task, task: "convert-quorum" },
    quietTask: task,
  } satisfies Record<string, Change>;
}

const refusedOn = (seen: Observation, name: string): readonly string[] =>
  Object.entries(changesOn(seen, name)).flatMap(([kind, change]) =>
    service.forbids(change, seen) ? [kind] : []
  );

Deno.test("while a static voter has other voters in its list, only that voter may be stopped", () => {
  assert.deepEqual(refusedOn(quorumWith(["123", "123", "123"]), "n2"), []);
  const seen = quorumWith(["12", "123", "123"]);
  assert.deepEqual(refusedOn(seen, "n1"), ["restart", "convert"]);
  assert.deepEqual(refusedOn(seen, "n2"), ["stop", "restart", "convert"]);
});

Deno.test("a static voter is not started if its list allows a second majority", () => {
  const five = ["12345", "12345", "12345", "12345"];
  const isRefused = (...lists: readonly string[]): boolean =>
    refusedOn(quorumWith(lists), "n1").includes("start");
  assert.equal(isRefused("1", "123", "123"), true);
  assert.equal(isRefused("1234", "123", "123"), false);
  assert.equal(isRefused("123", ...five), true);
  assert.equal(isRefused("1234", ...five), false);
  assert.equal(isRefused("123", "2", "123"), false);

  const stopped = quorumWith(["1", "123", "123"], { state: "lost", clusterId: undefined });
  const restart = (...names: readonly string[]) =>
    service.forbids({ case: "restart", nodes: names.map(host) }, stopped);
  assert.match(restart("n1", "n2")?.evidence ?? "", /voters 1 on n1, but 1, 2, 3 elsewhere/);
  assert.equal(restart("n2", "n3"), undefined);
});
