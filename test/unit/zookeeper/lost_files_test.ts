/** Servers whose zoo.cfg is lost, as with the system disk of their host. */
import assert from "node:assert/strict";
import { derive } from "../../../plugins/zookeeper/late_values.ts";
import type { ZooKeeperOptions } from "../../../plugins/zookeeper/options.ts";
import type { Change, KeptSnapshot } from "../../../src/model/runs/change.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { badOrder } from "../../../src/rules/steps/order.ts";
import {
  commandsOf,
  detail,
  memberOf,
  node,
  options,
  seenOf,
  setting,
  stepsOf,
  unwell,
  withNode,
} from "./lists.ts";
import { nodes } from "./options.ts";

const three = seenOf([1, 2, 3]);
const about = { member: memberOf(three, 1), node: node("n1") };

const configured = (change: Change, seen: Observation, options?: ZooKeeperOptions, id = "configure:n1") =>
  commandsOf(change, seen, options, id);

Deno.test("a new zoo.cfg gets the groups and weights of the other servers", () => {
  const wiped: Change = { case: "repairWiped", ...about };
  const weighed = setting(detail(three, "n2", { counts: "group.1=1:2:3 weight.1=3" }), "n2", {
    "weight.2": "9",
  });
  assert.match(configured(wiped, unwell(weighed, "1")), / group\.1=1:2:3 weight\.1=3$/);
  assert.doesNotMatch(configured(wiped, unwell(three, "1")), /group|weight| $/);
  // An operator may have written other weights into the zoo.cfg, with which no server runs.
  assert.match(configured(wiped, unwell(weighed, "1")), /^zk_weigh \S+ group\.1=1:2:3 weight\.1=3 && /);
  assert.match(configured(wiped, unwell(three, "1")), /^zk_weigh \S+ && /);
  const untold = ["n2", "n3"].reduce(
    (seen, name) => withNode(seen, name, { settings: undefined, details: undefined }),
    three,
  );
  assert.doesNotMatch(configured(wiped, unwell(untold, "1")), /zk_weigh/, "nobody tells how votes count");
  const edited = setting(three, "n2", { "weight.1": "3" });
  assert.doesNotMatch(configured(wiped, unwell(edited, "1")), /weight/, "no server counts like that yet");
  const list = derive("ensemble", weighed, { ...options, membership: "dynamic" }, nodes);
  assert.match(list ?? "", /^(server\.[123]=\S+ ){3}group\.1=1:2:3 weight\.1=3$/);
});

for (const membership of ["static", "dynamic"] as const) {
  Deno.test(`a zoo.cfg that is lost is written whole before its server is started: ${membership}`, () => {
    const settings = { tickTime: "3000" };
    const o = { ...options, membership, settings };
    const lost = detail(three, "n1", { noConfig: true });
    const crashed: Change = { case: "repairCrashed", ...about };
    const ids = (seen: Observation) => stepsOf(crashed, unwell(seen, "1"), o).map((s) => s.id);
    assert.deepEqual(ids(three), ["start:n1", "wait-all"]);
    const { unit } = three.nodes["n1"] ?? assert.fail();
    const noUnit = withNode(three, "n1", { unit: { ...unit, load: "not-found" } });
    assert.deepEqual(ids(noUnit), ["unit:n1", "start:n1", "wait-all"]);
    // The unit is enabled before it is written. If the run ended in between, a disabled unit would look like
    // a stop by an operator.
    const written = configured(crashed, unwell(noUnit, "1"), o, "unit:n1");
    assert.match(
      written,
      /^zk_can_run [^&]*&& zk_super kv && zk_never_alone \S+ 2 && zk_wanted zookeeper\.service && zk_unit /,
    );
    assert.deepEqual(ids(lost), ["stage:n1", "configure:n1", "start:n1", "wait-all"]);
    assert.equal(badOrder(stepsOf(crashed, unwell(lost, "1"), o), true), undefined);
    assert.match(configured(crashed, unwell(lost, "1"), o), / dataDir=\S+ .*tickTime=3000/);

    const drifts: Change = { case: "repairConfig", ...about, settings, latchOnly: false };
    assert.match(configured(drifts, lost, o), /^zk_set .* dataDir=\S+ .*tickTime=3000\b/, "a restart is due");
    assert.doesNotMatch(configured(drifts, three, o), /dataDir/);
  });
}

Deno.test("a new host that an ensemble is restored on gets a whole zoo.cfg", () => {
  const snapshot = { path: "/s.tgz", sha256: "0" } as unknown as KeptSnapshot;
  const begun = { node: node("n4"), others: [], former: [], token: "t", decided: false } as const;
  const bare = withNode(three, "n4", { settings: {}, details: { noConfig: true } });
  const ready = configured({ case: "restore", snapshot, ...begun }, bare, options, "ready:n4");
  assert.match(ready, / initLimit=10 /);
});
