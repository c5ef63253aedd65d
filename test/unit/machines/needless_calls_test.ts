/** Ordinary events that need no operator: a kept data disk, a reverted replacement, and a replacement during maintenance. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import { findExpired } from "../../../src/classify/upkeep/maintenance.ts";
import { joinKey } from "../../../src/model/runs/change_key.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Member, Observation, Policy } from "../../../src/model/facts/observation.ts";
import { needsOperator } from "../../../src/model/problems/refusal.ts";
import { clusterId, empty, idOf, input, masked, sick, target, view } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { changed, latched, unrecorded } from "./samples.ts";
import { type KnownHost, updatedHosts } from "../../../src/manager/former_hosts/record.ts";

const THREE = "n1 n2 n3";
const healthy = latched(unrecorded(THREE));

function inputOf(seen: Observation, policy: Partial<Policy> = {}): Input {
  const base = input(target(THREE, THREE, policy), seen);
  return { ...base, mayWait: false, judge: { ...base.judge, claims: () => true, newIds: () => "always" } };
}

/** The case of the next change, or the rule of the first refusal. */
function next(situation: Input): string {
  const verdict = classify(situation);
  if (verdict.kind === "change") return verdict.change.case;
  const [refusal] = verdict.kind === "refused" ? verdict.refusals : [];
  return refusal === undefined ? verdict.kind : `${refusal.rule}${needsOperator(refusal) ? "" : " (waits)"}`;
}

const { unit } = healthy.nodes.n3 ?? assert.fail();
const disabled: Partial<NodeFacts> = {
  process: "no",
  unit: { ...unit, active: "inactive", enabled: "disabled" },
};
const runsDefault: Partial<NodeFacts> = { process: "yes", view: view("default", { pristine: "yes" }) };
const unmarked = { latch: "none", started: "none", intent: "none" } as const;

const hosts = [
  { host: "has no mark, and a disabled unit", facts: { ...disabled, ...unmarked }, result: "repairCrashed" },
  {
    host: "has no mark, and runs a package's default",
    facts: { ...runsDefault, ...unmarked },
    result: "repairCrashed",
  },
  {
    host: "has no mark, but its unit and settings",
    facts: { process: "no", ...unmarked },
    result: "repairCrashed",
  },
  { host: "has no mark, and a masked unit", facts: { ...masked, ...unmarked }, result: "masked" },
  { host: "has its latch, and a disabled unit", facts: disabled, result: "masked" },
] as const;
for (const { host, facts, result } of hosts) {
  Deno.test(`classify() gives ${result} for a host with its data that ${host}`, () => {
    assert.equal(next(inputOf(changed(healthy, "n3", facts, sick))), result);
  });
}

Deno.test("classify() respects the disabled unit of a member that was already stopped at its adoption", () => {
  const adopted = changed(unrecorded(THREE), "n3", { ...disabled, ...unmarked }, sick);
  assert.equal(next(inputOf(changed(latched(adopted), "n3", unmarked))), "masked");
});

Deno.test("classify() says that a package's default hides the member, and not that its data is wrong", () => {
  const verdict = classify(inputOf(changed(healthy, "n3", runsDefault, sick), { allow: [] }));
  assert.ok(verdict.kind === "refused");
  assert.match(
    verdict.refusals.at(-1)?.evidence ?? "",
    /has the data of member \w+, but runs the package's default/,
  );
});

function withLearner(seen: Observation, health: Member["health"] = "unhealthy"): Observation {
  const { node: _node, ...voter } = seen.members[1] ?? assert.fail();
  return {
    ...seen,
    members: [...seen.members, { ...voter, id: "4", name: "", role: "learner", node: undefined, health }],
  };
}

Deno.test("classify() removes a dead learner outside the config at once if it blocks a repair", () => {
  const wiped = changed(healthy, "n3", empty, sick);
  assert.equal(next(inputOf(withLearner(wiped))), "remove");
  assert.equal(next(inputOf(withLearner(healthy, "healthy"))), "S17");
  assert.equal(next(inputOf(withLearner(healthy), { onlyListedHosts: true })), "S17");
});

Deno.test("classify() otherwise removes that learner after policy.joinTimeout, without an operator", () => {
  const situation = inputOf(withLearner(healthy));
  assert.equal(next(situation), "S8 (waits)");
  const lastMs = situation.wallMs - situation.target.policy.joinTimeoutMs - 1;
  assert.equal(
    next({ ...situation, memory: { attempts: { [joinKey("4")]: { count: 0, lastMs } } } }),
    "remove",
  );
});

Deno.test("findExpired() ends the maintenance of a host only if the config has replaced it", () => {
  const hold = { token: "t", by: "root", why: "", cluster: clusterId, untilMs: 4e12 };
  const situation = inputOf({ ...healthy, maintenance: { n3: { seq: 1, hold, copies: 3 } } });
  assert.deepEqual(findExpired(situation), []);
  const former = { formerName: "n3", formerId: idOf(healthy, "n3") };
  const nodes = situation.target.nodes.map((node) => node.name === "n3" ? { ...node, ...former } : node);
  const found = findExpired({ ...situation, target: { ...situation.target, nodes } });
  assert.deepEqual(found.map(({ kind }) => kind), ["change"]);
});

Deno.test("updatedHosts() keeps a member's record if an empty host has its address under another name", () => {
  const recordOf = (known: readonly KnownHost[], names: string, seen: Observation): readonly KnownHost[] => {
    const wanted = target(names);
    const config = { ssh: {}, nodes: wanted.nodes.map((node) => ({ ...node, ssh: {} })) };
    return updatedHosts(known, { service: fakeService, target: wanted, config }, seen, 0);
  };
  const known = recordOf([], "n1 n2 n3", healthy);
  const { nodes: { n3 = assert.fail(), ...others }, ...seen } = changed(healthy, "n3", empty, {
    ...sick,
    node: "new3",
  });
  const recreated = { ...seen, nodes: { ...others, new3: { ...n3, node: "new3", latch: "none" as const } } };
  assert.equal(known.length, 3);
  assert.deepEqual(recordOf(known, "n1 n2 new3", recreated), known);
});
