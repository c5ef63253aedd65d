/** Services with every fact that `status` shows, and a status page with markup in all text from outside. */
import { sampleCluster, samplePolicy } from "../../../src/plan/sample.ts";
import type { StatusPage } from "../../../src/features/status/page.ts";
import { recount } from "../../../src/playbook/projection.ts";
import { hostDown } from "../alerts/receiver.ts";
import { assessed } from "./assessed.ts";
import { events, host, runs } from "./samples.ts";

const nodes = ["n10", "n3", "n1", "n4", "n2"].map((name) => ({
  ...host(name),
  address: `192.168.100.${100 + Number(name.slice(1))}`,
}));
const target = { service: "metadata", desired: nodes, nodes, policy: { ...samplePolicy, paused: true } };
const base = sampleCluster(target, nodes);

export const fiveMembers = assessed({
  plugin: "etcd",
  target,
  verdict: { kind: "steady" },
  uptimes: Object.fromEntries(nodes.map(({ name }) => [name, 120 * 86_400])),
  unsent: [{ channel: "webhook", since: "2026-01-02T03:04:00.000Z", why: "the webhook answered 500" }],
  seen: {
    ...base,
    members: base.members.map((m) => ({ ...m, version: "3.5.30" })),
    nodes: Object.fromEntries(
      Object.values(base.nodes).map((facts) => [facts.node, {
        ...facts,
        disk: { freeBytes: 40 * 2 ** 30, totalBytes: 80 * 2 ** 30, readOnly: false },
        view: {
          identity: undefined,
          linearizable: "yes",
          local: "yes",
          members: undefined,
          leaderId: undefined,
          role: "voter",
          term: 2n,
          index: facts.node === "n1" ? 96n : 100n,
          version: "3.5.30",
          database: { bytes: 1.2 * 2 ** 30, quotaBytes: 2 ** 31 },
          alarms: [],
          pristine: "no",
          trouble: undefined,
        },
      }]),
    ),
  },
});

export const HOSTILE = '<script>document.title="ran"</script><img src=x>';

const locks = recount({
  ...fiveMembers.seen,
  service: "locks",
  clusterId: HOSTILE,
  members: fiveMembers.seen.members.map((m) => m.node === "n3" ? { ...m, health: "unhealthy" } : m),
  notices: [{ code: "unit", text: HOSTILE }],
});

export const hostilePage: StatusPage = {
  host: "mg",
  time: "2026-01-02T03:05:00.000Z",
  facts: [["timer", HOSTILE]],
  services: [
    fiveMembers,
    assessed({
      plugin: "etcd",
      target: { ...target, policy: samplePolicy },
      seen: locks,
      verdict: {
        kind: "refused",
        refusals: [{
          rule: "S4",
          evidence: `n3 cannot be reached over SSH (${HOSTILE})`,
          unblock: "bring n3 back, or put another node in its place under `members:`",
          reason: { kind: "memberSilent", member: "a3", node: "n3" },
        }],
      },
    }),
  ],
  runs: [
    { run: "r1", service: "metadata", events: events("metadata", runs.converged) },
    {
      run: "r2",
      service: "locks",
      events: events("locks", [{ event: "runEnded", outcome: "failed", changed: 0, ms: 900, why: HOSTILE }]),
    },
    { run: "r3", service: "locks", events: events("locks", hostDown) },
  ],
};
