import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { recordClients } from "../../../src/engine/change/client_review.ts";
import type { RunState } from "../../../src/engine/run_state.ts";
import { MOST_CLIENTS } from "../../../src/model/network/clients.ts";
import type { Memory } from "../../../src/model/facts/observation.ts";
import { afterUpdate, trackClients } from "../../../src/observe/clients/track.ts";
import { strandedBy, strandedByRecovery } from "../../../src/rules/clients/s31_last_address.ts";
import { cluster, host, input, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { ALL, Manager, REMOTE, type Scene } from "./client_manager.ts";

Deno.test("peers, managed hosts and a manager with a lease are no clients", () => {
  assert.deepEqual(new Manager().check({ from: [REMOTE] }).names, [REMOTE]);
  assert.deepEqual(new Manager({ publishes: false, hasLease: true }).check({ from: [REMOTE] }).names, []);
});

Deno.test("the host of a removed member is no client, until it is seen without that member's process", () => {
  const manager = new Manager();
  const formerAddress = host("n3").address;
  const replaced = { members: "n1 n2 n4", nodes: "n1 n2 n4 n6", from: [formerAddress] };
  manager.check({ dead: "n3", isOff: true });
  manager.check({ ...replaced, from: [] });
  assert.deepEqual(manager.check(replaced).names, []);

  const beforeReturn = manager.record;
  assert.deepEqual(manager.check({ ...replaced, afterMs: 31 * 86_400_000 }).names, []);
  assert.deepEqual(manager.check(replaced).names, [formerAddress]);

  manager.record = beforeReturn;
  manager.wallMs = 0;
  manager.check({ members: replaced.members, dead: "n3" });
  assert.deepEqual(manager.check(replaced).names, [formerAddress]);
});

Deno.test("clients that come and go cause neither an alert nor a warning, and the record is bounded", () => {
  const manager = new Manager();
  for (let round = 0; round < 12; round++) {
    const from = Array.from({ length: 90 }, (_, index) => `172.16.${round >> 1}.${index}`);
    const { alerts, warnings, names } = manager.check({
      from: [...from, REMOTE],
      app: [round % 2 ? "stopped" : "running", "n1"],
    });
    assert.deepEqual([alerts, warnings], [[], ""]);
    assert.ok(names.length <= MOST_CLIENTS && names.includes(REMOTE));
  }
});

Deno.test("passing clients cause no alert during an outage or the replacement of all members", () => {
  const manager = new Manager();
  const scenes: Scene[] = [{}, { isLost: true }, { dead: "n1" }, { members: "n3 n4 n5" }, {
    members: "n4 n5 n6",
  }];
  for (const [index, scene] of scenes.entries()) {
    assert.deepEqual(manager.check({ ...scene, from: [`172.16.0.${index}`] }).alerts, []);
  }
});

Deno.test("the assumed list of a client that uses newer members is named in the plan, and the operator renews it", () => {
  const manager = new Manager();
  const from = [REMOTE];
  assert.equal(manager.check({ from, desired: "n2 n3 n4" }).stranding, undefined);
  assert.deepEqual(manager.check({ from, members: "n2 n3 n4", desired: "n3 n4 n5" }).stranding, {
    stranded: [{ name: REMOTE, origin: "assumed", members: ["n3"] }],
    endpoints: "http://10.0.0.3:2379,http://10.0.0.4:2379,http://10.0.0.5:2379",
  });
  const last = manager.check({ from, members: "n3 n4 n5", desired: "n4 n5 n6" });
  assert.deepEqual([last.stranding?.stranded[0]?.members, last.alerts], [[], []]);
  assert.match(last.warnings, /only one member, n3 \(assumed/);
  const { alerts, warnings, state } = manager.check({ from, members: "n4 n5 n6" });
  assert.deepEqual(alerts, []);
  assert.match(warnings, /lists no member/);
  manager.record = manager.record && afterUpdate(manager.record, state);
  const updated = manager.check({ from, members: "n4 n5 n6" });
  assert.deepEqual([updated.alerts, updated.warnings], [[], ""]);
});

Deno.test("the last address of a list that was read stays until the list is edited or the risk is accepted", () => {
  const manager = new Manager();
  const desired = "n1 n2 n4";
  const { verdict, state } = manager.check({ desired, app: ["running", "n3"] });
  const risk = verdict.kind === "refused" ? verdict.refusals[0]?.risk : undefined;
  assert.ok(risk?.rule === "S31");
  assert.equal(assess({ ...state, seen: { ...state.seen, accepted: [risk] } }).verdict.kind, "change");
  const edited = manager.check({ desired, app: ["running", "n1 n3 n4"] });
  assert.deepEqual([edited.verdict.kind, edited.stranding], ["change", undefined]);
});

Deno.test("the replacement of a dead member does not wait for a client, and alerts", () => {
  for (const list of ["n3", "n2 n3"]) {
    const manager = new Manager();
    const app = ["running", list] as const;
    assert.equal(manager.check({ app, desired: "n1 n2 n4", dead: "n3" }).stranding?.stranded.length, 1);
    assert.deepEqual(manager.check({ app, members: "n1 n2 n4" }).alerts, ["clientStranded"]);
  }
});

Deno.test("with publish, only a client that is seen to have another list is reported", () => {
  const manager = new Manager({ publishes: true, hasLease: false });
  const scene = { from: [REMOTE], app: ["running", "n1 n2 n3"] } as const;
  manager.check(scene);
  assert.match(
    manager.check({ ...scene, members: "n3 n4 n5" }).warnings,
    /^a client needs the new addresses: app.service on n1 lists only one[^;]*$/,
  );
});

Deno.test("after an outage, also one between two checks, failed units and missing clients are reported", () => {
  for (const isSeen of [true, false]) {
    const manager = new Manager();
    const run = isSeen ? "first" : "second";
    manager.check({ from: [REMOTE], app: ["running", "n1 n2"] });
    if (isSeen) manager.check({ isLost: true });
    const after = manager.check({ run, app: ["failed", "n1 n2"] });
    assert.deepEqual(after.alerts, ["clientFailed"]);
    assert.match(after.warnings, /^192.0.2.1 has not reconnected/);
    const back = manager.check({ run, from: [REMOTE], app: ["running", "n1 n2"] });
    assert.deepEqual([back.alerts, back.warnings], [[], ""]);
  }
});

Deno.test("a failed unit is found without a history, and alerts only after an outage", () => {
  const app = ["failed", "n1 n2"] as const;
  const manager = new Manager();
  const calm = new Manager().check({ app });
  assert.deepEqual([calm.alerts, assess(calm.state).problems[0]?.evidence], [
    [],
    "the client app.service on n1 has failed",
  ]);
  assert.deepEqual(new Manager().check({ app: ["failed", "n9"] }).names, []);
  manager.check({ isLost: true });
  assert.deepEqual(manager.check({ app }).alerts, ["clientFailed"]);
});

Deno.test("a steady run with known clients sends no command, and writes nothing", async () => {
  const manager = new Manager();
  const scene = { from: [REMOTE], app: ["running", "n1 n2"] } as const;
  manager.check(scene);
  const { target, seen, memory } = manager.check(scene).state;
  const outside: object = { clock: { wall: () => 1e9 }, ask: () => assert.fail("a survey") };
  const stored: object = { now: memory, write: (written: Memory) => assert.equal(written, memory) };
  await recordClients(
    { run: { target, service: fakeService, outside }, stored } as RunState,
    seen,
    () => ({ kind: "steady" }),
  );
});

Deno.test("a program that connects to localhost is assumed to know only the member on its host", () => {
  const wanted = target("n1 n2 n4", ALL);
  const outgoing = [{ to: "127.0.0.1", program: "api", isUnit: false }];
  const connections = { own: [], incoming: [], isTruncated: false, logins: [], outgoing };
  const seen = cluster(wanted, "n1 n2 n3", { nodes: { n2: { connections }, n3: { connections } } });
  const clients = trackClients(undefined, {
    target: wanted,
    seen,
    wallMs: 0,
    publishes: true,
    hasLease: false,
  });
  const state = input(wanted, seen, { memory: { attempts: {}, ...clients && { clients } } });
  const { verdict } = assess(state);
  assert.ok(verdict.kind === "change");
  assert.deepEqual(strandedBy(state, verdict.change)?.stranded, [{
    name: "api on n3",
    origin: "assumed",
    isLocal: true,
    members: [],
  }]);
});

Deno.test("a recovery names the clients whose members do not return", () => {
  const manager = new Manager();
  const from = [REMOTE];
  manager.check({ from });
  const strandedWith = (desired: string) =>
    strandedByRecovery(manager.check({ isLost: true, desired }).state)?.stranded;
  assert.equal(strandedWith("n1 n2 n4"), undefined);
  assert.deepEqual(strandedWith("n1 n4 n5"), [{ name: REMOTE, origin: "assumed", members: ["n1"] }]);
});

Deno.test("S31 calls a refusal proven only if the client's list was read", () => {
  const certaintyWith = (client: Scene) => {
    const manager = new Manager();
    for (let checks = 0; checks < 2; checks++) manager.check(client);
    const { state } = manager.check({ ...client, members: "n3 n4 n5 n6", desired: "n4 n5 n6" });
    const record = state.memory.clients ?? assert.fail("no client is recorded");
    const clients = record.clients.map((one) => ({ ...one, knowsNewerMember: false }));
    const { problems } = assess({ ...state, memory: { ...state.memory, clients: { ...record, clients } } });
    return problems.find(({ reason }) => reason?.kind === "lastAddress")?.certainty;
  };
  assert.equal(certaintyWith({ app: ["running", "n1 n2 n3"] }), "proven");
  assert.equal(certaintyWith({ from: [REMOTE] }), "probable");
});

Deno.test("a warning about an assumed list ends, sooner if the client has found a newer member", () => {
  for (const [on, stillMs, goneMs] of [["n1", 3_600_000, 86_400_000], ["n4", 60_000, 600_000]] as const) {
    const manager = new Manager();
    manager.check({ from: [REMOTE] });
    manager.check({ from: [REMOTE] });
    const moved = { members: "n1 n4 n5", from: [REMOTE], on };
    assert.match(manager.check(moved).warnings, /assumed/);
    assert.match(manager.check({ ...moved, afterMs: stillMs }).warnings, /assumed/);
    assert.equal(manager.check({ ...moved, afterMs: goneMs }).warnings, "");
  }
});

Deno.test("a warning about a list that was read stays", () => {
  const manager = new Manager();
  const app = ["running", "n1 n2 n3"] as const;
  manager.check({ app });
  manager.check({ members: "n1 n4 n5", app });
  assert.match(manager.check({ members: "n1 n4 n5", app, afterMs: 2 * 86_400_000 }).warnings, /read from/);
});
