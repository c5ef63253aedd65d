/**
 * `quorate simulate` passes for generated configs. For a wider search, name a range of seeds:
 * `deno test -A --no-check test/sim/generated_configs_test.ts -- 1 5000`.
 */
import assert from "node:assert/strict";
import { playSchedule } from "../../src/sim/scenario.ts";
import { generatedConfig, isRangeNamed, seedsOf, subjectOf, yamlOf } from "./generated_configs.ts";
import { long } from "../lab/scope.ts";

Deno.test("every invariant holds for generated configs", async () => {
  const played = new Set<string>();
  for (const seed of seedsOf(long ? 60 : 25)) {
    const config = generatedConfig(seed);
    const { violation, trace } = await playSchedule(subjectOf(config), seed);
    assert.equal(
      violation,
      undefined,
      `${trace.slice(-30).join("\n")}\nsimulate --seed ${seed}\n${yamlOf(config)}`,
    );
    played.add(config.services.store.plugin);
  }
  if (!isRangeNamed) assert.equal(played.size, 3);
});

Deno.test("recover is advised although the config has an option that must be removed first", async () => {
  const seed = 48850;
  const { violation, trace } = await playSchedule(subjectOf(generatedConfig(seed)), seed);
  assert.equal(violation, undefined);
  assert.match(trace.join("\n"), /operator .*"recover".*\n(.*\n)*.*options\.archives is not supported/);
});

Deno.test("the election after the fence of a rebuild does not end it while another monitor is down", async () => {
  const seed = 10030;
  const { violation, trace } = await playSchedule(subjectOf(generatedConfig(seed)), seed);
  assert.equal(violation, undefined);
  assert.match(trace.join("\n"), /set-aside:n7/);
});

Deno.test("a rebuild after a failed start waits until the cluster is stable after the last join", async () => {
  const seed = 10356;
  const { violation, trace } = await playSchedule(subjectOf(generatedConfig(seed)), seed);
  assert.equal(violation, undefined);
  assert.match(trace.join("\n"), /promote:n5(.*\n)*.*step start:n3 failed/);
});

for (const seed of [5032, 9695]) {
  Deno.test(`a read-only cluster with damaged disks is recovered once policy.readOnly is removed (seed ${seed})`, async () => {
    const config = generatedConfig(seed);
    assert.equal((await playSchedule(subjectOf(config), seed)).violation, undefined);

    // Containers do not support `archives`, and the simulated operator removes no option.
    const { archives: _, ...options } = config.services.store.options ?? {};
    const supported = { ...config, services: { store: { ...config.services.store, options } } };
    const { violation, outcome, trace } = await playSchedule(subjectOf(supported), seed);
    assert.deepEqual([violation, outcome], [undefined, "steady"]);
    assert.match(
      trace.join("\n"),
      /quorum lost: .*damaged[^]*removes policy\.readOnly[^]*quorate recover store/,
    );
  });
}
