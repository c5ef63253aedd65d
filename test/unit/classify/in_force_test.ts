/** While an edit waits, a repair restores what is in force. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { decide } from "../../../src/classify/decide.ts";
import type { Input } from "../../../src/classify/input.ts";
import { withLeavingVoters } from "../../../src/classify/in_force.ts";
import type { Memory, Policy } from "../../../src/model/facts/observation.ts";
import type { HostNode } from "../../../src/model/facts/node.ts";
import type { Settings } from "../../../src/model/settings/settings.ts";
import { restartStep } from "../../../src/playbook/standard/steps.ts";
import { cluster, clusterId, empty, input, latch, type Over, target, unreachable } from "../core_samples.ts";
import { crashed, hosts, over, text, three } from "./judge.ts";

const NOON = Date.parse("2027-01-05T12:00Z");
const WINDOW = { window: "02:00-05:00" };
const REPAIRS = { allow: ["restart", "rejoin"] } as const;
const USUAL_SIZE = { minMembers: 3 };
const five = "n1 n2 n3 n4 n5";

function situation(
  desired: string,
  recorded: string,
  policy: Partial<Policy>,
  facts: Over = {},
  memory: Partial<Memory> = {},
  more: Partial<Input> = {},
): Input {
  const wanted = target(desired, hosts, policy);
  return input(wanted, cluster(wanted, recorded, facts), {
    wallMs: NOON,
    memory: { attempts: {}, ...memory },
    ...more,
  });
}

const next = (...args: Parameters<typeof situation>): string => text(decide(situation(...args)).verdict);

const judgeWith = (more: Partial<Input["judge"]>): Partial<Input> => ({
  judge: { drift: () => ({ settings: {} }), forbids: () => undefined, ...more },
});

Deno.test("a member that a waiting edit takes out is repaired, whatever holds the edit", () => {
  const veto = judgeWith({ hooks: ["beforeChange"] });
  for (const [policy, more] of [[WINDOW, {}], [REPAIRS, {}], [{}, veto]] as const) {
    assert.equal(next("n1 n2 n4", three, policy, crashed("n3"), {}, more), "repairCrashed n3");
    assert.equal(next("n1 n2 n4", three, policy, over(["n3"], empty), {}, more), "repairWiped n3");
    assert.equal(next(three, five, policy, crashed("n5"), {}, more), "repairCrashed n5");
  }
  assert.equal(next("n1 n2", three, USUAL_SIZE, crashed("n3")), "repairCrashed n3");
});

Deno.test("with the default policy, an edit replaces a failed member at once", () => {
  assert.equal(next("n1 n2 n4", three, {}, crashed("n3")), "replace n3→n4 dead");
});

Deno.test("an interrupted repair is finished on the node that is in force", () => {
  const rejoining = { nodes: ["n3"], voters: 3, afterPlan: 0 };
  assert.equal(next("n1 n2 n4", "n1 n2", REPAIRS, {}, { rejoining }), "add n3");
  const own = latch({ clusterId, memberId: "former" });
  const { n1, n2 } = situation(three, "n1 n2", {}).seen.nodes;
  const listingN3 = Object.fromEntries(
    [n1, n2].map((
      facts,
    ) => [facts!.node, { latch: { ...facts!.latch as object, voters: ["n1", "n2", "n3"] } }]),
  );
  const traces = { nodes: { ...listingN3, n3: { ...empty, ...own } } } as Over;
  const { input: { target: aimed } } = decide(situation("n1 n2", "n1 n2", USUAL_SIZE, traces));
  assert.equal(aimed.desired.map(({ name }) => name).join(" "), three);
});

Deno.test("a lost host is replaced outside the window only if the edit answers its failure", () => {
  const lost = over(["n3"], unreachable);
  assert.equal(next("n1 n2 n4", three, WINDOW, lost), "replace n3→n4 dead");

  const { memory, seen, target: edited } = situation("n1 n2 n4", three, WINDOW);
  const waited = situation("n1 n2 n4", three, WINDOW, lost, withLeavingVoters(memory, seen, edited));
  const { verdict, ways } = assess(waited);
  assert.equal(text(verdict), "refused S4 S23");
  assert.match(ways[0]?.text ?? "", /--allow add,remove/);
});

Deno.test("if the replacement of a lost host needs an approval, that is the only action", () => {
  const { memory, seen, target: edited } = situation("n1 n2 n4", three, REPAIRS);
  const remembered = withLeavingVoters(memory, seen, edited);
  const { ways } = assess(situation("n1 n2 n4", three, REPAIRS, over(["n3"], unreachable), remembered));
  assert.deepEqual(ways.map(({ command }) => command), [["apply", "kv", "--allow", "add,remove"]]);
  assert.doesNotMatch(ways[0]?.text ?? "", /bring n3 back/);
});

Deno.test("a lost host is not removed outside the window if the cluster gains nothing by that", () => {
  assert.equal(next(three, five, WINDOW, over(["n5"], unreachable)), "refused S4 S23");
  assert.equal(next(three, five, WINDOW, over(["n4", "n5"], unreachable)), "remove n4");
  assert.equal(next("n1 n2", three, USUAL_SIZE, over(["n3"], unreachable)), "refused S4 S10");
});

Deno.test("a former member that an edit lists again needs the kind add", () => {
  assert.equal(next("n1 n2 n3 n4", three, REPAIRS, { nodes: { n4: { fenced: "yes" } } }), "refused S23");
});

Deno.test("a failed member gets edited settings outside the window only after its start has failed", () => {
  const edited = judgeWith({ drift: () => ({ settings: { QUOTA: "1" } }) });
  const verdict = (facts: Over, memory: Partial<Memory> = {}): string => {
    const held = situation(three, three, WINDOW, facts, memory, { ...edited, mayWait: false });
    return text(decide({ ...held, seen: { ...held.seen, settingsWait: true } }).verdict);
  };
  assert.match(verdict(over(["n3"], {})), /^refused/);
  assert.equal(verdict(crashed("n3")), "repairCrashed n3");
  const failed = (error?: string) => ({
    attempts: { "repairCrashed:n3": { count: 1, lastMs: 0, ...error && { error } } },
  });
  assert.equal(verdict(crashed("n3"), failed("the quota is too small")), "repairConfig n3");
  assert.equal(verdict(crashed("n3"), failed()), "repairCrashed n3");
});

Deno.test("a remembered repair adds no member that another manager has since removed on purpose", () => {
  const ofN5 = { nodes: ["n5"], voters: 5, afterPlan: 0 };
  assert.equal(next(three, three, REPAIRS, {}, { rejoining: ofN5 }), "steady");

  const rejoining = { nodes: ["n4"], voters: 4, afterPlan: 0 };
  assert.equal(next(three, three, REPAIRS, {}, { rejoining }), "add n4");
  const plan = { id: "1", serial: 1, clusterId, configDigest: "", work: ["remove n4"], isFinished: true };
  const recorded = {
    nodes: Object.fromEntries(three.split(" ").map((node) => [node, { approvedPlan: plan }])),
  };
  assert.equal(next(three, three, REPAIRS, recorded, { rejoining }), "steady");
});

Deno.test("a lost host that an earlier plan has added is replaced like any other", () => {
  const approvedPlan = {
    id: "1",
    serial: 1,
    clusterId,
    configDigest: "old",
    work: ["join n3"],
    isFinished: true,
  };
  const { members, nodes } = over(["n3"], unreachable);
  const facts = { members, nodes: { ...nodes, n1: { approvedPlan }, n2: { approvedPlan } } } as Over;
  assert.equal(next("n1 n2 n4", three, WINDOW, facts), "replace n3→n4 dead");
});

Deno.test("a restart that waits adds no safety advice while a member is down", () => {
  const edited = judgeWith({ drift: () => ({ settings: { QUOTA: "1" } }) });
  assert.match(next(three, three, WINDOW, over(["n3"], unreachable), {}, edited), /^refused S4( S23)+$/);
});

Deno.test("no member is restarted for certificates that only a waiting edit would make it use", () => {
  const certificates = { leaves: [{ cert: "/tls.crt", key: "/tls.key", ca: "/ca.crt" }] } as never;
  const renewal = {
    name: "certificates",
    everyMs: 1,
    due: () => "it has not loaded its new TLS files",
    steps: ({ node }: { node: HostNode }) => [restartStep(node, { service: "kv", unit: "kv.service" })],
  };
  const withDrift = (settings: Settings): string =>
    next(three, three, WINDOW, {}, {}, {
      ...judgeWith({ certificates, drift: () => ({ settings }) }),
      tasks: [renewal],
    });
  assert.equal(withDrift({ CERT: "/tls.crt" }), "steady");
  assert.equal(withDrift({ QUOTA: "1" }), "task certificates on n2");
});
