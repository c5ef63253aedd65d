import assert from "node:assert/strict";
import { expiredRestarts } from "../../../src/certs/expired_restart.ts";
import type { Member, Observation } from "../../../src/model/observation.ts";
import { sampleCluster } from "../../../src/plan/sample.ts";
import { recount } from "../../../src/rules/project.ts";
import { target } from "../core_samples.ts";
import { hostOf } from "../members.ts";

const DOWN = { health: "unhealthy" } as const, HELD = { ...DOWN, maintenance: true } as const;
const OBSERVER = { role: "observer" } as const;

function restarts(
  expired: string,
  differing: Readonly<Record<string, Partial<Member>>> = {},
  { members = "n1 n2 n3", state = "held" }: { members?: string; state?: Observation["state"] } = {},
): string {
  const t = target(members, members), all = sampleCluster(t, t.desired);
  const hold = { token: "t", cluster: "c", by: "operator", why: "", untilMs: 0 };
  const seen = recount({
    ...all,
    members: all.members.map((m) => ({ ...m, ...differing[m.node ?? ""] })),
    nodes: Object.fromEntries(
      Object.entries(all.nodes).map(([name, f]) => [name, differing[name]?.maintenance ? { ...f, hold } : f]),
    ),
  });
  const { nodes, refusals } = expiredRestarts(expired.split(" ").map(hostOf), { ...seen, state });
  return [...nodes.map(({ name }) => name), ...refusals.map(({ rule }) => rule)].join(" ");
}

Deno.test("healthy members with expired files are restarted together only if they are half of the voters", () => {
  assert.equal(restarts("n1"), "");
  assert.equal(restarts("n1", { n1: DOWN }), "n1");
  assert.equal(restarts("n1 n2"), "n1 n2");
  const observers = { n4: OBSERVER, n5: OBSERVER }, five = { members: "n1 n2 n3 n4 n5" };
  assert.equal(restarts("n1 n4 n5", observers, five), "");
  assert.equal(restarts("n1 n2", observers, five), "n1 n2");
});

Deno.test("a node in maintenance is not restarted, and neither is the quorum beside it", () => {
  assert.equal(restarts("n3", { n3: HELD }), "");
  assert.equal(restarts("n1 n3", { n3: HELD }), "");
  assert.equal(restarts("n1 n2", { n3: HELD }), "");
  assert.equal(restarts("n1 n2 n3", { n3: HELD }, { state: "lost" }), "n1 n2");
});

Deno.test("a member that fails its check is not restarted while the quorum depends on its vote", () => {
  assert.equal(restarts("n2", { n2: { health: "unknown" }, n3: DOWN }), "S6");
  assert.equal(restarts("n2", { n2: DOWN, n3: DOWN }, { state: "lost" }), "n2");
});
