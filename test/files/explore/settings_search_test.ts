import assert from "node:assert/strict";
import { argumentsOf, drawLife, nameOf, waysOf } from "../../explore/settings/draw.ts";
import { namedIn } from "../../explore/settings/judge.ts";
import { rowNamesOf, subjects } from "../../explore/settings/subjects.ts";

const SEEDS = Array.from({ length: 200 }, (_, index) => index + 1);

for (const [service, { candidates }] of Object.entries(subjects)) {
  const lives = SEEDS.map((seed) => drawLife(service, seed, ["wipe"]));

  Deno.test(`the search draws every candidate of ${service}`, () => {
    const drawn = new Set(lives.flatMap(({ given }) => given.map(({ candidate }) => candidate)));
    assert.deepEqual(candidates.filter((candidate) => !drawn.has(candidate)).map(nameOf), []);
  });

  Deno.test(`a drawn cluster of ${service} has no setting twice, and at most one limit`, () => {
    for (const { given, setUp } of lives) {
      const names = given.flatMap(({ candidate }) => Object.keys(candidate.values));
      assert.equal(new Set(names).size, names.length, names.join());
      assert.ok(given.filter(({ candidate }) => candidate.risk === "limit").length <= 1);
      assert.ok(given.every(({ candidate, way }) => waysOf(service, setUp, candidate).includes(way)));
    }
  });

  Deno.test(`the printed settings of ${service} repeat the life under another seed`, () => {
    for (const life of lives) {
      const settings = argumentsOf(life).at(-1)?.replace("--settings=", "").split(",") ?? [];
      assert.deepEqual(drawLife(service, 0, [], { setUp: life.setUp, settings }).given, life.given);
    }
  });
}

Deno.test("a setting that has not run is always drawn", () => {
  for (const seed of SEEDS) {
    const { given } = drawLife("zookeeper", seed, [], { isNew: (one) => nameOf(one) === "leaderServes" });
    assert.ok(given.some(({ candidate }) => nameOf(candidate) === "leaderServes"));
  }
});

Deno.test("a refusal names a setting in any spelling, but only a drawn one", () => {
  const { given } = drawLife("etcd", 1, [], { settings: ["host-whitelist"] });
  assert.equal(namedIn("n1 has ETCD_HOST_WHITELIST", given), "host-whitelist");
  assert.equal(namedIn("n1 has ETCD_MAX_LEARNERS", given), undefined);
});

Deno.test("each candidate has a row in its plugin's table, so that the search can judge it", () => {
  for (const [service, { candidates, table }] of Object.entries(subjects)) {
    // Java's own properties are not settings of the service.
    const names = rowNamesOf(service, candidates).filter((name) => !name.startsWith("-Djava."));
    assert.deepEqual(names.filter((name) => table.rowOf(name) === undefined), [], service);
  }
});
