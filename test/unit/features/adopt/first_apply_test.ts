/** The description of the first `apply` that `init` gives the operator must match the plan. */
import assert from "node:assert/strict";
import { etcd } from "../../../../plugins/etcd/mod.ts";
import { firstApplyText } from "../../../../src/features/adopt/first_apply.ts";
import { onlyLatches } from "../../../../src/features/adopt/adopt.ts";
import { namesakes } from "../../../../src/features/adopt/names.ts";
import { classify } from "../../../../src/classify/classify.ts";
import { planService } from "../../../../src/plan/plan.ts";
import { etcdOptions } from "../../../sim/subject.ts";
import { cluster, input, target } from "../../core_samples.ts";

const t = target("n1 n2 n3");
const planOf = (env: Readonly<Record<string, string>>, latched: boolean) => {
  const service = etcd.bind({ name: t.service, options: { ...etcdOptions, env }, nodes: t.nodes });
  const nodes = Object.fromEntries(t.nodes.map((node) => [node.name, {
    ...(latched ? {} : { latch: "none" as const }),
    settings: {
      ETCD_LISTEN_PEER_URLS: `http://${node.address}:2380`,
      ETCD_LISTEN_CLIENT_URLS: `http://${node.address}:2379`,
      ETCD_ADVERTISE_CLIENT_URLS: `http://${node.address}:2379`,
      ...(latched ? {} : { ETCD_INITIAL_CLUSTER: "n1=a,n2=b,n3=c", unguarded: "yes" }),
    },
  }]));
  const seen = cluster(t, "n1 n2 n3", { nodes });
  const members = seen.members.map((member) => ({
    ...member,
    peerUrls: t.nodes.filter((n) => n.name === member.node).map((n) => `http://${n.address}:2380`),
  }));
  const i = input(t, { ...seen, members }, { judge: service });
  return planService(service, t, { seen: i.seen, verdict: classify(i), memory: i.memory, wallMs: i.wallMs });
};

Deno.test("init reports what the first apply writes besides the latches", () => {
  const plan = planOf({}, false);
  assert.equal(onlyLatches(plan), true);
  assert.equal(
    firstApplyText(plan),
    "the first `quorate apply` would only record the identity of n2, n3, n1 on those nodes; " +
      "set ETCD_INITIAL_CLUSTER, ETCD_INITIAL_CLUSTER_STATE there for the next start; nothing is restarted",
  );
  assert.equal(firstApplyText(planOf({}, true)), "the first `quorate apply` would change nothing");
});

Deno.test("init does not call a plan latch-only if restarts follow the latches", () => {
  assert.equal(onlyLatches(planOf({ ETCD_QUOTA_BACKEND_BYTES: "4294967296" }, false)), false);
});

Deno.test("a name under which this machine has managed another cluster is reported", () => {
  const plan = planOf({}, true);
  const { clusterId } = plan.seen;
  assert.ok(clusterId);
  assert.deepEqual([namesakes(plan, undefined), namesakes(plan, clusterId)], [[], []]);
  assert.match(namesakes(plan, "c9")[0]?.evidence ?? "", /another cluster, c9, under the name /);
});

Deno.test("further changes are named without their steps and shell commands", () => {
  const text = firstApplyText(planOf({ ETCD_QUOTA_BACKEND_BYTES: "4294967296" }, true));
  assert.match(text, /^the first `quorate apply` would change the cluster: ([a-z ]+ n\d(, |$))+$/);
});
