/** Alerts and metrics of a lost quorum, while a run continues and after it. */
import assert from "node:assert/strict";
import type { Message } from "../../../src/alerts/message.ts";
import { signals } from "../../../src/alerts/notifier.ts";
import { withInterimSignals } from "../../../src/manager/interim_signals.ts";
import type { Happening, Outcome } from "../../../src/model/runs/event.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";

const outage: Refusal = {
  rule: "S19",
  evidence: "n1 is not running; n2 is not running",
  unblock: "`quorate apply` starts n1, n2",
  reason: { kind: "quorumLost", missing: ["n1", "n2"], needed: 2, voters: 3 },
};
const lost: Happening = {
  event: "observed",
  case: "change",
  state: "lost",
  quorum: quorumOf(3, 0),
  ms: 1,
  outage,
};
const held: Happening = { event: "observed", case: "change", state: "held", quorum: quorumOf(3, 3), ms: 1 };
const restart = { case: "restart", subject: "n1,n2" };

function manager() {
  const dir = Deno.makeTempDirSync();
  const sent: Message[] = [];
  const textfile = `${dir}/q.prom`;
  const receiver = { isUp: true };
  const server = Deno.serve({ port: 0, hostname: "127.0.0.1", onListen: () => {} }, async (request) => {
    const message = await request.json();
    if (receiver.isUp) sent.push(message);
    return new Response(null, { status: receiver.isUp ? 200 : 400 });
  });
  const on = ["change", "refusal", "failure", "quorumLost", "recovery"] as const;
  const config = {
    services: [{ name: "db", policy: { alertAfterMs: 300_000 } }],
    alerts: { on, timeoutMs: 30_000, webhook: `http://127.0.0.1:${server.addr.port}/` },
    metrics: { textfile },
  };
  /** Starts a run. Its delayed alerts are sent when the test calls `pass`. */
  function run() {
    const notifier = signals([config], { dir, host: "mg", version: "1", warn: () => {}, torn: false });
    const timers: (() => void)[] = [];
    const pending: Promise<unknown>[] = [];
    const clock = {
      now: () => 0,
      wall: () => 0,
      sleep: () => new Promise<void>((wake) => timers.push(wake)),
    };
    const noted = <T>(work: Promise<T>): Promise<T> => (pending.push(work), work);
    const live = withInterimSignals({
      ...notifier,
      interimMetrics: (service) => noted(notifier.interimMetrics(service)),
      interimAlerts(service, cures) {
        const send = notifier.interimAlerts(service, cures);
        return () => noted(send());
      },
    }, clock);
    const at = (seconds: number, ...all: Happening[]) =>
      all.forEach((h) =>
        live.onEvent({ ...h, service: "db", run: "r", time: new Date(1000 * seconds).toISOString() })
      );
    const settle = async () => {
      do await new Promise((resolve) => setImmediate(resolve)); while (
        (await Promise.all(pending.splice(0))).length > 0
      );
    };
    return {
      at,
      settle,
      pass: () => (timers.splice(0).forEach((wake) => wake()), settle()),
      notifier,
      /** Ends the run. Pass `flush` as `last` if the runs of other services continue. */
      async end(seconds: number, outcome: Outcome, last: "close" | "flush" = "close") {
        at(seconds, { event: "runEnded", outcome, changed: 0, ms: 1 });
        await live.ended("db");
        await notifier[last]();
      },
    };
  }
  return {
    sent,
    receiver,
    run,
    kinds: () => sent.map(({ kind }) => kind),
    metric: (name: string) =>
      Deno.readTextFileSync(textfile).split("\n").find((l) => l.startsWith(name))?.split(" ")[1],
    [Symbol.asyncDispose]: () => server.shutdown().then(() => Deno.remove(dir, { recursive: true })),
  };
}

Deno.test("a quorum that one run repairs is reported at once, and then with its duration", async () => {
  await using m = manager();
  const run = m.run();
  run.at(10, lost, { event: "changeStarted", ...restart, steps: [] });
  await run.settle();
  assert.deepEqual([m.kinds(), m.metric("quorate_quorum_held")], [["quorumLost"], "0"]);
  assert.match(
    m.sent[0]?.text ?? "",
    /the quorum is lost\. .*n2 is not running.*Quorate is still working on this/,
  );
  run.at(22, held, { event: "changeDone", ...restart, ms: 1 });
  run.at(32, held);
  await run.end(32, "converged");
  assert.deepEqual([m.kinds(), m.metric("quorate_quorum_held")], [["quorumLost", "recovery"], "1"]);
  assert.match(
    m.sent[1]?.text ?? "",
    /Resolved after restart n1,n2\. The quorum was lost for at least 12\.0s, from 1970/,
  );
  assert.equal(m.sent[1]?.fingerprint, m.sent[0]?.fingerprint);
  assert.equal(m.metric('quorate_runs_total{service="db",outcome="converged"}'), "1");
});

Deno.test("the return of the quorum is reported while the run still waits for something else", async () => {
  await using m = manager();
  const run = m.run();
  run.at(0, lost);
  run.at(8, held);
  await run.pass();
  assert.deepEqual([m.kinds(), m.metric("quorate_quorum_held")], [["quorumLost", "recovery"], "1"]);
  assert.match(m.sent[1]?.text ?? "", /serves again\. The quorum was lost for at least 8\.0s/);
  await run.end(500, "unfinished");
  assert.equal(m.sent.length, 2);
});

Deno.test("if the repair fails, one more alert has the cause, and the duration spans all runs", async () => {
  await using m = manager();
  for (const second of [0, 60, 120]) {
    const run = m.run();
    run.at(second, lost);
    run.at(second + 5, { event: "quorumLost", refusal: { ...outage, evidence: "n1 has exited again" } });
    await run.end(second + 5, "quorumLost");
  }
  assert.deepEqual(m.kinds(), ["quorumLost", "quorumLost"]);
  assert.match(m.sent[1]?.text ?? "", /n1 has exited again/);
  for (const [second, isUp] of [[180, false], [240, true], [300, true]] as const) {
    const run = m.run();
    m.receiver.isUp = isUp;
    run.at(second, held);
    await run.end(second, "steady");
  }
  assert.equal(m.sent.length, 3);
  assert.match(m.sent[2]?.text ?? "", /lost for at least 3m/);
});

Deno.test("a receiver that misses the second alert still gets the end of the outage", async () => {
  await using m = manager();
  const first = m.run();
  const second = m.run();
  first.at(0, lost);
  await first.settle();
  m.receiver.isUp = false;
  first.at(5, { event: "quorumLost", refusal: outage });
  await first.end(5, "quorumLost");
  m.receiver.isUp = true;
  second.at(60, held);
  await second.end(60, "steady");
  assert.deepEqual(m.kinds(), ["quorumLost", "recovery"]);
});

Deno.test("a check that falls into a planned election changes no metric, and sends nothing", async () => {
  await using m = manager();
  const run = m.run();
  run.at(0, held);
  await run.pass();
  run.at(3, { ...held, state: "lost", quorum: quorumOf(3, 0) });
  await run.pass();
  assert.deepEqual([m.kinds(), m.metric("quorate_quorum_held")], [[], "1"]);
  await run.end(9, "unfinished");
});

Deno.test("a pass that ends late does not replace the metrics of a newer run", async () => {
  await using m = manager();
  const early = m.run();
  const newer = m.run();
  early.at(10, held);
  await early.end(10, "steady", "flush");
  newer.at(25, lost, { event: "quorumLost", refusal: outage });
  await newer.end(25, "quorumLost");
  await early.notifier.close();
  const metrics = ["quorum_held", "run_timestamp_seconds", 'runs_total{service="db",outcome="steady"}'];
  assert.deepEqual(metrics.map((name) => m.metric(`quorate_${name}`)), ["0", "25", "1"]);
});
