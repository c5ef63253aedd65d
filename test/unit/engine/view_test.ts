/** Tests which nodes a check waits for. */
import assert from "node:assert/strict";
import type { Checks } from "../../../src/engine/view/node_checks.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Tri } from "../../../src/model/facts/tri.ts";
import { memberOn } from "../../../src/model/facts/observation.ts";
import { JUST_NOW_MS, viewOf } from "../../../src/engine/view/view.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { recorded, unreachable } from "../core_samples.ts";
import { world } from "./world.ts";

/**
 * n3 answers only when the test allows it. The other members report at once whether they reach n3, with the
 * answer `peers`.
 */
function silentN3(peers: Tri) {
  const w = world("n1 n2 n3");
  w.kill("n3");
  const late = Promise.withResolvers<NodeFacts>();
  const checks: Partial<Checks> = {
    check: (_, node) => node.name === "n3" ? late.promise : w.check(node),
    late: () => Promise.resolve(),
    peers: () => Promise.resolve({ [w.idOf("n3")]: peers }),
  };
  return { view: viewOf(w.runWith({ checks })), answer: late.resolve, w };
}
const settled = async (promise: Promise<unknown>): Promise<boolean> => {
  let over = false;
  promise.then(() => over = true);
  for (let turn = 0; turn < 20; turn++) await new Promise((r) => setImmediate(r));
  return over;
};

Deno.test("a host whose member all others find silent is not waited for, and counts as not reached", async () => {
  const { view, answer } = silentN3("no");
  const seen = await view.observe(true);
  assert.deepEqual([seen.state, seen.nodes.n3?.reached], ["held", false]);
  assert.equal(memberOn(seen, "n3")?.health, "unhealthy");
  const rest = view.awaited();
  assert.ok(rest !== undefined && !await settled(rest));
  answer({ ...sampleNode("n3"), process: "no" });
  assert.equal((await rest).nodes.n3?.reached, true);
  assert.equal(view.awaited(), undefined, "once is enough");
});

Deno.test("a host that a check has skipped can still be awaited later", async () => {
  const { view, answer } = silentN3("no");
  await view.observe(true);
  for (let looks = 0; looks < 2; looks++) {
    view.invalidate();
    assert.equal((await view.observe(true)).nodes.n3?.reached, false);
  }
  const rest = view.awaited();
  answer({ ...sampleNode("n3"), process: "yes" });
  assert.equal((await rest)?.nodes.n3?.reached, true, "what it said is old, but not that it answers");
});

Deno.test("a host is awaited if its member may be healthy, or if the caller wants a full check", async () => {
  for (const [peers, hasty] of [["unknown", true], ["yes", true], ["no", false]] as const) {
    const { view, answer } = silentN3(peers);
    const look = view.observe(hasty);
    assert.equal(await settled(look), false, `${peers} ${hasty}`);
    answer({ ...sampleNode("n3"), ...unreachable });
    assert.equal((await look).nodes.n3?.reached, false);
  }
});

Deno.test("the peers are asked in the same check about a member that only the new leader lists", async () => {
  const w = world("n1 n2 n4");
  w.silent.add("n3");
  w.kill("n3");
  let electing = true;
  const checks: Partial<Checks> = {
    check: async (_, node) => {
      const facts = await w.check(node);
      if (!electing || facts.view === undefined) return facts;
      return { ...facts, view: { ...facts.view, linearizable: "unknown", members: undefined } } as const;
    },
  };
  const view = viewOf(w.runWith({ checks }));
  assert.deepEqual((await view.observe()).members, []);
  electing = false;
  view.invalidate();
  assert.equal(memberOn(await view.observe(), "n3")?.health, "unhealthy");
});

Deno.test("another member reads the member list if the usual reader's host is silent", async () => {
  const w = world("n1 n2 n3");
  const read: string[] = [];
  const checks: Partial<Checks> = {
    check: async (of, node) => {
      const facts = await w.check(node);
      if (node.name === "n1") return { ...facts, ...unreachable, view: undefined };
      const { view } = facts;
      if (view === undefined) return facts;
      if (!of.check(node).includes("reads")) {
        return { ...facts, view: { ...view, linearizable: "unknown", couldRead: true } as const };
      }
      read.push(node.name);
      return { ...facts, view: { ...view, inQuorum: [w.idOf("n2"), w.idOf("n3")] } };
    },
    late: () => new Promise<void>(() => {}),
    peers: () => Promise.resolve({ [w.idOf("n1")]: "yes" } as const),
  };
  const reader = { ...w.service, check: (_: unknown, reads = false) => reads ? "reads" : "" };
  const view = viewOf({ ...w.runWith({ checks }), service: reader });
  const seen = await view.observe();
  assert.deepEqual(read, ["n2"]);
  assert.equal(seen.state, "held");
  assert.deepEqual(seen.members.map((m) => m.health), ["healthy", "healthy", "healthy"]);
});

Deno.test("a dead member is checked again on its own host, or through all peers if that host is silent", async () => {
  for (
    const [isSilent, agoMs, others, own] of [[false, 0, 0, 0], [false, 500, 0, 1], [true, 0, 1, 1]] as const
  ) {
    const w = world("n1 n2 n3");
    w.kill("n3");
    if (isSilent) w.silent.add("n3");
    const view = viewOf(w.run);
    await view.observe();
    w.now += agoMs;
    const before = { ...w.asked };
    view.recheck(w.idOf("n3"));
    await view.see("all", JUST_NOW_MS);
    const since = ["n1", "n2", "n3"].map((n) => (w.asked[n] ?? 0) - (before[n] ?? 0));
    assert.deepEqual(since, [others, others, own]);
  }
});

Deno.test("the host of a member that an operator has added is checked after the quorum is lost", async () => {
  const w = world("n1 n2 n3");
  const view = viewOf(w.run);
  assert.equal((await view.observe()).state, "held");
  w.members.push(recorded("b5", "n5"));
  w.data.set("n5", "b5");
  w.running.add("n5");
  w.electing = true;
  view.invalidate();
  assert.equal((await view.see("all")).nodes.n5?.process, "yes");
});

Deno.test("a host that steps did not wait for is waited for before the quorum is called lost", async () => {
  const w = world("n1 n2 n3");
  w.kill("n3");
  w.silent.add("n3");
  const back = Promise.withResolvers<void>();
  const checks: Partial<Checks> = {
    check: async (_, node) => {
      if (node.name === "n3" && !w.silent.has("n3")) await back.promise;
      return w.check(node);
    },
  };
  const view = viewOf(w.runWith({ checks }));
  assert.equal((await view.observe(true)).state, "held");
  // One host is back up, and the next one is restarted.
  w.silent.delete("n3");
  w.silent.add("n2");
  w.kill("n2");
  w.now += JUST_NOW_MS + 1;
  assert.deepEqual([(await view.observe(true)).state], ["lost"]);
  const rest = view.awaited();
  back.resolve();
  assert.equal((await rest)?.nodes.n3?.reached, true);
});

Deno.test("a host that answers late is checked before the run ends", async () => {
  for (const hasty of [true, false]) {
    const w = world("n1 n2 n3");
    const slow = Promise.withResolvers<void>();
    let again = false;
    const checks: Partial<Checks> = {
      check: async (_, node) => {
        if (node.name === "n3") await slow.promise;
        if (node.name === "n1" && again) {
          slow.resolve();
          await settled(slow.promise);
        }
        return w.check(node);
      },
      late: () => Promise.resolve(),
      peers: () => Promise.resolve({ [w.idOf("n3")]: "no" } as const),
    };
    const view = viewOf(w.runWith({ checks }));
    await view.observe(true);
    view.invalidate();
    again = true;
    const seen = await view.observe(hasty);
    if (hasty) assert.equal(seen.nodes.n3?.reached, false, "not seen, but not forgotten");
    assert.equal((await view.awaited() ?? seen).nodes.n3?.reached, true);
  }
});

Deno.test("the other nodes are checked again after a wait for a silent host", async () => {
  const { view, answer, w } = silentN3("no");
  assert.equal((await view.observe(true)).state, "held");
  w.kill("n2");
  view.invalidate();
  assert.equal((await view.observe(true)).state, "lost");
  const rest = view.awaited();
  w.running.add("n2");
  w.now += 10_000;
  answer({ ...sampleNode("n3"), ...unreachable });
  assert.equal((await rest)?.state, "held");
});

Deno.test("the others are asked again about a host that still cannot be reached when a run ends", async () => {
  const w = world("n1 n2 n3");
  const silent = Promise.withResolvers<void>();
  const said: Tri[] = ["yes", "no"];
  const checks: Partial<Checks> = {
    check: async (_, node) => {
      if (node.name !== "n3") return await w.check(node);
      await silent.promise;
      return { ...sampleNode("n3"), ...unreachable };
    },
    late: () => Promise.resolve(),
    peers: () => Promise.resolve({ [w.idOf("n3")]: said.pop() ?? "unknown" }),
  };
  const view = viewOf(w.runWith({ checks }));
  assert.equal(memberOn(await view.observe(true), "n3")?.health, "unhealthy");
  const rest = view.awaited(true);
  w.now += 15_000;
  silent.resolve();
  assert.equal(memberOn(await rest ?? assert.fail(), "n3")?.health, "healthy");
});

Deno.test("a host without a member gets the full timeout before the run ends", async () => {
  const w = world("n1 n2 n3 n4");
  w.silent.add("n4");
  const checks: Partial<Checks> = {
    check: async (_, node, toTheEnd) => {
      if (toTheEnd === true) w.silent.delete(node.name);
      return await w.check(node);
    },
  };
  const view = viewOf(w.runWith({ checks }));
  assert.equal((await view.observe(true)).nodes.n4?.reached, false);
  assert.equal((await view.awaited(true))?.nodes.n4?.reached, true);
});

Deno.test("a host that steps no longer wait for gets the full timeout before the run ends", async () => {
  const w = world("n1 n2 n3");
  w.kill("n3");
  const checks: Partial<Checks> = {
    check: async (_, node, toTheEnd) => {
      if (node.name !== "n3") return await w.check(node);
      await settled(new Promise(() => {}));
      return { ...sampleNode("n3"), ...(toTheEnd === true ? { process: "no" } as const : unreachable) };
    },
    late: () => Promise.resolve(),
    peers: () => Promise.resolve({ [w.idOf("n3")]: "no" } as const),
  };
  const view = viewOf(w.runWith({ checks }));
  await view.observe(true);
  await settled(new Promise(() => {}));
  w.now += 10_000;
  await view.observe(true);
  assert.equal((await view.awaited(true))?.nodes.n3?.reached, true);
});

Deno.test("a dead member's silent host is checked again right before the removal, and no earlier", async () => {
  const w = world("n1 n2 n3");
  w.kill("n3");
  w.silent.add("n3");
  const first = Promise.withResolvers<void>();
  let hangs: Promise<void> | undefined;
  const checks: Partial<Checks> = {
    // Like the real check: while one attempt hangs, further checks return the result of the last finished
    // attempt.
    check: async (_, node) => {
      if (node.name === "n3" && w.silent.has("n3") && hangs === undefined) {
        hangs = w.asked.n3 === undefined ? first.promise : new Promise(() => {});
        w.asked.n3 = 1;
        await hangs;
        hangs = undefined;
      }
      return hangs !== undefined && node.name === "n3"
        ? { ...sampleNode("n3"), ...unreachable }
        : await w.check(node);
    },
    late: () => Promise.resolve(),
    peers: () => Promise.resolve({ [w.idOf("n3")]: "no" } as const),
  };
  const view = viewOf(w.runWith({ checks }));
  await view.observe(true);
  first.resolve();
  await settled(new Promise(() => {}));
  w.silent.delete("n3");
  view.recheck(w.idOf("n3"));
  assert.equal((await view.see("all", JUST_NOW_MS)).nodes.n3?.reached, true);
});

Deno.test("a wait polls only the member that is missing, and ends with a check of all", async () => {
  const w = world("n1 n2 n3");
  const checked: string[] = [];
  w.kill("n3");
  const check: Checks["check"] = (_, node) => {
    checked.push(node.name);
    if (checked.filter((name) => name === "n3").length === 4) w.running.add("n3");
    return w.check(node);
  };
  const view = viewOf(w.runWith({ checks: { check } }));
  const before = (await view.observe()).members.map((m) => m.id);
  assert.ok(await view.until({ ask: "settled", well: [], before }, () => checked.length > 30));
  assert.equal(checked.join(" "), "n1 n2 n3 n4 n5 n3 n3 n3 n1 n2 n3");
});

Deno.test("a long wait polls less often, and still checks all nodes every few seconds", async () => {
  const w = world("n1 n2 n3");
  const checkedAt: Record<string, number[]> = {};
  w.kill("n3");
  const check: Checks["check"] = (_, node) => {
    (checkedAt[node.name] ??= []).push(w.now);
    return w.check(node);
  };
  const view = viewOf(w.runWith({ checks: { check } }));
  const before = (await view.observe()).members.map((m) => m.id);
  await view.until({ ask: "settled", well: [], before }, () => w.now > 70_000);
  const checks = (node: string, from: number, to: number) =>
    checkedAt[node]?.filter((ms) => ms >= from && ms < to).length ?? 0;
  assert.ok(checks("n3", 4_000, 10_000) >= 5);
  assert.deepEqual([checks("n3", 35_000, 65_000), checks("n1", 35_000, 65_000)], [10, 10]);
});

Deno.test("a wait for one member notices within seconds that another has failed", async () => {
  const w = world("n1 n2 n3");
  const view = viewOf(w.run);
  w.kill("n3");
  const before = (await view.observe()).members.map((m) => m.id);
  w.kill("n2");
  await view.until({ ask: "settled", well: [], before }, (_, seen) => seen.nodes.n2?.process === "no");
  assert.ok(w.now < 5_000, `${w.now} ms`);
});

Deno.test("the member list is not taken from a member that was checked during an election", async () => {
  const w = world("n1 n2 n3");
  const check: Checks["check"] = async (_, node) => {
    const facts = await w.check(node);
    if (node.name !== "n1" || facts.view === undefined) return facts;
    return { ...facts, view: { ...facts.view, linearizable: "unknown", members: undefined } };
  };
  const peers: Checks["peers"] = () => Promise.resolve({ [w.idOf("n1")]: "yes" });
  const view = viewOf(w.runWith({ checks: { check, peers } }));
  assert.equal(memberOn(await view.observe(), "n1")?.health, "healthy");
  view.recordEffect({
    effect: { does: "configures", node: "n3", join: "unchanged" },
    on: "n3",
    succeeded: true,
  });
  const checksBefore = { ...w.asked };
  await view.see({ service: [], host: ["n3"], files: [] }, undefined, true);
  assert.deepEqual(w.asked, checksBefore);
});
