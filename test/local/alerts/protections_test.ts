/** The incidents of protections, as a receiver on loopback gets them. */
import assert from "node:assert/strict";
import type { Message } from "../../../src/alerts/message.ts";
import { signals } from "../../../src/alerts/notifier.ts";
import type { Receivers } from "../../../src/config/alerts.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import {
  broken,
  type Protection,
  type ProtectionName,
  unknown,
  working,
} from "../../../src/model/problems/protection.ts";
import { runs } from "../../unit/report/samples.ts";
import { hostDown } from "../../unit/alerts/receiver.ts";

const bad = (name: ProtectionName, ...subjects: readonly string[]): Protection => ({
  name,
  ...broken(
    `${name} fail`,
    subjects.map((subject) => ({
      subject,
      rule: "node",
      evidence: subject,
      unblock: "fix it",
      mayPass: true,
    })),
  ),
});
const good = (name: ProtectionName): Protection => ({ name, ...working("fine") });

function manager(alerts: Partial<Receivers> = {}, alertAfterMs = 0, services: readonly string[] = ["kv"]) {
  const dir = Deno.makeTempDirSync();
  const answer = { status: 200 };
  let bodies: unknown[] = [];
  const server = Deno.serve({ port: 0, hostname: "127.0.0.1", onListen: () => {} }, async (request) => {
    bodies.push(await request.json());
    return new Response(null, answer);
  });
  Deno.writeTextFileSync(`${dir}/key`, "key");
  const config = {
    services: services.map((name) => ({ name, policy: { alertAfterMs } })),
    metrics: { textfile: `${dir}/quorate.prom` },
    alerts: {
      webhook: `http://127.0.0.1:${server.addr.port}/`,
      routingKeyFile: `${dir}/key`,
      on: ["change", "refusal", "failure", "quorumLost", "recovery"] as const,
      timeoutMs: 30_000,
      ...alerts,
    },
  };
  /** Returns the request bodies that one run posts. */
  async function posts<Body = Message>(
    minute: number,
    protections: readonly Protection[],
    run: readonly Happening[] = runs.steady,
  ): Promise<readonly Body[]> {
    bodies = [];
    const notifier = signals([config], { dir, host: "mg", version: "1", warn: () => {}, torn: false });
    for (const service of services) {
      for (const one of run) {
        notifier.onEvent({ time: new Date(minute * 60_000).toISOString(), run: "r", service, ...one });
      }
      notifier.onProtections(service, protections);
      await notifier.ended(service);
    }
    await notifier.close();
    return bodies as Body[];
  }
  return {
    answer,
    posts,
    sends: async (...args: Parameters<typeof posts>) =>
      (await posts(...args)).map(({ kind, protection }) => `${kind} ${protection ?? "service"}`).sort(),
    metrics: () => Deno.readTextFileSync(`${dir}/quorate.prom`).match(/^quorate_protection.*/gm),
    [Symbol.asyncDispose]: () => server.shutdown().then(() => Deno.remove(dir, { recursive: true })),
  };
}

Deno.test("the incidents of a service and of each protection start and end separately", async () => {
  await using m = manager();
  const both = [bad("spares", "n4"), bad("ca", "signer")];
  assert.deepEqual(await m.sends(0, both), ["refusal ca", "refusal spares"]);
  assert.deepEqual(await m.sends(1, both, hostDown), ["refusal service"]);
  assert.deepEqual(await m.sends(2, [bad("spares", "n4"), good("ca")], hostDown), ["recovery ca"]);
  const [ended, ...others] = await m.posts(3, [bad("spares", "n4")]);
  assert.deepEqual([ended?.protection, others], [undefined, []]);
  assert.match(ended?.text ?? "", /Resolved\..*Still open: spares fail\./);
  assert.deepEqual(await m.sends(4, [good("spares")]), ["recovery spares"]);
  assert.deepEqual(await m.sends(5, [good("spares")]), []);
});

Deno.test("an unknown state keeps the incident and the metric, and a removed protection ends both", async () => {
  await using m = manager();
  await m.sends(0, [bad("spares", "n4")]);
  assert.deepEqual(await m.sends(1, [{ name: "spares", ...unknown("") }]), []);
  assert.deepEqual(m.metrics(), ['quorate_protection_broken{service="kv",protection="spares"} 1']);
  assert.deepEqual(await m.sends(2, [bad("spares", "n4")]), []);
  assert.deepEqual(await m.sends(3, [{ name: "spares", state: "notConfigured", evidence: "" }]), [
    "recovery spares",
  ]);
  assert.equal(m.metrics(), null);
});

Deno.test("a problem that may pass is sent once it has lasted, and again only if it was gone for an hour", async () => {
  await using m = manager({}, 300_000);
  const minutes = [
    [0, "a"],
    [4, ""],
    [5, "a"],
    [9, "a"],
    [10, "a"],
    [11, "a b"],
    [16, "a b"],
    [17, "a"],
    [18, "a b"],
    [30, "a"],
    [100, "a b"],
    [105, "a b"],
  ] as const;
  const sent: number[] = [];
  for (const [minute, subjects] of minutes) {
    const state = subjects === "" ? good("copies") : bad("copies", ...subjects.split(" "));
    sent.push(...(await m.sends(minute, [state])).map(() => minute));
  }
  assert.deepEqual(sent, [10, 16, 105]);
});

Deno.test("the start and the end of an incident are sent until they arrive", async () => {
  await using m = manager();
  for (const [state, kind] of [[bad("ca", "signer"), "refusal"], [good("ca"), "recovery"]] as const) {
    const counts = [];
    for (const status of [500, 200, 200]) {
      m.answer.status = status;
      counts.push(await m.sends(0, [state]));
    }
    assert.deepEqual(counts, [[`${kind} ca`], [`${kind} ca`], []]);
  }
});

const replaced: readonly Happening[] = [
  { event: "changeStarted", case: "replace", subject: "n2→n4", steps: [] },
  { event: "changeDone", case: "replace", subject: "n2→n4", ms: 1 },
  { event: "observed", case: "steady", state: "held", quorum: quorumOf(3, 3), ms: 1 },
  { event: "runEnded", outcome: "converged", changed: 1, ms: 1 },
];
const inUse = [{ spare: "n4", member: "n2", isDown: true }];

Deno.test("the alert for a replacement names the dead host and counts the spares", async () => {
  await using m = manager();
  const sent = await m.posts(0, [{ ...good("spares"), spares: { ready: ["n5"], inUse } }], replaced);
  assert.deepEqual(sent.map(({ kind }) => kind), ["change"]);
  assert.match(sent[0]?.text ?? "", /n2 is down, and the spare n4 stands in for it\. 1 spare is left\./);
});

Deno.test("the use of the last spare is one alert without delay, also after a failed delivery", async () => {
  await using m = manager({}, 300_000);
  const usedUp = [{ ...bad("spares", "used up"), spares: { ready: [], inUse } }];
  m.answer.status = 500;
  assert.deepEqual(await m.sends(0, usedUp, replaced), ["refusal spares"]);
  m.answer.status = 200;
  assert.deepEqual((await m.posts(1, usedUp)).map(({ kind, changes }) => [kind, changes[0]?.subject]), [[
    "refusal",
    "n2→n4",
  ]]);
  assert.deepEqual(await m.sends(9, usedUp), []);
});

Deno.test("a refusal that only repeats a protection's problem opens no second incident", async () => {
  await using m = manager();
  const refusedWhile = (verdict: string): readonly Happening[] => [
    { event: "observed", case: verdict, state: "held", quorum: quorumOf(3, 3), ms: 1 },
    { event: "refused", refusals: [{ rule: "node", evidence: "signer", unblock: "" }] },
    { event: "runEnded", outcome: "refused", changed: 0, ms: 1 },
  ];
  assert.deepEqual(await m.sends(0, [bad("ca", "signer")], refusedWhile("steady")), ["refusal ca"]);
  assert.deepEqual(await m.sends(1, [bad("ca", "signer")], refusedWhile("refused")), ["refusal service"]);
});

Deno.test("a protection of the management node is one alert for all services", async () => {
  await using m = manager({}, 0, ["a", "b"]);
  assert.deepEqual((await m.posts(0, [bad("metrics", "file")])).map(({ services }) => services), [[
    "a",
    "b",
  ]]);
});

Deno.test("PagerDuty and Alertmanager keep a separate alert for each protection", async () => {
  await using pager = manager({ format: "pagerduty" });
  const events = async (...args: Parameters<typeof pager.posts>) =>
    (await pager.posts<Record<string, string>>(...args)).map((one) =>
      `${one["event_action"]} ${one["dedup_key"]}`
    );
  assert.deepEqual(await events(0, [bad("ca", "signer")]), ["trigger mg/kv/QuorateProblem/ca"]);
  assert.deepEqual(await events(1, [good("ca")], runs.steady), ["resolve mg/kv/QuorateProblem/ca"]);

  await using m = manager({ format: "alertmanager" });
  const firing = async (...args: Parameters<typeof m.posts>) =>
    (await m.posts<{ labels: Record<string, string>; startsAt: string; endsAt: string }[]>(...args)).flat()
      .map(({ labels, startsAt, endsAt }) => [labels["protection"], endsAt > startsAt]);
  for (const minute of [0, 1]) assert.deepEqual(await firing(minute, [bad("ca", "signer")]), [["ca", true]]);
  assert.deepEqual(await firing(2, [good("ca")]), [["ca", false]]);
});

Deno.test("a failed hook has one incident: a failure that reports its change as done, and a recovery", async () => {
  await using m = manager({}, 300_000);
  const hook = "afterJoin for n4";
  const failed = runs.failed.flatMap((one): readonly Happening[] =>
    one.event === "stepFailed"
      ? [{ ...one, failure: { ...one.failure, hook } }, {
        event: "changeDone",
        case: "add",
        subject: "n4",
        ms: 1,
      }]
      : [one]
  );
  const [first, ...others] = await m.posts(0, [bad("hooks", hook)], failed);
  assert.deepEqual([first?.kind, first?.protection, first?.failure?.hook, others], [
    "failure",
    "hooks",
    hook,
    [],
  ]);
  assert.match(first?.text ?? "", /afterJoin for n4/);
  assert.match(first?.text ?? "", /: add n4\./);
  assert.doesNotMatch(first?.text ?? "", /n4 failed/);
  for (const minute of [1, 10]) assert.deepEqual(await m.sends(minute, [bad("hooks", hook)]), []);
  assert.deepEqual(await m.sends(11, [good("hooks")]), ["recovery hooks"]);

  // If the hook could not be recorded, the service's own incident reports it.
  assert.deepEqual(await m.sends(12, [good("hooks")], failed), ["failure service"]);
});
