/**
 * Tests the alerts of a run with a real webhook receiver and a real alert command, including failures of
 * both.
 */
import assert from "node:assert/strict";
import type { Alerts } from "../../../src/config/config.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import type { Message } from "../../../src/alerts/message.ts";
import { type Signalled, signals } from "../../../src/alerts/notifier.ts";
import { requestsOf } from "../../../src/alerts/slack_pagerduty_alertmanager.ts";
import { monitor } from "./monitor.ts";
import { events, runs } from "../../unit/report/samples.ts";

const everything = ["change", "refusal", "failure", "quorumLost", "recovery"] as const;

/** A manager with its own state directory, and a webhook whose URL contains a secret. */
function manager(answer: () => Response | Promise<Response> = () => new Response()) {
  const dir = Deno.makeTempDirSync();
  const told: Message[] = [];
  const warned: string[] = [];
  const server = Deno.serve({ port: 0, hostname: "127.0.0.1", onListen: () => {} }, async (request) => {
    told.push(await request.json());
    return await answer();
  });
  const webhook = `http://user:pass@127.0.0.1:${server.addr.port}/s3cret?key=s3cret`;
  const settings = { dir, host: "mg", version: "1", warn: (text: string) => warned.push(text), torn: false };
  /** Returns a function that reports runs of the service, one after the other, to these receivers. */
  const runsWith =
    ({ textfile, ...alerts }: Partial<Alerts> & { readonly textfile?: string }) =>
    async (...names: readonly (keyof typeof runs)[]): Promise<void> => {
      const config: Signalled = {
        services: [{ name: "metadata", policy: { alertAfterMs: 300_000 } }],
        alerts: { on: everything, timeoutMs: 30_000, ...alerts },
        ...(textfile === undefined ? {} : { metrics: { textfile } }),
      };
      for (const name of names) {
        const notifier = signals([config], { ...settings, patienceMs: 0 });
        events("metadata", runs[name]).forEach((e) => notifier.onEvent(e));
        await notifier.ended("metadata");
        await notifier.close();
      }
    };
  return {
    dir,
    told,
    warned,
    webhook,
    settings,
    runsWith,
    run: runsWith({ webhook }),
    kinds: () => told.map((m) => m.kind),
    records: () => [...Deno.readDirSync(`${dir}/alerts`)],
    script: (name: string, text: string) =>
      Deno.writeTextFile(`${dir}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 }),
    [Symbol.asyncDispose]: () => server.shutdown().then(() => Deno.remove(dir, { recursive: true })),
  };
}

const documentsIn = (path: string) =>
  Deno.readTextFileSync(path).trim().split("\n").map((line) => JSON.parse(line));

Deno.test("a receiver gets one message for an incident and one for its end, and no record remains", async () => {
  await using m = manager();
  await m.run("steady", "refused", "refused", "refused", "steady", "steady");
  const [first, second] = m.told;
  assert.deepEqual(m.kinds(), ["refusal", "recovery"]);
  assert.deepEqual([first?.host, first?.refusals[0]?.rule, first?.since], ["mg", "S9", first?.time]);
  assert.equal(second?.fingerprint, first?.fingerprint);
  assert.match(
    first?.text ?? "",
    /^metadata: serving, .* The config leaves out .* Next: Take out one member.*\(quorate on mg\)$/,
  );
  assert.deepEqual([m.warned, m.records()], [[], []]);
});

Deno.test("a damaged record of alerts may repeat a message, but never drops one", async () => {
  await using m = manager();
  Deno.mkdirSync(`${m.dir}/alerts`);
  for (const damaged of ['{"since":"x","told":{},"gone":null}', '{"since":"x","told":{}', "null"]) {
    Deno.writeTextFileSync(`${m.dir}/alerts/metadata.json`, damaged);
    await m.run("refused");
  }
  assert.deepEqual(m.kinds(), ["refusal", "refusal", "refusal"]);
});

Deno.test("an incident in a file of the first version is not sent again", async () => {
  await using m = manager();
  const incident = { since: "2026-01-01T00:00:00.000Z", told: { "3f0c6f6d1f5e4a2b": ["webhook"] } };
  Deno.mkdirSync(`${m.dir}/alerts`);
  Deno.writeTextFileSync(`${m.dir}/alerts/metadata.json`, `${JSON.stringify(incident)}\n`);
  await m.run("refused", "refused", "failed", "refused");
  assert.deepEqual(m.told.map(({ kind, since }) => [kind, since]), [["failure", incident.since]]);
  await m.run("steady");
  assert.deepEqual([m.kinds(), m.warned], [["failure", "recovery"], []]);
});

Deno.test("a receiver that rejects a message is retried by the next run, and its secret is not shown", async () => {
  const answers = [
    new Response("", { status: 500 }),
    new Response("", { status: 302, headers: { location: "/new" } }),
  ];
  await using m = manager(() => answers.shift() ?? new Response());
  await m.run("refused", "refused", "refused", "refused");
  assert.equal(m.told.length, 3);
  const failed = `the refusal alert of metadata was not sent: the webhook at ${
    new URL(m.webhook).host
  } answered`;
  assert.deepEqual(m.warned, [
    `${failed} 500`,
    `${failed} 302, a redirect: put the address that it leads to into the config`,
  ]);
});

Deno.test("changes that a receiver has missed are sent once, in one message, when it is back", async () => {
  let status = 500;
  await using m = manager(() => new Response("", { status }));
  await m.run("converged", "converged");
  status = 200;
  m.told.splice(0);
  await m.run("steady", "steady");
  assert.deepEqual([m.kinds(), m.records()], [["change"], []]);
  assert.deepEqual(m.told[0]?.changes.map((c) => `${c.case} ${c.subject}`), ["add n4", "add n4"]);
  assert.match(m.told[0]?.text ?? "", /\. Completed since 2026-01-02T03:04:\d\d\.000Z: add n4, add n4\. /);
});

Deno.test("a change that takes many runs is reported when it begins and when it is done", async () => {
  await using m = manager();
  await m.run("unfinished", "unfinished", "unfinished", "converged", "steady");
  assert.deepEqual(m.told.map(({ kind, outcome }) => `${kind} ${outcome}`), [
    "change unfinished",
    "change converged",
  ]);
  assert.deepEqual(m.records(), []);
});

Deno.test("an unreachable receiver does not block the run, and its secret is not shown", async () => {
  await using m = manager();
  const gone = Deno.listen({ port: 0, hostname: "127.0.0.1" });
  gone.close();
  await m.runsWith({ webhook: `http://user:s3cret@127.0.0.1:${gone.addr.port}/s3cret` })("refused");
  assert.match(
    m.warned[0] ?? "",
    /^the refusal alert of metadata was not sent: the webhook at 127\.0\.0\.1:\d+ was not reached: .*refused/,
  );
  assert.ok(!m.warned.join().includes("s3cret"));
});

Deno.test("a receiver that does not answer does not block the run", async () => {
  const never = Promise.withResolvers<Response>();
  await using m = manager(() => never.promise);
  await m.runsWith({ webhook: m.webhook, timeoutMs: 50 })("refused");
  never.resolve(new Response());
  assert.match(m.warned[0] ?? "", /did not answer within 0\.05 s$/);
});

Deno.test("another process that holds the lock of alerts and metrics does not block the run", async () => {
  await using m = manager();
  await Deno.mkdir(`${m.dir}/locks`);
  using other = await Deno.open(`${m.dir}/locks/.alerts-metadata`, { write: true, create: true });
  await other.lock(true);
  await m.run("refused");
  assert.deepEqual([m.told.length, m.warned], [1, []]);
});

Deno.test("an alert command gets the JSON document, unchanged arguments and its own environment", async () => {
  await using m = manager();
  await m.script("no tify", 'echo "$#<$2>$QUORATE_SSH_PASSPHRASE" >"$1.args"; cat >>"$1"');
  const run = m.runsWith({ command: [`${m.dir}/no tify`, `${m.dir}/told`, "$HOME 'x'"] });
  Deno.env.set("QUORATE_SSH_PASSPHRASE", "s3cret");
  await run("quorumLost", "quorumLost", "converged").finally(() => Deno.env.delete("QUORATE_SSH_PASSPHRASE"));
  assert.deepEqual(m.warned, []);
  const told = documentsIn(`${m.dir}/told`);
  assert.deepEqual(told.map((one) => [one.schemaVersion, one.kind]), [[1, "quorumLost"], [1, "recovery"]]);
  assert.equal(await Deno.readTextFile(`${m.dir}/told.args`), "2<$HOME 'x'>\n");
});

for (
  const [what, script, said] of [
    ["fails", "exit 3", /exited with code 3$/],
    ["says why it fails", "echo one; echo two >&2; exit 3", /exited with code 3: one \/ two$/],
    ["does not end", "exec sleep 600", /did not end within 0\.2 s$/],
    ["is not there", undefined, /notify could not be started: .*(not found|No such file)/],
  ] as const
) {
  Deno.test(`an alert command that ${what} is reported, and retried by the next run`, async () => {
    await using m = manager();
    if (script !== undefined) await m.script("notify", script);
    const timeoutMs = what === "does not end" ? 200 : 30_000;
    await m.runsWith({ command: [`${m.dir}/notify`], timeoutMs })("refused", "refused");
    assert.equal(m.warned.length, 2);
    assert.match(m.warned[0] ?? "", said);
  });
}

Deno.test("metrics are readable by others, replaced as a whole, and reported if they cannot be written", async () => {
  await using m = manager();
  await m.runsWith({ textfile: "/nowhere/at/all/quorate.prom" })("steady");
  assert.match(
    m.warned.splice(0)[0] ?? "",
    /^the metrics \/nowhere\/at\/all\/quorate\.prom could not be written: /,
  );
  const textfile = `${m.dir}/quorate.prom`;
  await m.runsWith({ textfile })("steady");
  assert.deepEqual(m.warned, []);
  assert.equal(((await Deno.stat(textfile)).mode ?? 0) & 0o777, 0o644);
  const files = [...Deno.readDirSync(m.dir)].map(({ name }) => name);
  assert.deepEqual(files.filter((name) => name.startsWith("quorate")), ["quorate.prom"]);
});

Deno.test("both alert channels get each message, and only the failed channel gets it again", async () => {
  await using m = manager();
  const run = m.runsWith({ webhook: m.webhook, command: [`${m.dir}/notify`] });
  for (
    const [fails, ...works] of [["unfinished", "unfinished", "converged", "refused"], [
      "steady",
      "steady",
    ]] as const
  ) {
    await m.script("notify", "exit 1");
    await run(fails);
    await m.script("notify", `cat >>'${m.dir}/told'`);
    await run(...works);
  }
  const kinds = ["change", "change", "refusal", "recovery"];
  assert.deepEqual([m.warned.length, m.kinds()], [2, kinds]);
  assert.deepEqual(documentsIn(`${m.dir}/told`).map(({ kind }) => kind), kinds);
});

const cutOff: readonly Happening[] = [
  { event: "observed", case: "refused", state: "unknown", quorum: quorumOf(0, 0), ms: 1 },
  {
    event: "refused",
    refusals: [{
      rule: "reach",
      evidence: "n1 cannot be reached",
      unblock: "see its network",
      reason: { kind: "reachesNobody", nodes: ["n1"] },
    }],
  },
  { event: "runEnded", outcome: "refused", changed: 0, ms: 1 },
];

Deno.test("silent hosts are one alert for all services in a chat, and one for each service otherwise", async () => {
  await using m = manager();
  await using chat = monitor();
  const receivers = { chat: { webhook: chat.url, format: "slack" as const, on: [...everything] } };
  const alerts = { on: everything, timeoutMs: 30_000, webhook: m.webhook, receivers };
  const config = (...names: readonly string[]): Signalled => ({
    services: names.map((name) => ({ name, policy: { alertAfterMs: 0 } })),
    alerts,
  });
  const run = async (ends: Readonly<Record<string, readonly Happening[]>>): Promise<readonly string[]> => {
    m.told.splice(0);
    const all = signals([config("a", "b"), config("c")], m.settings);
    for (const [name, happenings] of Object.entries(ends)) events(name, happenings).forEach(all.onEvent);
    await Promise.all(Object.keys(ends).map((name) => all.ended(name)));
    await all.close();
    return m.told.map(({ kind, services, service }) => `${kind} ${services ?? service}`).sort();
  };
  const every = { a: cutOff, b: cutOff, c: cutOff };
  const { steady, refused } = runs;
  assert.deepEqual(await run(every), ["quorumLost a", "quorumLost b", "quorumLost c"]);
  assert.equal(chat.alerts.length, 1);
  assert.match(
    chat.alerts[0]?.text ?? "",
    /a, b, c: state unknown\. [^:]* n1 cannot be reached\. The cause may be the management node's own network\. Next: /,
  );
  assert.deepEqual(await run(every), []);
  assert.deepEqual(await run({ a: steady, b: steady, c: refused }), [
    "recovery a",
    "recovery b",
    "recovery c",
    "refusal c",
  ]);
  assert.deepEqual(await run({ a: steady, b: steady, c: steady }), ["recovery c"]);
  assert.deepEqual([m.records(), m.warned], [[], []]);
});

Deno.test("while the state directory cannot be written, an incident is still sent only once", async () => {
  await using m = manager();
  // The tests run as root, which ignores permissions. So a file takes the place of the folder.
  await Deno.writeTextFile(`${m.dir}/alerts`, "");
  await m.run("refused", "refused", "refused");
  assert.deepEqual([m.kinds(), m.warned], [["refusal"], []]);
  await Deno.remove(`${m.dir}/alerts`);
  await m.run("refused");
  assert.equal(m.records().length, 1, "it is recorded as soon as that is possible");
  await m.run("steady");
  assert.deepEqual(m.kinds(), ["refusal", "recovery"]);
});

Deno.test("a copy has its own fingerprints, and leaves the metrics of the original alone", async () => {
  await using m = manager();
  const textfile = `${m.dir}/quorate.prom`;
  await m.runsWith({ webhook: m.webhook, textfile })("refused");
  const original = Deno.readTextFileSync(textfile);
  const config: Signalled = {
    services: [{ name: "metadata", policy: { alertAfterMs: 0 } }],
    alerts: { webhook: m.webhook, on: everything, timeoutMs: 30_000 },
    metrics: { textfile },
  };
  for (const run of [runs.refused, runs.steady]) {
    const notifier = signals([config], {
      ...m.settings,
      dirOf: () => `${m.dir}/clusters/metadata@c3fa9c1d`,
      clusterKeyOf: () => "c3fa9c1d",
      unconfirmedCopies: new Set(["metadata"]),
    });
    events("metadata", run).forEach((event) => notifier.onEvent(event));
    await notifier.ended("metadata");
    await notifier.close();
  }
  const [first, opened, resolved] = m.told;
  assert.deepEqual(m.kinds(), ["refusal", "refusal", "recovery"]);
  assert.deepEqual(
    [opened?.fingerprint, resolved?.fingerprint],
    Array(2).fill(`${first?.fingerprint}@c3fa9c1d`),
  );
  assert.match(opened?.text ?? "", /^metadata@c3fa9c1d: serving/);
  assert.equal(Deno.readTextFileSync(textfile), original);
  assert.ok(resolved !== undefined);
  for (const format of ["pagerduty", "alertmanager"] as const) {
    const requests: unknown[] = requestsOf(format, m.webhook, resolved).flatMap(({ body }) => body);
    assert.deepEqual(requests.map((one) => /metadata@c3fa9c1d\/|"cluster_key"/.test(JSON.stringify(one))), [
      true,
      true,
      true,
    ]);
  }
});
