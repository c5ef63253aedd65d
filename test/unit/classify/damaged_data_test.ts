/** Damaged data, `quorate rebuild`, and units that depend on the service. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Objection } from "../../../src/model/problems/refusal.ts";
import { ink } from "../../../src/report/lines.ts";
import { changeText } from "../../../src/report/plan_change_block.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { healthOf } from "../../../src/rules/quorum/s05_health.ts";
import { forbidsStopForRebuild } from "../../../src/rules/data/s15_set_aside.ts";
import {
  cluster,
  clusterId,
  empty,
  idOf,
  input,
  masked,
  place,
  sick,
  target,
  unreachable,
} from "../core_samples.ts";
import { crashed, judge, over, text, three } from "./judge.ts";

const t = target(three);
const whole = cluster(t, three);
const damaged = (node: string, isKnown = true): Partial<NodeFacts> => ({
  process: "no",
  data: {
    state: "damaged",
    identity: isKnown ? { clusterId, memberId: idOf(whole, node) } : "unknown",
    place,
    why: "crc mismatch",
  },
});
const refusals = (nodes: Record<string, Partial<NodeFacts>>, attempts = {}) => {
  const seen = cluster(t, three, { nodes, members: { n3: sick } });
  const verdict = classify(input(t, seen, { memory: { attempts } }));
  assert.equal(verdict.kind, "refused");
  return verdict.refusals;
};
const rebuildN3 = [{ do: "quorate", args: ["rebuild", "kv", "n3"] }];

Deno.test("a member with damaged data is rebuilt while the others hold the quorum", () => {
  assert.equal(judge(three, three, over(["n3"], damaged("n3"))), "rebuild n3");
  assert.equal(judge(three, three, over(["n3"], { ...damaged("n3"), ...masked })), "refused masked");
});

// https://github.com/canonical/microceph/issues/435
Deno.test("the plan of a rebuild quotes the error that has led to it", () => {
  const seen = cluster(t, three, { nodes: { n3: damaged("n3") }, members: { n3: sick } });
  const verdict = classify(input(t, seen));
  assert.equal(verdict.kind, "change");
  const planned = { change: verdict.change, exact: true, steps: [], quorumAfter: seen.quorum };
  assert.match(ink(changeText(planned, seen, undefined, false), false), /error +crc mismatch/);
});

Deno.test("without proof of the damage or of the owner, the advice is one command, and it works", () => {
  const unreadable = {
    process: "no",
    data: { state: "unknown", identity: "unknown", place, unreadable: true },
  } as const;
  const tried = { "repairCrashed:n3": { count: 3, lastMs: 900_000 } };
  for (
    const [n3, attempts] of [[damaged("n3", false), {}], [unreadable, {}], [
      { process: "no" },
      tried,
    ]] as const
  ) {
    const retry = attempts === tried ? [{ do: "quorate", args: ["apply", "--retry"] }] : [];
    assert.deepEqual(refusals({ n3 }, attempts)[0]?.remedies, [...retry, ...rebuildN3]);
    assert.equal(
      judge(three, three, over(["n3"], n3), { request: { do: "rebuild", node: "n3" }, memory: { attempts } }),
      "rebuild n3",
    );
  }
});

Deno.test("a member whose tests have passed is started, if the rules refuse to test it again", () => {
  const { data, ...stopped } = damaged("n3");
  const n3 = { ...stopped, data: { ...data!, suspected: true } } as const;
  const memory = { attempts: { "rebuild:n3": { count: 1, lastMs: 0, unproven: true } } } as const;
  const next = (n3: Partial<NodeFacts>, allow?: readonly ["restart"]) => {
    const config = { ...t, policy: { ...t.policy, ...allow && { allow } } };
    return text(classify(input(config, cluster(config, three, over(["n3"], n3)), { memory })));
  };
  assert.equal(next(n3), "rebuild n3");
  assert.equal(next(n3, ["restart"]), "repairCrashed n3");
  assert.match(next(damaged("n3"), ["restart"]), /^refused/);
});

Deno.test("a member that keeps failing is reported with its last error", () => {
  const [refusal] = refusals({ n3: { process: "no", lastError: "out of memory" } }, {
    "repairCrashed:n3": { count: 3, lastMs: 900_000 },
  });
  assert.match(refusal?.evidence ?? "", /its last error: out of memory/);
});

Deno.test("rebuild obeys the quorum, and never takes data that is not mounted or is another member's", () => {
  assert.equal(judge(three, three, {}, { request: { do: "rebuild", node: "n1" } }), "rebuild n1");
  assert.equal(judge(three, three, crashed("n2"), { request: { do: "rebuild", node: "n3" } }), "refused S6");
  assert.equal(judge("n1 n2", "n1 n2", {}, { request: { do: "rebuild", node: "n2" } }), "refused S6");
  assert.equal(judge(three, three, {}, { request: { do: "rebuild", node: "n4" } }), "refused S15");
  const unmounted = { process: "no", data: { state: "unknown", identity: "none", place } } as const;
  assert.equal(
    judge(three, three, over(["n3"], unmounted), { request: { do: "rebuild", node: "n3" } }),
    "refused S15",
  );
  const others = {
    process: "no",
    data: { state: "present", identity: { clusterId, memberId: "ff" }, place },
  } as const;
  assert.equal(
    judge(three, three, over(["n3"], others), { request: { do: "rebuild", node: "n3" } }),
    "refused S15",
  );
  assert.equal(
    judge(three, three, over(["n3"], empty), { request: { do: "rebuild", node: "n3" } }),
    "repairWiped n3",
  );
});

Deno.test("a member's data is set aside only after it has stopped, and while a majority serves without it", () => {
  const effect = { does: "setsAside", node: "n3", whose: idOf(whole, "n3"), rebuilds: true } as const;
  assert.equal(forbidsEffect(cluster(t, three, crashed("n3")), effect), undefined);
  assert.equal(forbidsEffect(whole, effect)?.reason?.kind, "runs");
  assert.equal(forbidsEffect(cluster(t, three, crashed("n2", "n3")), effect)?.reason?.kind, "lastCopy");
  const lost = cluster(t, three, { ...crashed("n3"), state: "lost" });
  assert.equal(forbidsEffect(lost, effect)?.reason?.kind, "lastCopy");
});

Deno.test("a removal that stops another unit for good needs the config's permission", () => {
  const unit = { ...whole.nodes["n3"]!.unit, dependents: ["patroni.service"] };
  const needed = { nodes: { n3: { unit } } };
  const allowing = (stopDependents: true | string[]) => ({ target: target("", "", { stopDependents }) });
  assert.equal(judge("n1 n2", three, needed), "refused S29");
  assert.equal(judge("n1 n2 n4", three, needed), "refused S29");
  assert.equal(judge("n1 n2", three, needed, allowing(["other"])), "refused S29");
  assert.equal(judge("n1 n2", three, needed, allowing(["patroni"])), "remove n3");
  assert.equal(judge("n1 n2 n4", three, needed, allowing(true)), "replace n3→n4");
  assert.equal(judge(three, three, over(["n3"], { ...empty, unit })), "repairWiped n3");
});

Deno.test("the advice for a reinstalled host is a rebuild, or a removal if the plugin forbids a rebuild", () => {
  const reinstalled = { ...empty, latch: "none", started: "none" } as const;
  const seen = cluster(t, three, over(["n3"], reinstalled));
  const remedies = (isFixed: boolean) => {
    const given = input(t, seen);
    const stop = { rule: "S6", evidence: "no server can be spared", unblock: "add one" } as const;
    const verdict = classify({
      ...given,
      judge: {
        ...given.judge,
        forbids: (change) => isFixed && change.case === "repairWiped" ? stop : undefined,
      },
    });
    return verdict.kind === "refused" ? verdict.refusals[0]?.remedies : undefined;
  };
  assert.deepEqual(remedies(true)?.[0], { do: "removeMember", node: "n3" });
  assert.deepEqual(remedies(false), rebuildN3);
  assert.equal(
    judge(three, three, over(["n3"], reinstalled), { request: { do: "rebuild", node: "n3" } }),
    "repairWiped n3",
  );
});

Deno.test("during an election a stopped member's data is not taken for that of another cluster", () => {
  const effect = { does: "setsAside", node: "n3", whose: idOf(whole, "n3"), rebuilds: true } as const;
  const electing = { ...cluster(t, three, { ...crashed("n3"), state: "lost" }), clusterId: undefined };
  assert.equal(forbidsEffect(electing, effect)?.reason?.kind, "lastCopy");
});

Deno.test("a member that runs is stopped for a rebuild only while the others are seen to hold the quorum", () => {
  assert.equal(forbidsStopForRebuild(whole, "n3"), undefined);
  assert.equal(forbidsStopForRebuild(cluster(t, three, { state: "lost" }), "n3")?.rule, "S15");
  assert.equal(forbidsStopForRebuild(cluster(t, three, crashed("n2")), "n3")?.rule, "S15");
  assert.equal(forbidsStopForRebuild(cluster(t, three, crashed("n2", "n3")), "n3"), undefined);
});

Deno.test("a new node that runs while another manager holds its lock is checked again", () => {
  const running = (lock: "held" | "unknown") => ({ nodes: { n4: { process: "yes", lock } } } as const);
  assert.match(judge("n1 n2 n3 n4", three, running("held"), { mayWait: true }), /^wait/);
  assert.equal(judge("n1 n2 n3 n4", three, running("held"), { mayWait: false }), "refused S3");
  assert.equal(judge("n1 n2 n3 n4", three, running("unknown"), { mayWait: true }), "refused S3");
});

Deno.test("a member in maintenance is not taken for dead when it leaves the config", () => {
  const hold = { token: "ab", by: "ops", why: "", cluster: clusterId, untilMs: 0 };
  const marked = {
    members: { n3: { health: "unhealthy", maintenance: true } },
    nodes: { n3: { hold } },
  } as const;
  assert.equal(judge("n1 n2 n4", three, marked), "refused masked");
  assert.equal(judge("n1 n2", three, marked), "refused masked");
  assert.equal(judge("n1 n2 n4", three, crashed("n3")), "replace n3→n4 dead");
});

// https://github.com/bitnami/containers/issues/80381
Deno.test("a member that keeps crashing under its supervisor needs an operator after one failed try", () => {
  const advice = (restarts: number, objection?: Objection): string => {
    const { unit } = whole.nodes.n3 ?? assert.fail();
    const n3 = { process: "no", unit: { ...unit, active: "activating", restarts } } as const;
    const verdict = classify(input(t, cluster(t, three, { nodes: { n3 }, members: { n3: sick } }), {
      memory: { attempts: { "repairCrashed:n3": { count: 1, lastMs: 999_000 } } },
      judge: {
        drift: () => ({ settings: {} }),
        forbids: (change) => change.case === "rebuild" ? objection : undefined,
      },
    }));
    return JSON.stringify(verdict);
  };
  assert.match(advice(0), /nothing to do/);
  assert.match(advice(3), /keeps crashing.*quorate rebuild kv n3/);
  const limited = advice(3, {
    rule: "S22",
    evidence: "the quorum is static",
    unblock: "copy the leader's log",
    reason: { kind: "unsupported", what: "staticQuorum" },
    isLimit: true,
  });
  assert.match(limited, /keeps crashing.*copy the leader's log/);
  assert.doesNotMatch(limited, /nothing to do|quorate rebuild/);
});

Deno.test("peers cannot vouch for a member that keeps crashing", () => {
  const member = whole.members.find((m) => m.node === "n3") ?? assert.fail();
  const silent = { ...whole.nodes.n3 ?? assert.fail(), view: undefined };
  const activity = { run: "7@1", workBytes: 0, crashLoop: { damaged: false } };
  assert.equal(healthOf(member, silent, "yes"), "healthy");
  assert.equal(healthOf(member, { ...silent, activity }, "yes"), "unhealthy");
});

Deno.test("without a quorum, a member is started only if its damage is merely suspected", () => {
  const verdict = (more: { suspected?: true }) => {
    const n2 = { process: "no", data: { ...damaged("n2").data!, ...more } } as const;
    const { nodes } = cluster(t, three, { nodes: { n1: unreachable, n2 } });
    return text(classify(input(t, cluster(t, "", { state: "lost", nodes }), { mayWait: false })));
  };
  assert.deepEqual([verdict({ suspected: true }), verdict({})], ["restart n2", "lost n1,n2"]);
});
