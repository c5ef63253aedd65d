/** Clients and shared backup targets get only the cluster that Quorate accepts. */
import assert from "node:assert/strict";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { viewOf } from "../../../src/engine/view/view.ts";
import { chooseSource } from "../../../src/features/backup/choose_follower.ts";
import type { Backups } from "../../../src/features/backup/records.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { withCopyName } from "../../../src/model/policy/unconfirmed_copy.ts";
import { notAccepted } from "../../../src/classify/assessment/accepted_cluster.ts";
import { cluster, clusterId, holds, latch, target } from "../core_samples.ts";
import { type World, world } from "./world.ts";

/** The run of `site`, with other latches on its nodes. */
const withLatches = (site: World, edit: (latch: NodeFacts["latch"]) => NodeFacts["latch"]): ServiceRun =>
  site.runWith({
    checks: {
      async check(_service, node) {
        const facts = await site.check(node);
        return { ...facts, latch: edit(facts.latch) };
      },
    },
  });

const asCopy = (site: World): ServiceRun =>
  withLatches(site, (own) => typeof own === "string" ? own : { ...own, former: withCopyName([], "c1") });

/** Applies the run. Returns the rules that have refused it, whether it has published, and its side effects. */
async function applied(site: World, run = site.run) {
  let isPublished = false;
  const publish: ServiceRun["outside"]["publish"] = (_members, onChange) => {
    isPublished = true;
    onChange?.();
    return Promise.resolve(undefined);
  };
  await site.apply({ ...run, outside: { ...run.outside, publish } });
  const end = site.events.at(-1);
  assert.ok(end?.event === "runEnded");
  return { refusedBy: site.refusedBy(), isPublished, sideEffects: end.sideEffects };
}

const withheld = (...refusedBy: readonly string[]) => ({
  refusedBy,
  isPublished: false,
  sideEffects: undefined,
});

Deno.test("a replaced cluster is not published", async () => {
  const site = world("n1 n2 n3");
  site.memory = { attempts: {}, clusterId: "successor", former: [clusterId] };
  assert.deepEqual(await applied(site), withheld("S19"));
});

Deno.test("a foreign cluster is not published", async () => {
  const site = world("n1 n4 n5");
  assert.deepEqual(await applied(site, withLatches(site, () => "none")), withheld("S1"));
});

Deno.test("a copy is published only after its confirmation", async () => {
  const site = world("n1 n2 n3");
  assert.deepEqual(await applied(site, asCopy(site)), withheld());
  const confirmed = world("n1 n2 n3", "n1 n2 n3", { confirmedCopy: "c1" });
  assert.ok((await applied(confirmed, asCopy(confirmed))).isPublished);
});

Deno.test("another refusal does not stop publishing, and the run reports that it has published", async () => {
  const site = world("n1 n2 n3");
  site.kill("n3");
  site.silent.add("n3");
  const { refusedBy, ...effects } = await applied(site);
  assert.notDeepEqual(refusedBy, []);
  assert.deepEqual(effects, { isPublished: true, sideEffects: ["publish"] });
});

Deno.test("a conflict makes a cluster foreign only if all latches are of another cluster", () => {
  const three = target("n1 n2 n3");
  const other = { clusterId: "other", memberId: "a" };
  const evidence = (nodes: Readonly<Record<string, Partial<NodeFacts>>>) => {
    const conflicts = [{ rule: "S3", evidence: "foreign data", unblock: "move it" }] as const;
    const seen = { ...cluster(three, "n1 n2 n3", { nodes }), conflicts };
    return { target: three, seen, memory: { attempts: {} } };
  };
  assert.equal(notAccepted(evidence({ n3: { ...holds(other), ...latch(other) } })), undefined);
  assert.equal(notAccepted(evidence({ n1: latch(other), n2: latch(other), n3: latch(other) }))?.rule, "S3");
});

Deno.test("a copy that the manager has not recorded yet is not backed up into a shared target", async () => {
  const run = asCopy(world("n1 n2 n3"));
  const refusalOf = async (backups: Partial<Backups>): Promise<string | undefined> => {
    const choice = await chooseSource(run, { recordFile: "", ...backups } as Backups, viewOf(run));
    return "refusal" in choice ? choice.refusal.rule : undefined;
  };
  assert.equal(await refusalOf({ policy: { keep: 1, dir: "/share" } }), "S33");
  assert.equal(await refusalOf({ policy: { keep: 1, copyTo: [{ url: "/share" }] } }), "S33");
  assert.notEqual(await refusalOf({ policy: { keep: 1, dir: "/share" }, isHeld: true }), "S33");
  assert.notEqual(await refusalOf({ policy: { keep: 1 } }), "S33");
});
