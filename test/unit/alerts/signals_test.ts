/** Signals as a run gives them: a real receiver, a real program, and what goes wrong with either. */
import assert from "node:assert/strict";
import type { Alerts } from "../../../src/config/config.ts";
import type { Happening } from "../../../src/model/event.ts";
import { quorumOf } from "../../../src/model/quorum.ts";
import type { Message } from "../../../src/alerts/message.ts";
import { type Signalled, signals } from "../../../src/alerts/notifier.ts";
import { events, runs } from "../report/samples.ts";

interface Told {
  readonly dir: string;
  readonly warned: string[];
  /** One run of the service that ends so. */
  run(name: keyof typeof runs): Promise<void>;
}
const everything = ["change", "refusal", "failure", "quorumLost", "recovery"] as const;

async function withSignals(
  config: Partial<Alerts> & { readonly textfile?: string },
  test: (told: Told) => Promise<void>,
  dir = Deno.makeTempDirSync(),
): Promise<void> {
  const { textfile, ...alerts } = config;
  const whole: Signalled = {
    services: [{ name: "metadata", policy: { alertAfterMs: 300_000 } }],
    alerts: { on: everything, timeoutMs: 30_000, ...alerts },
    ...(textfile === undefined ? {} : { metrics: { textfile } }),
  };
  const warned: string[] = [];
  try {
    await test({
      dir,
      warned,
      async run(name) {
        const warn = (text: string) => warned.push(text);
        const told = signals([whole], { dir, host: "mg", version: "1", warn, torn: false, patienceMs: 0 });
        events("metadata", runs[name]).forEach((e) => told.onEvent(e));
        await told.ended("metadata");
        await told.close();
      },
    });
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
}

/** A receiver; the URL ends in what must not be told. */
async function receiving(
  answer: () => Response | Promise<Response>,
  test: (url: string, told: Message[]) => Promise<void>,
): Promise<void> {
  const told: Message[] = [];
  const server = Deno.serve({ port: 0, hostname: "127.0.0.1", onListen: () => {} }, async (request) => {
    told.push(await request.json());
    return await answer();
  });
  try {
    await test(`http://user:pass@127.0.0.1:${server.addr.port}/s3cret?key=s3cret`, told);
  } finally {
    await server.shutdown();
  }
}

Deno.test("a receiver sees one message for one incident and one for its end, and nothing stays", () =>
  receiving(
    () => new Response(),
    (webhook, told) =>
      withSignals({ webhook }, async ({ run, warned, dir }) => {
        for (
          const name of ["steady", "refused", "refused", "refused", "steady", "steady"] as const
        ) await run(name);
        assert.deepEqual(told.map((m) => m.kind), ["refusal", "recovery"]);
        assert.deepEqual([told[0]?.host, told[0]?.refusals[0]?.rule, told[0]?.since], [
          "mg",
          "S9",
          told[0]?.time,
        ]);
        assert.equal(told[1]?.fingerprint, told[0]?.fingerprint);
        assert.match(
          told[0]?.text ?? "",
          /^metadata: a change is blocked: the config .*\(quorate on mg, S9\)$/,
        );
        assert.deepEqual(warned, []);
        assert.deepEqual([...Deno.readDirSync(`${dir}/alerts`)], []);
      }),
  ));

Deno.test("a damaged record of alerts costs a message more, and none less", () =>
  receiving(
    () => new Response(),
    (webhook, told) =>
      withSignals({ webhook }, async ({ run, dir }) => {
        Deno.mkdirSync(`${dir}/alerts`);
        for (const damaged of ['{"since":"x","told":{},"gone":null}', '{"since":"x","told":{}', "null"]) {
          Deno.writeTextFileSync(`${dir}/alerts/metadata.json`, damaged);
          await run("refused");
        }
        assert.deepEqual(told.map((m) => m.kind), ["refusal", "refusal", "refusal"]);
      }),
  ));

Deno.test("an incident in a file of the first version is not told again", () =>
  receiving(
    () => new Response(),
    (webhook, told) =>
      withSignals({ webhook }, async ({ run, warned, dir }) => {
        const incident = { since: "2026-01-01T00:00:00.000Z", told: { "3f0c6f6d1f5e4a2b": ["webhook"] } };
        Deno.mkdirSync(`${dir}/alerts`);
        Deno.writeTextFileSync(`${dir}/alerts/metadata.json`, `${JSON.stringify(incident)}\n`);
        for (const name of ["refused", "refused", "failed", "refused"] as const) await run(name);
        assert.deepEqual(told.map((m) => [m.kind, m.since]), [["failure", incident.since]]);
        await run("steady");
        assert.deepEqual(told.map((m) => m.kind), ["failure", "recovery"]);
        assert.deepEqual(warned, []);
      }),
  ));

Deno.test("a receiver that says no is tried again by the next run, and its secret is not told", () => {
  let code = 500;
  return receiving(
    () => new Response("", { status: code, ...(code === 302 ? { headers: { location: "/new" } } : {}) }),
    (webhook, told) =>
      withSignals({ webhook }, async ({ run, warned }) => {
        await run("refused");
        code = 302;
        await run("refused");
        code = 200;
        await run("refused");
        await run("refused");
        assert.equal(told.length, 3);
        const to = `the webhook at ${new URL(webhook).host}`;
        assert.deepEqual(
          warned,
          ["500", "302, a redirect: put the address that it leads to into the config"].map((answer) =>
            `the refusal alert of metadata was not sent: ${to} answered ${answer}`
          ),
        );
      }),
  );
});

Deno.test("changes that a receiver has missed are told once, in one message, when it is back", () => {
  let code = 500;
  return receiving(
    () => new Response("", { status: code }),
    (webhook, told) =>
      withSignals({ webhook }, async ({ run, dir }) => {
        await run("converged");
        await run("converged");
        code = 200;
        told.splice(0);
        await run("steady");
        await run("steady");
        assert.deepEqual(told.map((m) => [m.kind, m.changes.map((c) => `${c.case} ${c.subject}`)]), [
          ["change", ["add n4", "add n4"]],
        ]);
        assert.match(told[0]?.text ?? "", /: completed since 2026-01-02T03:04:\d\d\.000Z: add n4, add n4\. /);
        assert.deepEqual([...Deno.readDirSync(`${dir}/alerts`)], []);
      }),
  );
});

Deno.test("a change that takes many runs is told when it begins and when it is done", () =>
  receiving(
    () => new Response(),
    (webhook, told) =>
      withSignals({ webhook }, async ({ run, dir }) => {
        for (const name of ["unfinished", "unfinished", "unfinished", "converged", "steady"] as const) {
          await run(name);
        }
        assert.deepEqual(told.map((m) => [m.kind, m.outcome]), [["change", "unfinished"], [
          "change",
          "converged",
        ]]);
        assert.deepEqual([...Deno.readDirSync(`${dir}/alerts`)], []);
      }),
  ));

Deno.test("a receiver that is not there or does not answer holds nothing up, and its secret is not told", async () => {
  const gone = Deno.listen({ port: 0, hostname: "127.0.0.1" });
  gone.close();
  await withSignals(
    { webhook: `http://user:s3cret@127.0.0.1:${gone.addr.port}/s3cret` },
    async ({ run, warned }) => {
      await run("refused");
      assert.match(
        warned[0] ?? "",
        /^the refusal alert of metadata was not sent: the webhook at 127\.0\.0\.1:\d+ was not reached: .*refused/,
      );
      assert.ok(!warned.join().includes("s3cret"));
    },
  );
  const never = Promise.withResolvers<Response>();
  await receiving(
    () => never.promise,
    (webhook) =>
      withSignals({ webhook, timeoutMs: 50 }, async ({ run, warned }) => {
        await run("refused");
        assert.match(warned[0] ?? "", /did not answer within 0\.05 s$/);
        never.resolve(new Response());
      }),
  );
});

Deno.test("another process that keeps the lock of signals holds nothing up", () =>
  receiving(
    () => new Response(),
    (webhook, told) =>
      withSignals({ webhook }, async ({ run, warned, dir }) => {
        await Deno.mkdir(`${dir}/locks`);
        using other = await Deno.open(`${dir}/locks/.alerts-metadata`, { write: true, create: true });
        await other.lock(true);
        await run("refused");
        assert.deepEqual([told.length, warned], [1, []]);
      }),
  ));

Deno.test("a program is given the document, its arguments whole, and an environment of its own", () =>
  withSignals({}, async ({ dir }) => {
    const program = `${dir}/no tify`;
    await Deno.writeTextFile(
      program,
      `#!/bin/sh\necho "$#<$2>$QUORATE_SSH_PASSPHRASE" >"$1.args"; cat >>"$1"\n`,
      {
        mode: 0o755,
      },
    );
    Deno.env.set("QUORATE_SSH_PASSPHRASE", "s3cret");
    try {
      await withSignals({ command: [program, `${dir}/told`, "$HOME 'x'"] }, async ({ run, warned }) => {
        for (const name of ["quorumLost", "quorumLost", "converged"] as const) await run(name);
        assert.deepEqual(warned, []);
      });
    } finally {
      Deno.env.delete("QUORATE_SSH_PASSPHRASE");
    }
    const told = (await Deno.readTextFile(`${dir}/told`)).trim().split("\n").map((line) => JSON.parse(line));
    assert.deepEqual(told.map((m) => [m.schemaVersion, m.kind]), [[1, "quorumLost"], [1, "recovery"]]);
    assert.equal(await Deno.readTextFile(`${dir}/told.args`), "2<$HOME 'x'>\n");
  }));

for (
  const [what, script, said] of [
    ["fails", "exit 3", /exited with code 3$/],
    ["says why it fails", "echo one; echo two >&2; exit 3", /exited with code 3: one \/ two$/],
    ["does not end", "exec sleep 600", /did not end within 0\.2 s$/],
    ["is not there", undefined, /notify could not be started: .*(not found|No such file)/],
  ] as const
) {
  Deno.test(`a program that ${what} is told, and is tried again by the next run`, () =>
    withSignals({}, async ({ dir }) => {
      const program = `${dir}/notify`;
      if (script !== undefined) await Deno.writeTextFile(program, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
      const timeoutMs = what === "does not end" ? 200 : 30_000;
      await withSignals({ command: [program], timeoutMs }, async ({ run, warned }) => {
        await run("refused");
        await run("refused");
        assert.equal(warned.length, 2);
        assert.match(warned[0] ?? "", said);
      });
    }));
}

Deno.test("metrics are readable by others, replaced as a whole, and told of where they cannot be written", () =>
  withSignals({ textfile: "/nowhere/at/all/quorate.prom" }, async ({ dir, run, warned }) => {
    await run("steady");
    assert.match(warned[0] ?? "", /^the metrics \/nowhere\/at\/all\/quorate\.prom could not be written: /);
    const textfile = `${dir}/quorate.prom`;
    await withSignals({ textfile }, async (other) => {
      await other.run("steady");
      assert.deepEqual(other.warned, []);
    });
    assert.equal(((await Deno.stat(textfile)).mode ?? 0) & 0o777, 0o644);
    assert.deepEqual([...Deno.readDirSync(dir)].map((e) => e.name).filter((n) => n.startsWith("quorate")), [
      "quorate.prom",
    ]);
  }));

Deno.test("both ways get each message, and only the one that failed gets it again", () =>
  receiving(
    () => new Response(),
    (webhook, told) =>
      withSignals({}, async ({ dir }) => {
        const notify = `${dir}/notify`;
        const write = (script: string) =>
          Deno.writeTextFile(notify, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
        await write("exit 1");
        await withSignals({ webhook, command: [notify] }, async ({ run, warned }) => {
          await run("unfinished");
          await write(`cat >>'${dir}/told'`);
          await run("unfinished");
          await run("converged");
          await run("refused");
          await write("exit 1");
          await run("steady");
          await write(`cat >>'${dir}/told'`);
          await run("steady");
          assert.equal(warned.length, 2);
        });
        const kinds = ["change", "change", "refusal", "recovery"];
        assert.deepEqual(told.map((m) => m.kind), kinds);
        const lines = (await Deno.readTextFile(`${dir}/told`)).trim().split("\n");
        assert.deepEqual(lines.map((line) => JSON.parse(line).kind), kinds);
      }),
  ));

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

Deno.test("the manager's own network is one message for all services, and what one of them has besides another", () =>
  receiving(
    () => new Response(),
    async (webhook, told) => {
      const dir = await Deno.makeTempDir();
      const alerts: Alerts = { on: everything, timeoutMs: 30_000, webhook };
      const config = (...names: readonly string[]): Signalled => ({
        services: names.map((name) => ({ name, policy: { alertAfterMs: 0 } })),
        alerts,
      });
      const run = async (
        ends: Readonly<Record<string, readonly Happening[]>>,
      ): Promise<readonly unknown[]> => {
        told.splice(0);
        const warn = (text: string) => assert.fail(text);
        const all = signals([config("a", "b"), config("c")], {
          dir,
          host: "mg",
          version: "1",
          warn,
          torn: false,
        });
        for (const [name, happenings] of Object.entries(ends)) events(name, happenings).forEach(all.onEvent);
        await Promise.all(Object.keys(ends).map((name) => all.ended(name)));
        await all.close();
        return told.map((m) => [m.kind, ...m.services ?? [m.service]]).sort();
      };
      try {
        const every = { a: cutOff, b: cutOff, c: cutOff };
        assert.deepEqual(await run(every), [["refusal", "a", "b", "c"]]);
        assert.match(
          told[0]?.text ?? "",
          /^a, b, c: no host can be reached\. /,
        );
        assert.deepEqual(await run(every), []);
        const { steady, refused } = runs;
        assert.deepEqual(await run({ a: steady, b: steady, c: refused }), [["recovery", "a", "b"], [
          "refusal",
          "c",
        ]]);
        assert.deepEqual(await run({ a: steady, b: steady, c: steady }), [["recovery", "c"]]);
        assert.deepEqual([...Deno.readDirSync(`${dir}/alerts`)], []);
      } finally {
        await Deno.remove(dir, { recursive: true });
      }
    },
  ));

Deno.test("while the state directory cannot be written, an incident is told once all the same", () =>
  receiving(
    () => new Response(),
    (webhook, told) =>
      withSignals({ webhook }, async ({ run, warned, dir }) => {
        // No folder can be made there: as on a disk that is full or read-only, which root may write to in a test.
        await Deno.writeTextFile(`${dir}/alerts`, "");
        for (const name of ["refused", "refused", "refused"] as const) await run(name);
        assert.deepEqual([told.map((m) => m.kind), warned], [["refusal"], []]);
        await Deno.remove(`${dir}/alerts`);
        await run("refused");
        assert.equal(
          [...Deno.readDirSync(`${dir}/alerts`)].length,
          1,
          "it is written down as soon as it can be",
        );
        await run("steady");
        assert.deepEqual(told.map((m) => m.kind), ["refusal", "recovery"]);
      }),
  ));
