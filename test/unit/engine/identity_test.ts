/** S3, S27: what must be proven before members count as one cluster, and before their first latches. */
import assert from "node:assert/strict";
import { checkReadOnly } from "../../../src/engine/decision/read_only_check.ts";
import { provenEqual } from "../../../src/model/history/divergence.ts";
import type { Fingerprint, NodeFacts, ServiceView } from "../../../src/model/facts/node.ts";
import type { Service } from "../../../src/playbook/contract/plugin.ts";
import { node, nothing, run, sh, step } from "../../../mod.ts";
import { toEqualLists } from "../../../src/model/quorum/member_lists.ts";
import { recorded, target, view } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { World, world } from "./world.ts";

const THREE = "n1 n2 n3";

/**
 * Returns a run in which the members on the nodes in `own` each claim to be the leader, in the term that
 * `term` returns.
 */
function ledBy(world: World, own: string, term: () => bigint | undefined) {
  return world.runWith({
    checks: {
      async check(_service, node): Promise<NodeFacts> {
        const facts = await world.check(node);
        const other = node.name === own ? term() : undefined;
        return other === undefined || facts.view === undefined
          ? facts
          : { ...facts, view: { ...facts.view, leaderId: world.idOf(own), term: other } };
      },
    },
  });
}

Deno.test("a member that keeps following another leader is another cluster, although ids and lists are equal", async () => {
  for (const term of [2n, 7n]) {
    const w = world("n1 n2 n3 n4");
    const { seen, verdict } = await checkReadOnly(ledBy(w, "n3", () => term));
    assert.ok(verdict.kind === "refused");
    assert.deepEqual(verdict.refusals.map((r) => r.reason), [{ kind: "twoLeaders", nodes: ["n3"] }]);
    assert.match(
      verdict.refusals[0]?.unblock ?? "",
      /the one on n1, n2, follow .*move-data-aside` for \S+ on n3\./,
    );
    assert.equal(seen.quorum.healthy, 2);
    assert.equal((await w.apply(ledBy(w, "n3", () => term))).outcome, "refused");
    assert.deepEqual(w.log, []);
  }
});

Deno.test("an election between the answers is no second cluster", async () => {
  for (const terms of [[1n], [1n, 1n], [3n, 4n, 5n, 6n]]) {
    const { verdict } = await checkReadOnly(ledBy(world(THREE), "n3", () => terms.shift()));
    assert.equal(verdict.kind, "steady");
  }
});

/** An unlatched cluster whose members give these hashes. Its latch step is the command `latch NODE`. */
function adopted(hashes: Readonly<Record<string, readonly Fingerprint[]>> | undefined) {
  const service: Service = {
    ...fakeService,
    ...hashes && { comparison: { ask: () => "", read: () => [] } },
    steps: (change, context) =>
      change.case === "repairConfig"
        ? [
          step("latch", run(sh`latch ${change.node.name}`), {
            on: node(change.node),
            effect: nothing,
            idempotent: true,
          }),
        ]
        : fakeService.steps(change, context),
  };
  const w = new World(target(THREE, THREE, { stabilizeMs: 0 }), THREE, service);
  const latched = new Set<string>();
  const asked: string[] = [];
  w.onRun = (command) => {
    if (command.startsWith("latch ")) latched.add(command.slice(6));
    w.now += 10_000;
  };
  const serviceRun = w.runWith({
    checks: {
      check: async (_service, node) => ({
        ...await w.check(node),
        ...!latched.has(node.name) && { latch: "none" },
      }),
      fingerprints: (_service, { name }) => (asked.push(name), Promise.resolve(hashes?.[name] ?? [])),
    },
  });
  const apply = async () => {
    const { outcome } = await w.apply(serviceRun);
    const warnings = w.events.flatMap((e) => e.event === "warned" ? e.text : []);
    return { outcome, latched: [...latched].sort().join(" "), warnings };
  };
  return { w, serviceRun, asked, apply };
}
const hash = (is: string, at = "7"): Fingerprint => ({ at, is });

Deno.test("the first latches follow one full comparison", async () => {
  const { apply, asked } = adopted({ n1: [hash("a")], n2: [hash("a")], n3: [hash("a")] });
  assert.deepEqual(await apply(), { outcome: "converged", latched: THREE, warnings: [] });
  assert.equal((await apply()).outcome, "steady");
  assert.deepEqual(asked, ["n1", "n2", "n3"]);
});

Deno.test("a member with other data gets no latch, and no manager calls the cluster steady", async () => {
  const { w, serviceRun, apply } = adopted({ n1: [hash("a")], n2: [hash("a")], n3: [hash("b")] });
  assert.deepEqual(await apply(), { outcome: "refused", latched: "n1 n2", warnings: [] });
  assert.deepEqual(w.refusedBy(), ["S27"]);
  w.memory = { attempts: {} };
  const { verdict } = await checkReadOnly(serviceRun);
  assert.deepEqual(verdict.kind === "refused" && verdict.refusals.map((r) => r.rule), ["S27"]);
});

Deno.test("without a majority for any data, no member gets a latch", async () => {
  const { apply } = adopted({ n1: [hash("a")], n2: [hash("b")], n3: [hash("c")] });
  assert.deepEqual(await apply(), { outcome: "refused", latched: "", warnings: [] });
});

Deno.test("where the data cannot be compared in full, the latches are written, and the identity is called unproven", async () => {
  const count = { at: "count", is: "5", partial: "only counted" };
  const cases = [
    [undefined, /identity of n1, n2, n3 is unproven.*cannot compare the data of this service/],
    [{ n1: [count], n2: [count], n3: [count] }, /identity of n1, n2, n3 is unproven.*: only counted/],
    [
      { n1: [hash("a"), count], n2: [hash("a"), count], n3: [count] },
      /identity of n3 is unproven.*: only counted/,
    ],
    [{ n1: [hash("a")], n2: [hash("a")], n3: [] }, /identity of n3 is unproven.*too few members/],
  ] as const;
  for (const [hashes, expected] of cases) {
    const { serviceRun, apply } = adopted(hashes);
    const notices = (await checkReadOnly(serviceRun)).seen.notices?.filter(({ code }) => code === "identity");
    assert.match(notices?.[0]?.text ?? "", expected);
    const { outcome, latched, warnings } = await apply();
    assert.deepEqual([outcome, latched], ["converged", THREE]);
    assert.equal(warnings.filter((text) => expected.test(text)).length, 1);
  }
});

Deno.test("two members that agree only with each other are not proven", () => {
  const hashes = {
    a: [hash("x")],
    b: [hash("x"), hash("y", "8")],
    c: [hash("y", "8")],
    d: [hash("z", "9")],
    e: [hash("z", "9")],
  };
  assert.deepEqual(provenEqual(Object.keys(hashes), hashes), ["a", "b", "c"]);
});

Deno.test("lists may be made equal only where all members follow the same leader at the same address", () => {
  const list = [recorded("a1", "n1"), recorded("a2", "n2"), recorded("a3", "n3")];
  const strangers = (over: Partial<ServiceView>) =>
    toEqualLists([
      ["n3", view("a3", { members: [list[0], list[2]].flatMap((m) => m ?? []), leaderId: "a1", ...over })],
      ["n1", view("a1", { members: list, leaderId: "a1" })],
      ["n2", view("a2", { members: list, leaderId: "a1" })],
    ], {}).strangers;
  assert.deepEqual(strangers({}), []);
  assert.deepEqual(strangers({ leaderId: undefined }), ["n3"]);
  assert.deepEqual(strangers({ term: 99n }), ["n3"]);
  assert.deepEqual(strangers({ members: [recorded("a1", "n5"), recorded("a3", "n3")] }), ["n3"]);
});
