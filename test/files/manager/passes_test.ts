/** A manager runs many passes, and keeps only its connections from one pass to the next. */
import assert from "node:assert/strict";
import { parseConfig } from "../../../src/config/read.ts";
import type { Event } from "../../../src/model/runs/event.ts";
import { compose, type Composition } from "../../../src/manager/compose.ts";
import { Manager } from "../../../src/manager/manager.ts";
import { configFormat } from "../../../src/manager/registry.ts";

Deno.test("each pass has its own run id, bindings, checks and metrics, over the same connections", async () => {
  const dir = await Deno.makeTempDir();
  const textfile = `${dir}/quorate.prom`;
  const text = `{ version: 1, nodes: { n1: { host: n1.invalid } }, metrics: { textfile: ${textfile} },
    services: { kv: { plugin: etcd, members: [n1] } } }`;
  const config = parseConfig(text, "q.yaml", configFormat).config ?? assert.fail();
  const composed = compose(config.services.map((service) => ({ config, service })), dir);
  const events: Event[] = [];
  const runs: Composition[] = [];
  const metrics: string[] = [];
  const manager = new Manager(composed, {
    dir,
    version: "0",
    configs: [config],
    torn: false,
    onEvent: (event) => events.push(event),
    warn: assert.fail,
  });
  try {
    for (const outcome of ["failed", "steady"] as const) {
      await manager.pass((run, emit) => {
        runs.push(run);
        emit({ event: "runEnded", outcome, changed: 0, ms: 1 });
        return Promise.resolve(0);
      }, { stop: new AbortController().signal });
      metrics.push(await Deno.readTextFile(textfile));
    }
    const [first, second] = runs;
    assert.equal(new Set(events.map((event) => event.run)).size, 2);
    assert.ok(first?.service !== second?.service && first?.outside.checks !== second?.outside.checks);
    assert.equal(first?.outside.fleet, second?.outside.fleet);
    assert.notEqual(metrics[0], metrics[1]);
  } finally {
    await composed[Symbol.asyncDispose]();
    await Deno.remove(dir, { recursive: true });
  }
});
