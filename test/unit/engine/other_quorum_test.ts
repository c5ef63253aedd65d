/** S3: before an adoption, Quorate asks the hosts that only the members' settings name. */
import assert from "node:assert/strict";
import { effect, node, run, type Service, sh, step } from "../../../mod.ts";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import type { ServingQuorum } from "../../../src/playbook/contract/plugin.ts";
import { otherQuorumServes } from "../../../src/rules/identity/s03_other_quorum.ts";
import { cluster, clusterId, host, place, recorded, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { hosts, World } from "./world.ts";

const quorumOn = (leader: string, ...others: readonly string[]): ServingQuorum => ({
  clusterId,
  members: [leader, ...others].map((name) => recorded(name, name)),
  leaderId: leader,
});

/** A cluster without latches on n1, n2 and n3. Its settings name n1 and n9, and n9 gives this answer. */
class Unadopted {
  readonly world: World;
  /** The hosts that were asked. */
  readonly asked: string[] = [];
  readonly published: unknown[] = [];

  constructor(answer: ServingQuorum | undefined, desired = "n1 n2 n3") {
    const service: Service = {
      ...fakeService,
      namedMembers: () =>
        ["n1", "n9"].map((name) => ({
          host: host(name).address,
          setting: "peers",
          question: name,
          read: () => answer,
        })),
      steps(change, context) {
        const subject = "node" in change ? change.node : undefined;
        const own = change.case === "repairConfig" ? [] : fakeService.steps(change, context);
        if (subject === undefined) return own;
        const latch = { on: node(subject), effect: effect("latches", subject), idempotent: true } as const;
        return change.case === "repairCrashed"
          ? own
          : [...own, step("latch", run(sh`latch ${subject.name}`), latch)];
      },
    };
    this.world = new World(target(desired, hosts), "n1 n2 n3", service);
  }

  async apply(): Promise<string> {
    const { world } = this;
    const base = world.runWith({
      checks: {
        async check(_service, checked) {
          const facts = await world.check(checked);
          return world.log.includes(`${checked.name}: latch ${checked.name}`)
            ? facts
            : { ...facts, latch: "none" };
        },
      },
    });
    const outside: ServiceRun["outside"] = {
      ...base.outside,
      ask: (_service, _node, question) => {
        this.asked.push(question);
        return Promise.resolve({});
      },
      publish: (members) => Promise.resolve(void this.published.push(members)),
    };
    return (await world.apply({ ...base, outside })).outcome;
  }
}

Deno.test("a second quorum blocks the first latches, any new member, and publishing", async () => {
  const site = new Unadopted(quorumOn("n9", "n1"), "n1 n2 n3 n4");
  assert.equal(await site.apply(), "refused");
  assert.deepEqual(site.world.refusedBy(), ["S3"]);
  assert.deepEqual([site.world.log, site.asked, site.published], [[], ["n9"], []]);
});

Deno.test("a second quorum blocks no repair", async () => {
  const site = new Unadopted(quorumOn("n9"));
  site.world.kill("n3");
  await site.apply();
  assert.deepEqual(site.world.log, ["n3: start n3"]);
});

for (
  const [title, answer] of [
    ["gives no answer", undefined],
    ["is a member of this cluster under another address", quorumOn("n1", "n2", "n3")],
  ] as const
) {
  Deno.test(`a cluster is adopted if the named host ${title}, and it is asked only once`, async () => {
    const site = new Unadopted(answer);
    assert.equal(await site.apply(), "converged");
    assert.deepEqual(site.asked, ["n9"]);
  });
}

Deno.test("a quorum that the latches name as replaced is no obstacle", () => {
  const one = target("n1");
  const answers = [{ ...quorumOn("n9"), clusterId: "old", node: "n1", host: "n9", setting: "peers" }];
  const withFormer = (former: readonly string[]) =>
    cluster(one, "n1", {
      nodes: { n1: { latch: { clusterId, memberId: "a", ...place, voters: ["n1"], former } } },
    });
  assert.equal(otherQuorumServes(withFormer([]), answers)?.rule, "S3");
  assert.equal(otherQuorumServes(withFormer(["old"]), answers), undefined);
});
