import assert from "node:assert/strict";
import { pemOf } from "../../../../src/features/certs/certificate.ts";
import { expiredRestarts } from "../../../../src/features/certs/expired_restart.ts";
import { readInventory } from "../../../../src/features/certs/inventory.ts";
import type { NodeFacts } from "../../../../src/model/facts/node.ts";
import type { Member, Observation } from "../../../../src/model/facts/observation.ts";
import type { Refusal } from "../../../../src/model/problems/refusal.ts";
import { sampleCluster } from "../../../../src/plan/sample.ts";
import type { Certificates } from "../../../../src/playbook/contract/capabilities/certificates.ts";
import { sh } from "../../../../src/playbook/dsl/command.ts";
import { forbidsEffect } from "../../../../src/rules/steps/effects.ts";
import { recount } from "../../../../src/playbook/projection.ts";
import { target } from "../../../unit/core_samples.ts";
import { NOW, testCa } from "./signers.ts";

const DOWN = { health: "unhealthy" } as const;
const HELD = { ...DOWN, maintenance: true } as const;
const FIVE = "n1 n2 n3 n4 n5";

const certificates: Certificates = {
  issue: undefined,
  leaves: [{ use: "peer", cert: "/own.pem", key: "/own.pem", ca: "/ca.pem" }],
  ports: [],
  reloads: false,
  user: "kv",
  restart: () => sh`:`,
};
const [valid, outdated] = await (async () => {
  using ca = await testCa("ca");
  const aged = async (days: number) => `/ca.pem\n${ca.pem}\n/own.pem\nkey\n${pemOf(await ca.leaf({}, days))}`;
  return [await aged(0), await aged(91)];
})();

interface More {
  readonly members?: string;
  readonly leader?: string;
  readonly state?: Observation["state"];
  readonly facts?: Readonly<Record<string, Partial<NodeFacts>>>;
  /** Nodes that could not be read, and nodes whose files were not renewed. */
  readonly unread?: string;
  readonly unrenewed?: string;
  readonly forbids?: Refusal;
}

/** The nodes that are restarted now, or the rules that refuse it. */
function restarts(
  expired: string,
  differing: Readonly<Record<string, Partial<Member>>> = {},
  more: More = {},
): string {
  const { members = "n1 n2 n3", leader = "n3", state = "held", facts = {}, unread = "", unrenewed = "" } =
    more;
  const t = target(members, members);
  const all = sampleCluster(t, t.desired);
  const hold = { token: "t", cluster: "c", by: "operator", why: "", untilMs: 0 };
  const seen = recount({
    ...all,
    members: all.members.map((m) => ({ ...m, leader: m.node === leader, ...differing[m.node ?? ""] })),
    nodes: Object.fromEntries(
      Object.entries(all.nodes).map(([name, f]) => [name, {
        ...f,
        ...differing[name]?.maintenance && { hold },
        ...facts[name],
      }]),
    ),
  });
  const inventories = t.nodes.filter(({ name }) => !unread.includes(name)).map((node) =>
    readInventory(
      node,
      `pid=7\n${expired.includes(node.name) ? `restart=${NOW - 60_000}` : ""}\n${
        unrenewed.includes(node.name) ? outdated : valid
      }`,
    )
  );
  const { nodes, refusals } = expiredRestarts(
    {
      judge: { forbids: () => more.forbids, drift: () => ({ settings: {} }) },
      target: t,
      seen: { ...seen, state },
      memory: { attempts: {} },
      wallMs: NOW,
    },
    certificates,
    inventories,
  );
  return [...nodes.map(({ name }) => name), ...refusals.map(({ rule }) => rule)].join(" ");
}

Deno.test("members with expired files are restarted together only if the others are no majority", () => {
  assert.equal(restarts("n1"), "n1");
  assert.equal(restarts("n1 n2"), "n1 n2");
  assert.equal(restarts("n1 n2", {}, { members: FIVE }), "n1");
  const observers = { n4: { role: "observer" }, n5: { role: "observer" } } as const;
  assert.equal(restarts("n1 n4 n5", observers, { members: FIVE }), "n1");
  assert.equal(restarts("n1 n2", observers, { members: FIVE }), "n1 n2");
});

Deno.test("an expired leader is restarted first, and only if the valid members can elect another", () => {
  assert.equal(restarts("n1 n3", {}, { members: FIVE }), "n3");
  assert.equal(restarts("n1 n3", {}, { members: FIVE, unread: "n5" }), "S6");
});

Deno.test("a single restart for an expired certificate must not cost the quorum", () => {
  assert.equal(restarts("n1", { n1: DOWN }), "n1");
  assert.equal(restarts("n1", { n2: DOWN }), "S6");
  assert.equal(restarts("n1", { n2: DOWN }, { members: FIVE }), "S7");
  assert.equal(restarts("n2", { n2: { health: "unknown" }, n3: DOWN }), "S6");
});

Deno.test("no quorum is interrupted unless a majority has valid files afterwards", () => {
  assert.equal(restarts("n1 n2", {}, { members: "n1 n2 n3 n4", leader: "n1", unread: "n3 n4" }), "S6");
  assert.equal(restarts("n1 n2 n3", {}, { unrenewed: "n2 n3" }), "S6");
  assert.equal(restarts("n1", {}, { state: "lost", unread: "n2 n3" }), "S6");
  assert.equal(restarts("n1", {}, { state: "lost", unread: "n3" }), "n1");
  assert.equal(restarts("n1", {}, { unrenewed: "n1" }), "");
});

Deno.test("while the quorum is unknown, a member is not restarted beside a valid majority", () => {
  assert.equal(restarts("n1", {}, { state: "unknown" }), "S24");
});

Deno.test("a node in maintenance is not restarted, and neither is the quorum beside it", () => {
  assert.equal(restarts("n3", { n3: HELD }), "");
  assert.equal(restarts("n1 n3", { n3: HELD }), "masked");
  assert.equal(restarts("n1 n2", { n3: HELD }), "masked");
  assert.equal(restarts("n1 n2 n3", { n3: HELD }, { state: "lost" }), "n1 n2");
});

Deno.test("a pending reboot, a full disk and the plugin's rules forbid these restarts too", () => {
  const disk = { freeBytes: 0, totalBytes: 1e9, readOnly: false };
  const forbids: Refusal = { rule: "S22", evidence: "", unblock: "" };
  for (const expired of ["n1", "n1 n2"]) {
    assert.equal(restarts(expired, {}, { facts: { n3: { rebootPending: true } } }), "S6");
    assert.equal(restarts(expired, {}, { forbids }), "S22");
  }
  assert.equal(restarts("n1", {}, { facts: { n1: { disk } } }), "node");
});

Deno.test("a manager whose clock is ahead restarts nothing", () => {
  const behind = { clockOffsetMs: -3_600_000 };
  assert.equal(restarts("n1 n2", {}, { facts: { n1: behind, n2: behind } }), "");
});

Deno.test("the step of a joint restart needs no quorum, but a majority that can still be reached", () => {
  const t = target("n1 n2 n3");
  const all = sampleCluster(t, t.desired);
  const jointly = { valid: ["n1", "n2"], desired: ["n1", "n2", "n3"] };
  const rule = (reached: boolean, how: object) =>
    forbidsEffect(
      { ...all, state: "lost", nodes: { ...all.nodes, n2: { ...all.nodes.n2!, reached } } },
      { does: "restarts", node: "n1", ...how },
    )?.rule;
  assert.deepEqual([rule(true, {}), rule(true, { jointly }), rule(false, { jointly })], [
    "S24",
    undefined,
    "S6",
  ]);
});
