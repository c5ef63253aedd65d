/**
 * Joins that an operator began, and that never finished.
 * https://github.com/kubernetes/kubeadm/issues/2997, https://github.com/etcd-io/etcd/issues/13730
 */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import type { Assessment } from "../../../src/model/problems/assessment.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import {
  cluster,
  clusterId,
  empty,
  holds,
  input,
  recorded,
  target,
  unreachable,
  view,
} from "../core_samples.ts";
import { text } from "./judge.ts";

function withStuckLearner(desired: string, n1: Partial<NodeFacts>): Input {
  const config = target(desired, "n1 n2");
  const seen = cluster(config, "n1 n2", {
    members: { n2: { role: "learner", name: "", health: "unhealthy" } },
    nodes: { n1, n2: unreachable },
  });
  return input(config, seen);
}

Deno.test("an unreachable learner does not block the adoption, and the first problem names it", () => {
  const unadopted = withStuckLearner("n1 n2", { latch: "none" });
  assert.equal(text(classify(unadopted)), "repairConfig n1 latch");
  const { problems, ways } = assess(unadopted);
  assert.match(problems[0]?.evidence ?? "", /^the learner \w+ has never started, .* n2 cannot be reached/);
  assert.match(ways[0]?.text ?? "", /remove n2 from `members:`/);
});

Deno.test("an unreachable learner that has left `members:` is removed", () => {
  assert.equal(text(classify(withStuckLearner("n1", {}))), "remove n2");
});

/** A lost cluster. The `running` nodes have their data, and list `unnamed` without a name. */
function outage(
  { voters, running, unnamed, configured = voters }: Readonly<
    Record<"voters" | "running" | "unnamed", string> & { configured?: string }
  >,
  others: Readonly<Record<string, Partial<NodeFacts>>> = {},
): Assessment {
  const config = target(configured, configured, { existing: true });
  const members = voters.split(" ").map((node) =>
    recorded(`id-${node}`, node, node === unnamed ? { name: "", clientUrls: [] } : {})
  );
  const factsOf = (node: string): Partial<NodeFacts> => {
    if (!running.split(" ").includes(node)) return unreachable;
    return {
      ...holds({ clusterId, memberId: `id-${node}` }),
      process: "yes",
      latch: "none",
      view: view(`id-${node}`, { local: "no", linearizable: "no" }),
      storedMembers: members,
    };
  };
  const nodes = Object.fromEntries(
    config.nodes.map(({ name }) => [name, { ...factsOf(name), ...others[name] }]),
  );
  const seen = { ...cluster(config, configured, { nodes, state: "lost" }), members: [] };
  return assess(input(config, seen));
}

const adviceOf = ({ ways }: Assessment): string => ways.map((way) => `${way.text}; ${way.loses}`).join("\n");

Deno.test("a second voter that never started is not awaited, because every majority includes the first", () => {
  const assessment = outage({ voters: "n1 n2", running: "n1", unnamed: "n2" });
  assert.match(assessment.problems[0]?.evidence ?? "", /n2 .*never started, as far as n1 knows/);
  assert.deepEqual(assessment.ways[0]?.command, ["recover", "kv", "--gone", "n2"]);
  assert.doesNotMatch(adviceOf(assessment), /bring n2 back|only n2|data on n2/);

  const named = outage({ voters: "n1 n2", running: "n1", unnamed: "" });
  assert.doesNotMatch(named.problems[0]?.evidence ?? "", /never started/);
  assert.match(adviceOf(named), /^bring n2 back/);
  assert.equal(named.ways[0]?.loses, null, "n1 has every acknowledged write");
});

Deno.test("a voter that never started need not be added to the config", () => {
  const assessment = outage({ voters: "n1 n2", running: "n1", unnamed: "n2", configured: "n1" });
  assert.match(assessment.problems[0]?.evidence ?? "", /id-n2 .*never started, as far as n1 knows/);
  assert.equal(assessment.ways[0]?.rung, "recover");
});

Deno.test("an empty name is no proof if the missing voters could be a majority", () => {
  const assessment = outage({ voters: "n1 n2 n3", running: "n1", unnamed: "n3" });
  assert.match(assessment.problems[0]?.evidence ?? "", /n3 .*never started, as far as n1 knows/);
  assert.match(adviceOf(assessment), /^bring n2 or n3 back.*data on n2, n3/);
  assert.match(adviceOf(assessment), /reached only n2 or n3/);
});

Deno.test("a voter that never started is not awaited if its disk was read as empty", () => {
  const n3 = { ...empty, reached: true, latch: "none", trouble: undefined } as const;
  const advice = adviceOf(outage({ voters: "n1 n2 n3", running: "n1", unnamed: "n3" }, { n3 }));
  assert.match(advice, /^bring n2 back/);
  assert.match(advice, /reached only n2(?! or)/);
});

Deno.test("only the voter that has run is awaited if the intact disks intersect every majority", () => {
  const advice = adviceOf(outage({ voters: "n1 n2 n3 n4", running: "n1 n2", unnamed: "n4" }));
  assert.match(advice, /^bring n3 back: .*; null$/m);
});

Deno.test("a voter without a name stays awaited if the only other disk cannot be identified", () => {
  const n1 = { ...holds("unknown"), process: "yes" } as const;
  assert.match(adviceOf(outage({ voters: "n1 n2", running: "n1", unnamed: "n2" }, { n1 })), /bring .*n2/);
});
