/** Several receivers, from the text of a config to servers on loopback. */
import assert from "node:assert/strict";
import type { Message } from "../../../src/alerts/message.ts";
import { signals } from "../../../src/alerts/notifier.ts";
import { missingFiles } from "../../../src/config/local_files.ts";
import { parseConfig } from "../../../src/config/read.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import { configFormat } from "../../files/config/plugins.ts";
import { hostDown } from "../../unit/alerts/receiver.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

const healthy = { event: "observed", case: "steady", state: "held", quorum: quorumOf(3, 3), ms: 1 } as const;
const changed = (name: string, subject: string): readonly Happening[] => [
  { event: "changeStarted", case: name, subject, steps: [] },
  { event: "changeDone", case: name, subject, ms: 1 },
  healthy,
  { event: "runEnded", outcome: "converged", changed: 1, ms: 1 },
];

const parsed = (alerts: string, dir = "/etc/quorate") =>
  parseConfig(
    `version: 1
nodes: { n1: { host: 10.0.0.11 }, n2: { host: 10.0.0.12 }, n3: { host: 10.0.0.13 } }
services: { metadata: { plugin: etcd, members: [n1, n2, n3], policy: { alertAfter: 0s } } }
alerts: ${alerts}
`,
    `${dir}/quorate.yaml`,
    configFormat,
  );

/** A state directory, and one server that is the receiver at each of its paths. */
class Site implements AsyncDisposable {
  readonly folder = tempFolder({});
  readonly received: Record<string, Message[]> = {};
  readonly warnings: string[] = [];
  readonly withheld = new Map<string, string | undefined>();
  answer: (name: string) => number | Promise<number> = () => 200;
  readonly #server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const name = new URL(request.url).pathname.slice(1);
    const body = await request.json();
    const status = await this.answer(name);
    if (status === 200) (this.received[name] ??= []).push(body);
    return new Response(null, { status });
  });
  readonly url = `http://127.0.0.1:${this.#server.addr.port}`;
  readonly split = `{ receivers: {
    pager: { webhook: "${this.url}/pager", on: [refusal, failure, quorumLost, recovery] },
    chat: { webhook: "${this.url}/chat", on: [change] } } }`;

  kinds = (name: string): readonly string[] => this.received[name]?.map(({ kind }) => kind) ?? [];

  async run(alerts: string, happenings: readonly Happening[]): Promise<void> {
    const dir = this.folder.path;
    const { config, problems } = parsed(alerts, dir);
    const options = { dir, host: "mg", version: "1", torn: false, withheld: this.withheld };
    const notifier = signals([config ?? assert.fail(JSON.stringify(problems))], {
      ...options,
      warn: (text) => this.warnings.push(text),
    });
    for (const one of happenings) {
      notifier.onEvent({ time: new Date().toISOString(), run: "r1", service: "metadata", ...one });
    }
    await notifier.ended("metadata");
    await notifier.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.shutdown();
    this.folder[Symbol.dispose]();
  }
}

Deno.test("trouble goes to the pager once, and changes go to the chat", async () => {
  await using site = new Site();
  for (const run of [changed("add", "n3"), hostDown, hostDown, changed("repairCrashed", "n3")]) {
    await site.run(site.split, run);
  }
  assert.deepEqual([site.kinds("pager"), site.kinds("chat")], [["refusal", "recovery"], [
    "change",
    "change",
  ]]);
});

Deno.test("a receiver that hangs delays no other, and only it gets the alert again", async () => {
  await using site = new Site();
  const alerts =
    `{ timeout: 60s, webhook: "${site.url}/slow", receivers: { fast: { webhook: "${site.url}/fast" } } }`;
  const fast = Promise.withResolvers<number>();
  // The first receiver answers only after the second has its alert.
  site.answer = (name) => name === "slow" ? fast.promise : (fast.resolve(500), 200);
  await site.run(alerts, hostDown);
  assert.match(site.warnings.join(), /answered 500/);
  site.answer = () => 200;
  await site.run(alerts, hostDown);
  assert.deepEqual([site.kinds("slow"), site.kinds("fast")], [["refusal"], ["refusal"]]);
});

Deno.test("a receiver that hangs delays no later alert to another, and then gets what it has missed", async () => {
  await using site = new Site();
  const alerts =
    `{ timeout: 60s, webhook: "${site.url}/slow", receivers: { fast: { webhook: "${site.url}/fast" } } }`;
  const slow = Promise.withResolvers<number>();
  const runs = [];
  for (const happenings of [hostDown, changed("repairCrashed", "n3"), changed("add", "n4"), hostDown]) {
    const arrived = Promise.withResolvers<void>();
    site.answer = (name) => name === "slow" ? slow.promise : (arrived.resolve(), 200);
    runs.push(site.run(alerts, happenings));
    await arrived.promise;
  }
  assert.deepEqual(site.kinds("slow"), []);
  slow.resolve(200);
  await Promise.all(runs);
  await site.run(alerts, hostDown);
  assert.deepEqual(site.kinds("fast"), ["refusal", "recovery", "change", "refusal"]);
  assert.deepEqual(site.kinds("slow"), ["refusal", "refusal"]);
  assert.equal(site.received.slow?.[1]?.changes.length, 2);
});

Deno.test("the heartbeat is withheld if the pager fails, and not if only the chat fails", async () => {
  await using site = new Site();
  site.answer = (name) => name === "chat" ? 500 : 200;
  await site.run(site.split, changed("add", "n3"));
  assert.equal(site.withheld.get("metadata"), undefined);
  site.answer = (name) => name === "pager" ? 500 : 200;
  await site.run(site.split, hostDown);
  assert.match(site.withheld.get("metadata") ?? "", /reach nobody/);
});

Deno.test("each receiver has its own format and tasks, and only Alertmanager is reminded", async () => {
  await using site = new Site();
  const alerts = `{ on: [change, refusal], receivers: {
    manager: { webhook: "${site.url}/manager", format: alertmanager },
    log: { webhook: "${site.url}/log", tasks: true } } }`;
  for (const run of [changed("task", "defrag on n1"), hostDown, hostDown]) await site.run(alerts, run);
  assert.deepEqual(site.kinds("log"), ["change", "refusal"]);
  assert.deepEqual(site.received.manager?.map(Array.isArray), [true, true]);
});

Deno.test("a secret URL is read for each alert, and appears in no warning or config", async () => {
  await using site = new Site();
  const dir = site.folder.path;
  const alerts =
    "{ webhook: { env: PAGER_URL_OF_TEST }, receivers: { chat: { webhook: { file: chat.url } } } }";
  const missing = async () =>
    (await missingFiles(parsed(alerts, dir).config ?? assert.fail(), dir, dir)).map(({ place }) =>
      place.join(".")
    );
  assert.deepEqual(await missing(), ["alerts.webhook", "alerts.receivers.chat.webhook"]);
  Deno.writeTextFileSync(`${dir}/chat.url`, "hidden-token\n");
  await site.run(alerts, hostDown);
  assert.match(site.warnings.join(), /PAGER_URL_OF_TEST is not set/);
  assert.match(site.warnings.join(), /chat\.url is not an http or https URL/);

  Deno.writeTextFileSync(`${dir}/secrets.env`, `PAGER_URL_OF_TEST=${site.url}/hidden-pager\r\n`);
  Deno.writeTextFileSync(`${dir}/chat.url`, `\uFEFF ${site.url}/hidden-chat\r\n`);
  await site.run(alerts, hostDown);
  assert.deepEqual([site.kinds("hidden-pager"), site.kinds("hidden-chat"), await missing()], [["refusal"], [
    "refusal",
  ], []]);
  assert.doesNotMatch(JSON.stringify([site.warnings, parsed(alerts, dir).config?.alerts]), /hidden/);
});

// deno-fmt-ignore
const mistakes = [
  ["{ receivers: {} }", /has no receiver/],
  ["{ receivers: [{ webhook: 'http://a' }] }", /cannot be a list/],
  ["{ receivers: { a: { on: [change] } } }", /a needs exactly one destination/],
  ["{ receivers: { a: { webhook: 'http://a', command: [/bin/true] } } }", /a needs exactly one destination/],
  ["{ receivers: { a: { webhook: 'http://a', format: pagerduty } } }", /needs routingKeyFile/],
  ["{ receivers: { a: { command: [notify] } } }", /absolute path/],
  ["{ receivers: { toString: { webhook: 'http://a' } } }", /cannot be a name/],
  ["{ webhook: 'http://a', receivers: { webhook: { webhook: 'http://b' } } }", /already has the name/],
  ["{ webhook: { env: A, file: b } }", /exactly one source/],
  ["{ heartbeat: {} }", /exactly one source/],
  ["{ webhook: { evn: A } }", /unknown key .*evn/],
] as const;

for (const [alerts, error] of mistakes) {
  Deno.test(`alerts: ${alerts} is an error`, () => {
    const { config, problems } = parsed(alerts);
    assert.equal(config, undefined);
    assert.match(JSON.stringify(problems.map(({ text: _, ...said }) => said)), error);
  });
}
