/** A failover that was made as a copy ends its original's incidents, as a receiver on loopback gets them. */
import assert from "node:assert/strict";
import type { Message } from "../../../src/alerts/message.ts";
import { signals } from "../../../src/alerts/notifier.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import { broken, type Protection } from "../../../src/model/problems/protection.ts";
import { hostDown } from "../../unit/alerts/receiver.ts";
import { events, runs } from "../../unit/report/samples.ts";

const CONFIG = "/production.yaml";
const overdue: Protection = {
  name: "backups",
  ...broken("overdue", [{ subject: "backup", rule: "state", evidence: "overdue", unblock: "back up" }]),
};

class Manager {
  readonly dir = Deno.makeTempDirSync();
  status = 200;
  #messages: Message[] = [];
  readonly #server = Deno.serve({ port: 0, hostname: "127.0.0.1", onListen: () => {} }, async (request) => {
    this.#messages.push(await request.json());
    return new Response(null, { status: this.status });
  });

  ofOriginal(path = CONFIG): Promise<readonly Message[]> {
    return this.#sends(path, hostDown, [overdue], {});
  }

  ofCopy(run: readonly Happening[] = runs.steady): Promise<readonly Message[]> {
    const abandoned = { dir: this.dir, clusterKey: undefined, config: CONFIG, why: "a copy serves" };
    return this.#sends(CONFIG, run, [], {
      dirOf: () => `${this.dir}/copy`,
      clusterKeyOf: () => "c0123abc",
      abandonedBy: () => [abandoned],
    });
  }

  async #sends(
    path: string,
    run: readonly Happening[],
    protections: readonly Protection[],
    more: Partial<Parameters<typeof signals>[1]>,
  ): Promise<readonly Message[]> {
    this.#messages = [];
    const on = ["refusal", "quorumLost", "recovery"] as const;
    const alerts = { webhook: `http://127.0.0.1:${this.#server.addr.port}/`, on, timeoutMs: 30_000 };
    const config = { path, alerts, services: [{ name: "kv", policy: { alertAfterMs: 0 } }] };
    const options = { dir: this.dir, host: "mg", version: "1", warn: () => {}, torn: false, ...more };
    const notifier = signals([config], options);
    events("kv", run).forEach(notifier.onEvent);
    notifier.onProtections("kv", protections);
    await notifier.ended("kv");
    await notifier.close();
    return this.#messages;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.shutdown();
    await Deno.remove(this.dir, { recursive: true });
  }
}

const identities = (messages: readonly Message[]): readonly string[] =>
  messages.map(({ fingerprint, protection, clusterKey }) => [fingerprint, protection, clusterKey].join())
    .sort();

Deno.test("each incident of the original ends once, under its own fingerprint, and says why", async () => {
  await using manager = new Manager();
  const raised = await manager.ofOriginal();
  assert.equal(raised.length, 2);
  const ended = await manager.ofCopy();
  assert.deepEqual(identities(ended), identities(raised));
  for (const { kind, text } of ended) {
    assert.deepEqual([kind, text], [
      "recovery",
      "kv: This incident has ended. A copy serves. (quorate on mg)",
    ]);
  }
  assert.deepEqual(await manager.ofCopy(), []);
  assert.deepEqual(identities(await manager.ofOriginal()), identities(raised), "a later outage is reported");
});

Deno.test("an end that has not arrived is sent again", async () => {
  await using manager = new Manager();
  const raised = await manager.ofOriginal();
  manager.status = 400;
  await manager.ofCopy();
  manager.status = 200;
  assert.deepEqual(identities(await manager.ofCopy()), identities(raised));
});

Deno.test("a copy ends no incident that another config has raised, and none while it is down itself", async () => {
  await using manager = new Manager();
  await manager.ofOriginal();
  assert.deepEqual((await manager.ofCopy(runs.quorumLost)).filter(({ clusterKey }) => !clusterKey), []);
  await manager.ofOriginal("/old-site.yaml");
  assert.deepEqual((await manager.ofCopy()).filter(({ clusterKey }) => !clusterKey), []);
});
