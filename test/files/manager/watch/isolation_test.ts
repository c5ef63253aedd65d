/** Under `watch`, a service that is slow or flaps does not delay another service on the same host. */
import assert from "node:assert/strict";
import { until } from "../../../hosts/process.ts";
import { parseConfig } from "../../../../src/config/read.ts";
import { nodeChecks } from "../../../../src/engine/view/node_checks.ts";
import { clock, compose, type Composed } from "../../../../src/manager/compose.ts";
import { Manager } from "../../../../src/manager/manager.ts";
import type { Work } from "../../../../src/features/job.ts";
import { configFormat, loadPlugins } from "../../../../src/manager/registry.ts";
import type { Fleet, Reply } from "../../../../src/model/io/fleet.ts";
import { limit } from "../../../../src/ssh/limit.ts";
import { runPasses } from "../../../../src/manager/watch/passes.ts";

await loadPlugins();

const CONFIG = `{ version: 1, nodes: { n1: { host: n1.invalid } }, services: {
  kv: { plugin: etcd, members: [n1] }, zk: { plugin: zookeeper, members: [n1] } } }`;
const LIMIT_MS = 30_000;

const prints = (text: string): Reply => ({
  kind: "exited",
  code: 0,
  stdout: new TextEncoder().encode(text),
  stderr: new Uint8Array(),
});

/** Starts `watch` for two services on one host. The test controls when the commands on that host finish. */
async function watching() {
  const dir = await Deno.makeTempDir();
  const stop = new AbortController();
  const thaw = Promise.withResolvers<void>();
  const config = parseConfig(CONFIG, "q.yaml", configFormat).config ?? assert.fail();
  const real = compose(config.services.map((service) => ({ config, service })), dir);
  const host = { isZkFrozen: false, waits: new Map<string, (reply: Reply) => void>() };
  const fleet: Fleet = {
    async run(_node, script, { isIdle }) {
      const service = script.includes("zookeeper.service") ? "zk" : "kv";
      if (isIdle) return await new Promise((resolve) => host.waits.set(service, resolve));
      if (host.isZkFrozen && service === "zk") await thaw.promise;
      return prints("");
    },
    lock: () => assert.fail(),
    fetch: () => assert.fail(),
    close: () => Promise.resolve(),
  };
  const composed: Composed = {
    ...real,
    runs(...asked) {
      const checks = nodeChecks(fleet, clock);
      return real.runs(...asked).map((run) => ({ ...run, outside: { ...run.outside, fleet, checks } }));
    },
  };
  const ended: string[] = [];
  const work: Work = async ({ service, target, outside }) => {
    await outside.checks.check(service, target.desired[0] ?? assert.fail());
    ended.push(service.name);
    return 0;
  };
  const settings = { dir, version: "0", configs: [], torn: false, onEvent: () => {}, warn: assert.fail };
  const passes = runPasses(new Manager(composed, settings), () => work, {
    intervalMs: 3_600_000,
    stop: stop.signal,
    goesOn: () => true,
  });
  const armed = (): Promise<void> => until("both members are watched", () => host.waits.size === 2, LIMIT_MS);
  await armed();
  ended.length = 0;
  return {
    host,
    ended,
    armed,
    endWait(service: string, reply: Reply): void {
      host.waits.get(service)?.(reply);
      host.waits.delete(service);
    },
    async [Symbol.asyncDispose](): Promise<void> {
      stop.abort();
      thaw.resolve();
      await passes;
      await real[Symbol.asyncDispose]();
      await Deno.remove(dir, { recursive: true });
    },
  };
}

Deno.test("a check that hangs does not delay another service that is woken at the same time", async () => {
  await using watch = await watching();
  watch.host.isZkFrozen = true;
  for (const service of ["zk", "kv"]) watch.endWait(service, prints("exited"));
  await until("the pass of kv ends", () => watch.ended.length > 0, LIMIT_MS);
  assert.deepEqual(watch.ended, ["kv"]);
});

Deno.test("the exits of one member do not count as flapping of another service on its host", async () => {
  await using watch = await watching();
  for (const service of ["zk", "zk", "zk", "kv"]) {
    watch.endWait(service, prints("exited"));
    await watch.armed();
  }
  assert.deepEqual(watch.ended, ["zk", "zk", "zk", "kv"]);
});

Deno.test("slow work releases its slot in the concurrency limit exactly once", async () => {
  const limited = limit(1, 1);
  const slow = Promise.withResolvers<void>();
  const first = limited(() => slow.promise);
  await limited(() => Promise.resolve());
  slow.resolve();
  await first;
  const begun: number[] = [];
  const later = [1, 2].map((n) => limited(() => Promise.resolve(begun.push(n))));
  assert.deepEqual(begun, [1]);
  await Promise.all(later);
});
