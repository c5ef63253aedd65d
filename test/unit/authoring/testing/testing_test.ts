/** Tests the testing helpers for playbook authors, with a built-in playbook and a custom playbook. */
import assert from "node:assert/strict";
import { etcd, etcdPlaybook } from "quorate/plugins/etcd";
import { zookeeper } from "quorate/plugins/zookeeper";
import { extend, management, node, nothing, type Options, run, sh, step } from "quorate";
import { FakeFleet, type FakeFleetOptions, planCase } from "quorate/testing";
import metad from "../../../../examples/metad/metad.ts";

const playbook = extend(etcdPlaybook, {
  add: {
    before: {
      "register-learner": (change) => [
        step("open-firewall", run(sh`fw open ${change.options.etcd.peerPort}`), {
          on: node(change.node),
          effect: nothing,
          idempotent: true,
        }),
      ],
    },
    after: {
      promote: (change) => [
        step("tell", run(sh`logger ${change.node.name}`), {
          on: management,
          effect: nothing,
          idempotent: true,
        }),
      ],
    },
  },
});

Deno.test("planCase() shows an amendment in its place, with its exact command", () => {
  const { ids, steps, quorumAfter } = planCase({ plugin: etcd, playbook, options: { peerPort: 9 } }, "add", {
    node: "n4",
  });
  assert.equal(ids[ids.indexOf("register-learner") - 1], "open-firewall");
  assert.equal(ids[ids.indexOf("promote") + 1], "tell");
  assert.equal(steps.find((s) => s.id === "open-firewall")?.command, "fw open 9");
  assert.equal(quorumAfter.voters, 4);
});

Deno.test("planCase() throws what the engine would refuse", () => {
  const unsafe = extend(etcdPlaybook, {
    add: { replace: { snapshot: () => [], "fetch-snapshot": () => [] } },
  });
  assert.throws(() => planCase({ plugin: etcd, playbook: unsafe }, "add"), {
    name: "TypeError",
    message: /no earlier step fetches a snapshot \(S18\)/,
  });
  assert.ok(planCase({ plugin: etcd, playbook: unsafe, backup: false }, "add"));
  const bare = extend(etcdPlaybook, { add: { replace: { promote: ({ unless: _, ...own }) => [own] } } });
  assert.throws(() => planCase({ plugin: etcd, playbook: bare }, "add"), /promote:n3: it has no guard/);
  assert.throws(() => planCase({ plugin: etcd }, "replace", { form: "of a red one" }), {
    name: "RangeError",
    message: /the forms of this case are of a dead one, /,
  });
});

const kinds: readonly (readonly [name: string, plugin: FakeFleetOptions["plugin"], options?: Options])[] = [
  ["etcd", etcd],
  ["a plugin of one's own", metad],
  ["ZooKeeper", zookeeper],
  ["a static ZooKeeper ensemble", zookeeper, { membership: "static" }],
];
for (const [name, plugin, options = {}] of kinds) {
  Deno.test(`a fake fleet of ${name} goes from bootstrap to remove`, async () => {
    const fleet = new FakeFleet({ plugin, options, formed: false, spares: ["n4", "n5"] });
    const went = async (...members: string[]) => {
      const { outcome, changes, refusals } = await fleet.apply(...members);
      assert.deepEqual([outcome, refusals], ["converged", []]);
      return changes;
    };
    assert.deepEqual(await went(), ["bootstrap n1,n2,n3"]);
    assert.equal((await fleet.apply()).outcome, "steady");
    assert.deepEqual(await went("n1", "n2", "n3", "n4"), ["add n4"]);
    fleet.stop("n2");
    assert.deepEqual(await went("n1", "n2", "n3", "n4"), ["repairCrashed n2"]);
    fleet.wipe("n1");
    assert.deepEqual(await went("n1", "n2", "n3", "n4"), ["repairWiped n1"]);
    // In a static ensemble, the replaced server is removed in a separate change, so check only the first
    // change.
    assert.equal((await went("n1", "n2", "n5", "n4"))[0], "replace n3→n5");
    assert.deepEqual(await went("n1", "n2", "n5"), ["remove n4"]);
    assert.deepEqual([...fleet.members].sort(), ["n1", "n2", "n5"]);
  });
}

Deno.test("a dead server of a static ZooKeeper ensemble is replaced in a fake fleet", async () => {
  const fleet = new FakeFleet({ plugin: zookeeper, options: { membership: "static" } });
  fleet.stop("n3");
  const { outcome, changes, ran } = await fleet.apply("n1", "n2", "n4");
  assert.deepEqual([outcome, changes], ["converged", ["replace n3→n4"]]);
  assert.deepEqual(fleet.members, ["n1", "n2", "n4"]);
  assert.deepEqual(ran.filter((line) => line.endsWith("undefined")), [], "a wait is no command");
});

Deno.test("a step that fails in a fake fleet ends the run, and a join that failed is taken back", async () => {
  const fleet = new FakeFleet({ plugin: etcd, playbook });
  fleet.onStep = (id, on) => id === "promote:n4" ? `no promotion on ${on}` : undefined;
  const { outcome, ran } = await fleet.apply("n1", "n2", "n3", "n4");
  assert.equal(outcome, "failed");
  assert.ok(ran.includes("n4: fw open 2380"));
  assert.equal(ran.some((line) => line.includes("logger")), false);
});

Deno.test("a failed step after a completed change is not repeated, as docs/playbooks.md says", async () => {
  const after = extend(etcdPlaybook, {
    add: {
      after: {
        promote: (
          context,
        ) => [step("tell", run(sh`tell`), { on: node(context.node), effect: nothing, idempotent: true })],
      },
    },
  });
  const fleet = new FakeFleet({ plugin: etcd, playbook: after });
  fleet.onStep = (id) => id === "tell" ? "nobody listens" : undefined;
  assert.equal((await fleet.apply("n1", "n2", "n3", "n4")).outcome, "failed");
  const { outcome, ran } = await fleet.apply("n1", "n2", "n3", "n4");
  assert.equal(outcome, "converged");
  assert.ok(!ran.includes("n4: tell"));
});

Deno.test("a fake fleet that lost its quorum is refused, and its nodes that are cut off are not judged", async () => {
  const fleet = new FakeFleet({ plugin: etcd });
  fleet.wipe("n1");
  fleet.wipe("n2");
  assert.equal((await fleet.apply()).outcome, "quorumLost");
  fleet.cut("n3");
  const { outcome, ran } = await fleet.apply();
  assert.notEqual(outcome, "converged");
  assert.deepEqual(ran, []);
});
