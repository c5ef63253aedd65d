import assert from "node:assert/strict";
import { management, nothing, run, sh, step, withHooks } from "quorate";
import { etcdPlaybook } from "../../../plugins/etcd/mod.ts";
import { ends, World, world } from "../../unit/engine/world.ts";
import { fakeService } from "../../unit/fake_service.ts";
import { requestsOf } from "../../../src/alerts/slack_pagerduty_alertmanager.ts";
import { testMessage } from "../../../src/alerts/message.ts";
import { openSentRecord } from "../../../src/alerts/sent_record.ts";
import type { Receivers } from "../../../src/config/alerts.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import { type Change, namedChange } from "../../../src/model/runs/change.ts";
import { reportStart } from "../../../src/engine/steps/change.ts";
import { host } from "../../unit/core_samples.ts";
import { runs } from "../../unit/report/samples.ts";
import { hostDown, recovered, runWith } from "../../unit/alerts/receiver.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

interface Posted {
  readonly path: string;
  readonly kind?: string;
  readonly text?: string;
  readonly routing_key?: string;
  readonly event_action?: string;
  readonly dedup_key?: string;
  readonly payload?: { readonly summary: string; readonly source: string; readonly severity?: string };
}

/** Returns the requests that the receiver gets from these runs. */
async function posted(
  alerts: Partial<Receivers>,
  ...all: readonly (readonly Happening[])[]
): Promise<Posted[]> {
  const got: Posted[] = [];
  using dir = tempFolder();
  await using server = Deno.serve({ port: 0, hostname: "127.0.0.1", onListen: () => {} }, async (request) => {
    got.push({ ...await request.json(), path: new URL(request.url).pathname });
    return new Response(null, { status: 202 });
  });
  await Deno.writeTextFile(`${dir.path}/key`, "k3y\n");
  const to = {
    webhook: `http://127.0.0.1:${server.addr.port}/v2/enqueue`,
    routingKeyFile: `${dir.path}/key`,
  };
  for (const run of all) assert.deepEqual(await runWith(dir.path, { ...to, ...alerts }, run), []);
  return got;
}

Deno.test("the alert for a dead host gives the state, the problem and the command", async () => {
  assert.deepEqual(
    (await posted({ format: "slack" }, hostDown, hostDown, runs.steady)).map((one) => one.text),
    [
      ":warning: metadata: serving, with 2 of 3 voters healthy: n3 is down. It tolerates no failure. " +
      "n3 cannot be reached over SSH (timed out). " +
      "Next: Bring n3 back, or replace it under `members:` with `quorate edit`. (quorate on mg)",
      ":white_check_mark: metadata: serving, with 3 of 3 voters healthy. It tolerates 1 failure. Resolved. (quorate on mg)",
    ],
  );
});

Deno.test("a recovery ends the incident, and what is still wrong starts another", async () => {
  const got = await posted({}, runs.quorumLost, recovered, hostDown, runs.quorumLost);
  assert.deepEqual(got.map((one) => one.kind), ["quorumLost", "recovery", "refusal", "quorumLost"]);
  assert.match(
    got[1]?.text ?? "",
    /^metadata: serving, .* The cluster serves again after recover n1\. .* n3 is down\. Next: Keep n3 powered off, and replace it /,
  );
});

Deno.test("PagerDuty pages again for a lost quorum, resolves all that it opened, and pages for no change", async () => {
  const got = await posted({ format: "pagerduty" }, hostDown, runs.quorumLost, runs.steady, runs.converged);
  assert.deepEqual(got.map((one) => [one.path, one.event_action, one.dedup_key, one.payload?.severity]), [
    ["/v2/enqueue", "trigger", "mg/metadata/QuorateProblem", "warning"],
    ["/v2/enqueue", "trigger", "mg/metadata/QuorateQuorumLost", "critical"],
    ["/v2/enqueue", "resolve", "mg/metadata/QuorateQuorumLost", undefined],
    ["/v2/enqueue", "resolve", "mg/metadata/QuorateWritesRefused", undefined],
    ["/v2/enqueue", "resolve", "mg/metadata/QuorateProblem", undefined],
    ["/v2/change/enqueue", undefined, undefined, undefined],
  ]);
  assert.deepEqual(new Set(got.map((one) => one.routing_key)), new Set(["k3y"]));
  assert.equal(got[0]?.payload?.source, "mg");
});

Deno.test("text from a node mentions nobody in a chat, and fits into PagerDuty's summary", () => {
  const body = (format: "slack" | "mattermost" | "pagerduty", text: string): string =>
    JSON.stringify(requestsOf(format, "", { ...testMessage(["a"], "mg", ""), text })[0]?.body);
  assert.match(body("slack", "<!channel> a&b"), / &lt;!channel&gt; a&amp;b"/);
  assert.match(body("mattermost", "@all <!here> root@n1"), / @\u200ball <\u200b!here> root@n1"/);
  assert.equal(JSON.parse(body("pagerduty", "x".repeat(2000))).payload.summary.length, 1024);
});

Deno.test("a completed task sends no alert, unless the config asks for it or it ends an incident", async () => {
  const change = { case: "task", subject: "backup on n1" };
  const task: readonly Happening[] = [
    { event: "changeStarted", ...change, steps: [] },
    { event: "changeDone", ...change, ms: 1 },
    { event: "runEnded", outcome: "converged", changed: 1, ms: 1 },
  ];
  const kinds = async (...args: Parameters<typeof posted>) => (await posted(...args)).map((one) => one.kind);
  assert.deepEqual(await kinds({}, task), []);
  assert.deepEqual(await kinds({ tasks: true }, task), ["change"]);
  assert.deepEqual(await kinds({}, runs.failed, task, task), ["failure", "recovery"]);
  assert.deepEqual(await kinds({ on: ["failure", "change"] }, runs.failed, task, task), [
    "failure",
    "change",
  ]);
});

Deno.test("an alert that cannot be sent is recorded for status until it is sent", async () => {
  using dir = tempFolder();
  const unsent = async () => (await openSentRecord(dir.path, "metadata")).record.unsent.map((one) => one.why);
  await runWith(dir.path, { command: ["/bin/false"] }, hostDown);
  await runWith(dir.path, { command: ["/bin/false"] }, runs.yielded);
  assert.deepEqual(await unsent(), ["/bin/false exited with code 1"]);
  await runWith(dir.path, { command: ["/bin/true"] }, hostDown);
  assert.deepEqual(await unsent(), []);
});

Deno.test("a quorum that returns while a host stays down resolves only its own alert, and pages again", async () => {
  const got = await posted(
    { format: "pagerduty" },
    hostDown,
    runs.quorumLost,
    hostDown,
    hostDown,
    runs.quorumLost,
  );
  assert.deepEqual(got.slice(2).map((one) => `${one.event_action} ${one.dedup_key}`), [
    "resolve mg/metadata/QuorateQuorumLost",
    "resolve mg/metadata/QuorateWritesRefused",
    "trigger mg/metadata/QuorateProblem",
    "trigger mg/metadata/QuorateQuorumLost",
  ]);
  assert.match(
    got[4]?.payload?.summary ?? "",
    /^metadata: serving, .* The cluster serves again\. .* n3 is down\. Next: Bring n3 back/,
  );
  const time = "2026-01-01T00:00:00.000Z";
  const [request] = requestsOf("alertmanager", "", {
    ...testMessage(["a"], "mg", time),
    kind: "recovery",
    remaining: ["f"],
  });
  assert.deepEqual(JSON.stringify(request?.body).match(/Quorate\w+|(?<="endsAt":")[\d-]+/g), [
    "QuorateQuorumLost",
    "2026-01-01",
    "QuorateWritesRefused",
    "2026-01-01",
    "QuorateProblem",
    "2026-01-03",
  ]);
});

Deno.test("the alert of a recovery includes a change that failed after it", async () => {
  const [only] = await posted({}, [...recovered.slice(0, 2), ...runs.failed]);
  assert.match(
    only?.text ?? "",
    /serves again after recover n1\. Add n4 failed .*already exists.* Next: /,
  );
});

Deno.test("a requested upgrade pause is one notice, and keeps no incident open", async () => {
  const reason = { kind: "upgradePaused", node: "n3", version: "3.6.1" } as const;
  const paused: readonly Happening[] = [
    { event: "refused", refusals: [{ rule: "S23", evidence: "", unblock: "remove `pause:`", reason }] },
    { event: "runEnded", outcome: "refused", changed: 0, ms: 1 },
  ];
  assert.deepEqual((await posted({}, paused, paused)).map((one) => [one.kind, one.text]), [
    [
      "change",
      "metadata: state unknown, because Quorate has not checked the members. The upgrade to 3.6.1 is paused before n3. Next: remove `pause:`. (quorate on mg)",
    ],
  ]);
  assert.deepEqual((await posted({}, hostDown, paused)).map((one) => one.kind), ["refusal", "recovery"]);
});

Deno.test("a resolved alert ends at its own start time, so Alertmanager resolves it despite a slow clock", () => {
  const since = "2026-01-01T09:00:00.000Z";
  const message = testMessage(["a"], "mg", "2026-01-01T12:00:00.000Z");
  const [request] = requestsOf("alertmanager", "", { ...message, kind: "recovery", since });
  assert.deepEqual(JSON.stringify(request?.body).match(/(?<="endsAt":")[^"]+/g), [since, since, since]);
});

Deno.test("the alert for a failed step has the end of its output, and still has room for the advice", async () => {
  const text = async (output: string) => {
    const failed = runs.failed.map((h) =>
      h.event === "stepFailed" ? { ...h, failure: { ...h.failure, output } } : h
    );
    return (await posted({ format: "pagerduty" }, failed))[0]?.payload?.summary ?? "";
  };
  assert.match(
    await text("first\nbind: address already in use\n"),
    /\): first; bind: address already in use\. Next: /,
  );
  assert.match(await text(`${"x".repeat(2000)}\nlast`), /\): last\. /);
  assert.match(await text("x".repeat(2000)), /\): x+\.\.\. Next: .*\(quorate on mg\)$/);
});

Deno.test("the alert for a failed afterJoin step names the hook and its error, and calls the change complete", async () => {
  const afterJoin = () => [step("log", run(sh`log`), { on: management, effect: nothing, idempotent: true })];
  const steps: typeof fakeService.steps = (...args) => {
    const own = () => fakeService.steps(...args);
    const { add } = withHooks({ ...etcdPlaybook, add: own }, { afterJoin });
    return Reflect.apply(add, undefined, [args[0]]);
  };
  const w = new World(world("n1 n2 n3 n4").target, "n1 n2 n3", { ...fakeService, steps });
  w.luck = (command) =>
    command === "log" ? { says: "cannot create /var/log/x: Read-only file system" } : undefined;
  await ends(w, "failed");
  const [{ text = "" } = {}] = await posted({}, w.events);
  assert.match(
    text,
    /The hook afterJoin for n4 failed.*Read-only file system\..* repeats the hook.*Completed: add n4/,
  );
  await ends(w, "steady");
});

Deno.test("the alert for a change that only writes a latch does not say that a member was reconfigured", async () => {
  const events: Happening[] = [];
  const { run } = world("n1 n2 n3");
  for (const [name, latchOnly] of [["n1", true], ["n2", false]] as const) {
    const change = { case: "repairConfig", node: host(name), latchOnly } as Change;
    reportStart({ run, emit: (happening) => void events.push(happening) }, namedChange(change), [])();
  }
  const [alert] = await posted({}, [...events, {
    event: "runEnded",
    outcome: "converged",
    changed: 2,
    ms: 1,
  }]);
  assert.match(alert?.text ?? "", /Completed: record the identity of n1, reconfigure n2\./);
});
