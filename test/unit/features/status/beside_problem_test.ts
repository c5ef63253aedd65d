/** What works is left out while a service has a problem. */
import assert from "node:assert/strict";
import type { CheckedService } from "../../../../src/features/status/json_and_exit_code.ts";
import { schedulerFacts } from "../../../../src/features/status/protections.ts";
import { statusParts } from "../../../../src/features/status/text.ts";
import { broken, working } from "../../../../src/model/problems/protection.ts";
import { fiveMembers } from "../../report/fleet_samples.ts";

const withProblem = (checked: CheckedService): CheckedService => ({
  ...checked,
  assessment: { ...checked.assessment, problems: [{ certainty: "proven", evidence: "n3 is down" }] },
});
const healthy: CheckedService = { ...fiveMembers, assessment: { ...fiveMembers.assessment, problems: [] } };

Deno.test("beside a problem, only -v shows a timer that works", () => {
  const runs: CheckedService = { ...healthy, protections: [{ name: "scheduler", ...working("it runs") }] };
  const stopped: CheckedService = {
    ...healthy,
    protections: [{ name: "scheduler", ...broken("stopped", []) }],
  };
  assert.equal(schedulerFacts([runs], false).length, 1);
  assert.equal(schedulerFacts([withProblem(runs)], false).length, 0);
  assert.equal(schedulerFacts([withProblem(runs)], true).length, 1);
  assert.equal(schedulerFacts([withProblem(stopped)], false).length, 1);
});

Deno.test("beside a problem, only -v shows a valid certificate", () => {
  const withCertificate = (state: "valid" | "expiring"): CheckedService => {
    const { seen } = healthy;
    const expiry = { path: "/etc/peer.crt", use: "peer", untilMs: 0, state, managed: false } as const;
    const notices = [{ code: "certificate", certainty: "proven", text: "", expiry }] as const;
    const n1 = { ...seen.nodes.n1 ?? assert.fail(), notices };
    return { ...healthy, seen: { ...seen, nodes: { ...seen.nodes, n1 } } };
  };
  const isShown = (checked: CheckedService, verbose: boolean): boolean =>
    statusParts(checked, verbose).facts.some(([label]) => label === "certs");
  assert.ok(isShown(withCertificate("valid"), false));
  assert.ok(!isShown(withProblem(withCertificate("valid")), false));
  assert.ok(isShown(withProblem(withCertificate("valid")), true));
  assert.ok(isShown(withProblem(withCertificate("expiring")), false));
});

Deno.test("a failed readiness check does not repeat the problem that the login is not root", () => {
  const problem = {
    evidence: "not root",
    unblock: "use sudo",
    reason: { kind: "notRoot", node: "n1" },
  } as const;
  const result = {
    ...problem,
    check: "rule:node",
    node: "n1",
    neededFor: ["repair"],
    result: "fails",
  } as const;
  const checked: CheckedService = { ...healthy, readiness: { checkedMs: 0, results: [result] } };
  const warns = (one: CheckedService): boolean =>
    statusParts(one, false).warnings.some(({ evidence }) => evidence.includes("not root"));
  assert.ok(warns(checked));
  assert.ok(!warns({ ...checked, assessment: { ...checked.assessment, problems: [problem] } }));
});
