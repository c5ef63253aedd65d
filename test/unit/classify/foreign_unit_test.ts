/** Units that are not the service's own, and members that serve from another directory. */
import assert from "node:assert/strict";
import { lastingProblems } from "../../../src/rules/reports/refused_writes_and_alarms.ts";
import { cluster, down, target } from "../core_samples.ts";
import { hosts, judge, over, three } from "./judge.ts";

const foreign = { foreignUnit: "it exists to run /usr/sbin/sshd" };
const stray = { nodes: { n2: { strayGuards: ["ssh.service"] } } };

Deno.test("a member in a foreign unit is not latched, started or removed, but another member is", () => {
  assert.equal(judge(three, three, { nodes: { n2: { ...foreign, latch: "none" } } }), "refused node");
  assert.equal(judge(three, three, over(["n2"], { ...down, ...foreign })), "refused node");
  assert.equal(judge(three, "n1 n2 n3 n4", { nodes: { n4: foreign } }), "refused node");
  assert.equal(judge(three, "n1 n2 n3 n4", { nodes: { n2: foreign } }), "remove n4");
});

Deno.test("a guard on a foreign unit is removed with or without a quorum", () => {
  assert.equal(judge(three, three, stray), "task remove-guard on n2");
  assert.equal(judge(three, three, { ...stray, state: "lost" }), "task remove-guard on n2");
});

Deno.test("a read-only service reports the command that removes such a guard", () => {
  const readOnly = target(three, hosts, { readOnly: "no unit" });
  assert.equal(judge(three, three, stray, { target: readOnly }), "steady");
  const [problem] = lastingProblems(cluster(readOnly, three, stray));
  assert.match(problem?.unblock ?? "", /rm \S+ssh.service.d\/zz-quorate-guard.conf/);
});

Deno.test("a service is not steady while a member serves from another directory", () => {
  assert.equal(
    judge(three, three, { nodes: { n2: { misplaced: { latched: "/old", used: "/new" } } } }),
    "refused S3",
  );
});
