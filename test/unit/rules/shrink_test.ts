/** A list of fewer than three members removes no healthy voter without a permission (S10). */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import { certificateChange } from "../../../src/classify/repairs/expired_restart.ts";
import type { Input } from "../../../src/classify/input.ts";
import { policyObjections } from "../../../src/classify/objections.ts";
import { approving } from "../../../src/model/policy/allowed_work.ts";
import type { Policy } from "../../../src/model/facts/observation.ts";
import {
  cluster,
  clusterId,
  empty,
  host,
  idOf,
  input,
  latch,
  type Over,
  policy,
  target,
} from "../core_samples.ts";
import { crashed, hosts, over, text, three } from "../classify/judge.ts";

const under = (more: Partial<Policy>): Policy => ({ ...policy, ...more });

/** The verdict under exactly this policy, without the permission that the samples add. */
function judge(
  desired: string,
  recorded: string,
  over: Over = {},
  own = policy,
  usualVoters?: number,
): string {
  const configured = { ...target(desired, hosts), policy: own };
  const memory = { attempts: {}, ...usualVoters !== undefined && { usualVoters } };
  return text(classify(input(configured, cluster(configured, recorded, over), { memory })));
}

/** The node's latch is from a time when these were the voters. */
function latched(node: string, voters: string): Over {
  const memberId = idOf(cluster(target(hosts), hosts), node);
  return { nodes: { [node]: latch({ memberId, clusterId }, voters) } };
}

Deno.test("a list of one or two members removes no healthy voter", () => {
  assert.equal(judge("n1", three), "refused S10");
  assert.equal(judge("n1 n2", three), "refused S10");
  assert.equal(judge("n1", "n1 n2"), "refused S10");
  assert.equal(judge("n1 n2", "n1 n2 n3 n4 n5"), "refused S10");
});

Deno.test("five members become three without a permission", () => {
  assert.equal(judge(three, "n1 n2 n3 n4 n5"), "remove n4");
});

Deno.test("--allow remove and policy.minMembers permit the shrink, and policy.allow does not", () => {
  assert.equal(judge("n1", three, {}, under(approving(policy, ["remove"]))), "remove n2");
  assert.equal(judge("n1 n2", three, {}, under({ minMembers: 2 })), "remove n3");
  assert.equal(judge("n1 n2", three, {}, under({ allow: ["remove"] })), "refused S10");
});

Deno.test("the permission for two members is none for one", () => {
  assert.equal(judge("n1", three, {}, under({ minMembers: 2 })), "refused S10");
});

Deno.test("a dead voter stays, and a listed one is repaired, while the shrink is refused", () => {
  assert.equal(judge("n1 n2", three, crashed("n3")), "refused S10");
  assert.equal(judge("n1 n2", three, crashed("n2")), "repairCrashed n2");
});

Deno.test("a replacement in a small cluster needs no permission, also after a killed run", () => {
  assert.equal(judge("n1 n3", "n1 n2"), "replace n2→n3");
  assert.equal(judge("n1 n3", three, latched("n2", "n1 n2")), "remove n2");
  assert.equal(judge("n2", "n1 n2", latched("n1", "n1")), "remove n1");
});

Deno.test("the return of a missing voter is not taken for a replacement", () => {
  assert.equal(judge("n1 n2", three, latched("n3", "n2 n3"), policy, 3), "refused S10");
  assert.equal(judge("n1 n2", three, latched("n3", "n2 n3"), policy, 2), "remove n3");
});

Deno.test("a joiner of an unfinished replacement is replaced too, without a permission", () => {
  assert.equal(judge("n3", "n2 n3", latched("n2", "n1 n2"), policy, 1), "remove n2");
  assert.equal(judge("n3", "n2 n3", latched("n2", "n1 n2"), policy, 2), "refused S10");
  // Another manager has grown the cluster since.
  assert.equal(judge("n1 n2", three, {}, policy, 2), "refused S10");
});

Deno.test("a member that is replaced right after the adoption first gets the latch with the former size", () => {
  const n2 = { nodes: { n2: { latch: "none" } } } as const;
  assert.equal(judge("n1 n3", "n1 n2", n2), "repairConfig n2 latch");
  assert.equal(judge("n1 n3 n4", three, n2), "replace n2→n4");
});

Deno.test("a safety refusal is shown before the missing permission", () => {
  const stop = { rule: "S22", evidence: "n3 must stay", unblock: "wait" } as const;
  const forbids: Input["judge"]["forbids"] = (change) =>
    change.case === "remove" && change.member.node === "n3" ? stop : undefined;
  const short = { ...target("n1", hosts), policy };
  const verdict = classify(
    input(short, cluster(short, three), { judge: { drift: () => ({ settings: {} }), forbids } }),
  );
  assert.deepEqual(verdict.kind === "refused" && verdict.refusals.map(({ rule }) => rule), ["S22", "S10"]);
});

const cutOff = { path: "/q.yaml", lost: ["alerts"] };

Deno.test("a config that looks cut off is reported, and begins no planned change", () => {
  assert.equal(judge(three, three, {}, under({ cutOff })), "refused config");
  assert.equal(judge("n1 n2 n4", three, {}, under({ cutOff })), "refused config");
  assert.equal(judge(three, "n1 n2 n3 n4 n5", {}, under({ cutOff })), "refused config");
  assert.equal(judge(three, "", {}, under({ cutOff })), "refused config");
});

Deno.test("a config that looks cut off still repairs, unless it has lost its playbook", () => {
  assert.equal(judge(three, three, crashed("n2"), under({ cutOff })), "repairCrashed n2");
  const withoutPlaybook = under({ cutOff: { ...cutOff, hasLostPlaybook: true } });
  assert.equal(judge(three, three, crashed("n2"), withoutPlaybook), "refused config");
});

Deno.test("a stopped spare whose line was cut off is not removed", () => {
  const lost = under({ cutOff: { ...cutOff, lostNodes: ["n3"] } });
  assert.equal(judge("n1 n2", three, crashed("n3"), lost), "refused config");
});

Deno.test("no node joins with a wrong value, but a stopped member is started", () => {
  const wiped = over(["n2"], empty);
  assert.equal(judge(three, three, wiped, under({ cutOff })), "repairWiped n2");
  const wrong = under({ cutOff: { ...cutOff, hasWrongValue: true } });
  assert.equal(judge(three, three, wiped, wrong), "refused config");
  assert.equal(judge(three, three, crashed("n2"), wrong), "repairCrashed n2");
});

Deno.test("no certificate is issued with an incomplete option", () => {
  const objections = (own: Policy): number => {
    const configured = target(three, hosts, own);
    const seen = cluster(configured, three);
    const change = certificateChange(seen, host("n1"), false);
    return policyObjections({ ...input(configured, seen), path: "certificates" }, change).length;
  };
  assert.equal(objections(under({ cutOff })), 0);
  assert.equal(objections(under({ cutOff: { ...cutOff, hasPartialOption: true } })), 1);
});

Deno.test("a second cluster is fenced although the playbook is lost", () => {
  const impostor = over(["n2"], { ...empty, process: "yes", impostor: "empty" });
  const withoutPlaybook = under({ cutOff: { ...cutOff, hasLostPlaybook: true } });
  assert.equal(judge(three, three, impostor, withoutPlaybook), "retire n2");
});
