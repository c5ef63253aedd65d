import assert from "node:assert/strict";
import { copyMistakes } from "../../explore/copy_mistakes.ts";
import {
  draw,
  drawBlinded,
  drawnEventsOf,
  drawOverlapping,
  pairsOf,
  withBystanders,
} from "../../explore/draw.ts";
import { keptScenarios } from "../../explore/kept.ts";
import { type Result, summaryOf } from "../../explore/results.ts";
import { lineOf, nameOf, scenarioOf } from "../../explore/scenario.ts";
import { shrink } from "../../explore/shrink.ts";

const drawn = draw(1).take(100).toArray();
const lines = drawn.map(lineOf);

Deno.test("a seed always draws the same scenarios, and all differ", () => {
  assert.deepEqual(draw(1).take(10).map(lineOf).toArray(), lines.slice(0, 10));
  assert.notDeepEqual(draw(2).take(10).map(lineOf).toArray(), lines.slice(0, 10));
  assert.equal(new Set(lines).size, lines.length);
});

Deno.test("scenarios that overlap are drawn apart, so a seed that has found a fault keeps its scenarios", () => {
  assert.match(
    draw(90210).drop(3).take(1).map(lineOf).toArray().join(),
    /auth=password .* event=restore event=reboot@leader event=killed-in-replace@leader mode=watch spare=yes$/,
  );
  assert.ok(drawn.every(({ overlap }) => overlap === undefined));
  const overlapping = drawOverlapping(1).take(8).toArray();
  assert.deepEqual(new Set(overlapping.map(({ overlap }) => typeof overlap)), new Set(["string", "number"]));
  for (const scenario of overlapping) assert.equal(scenarioOf(lineOf(scenario)).overlap, scenario.overlap);
});

Deno.test("blinded scenarios are drawn apart, with healthy and with broken clusters", () => {
  assert.ok(drawn.every(({ blind }) => blind === undefined));
  const blinded = drawBlinded(1).take(8).toArray();
  assert.deepEqual(new Set(blinded.map(({ events }) => events.length > 0)), new Set([true, false]));
  for (const scenario of blinded) assert.deepEqual(scenarioOf(lineOf(scenario)).blind ?? [], scenario.blind);
  assert.throws(() => scenarioOf("etcd blind=port"), /Use one of: login-refused/);
  assert.throws(() => scenarioOf("etcd blind=port-late@n1"), /needs one of @leader/);
  assert.throws(() => scenarioOf("etcd blind=port-late blind=port-refused"), /at most one fault each/);
  assert.throws(() => scenarioOf("zookeeper blind=tool-late"), /does not fit/);
});

Deno.test("each scenario can have a bystander, and every kind and mistake is drawn", () => {
  assert.ok(drawn.every(({ bystander }) => bystander === undefined));
  const beside = withBystanders(1, drawn.values()).map(lineOf).map(scenarioOf).toArray();
  assert.deepEqual(
    new Set(beside.map(({ bystander, manager = "own" }) => `${bystander} ${manager}`)),
    new Set(["unrelated own", "unrelated shared", "clone own", "clone shared"]),
  );
  const names = beside.flatMap(({ events }) => events.map(nameOf));
  assert.deepEqual(Object.keys(copyMistakes).filter((name) => !names.includes(name)), []);
  assert.throws(() => scenarioOf("etcd manager=shared"), /needs a bystander/);
  assert.throws(() => scenarioOf("etcd event=copied-state"), /does not fit/);
  assert.throws(() => scenarioOf("etcd tls=mutual bystander=clone"), /needs tls=none/);
});

Deno.test("the first hundred scenarios include every event of etcd, and each covers a new pair", () => {
  const covered = new Set<string>();
  for (const scenario of drawn) {
    assert.ok(pairsOf(scenario).some((pair) => !covered.has(pair)), lineOf(scenario));
    pairsOf(scenario).forEach((pair) => covered.add(pair));
  }
  assert.deepEqual(
    Object.keys(drawnEventsOf("etcd")).filter((name) =>
      !covered.has(`etcd event=${name} mode=timer`) && !covered.has(`etcd event=${name} mode=watch`)
    ),
    [],
  );
});

Deno.test("a third of each service's scenarios adopt after a fault", () => {
  for (const [service, all] of Map.groupBy(drawn, ({ service }) => service)) {
    const late = all.filter(({ adopt }) => adopt === "after").length;
    assert.ok(late > 0 && Math.abs(late - all.length / 3) <= 1.5, `${service}: ${late} of ${all.length}`);
  }
  assert.throws(
    () => scenarioOf("etcd event=restart event=wipe@leader adopt=after"),
    /needs a condition or a/,
  );
});

Deno.test("the printed line of a scenario parses back to the same scenario", () => {
  for (const scenario of drawn) {
    assert.deepEqual({ step: 1, ...scenarioOf(lineOf(scenario)) }, { step: 1, ...scenario });
  }
  assert.ok(keptScenarios().some(({ ci }) => ci));
});

Deno.test("an invalid scenario line is rejected with the valid choices", () => {
  assert.throws(() => scenarioOf("etcd tls=some"), /no tls "some". Use one of: none, mutual/);
  assert.throws(() => scenarioOf("etcd event=wipe"), /wipe needs one of @leader/);
  assert.throws(() => scenarioOf("etcd auth=certificate"), /cannot be combined/);
  assert.throws(() => scenarioOf("etcd event=backup overlap=1"), /overlap needs two events/);
  assert.throws(() => scenarioOf("etcd event=backup event=restore overlap=1"), /restore cannot overlap/);
  assert.throws(() => scenarioOf("etcd event=backup event=backup overlap=0"), /overlap must be wait, or/);
});

Deno.test("a failure shrinks to the values that cause it", async () => {
  const failing = scenarioOf(
    "etcd version=3.7 tls=mutual discovery=srv condition=slow-link@other event=backup event=wipe@leader overlap=2 mode=watch bystander=unrelated manager=shared",
  );
  const smallest = await shrink(
    failing,
    (s) => Promise.resolve(s.setUp.discovery === "srv" && s.events.includes("wipe@leader")),
  );
  assert.equal(lineOf(smallest), "etcd discovery=srv event=wipe@leader");
});

Deno.test("the summary counts a fault that was fixed, and no error of the harness that was repeated", () => {
  const result = (number: number, outcome: Result["outcome"]): Result => ({
    ...{ scenario: `etcd ${number}`, number, outcome, commit: "", time: "" },
    ...{ seconds: 1, cpuSeconds: 1, findings: [], notes: [] },
  });
  const results = [
    result(1, "dangerous"),
    result(1, "passed"),
    result(2, "harness"),
    result(2, "other"),
    result(3, "harness"),
  ];
  assert.deepEqual(summaryOf(results).split("\n")[1]?.trim().split(/ +/), ["1-3", "0", "1", "1", "1", "1"]);
});
