/** The wording of refusals that the tests on hosts compare only by their reasons. */
import assert from "node:assert/strict";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import type { Surveyed } from "../../../src/playbook/contract/plugin.ts";
import { plainText } from "../../../src/report/lines.ts";
import { statement } from "../../../src/report/recovery_prompt.ts";
import { judgeRecovery } from "../../../src/rules/recovery/s19_recover_newest_disk.ts";
import { bootstrapObjections, unrelatedCluster } from "../../../src/rules/identity/s01_bootstrap.ts";
import {
  cluster,
  clusterId,
  empty,
  holds,
  latch,
  type Over,
  target,
  unreachable,
  view,
} from "../../unit/core_samples.ts";
import { golden } from "./golden.ts";

const three = target("n1 n2 n3");

function stopped(memberId: string): Partial<NodeFacts> {
  return { ...holds({ clusterId, memberId }), ...latch({ clusterId, memberId }), view: undefined };
}

function bootstrap(facts: Partial<NodeFacts>): readonly Refusal[] {
  return bootstrapObjections(three, cluster(three, "", { nodes: { n2: facts } }), { attempts: {} });
}

/** Unless `changed` says otherwise, n1 is stopped, and the other hosts are unreachable. */
function recover(
  gone: readonly string[],
  changed: Over["nodes"] = {},
  answering: readonly string[] = [],
): ReturnType<typeof judgeRecovery> {
  const nodes = { n1: stopped("a1"), n2: unreachable, n3: unreachable, ...changed };
  const survey: Surveyed = { log: { term: 2n, index: 9n }, answering };
  const surveys = Object.fromEntries(["n1", ...Object.keys(changed)].map((node) => [node, survey]));
  return judgeRecovery(three, cluster(three, "", { nodes, state: "lost" }), surveys, { gone });
}

Deno.test("the refusals of a bootstrap and of recover match their golden file", () => {
  const results = [
    bootstrap(unreachable),
    bootstrap({ ...empty, ...latch({ clusterId, memberId: "a2" }) }),
    bootstrap(holds({ clusterId, memberId: "a2" })),
    bootstrap({ view: view("a2"), process: "yes" }),
    bootstrap({ view: view("a2"), process: "no" }),
    unrelatedCluster(three, cluster(three, "n2", { nodes: { n2: { latch: "none" } } })),
    recover(["n2"]),
    recover(["n1", "n2", "n3"]),
    recover(["n2", "n3"], {}, ["n3"]),
    recover(["n3"], { n2: stopped("a2") }),
    recover(["n2", "n3"], { n1: { ...stopped("a1"), process: "yes", view: view("a1") } }),
  ];
  const refusals = results.flatMap((result) => "kind" in result ? assert.fail("it was not refused") : result);
  const texts = refusals.map(({ rule, reason, evidence, unblock }) =>
    `${rule} ${reason?.kind}\n  ${evidence}\n  ${unblock}\n`
  );
  golden("refusals.txt", texts.join(""));
});

Deno.test("the statement before a recovery matches its golden file", () => {
  const proposal = recover(["n2", "n3"]);
  assert.ok("kind" in proposal);
  golden("recovery_statement.txt", `${statement(proposal).map(plainText).join("\n")}\n`);
});
