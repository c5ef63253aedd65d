/** What Quorate concludes and plans from the answers of a whole cluster in the short form. */
import assert from "node:assert/strict";
import { type Asked, type Asks, type RaftService, raftService, secret, sh } from "quorate";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { classify } from "../../../src/classify/classify.ts";
import { readRecord } from "../../../src/features/adopt/member_list.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { ServicePlan } from "../../../src/model/runs/plan.ts";
import type { Request } from "../../../src/model/runs/request.ts";
import { observe } from "../../../src/observe/observe.ts";
import { planService } from "../../../src/plan/plan.ts";
import { evaluate } from "../../../src/playbook/dsl/evaluate.ts";
import { majorityWorks, quorumWithout } from "../../../src/playbook/dsl/probe.ts";
import { consequencesOf } from "../../../src/playbook/short/consequences.ts";
import { discoveryOf } from "../../../src/playbook/checks/remarks.ts";
import { cluster, clusterId, empty, host, idOf, input } from "../core_samples.ts";

const minimal: RaftService = {
  name: "minimal",
  process: "minimald",
  unit: "minimal.service",
  port: 7000,
  data: { dir: "/var/lib/minimal", file: "log" },
  status: () => sh`status`,
  parse: (output) => JSON.parse(output),
  create: () => sh`create`,
  join: ({ attributes }) => sh`join ${JSON.stringify(attributes)}`,
  remove: ({ host, leaderHost }) => sh`remove ${`http://${leaderHost}:1/${host}`}`,
};
const probing = { writeProbe: () => sh`put` };
const said = (out: string, code = 0): Asked => ({ code, out, err: "" });
const MAINTAIN: Request = { do: "maintain", node: "n2", forMs: 60_000, token: "t", by: "ops", why: "" };

/** How one node differs from a healthy voter. */
interface Difference {
  readonly entry?: object;
  readonly status?: object;
  readonly asks?: Asks;
  readonly facts?: Partial<NodeFacts>;
}

interface Setup {
  readonly spec?: Partial<RaftService>;
  readonly recorded?: string;
  readonly desired?: string;
  readonly nodes?: Readonly<Record<string, Difference>>;
  readonly request?: Request;
}

/** Observes and plans a cluster that n1 leads. */
function checked({ spec, recorded = "n1 n2 n3", desired = "n1 n2 n3", nodes = {}, request }: Setup) {
  const plugin = raftService({ ...minimal, ...spec });
  const spares = recorded.split(" ").filter((name) => !desired.includes(name));
  const { service, target } = bound({ plugin, backup: false, members: desired.split(" "), spares });
  const sample = cluster(target, recorded);
  const members = sample.members.map(({ id, node = "" }) => ({
    id,
    url: `${node}:7000`,
    isInContact: true,
    ...nodes[node]?.entry,
  }));
  const facts = Object.values(sample.nodes).map((usual) => {
    const own = nodes[usual.node];
    const status = {
      clusterId,
      memberId: idOf(sample, usual.node),
      leaderId: idOf(sample, "n1"),
      index: 100,
      members,
      ...own?.status,
    };
    const asks = { status: said(JSON.stringify(status)), "write-probe": said(""), ...own?.asks };
    const { view, details } = service.read(asks, host(usual.node));
    const node = { ...usual, details, ...own?.facts };
    return [usual.node, { ...node, view: node.process === "yes" ? view : undefined }];
  });
  const seen = observe(service, target.nodes, { facts: Object.fromEntries(facts), peers: {}, at: 0 });
  const state = input(target, seen, { judge: service, request });
  const plan = planService(service, target, { ...state, verdict: classify(state) }, request);
  return { plugin, service, target, seen, state, plan };
}

const stepsOf = ({ changes }: ServicePlan) => changes.flatMap(({ steps }) => steps);
const stepIn = (plan: ServicePlan, name: string) => stepsOf(plan).find(({ id }) => id.startsWith(name));
const casesOf = ({ changes }: ServicePlan): readonly string[] =>
  changes.map(({ change }) => change.case).filter((kind) => kind !== "repairConfig");
const timedOutProbe: Difference = { asks: { "write-probe": said("", 124) } };

Deno.test("maintain confirms the stop, with or without a write probe", () => {
  for (const spec of [probing, {}]) {
    const { plan } = checked({ spec, request: MAINTAIN });
    assert.match(stepIn(plan, "wait-write")?.title ?? "", /hold the quorum without n2; otherwise start n2/);
  }
});

Deno.test("a stop is not confirmed while the leader still counts its last contact with that member", () => {
  const confirms = (n2: Difference, spec = {}) =>
    evaluate(quorumWithout(host("n2")), checked({ spec, nodes: { n2 } }).seen);
  const facts = { process: "no" } as const;
  assert.equal(confirms({ facts }), "no");
  assert.equal(confirms({ facts, entry: { isInContact: false } }), "yes");
  assert.equal(confirms({ facts }, probing), "yes", "a committed write needs no wait");
  assert.equal(confirms({}, probing), "no", "the member still runs");
});

Deno.test("a stop is not confirmed by reads under the lease of the stopped leader", () => {
  const spec = { quorumRead: () => sh`get` };
  const read = { asks: { "quorum-read": said("") } };
  const { seen } = checked({ spec, nodes: { n1: { facts: { process: "no" } }, n2: read, n3: read } });
  assert.equal(evaluate(majorityWorks({}), seen), "yes");
  assert.equal(evaluate(quorumWithout(host("n1")), seen), "no");
});

Deno.test("maintain does not rely on a voter that is one entry behind, if no write is tested", () => {
  const nodes = { n3: { status: { index: 99 } } };
  assert.match(
    checked({ nodes, request: MAINTAIN }).plan.refusals[0]?.evidence ?? "",
    /vote of n3.*index 99 of 100/,
  );
  assert.deepEqual(checked({ nodes, request: MAINTAIN, spec: probing }).plan.refusals, []);
});

Deno.test("a voter whose write probe fails is neither relied on nor restarted", () => {
  const setup = { spec: probing, nodes: { n3: timedOutProbe } };
  assert.match(
    checked({ ...setup, request: MAINTAIN }).plan.refusals[0]?.evidence ?? "",
    /`writeProbe` .* timed out after 3 s/,
  );
  assert.equal(checked(setup).plan.case, "steady");
});

Deno.test("if all write probes time out, it is unknown whether the cluster serves and has a majority", () => {
  const { service, seen, state } = checked({
    spec: probing,
    nodes: { n1: timedOutProbe, n2: timedOutProbe, n3: timedOutProbe },
  });
  assert.equal(evaluate(majorityWorks(service), seen), "unknown");
  assert.equal(assess(state).availability, "unknown");
  assert.match(assess(state).problems[0]?.evidence ?? "", /no test write has succeeded/);
});

const withNonVoter: Setup = { recorded: "n1 n2 n3 n4", nodes: { n4: { entry: { isNonVoter: true } } } };

Deno.test("a permanent non-voter is neither counted nor removed", () => {
  const { seen, plan } = checked(withNonVoter);
  assert.deepEqual([seen.quorum.voters, casesOf(plan), plan.refusals], [3, [], []]);
});

Deno.test("a recovery is refused while a non-voter is on no node of the config", () => {
  const { seen } = checked(withNonVoter);
  assert.equal(consequencesOf(seen).objection, undefined);
  const members = seen.members.map((member) => ({ ...member, node: undefined }));
  assert.match(consequencesOf({ ...seen, members }).objection?.evidence ?? "", /no node for n4:7000$/);
});

Deno.test("no voter leaves in favour of a non-voter that is listed under members", () => {
  const { plan } = checked({ ...withNonVoter, desired: "n1 n2 n4" });
  assert.deepEqual(casesOf(plan), []);
  assert.match(plan.refusals[0]?.evidence ?? "", /n4 is a permanent non-voter/);
});

Deno.test("a plan latches all voters, tries the join of a learner once, and then reports that it gets no vote", () => {
  const facts = { latch: "none" } as const;
  const { plan } = checked({
    nodes: { n1: { facts }, n2: { facts }, n3: { facts, entry: { isLearner: true } } },
  });
  assert.deepEqual(plan.changes.map(({ change }) => change.case), ["repairConfig", "repairConfig", "add"]);
  assert.deepEqual(plan.refusals.map(({ evidence }) => evidence), [
    "n3 is a learner, and no step of the playbook gives it a vote",
  ]);
});

Deno.test("a repair saves the member's attributes before its removal, and passes them to join", () => {
  const { plan } = checked({ nodes: { n3: { facts: empty, entry: { attributes: { priority: 0 } } } } });
  assert.match(stepsOf(plan).map(({ id }) => id).join(), /save-attributes:n3,remove:n3/);
  assert.match(stepIn(plan, "start-existing")?.command ?? "", /"priority":0/);
  assert.match(stepIn(plan, "latch:n3")?.command ?? "", /quorate_unmark service attributes/);
});

Deno.test("the plan of a requested rebuild has that rebuild once", () => {
  const { plan } = checked({ request: { do: "rebuild", node: "n3" } });
  assert.deepEqual([casesOf(plan), plan.refusals], [["rebuild", "repairWiped"], []]);
});

Deno.test("an interrupted repair takes the attributes from the mark, unless that is of another cluster", () => {
  function joinAfter(markedCluster: string): string {
    const attributes = said(`quorate=1\nclusterId=${markedCluster}\nattributes={"priority":0}\n`);
    return stepIn(
      checked({ recorded: "n1 n2", nodes: { n3: { asks: { attributes } } } }).plan,
      "start-existing",
    )?.command ?? "";
  }
  assert.match(joinAfter(clusterId), /"priority":0/);
  assert.match(joinAfter("other"), /join .*\{\}/);
});

Deno.test("with promote alone, the founder forms the cluster and the others are added", () => {
  const { plan } = checked({ recorded: "", spec: { promote: () => sh`promote` } });
  assert.deepEqual(casesOf(plan), ["bootstrap", "add", "add"]);
  assert.deepEqual(stepsOf(plan).map(({ id }) => id).filter((id) => /^(start-new|promote)/.test(id)), [
    "start-new:n1",
    "promote:n2",
    "promote:n3",
  ]);
});

const failedStatuses = [
  { error: "requires authentication", hosts: "n1 n2", spec: {}, advice: /a login that the service accepts/ },
  {
    error: "NOAUTH",
    hosts: "n1 n2",
    spec: { login: { refused: /NOAUTH/ } },
    advice: /a login that the service accepts/,
  },
  { error: "no such flag", hosts: "n1", spec: {}, advice: /correct `status`/ },
];

for (const { error, hosts, spec, advice } of failedStatuses) {
  Deno.test(`an adoption writes no config if status fails with "${error}" on ${hosts}`, async () => {
    const failed = { asks: { status: said(error, 1) } };
    const { plugin, plan } = checked({
      spec,
      recorded: hosts,
      desired: hosts,
      nodes: { n1: failed, n2: failed },
    });
    const adopter = { ...plugin, adopt: discoveryOf(plugin.adopt ?? assert.fail()) };
    const result = await readRecord({ plan: () => Promise.resolve(plan) }, adopter, [""]);
    assert.ok("remarks" in result);
    assert.match(result.remarks[0]?.unblock ?? "", advice);
  });
}

Deno.test("host and leaderHost have brackets around an IPv6 address", () => {
  const { plugin, target, state } = checked({ desired: "n1 n2" });
  const nodes = target.nodes.map((node, index) => ({ ...node, address: `fd00::${index + 1}` }));
  const options = {
    unit: "a.service",
    dataDir: "/data",
    port: 7000,
    statusTimeout: 1,
    logEndTimeout: 1,
    copyTimeout: 1,
  };
  const shrinking = { ...target, policy: { ...target.policy, minMembers: 2 } };
  const plan = planService(plugin.bind({ name: "service", nodes, options }), shrinking, {
    ...state,
    verdict: classify({ ...state, target: shrinking }),
  });
  assert.equal(
    stepIn(plan, "remove")?.command?.replaceAll(/['\\]/g, ""),
    "raft_run remove http://[fd00::1]:1/[fd00::2]",
  );
});

Deno.test("statusTimeout extends the command and the whole check", () => {
  const { service } = bound({ plugin: raftService(minimal), options: { statusTimeout: 20_000 } });
  assert.match(service.check(host("n1")), /raft_exec 20 \/ status/);
  assert.equal(service.extraCheckMs, 17_000);
});

Deno.test("status may use a secret, and a confined command may not", () => {
  const command = () => sh`TOKEN=${secret({ env: "TOKEN" })} ask`;
  assert.match(checked({ spec: { status: command } }).service.check(host("n1")), /\$\{QUORATE_SECRET_\w+:/);
  assert.throws(() => checked({ spec: { backupOffline: command } }), /`backupOffline` runs confined/);
});

const listingPeers: Partial<RaftService> = {
  envFile: "/etc/default/minimal",
  peerSettings: ({ members }) => ({ env: { PEERS: members.map(({ url }) => url).join() } }),
};

/** Each write of the peers in the first change, as `NODE=LIST`, with the id of the step after it. */
const peerWrites = ({ changes: [first] }: ServicePlan): readonly string[] =>
  (first?.steps ?? []).flatMap(({ id, on, command = "" }, index) =>
    id.startsWith("peer-settings")
      ? [`${on}=${command.split("PEERS=")[1]} ${first?.steps[index + 1]?.id}`]
      : []
  );

Deno.test("peerSettings are written on each member that stays, before its latch", () => {
  const removal = { recorded: "n1 n2 n3 n4", desired: "n1 n2 n3" };
  const writes = (list: string, ...names: readonly string[]) =>
    names.map((name) => `${name}=${list} latch:${name}`);
  assert.deepEqual(
    peerWrites(checked({ ...removal, spec: listingPeers }).plan),
    writes("n1:7000,n2:7000,n3:7000", "n1", "n2", "n3"),
  );
  assert.deepEqual(
    peerWrites(checked({ desired: "n1 n2 n4", spec: listingPeers }).plan),
    writes("n1:7000,n2:7000,n4:7000", "n4", "n1", "n2"),
  );
  assert.deepEqual(peerWrites(checked(removal).plan), []);
});

Deno.test("a member that has missed a change gets its peerSettings later, and before Quorate starts it", () => {
  const { latch } = checked({}).seen.nodes["n3"] ?? {};
  assert.ok(typeof latch === "object");
  const missed = { latch: { ...latch, voters: ["n2", "n3", "n9"] } };
  const planWith = (facts: Partial<NodeFacts>) =>
    checked({ spec: listingPeers, nodes: { n3: { facts } } }).plan;
  assert.deepEqual(peerWrites(planWith(missed)), ["n3=n1:7000,n2:7000,n3:7000 latch:n3"]);
  assert.deepEqual(peerWrites(planWith({ ...missed, process: "no" })), [
    "n3=n1:7000,n2:7000,n3:7000 start:n3",
  ]);
});

Deno.test("a member that leads before its join is confirmed is healthy, also without a quorumRead", () => {
  const others = checked({}).seen.members.filter(({ node }) => node !== "n1").map(({ id }) => id);
  const { seen } = checked({
    nodes: { n1: { facts: { join: { clusterId, witnesses: others, committed: {} } } } },
  });
  assert.deepEqual([seen.state, seen.quorum.healthy], ["held", 3]);
});
