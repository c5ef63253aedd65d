/**
 * Tests recovery. It needs the operator's confirmation and the locks of all reachable nodes, and is refused
 * while any member serves.
 */
import assert from "node:assert/strict";
import { effect, fenced, node, nothing, run, type Service, sh, type Step, step } from "../../../mod.ts";
import { runRecovery } from "../../../src/engine/recovery/recover_and_restore.ts";
import {
  type Proposal,
  proposeRecovery,
  recoveryChange,
  type RecoveryMethod,
} from "../../../src/engine/recovery/recovery_proposal.ts";
import type { ServiceView } from "../../../src/model/facts/node.ts";
import type { Memory } from "../../../src/model/facts/observation.ts";
import { judgeRecovery } from "../../../src/rules/recovery/s19_recover_newest_disk.ts";
import { StateError } from "../../../src/state/state_error.ts";
import { clusterId, host, target, view } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { World } from "./world.ts";

/** Returns the fake service with a recovery playbook. The steps in `first` run before the fences. */
const serviceWith = (first: readonly Step[]): Service => ({
  ...fakeService,
  steps: (change, context) => {
    if (change.case !== "recover") return fakeService.steps(change, context);
    return [
      ...first,
      ...[...change.others, change.node].map((host) =>
        step(`fence:${host.name}`, run(sh`fence ${host.name}`), {
          on: node(host),
          effect: effect("fences", host),
          unless: fenced(host),
        })
      ),
      step("succeed", run(sh`succeed ${change.node.name} ${change.former.join(",")}`), {
        on: node(change.node),
        effect: { does: "succeeds", node: change.node.name, former: change.former },
        idempotent: true,
      }),
    ];
  },
});
const yes = () => Promise.resolve(true);

/** Three of five hosts are gone. Of the two survivors, n2 has a longer log than n1. */
function lost(
  confirm: (proposal: Proposal) => Promise<boolean> = yes,
  desired = "n1 n2 n3 n4 n5",
  first: readonly Step[] = [],
  more: Partial<Service> = {},
) {
  const all = target(desired, "n1 n2 n3 n4 n5", { deadAfterMs: 5_000 });
  const world = new World(all, "n1 n2 n3 n4 n5", { ...serviceWith(first), ...more });
  for (const name of ["n3", "n4", "n5"]) {
    world.kill(name);
    world.silent.add(name);
  }
  const logs = new Map([["n1", 8n], ["n2", 9n]]);
  const given = world.runWith({
    checks: {
      survey: (_, { name }) =>
        Promise.resolve({ log: { term: 2n, index: logs.get(name) ?? 8n }, answering: [] }),
    },
  });
  const watched: number[] = [];
  const how: RecoveryMethod = {
    judge: (seen, surveyed) => judgeRecovery(all, seen, surveyed, { gone: ["n3", "n4", "n5"] }),
    change: (begins, token) => {
      if (begins.kind === "snapshot") throw new TypeError("no snapshot here");
      return recoveryChange(begins, token);
    },
    watching: (ms) => watched.push(ms),
    confirm,
  };
  const go = () => runRecovery(given, how, (h) => world.events.push(h), world.stop.signal);
  return { world, given, how, go, watched, logs };
}
function back({ world }: ReturnType<typeof lost>): void {
  for (const name of ["n3", "n4", "n5"]) {
    world.silent.delete(name);
    world.running.add(name);
  }
}
const deeds = (world: World): readonly string[] => world.log.filter((l) => !l.endsWith(": true"));

Deno.test("all reachable nodes are fenced, the most advanced last, before the recovery is committed", async () => {
  let locked = -1;
  const { world, go, watched } = lost((proposal) => {
    locked = world.open.size;
    assert.deepEqual(proposal.planned.steps.map((s) => s.id), ["fence:n1", "fence:n2", "succeed"]);
    return yes();
  });
  const { changed } = await go();
  assert.equal(locked, 0, "no lock while a person thinks");
  assert.deepEqual(deeds(world).slice(0, 3), [`n1: fence n1`, `n2: fence n2`, `n2: succeed n2 ${clusterId}`]);
  assert.equal(changed, 1);
  assert.deepEqual([watched, world.now >= 5_000], [[5_000], true]);
  for (const name of ["n1", "n2"]) assert.ok(world.open.has(name), `the lock of ${name}`);
  for (const session of world.open.values()) assert.equal(session.held, false);
});

/** Runs a recovery that is not confirmed, and returns what each check has reported to the history. */
async function recordedChecks({ world, given, how }: ReturnType<typeof lost>): Promise<readonly string[]> {
  const checks: string[] = [];
  const outside: typeof given.outside = {
    ...given.outside,
    onChecked: (seen, outage) => void checks.push(outage === undefined ? seen.state : "outage"),
  };
  await runRecovery(
    { ...given, outside },
    { ...how, confirm: () => Promise.resolve(false) },
    () => {},
    world.stop.signal,
  );
  return checks;
}

Deno.test("a recovery records the outage in the history from its first check", async () => {
  const checks = await recordedChecks(lost());
  assert.ok(checks.length > 1);
  assert.deepEqual([...new Set(checks)], ["outage"]);
});

Deno.test("a recovery records that the quorum has returned during its watch", async () => {
  const scene = lost();
  scene.world.onLook = () => scene.world.now > 2_000 ? back(scene) : undefined;
  const checks = await recordedChecks(scene);
  assert.deepEqual([checks[0], checks.at(-1)], ["outage", "held"]);
});

Deno.test("the hook afterChange follows a recovery, as its plan shows", async () => {
  const plain = serviceWith([]);
  const steps: Service["steps"] = (change, context) =>
    change.case === "task" && change.requested?.do === "hook"
      ? [step("tell", run(sh`tell`), { on: node(change.node), effect: nothing, idempotent: true })]
      : plain.steps(change, context);
  const { world, go } = lost(yes, "n1 n2 n3 n4 n5", [], { steps, hooks: ["afterChange"] });
  await go();
  assert.deepEqual(deeds(world).slice(2, 4), [`n2: succeed n2 ${clusterId}`, "n2: tell"]);
});

Deno.test("a dry run takes no lock and changes nothing", async () => {
  const { world, given, how } = lost();
  const found = await proposeRecovery(given, how);
  assert.ok("begins" in found);
  assert.deepEqual([found.begins.kind, found.begins.node.name, world.open.size, world.log], [
    "disk",
    "n2",
    0,
    [],
  ]);
});

Deno.test("the proposal names stranded clients, and an unreadable memory does not hold it up", async () => {
  const { given, how } = lost(yes, "n1 n2");
  const { outside } = given;
  const clientsWith = async (readMemory: () => Promise<Memory>): Promise<string | undefined> => {
    const found = await proposeRecovery({
      ...given,
      outside: { ...outside, store: { ...outside.store, readMemory } },
    }, how);
    assert.ok("begins" in found);
    return found.consequences.clients?.join();
  };
  const voters = ["n1", "n2", "n3"].map((name) => ({ name, hosts: [host(name).address] }));
  const list = { origin: "read", hosts: [host("n3").address] } as const;
  const app = { name: "app", connectedTo: ["n3"], firstSeenMs: 0, sinceMs: 0, list, mostListed: 1 };
  const clients = { clients: [app], voters, addresses: {} };
  assert.match(
    await clientsWith(() => Promise.resolve({ attempts: {}, clients })) ?? "",
    /app lists no member/,
  );
  assert.equal(await clientsWith(() => Promise.reject(new StateError("damaged"))), undefined);
});

// https://github.com/etcd-io/etcd/issues/11949
Deno.test("a damaged disk is not chosen in the moment in which systemd tries its member again", async () => {
  const { world, given, how } = lost();
  const { outside } = given;
  const check: typeof outside.checks.check = async (_, node) => {
    const facts = await world.check(node);
    const unit = { ...facts.unit, restarts: 3 };
    if (node.name !== "n2") return facts;
    return world.now < 2_000
      ? { ...facts, unit, activity: { run: "9@1", workBytes: 0, ageMs: 100 } }
      : { ...facts, unit, process: "no", view: undefined, data: { ...facts.data, state: "damaged" } };
  };
  const restarting = { ...given, outside: { ...outside, checks: { ...outside.checks, check } } };
  const found = await proposeRecovery(restarting, how);
  assert.equal("begins" in found && found.begins.node.name, "n1");
});

Deno.test("nothing changes without confirmation, beside another manager, or with a full state directory", async () => {
  const no = lost(() => Promise.resolve(false));
  assert.equal((await no.go()).outcome, "failed");
  const busy = lost();
  busy.world.busy.set("n1", "manager:2");
  const local = lost();
  local.world.localLock = false;
  for (const one of [busy, local]) {
    assert.equal((await one.go()).outcome, "failed");
    const end = one.world.events.at(-1);
    assert.match(
      end?.event === "runEnded" && end.why || "",
      /another run is changing the service \(.+run the same/,
    );
    assert.ok(one.world.events.every((e) => e.event !== "yielded"), "a run that yielded tells nobody why");
  }
  const full = lost();
  full.world.unwritable.set("journal", "the disk is full");
  assert.equal((await full.go()).outcome, "refused");
  for (const { world } of [no, busy, local, full]) assert.deepEqual(deeds(world), []);
});

Deno.test("a quorum that returns during the wait or the prompt ends the recovery", async () => {
  const soon = lost();
  soon.world.onLook = () => {
    if (soon.world.now > 3_000) back(soon);
  };
  assert.equal((await soon.go()).outcome, "refused");
  const late: ReturnType<typeof lost> = lost(() => {
    back(late);
    return yes();
  });
  assert.equal((await late.go()).outcome, "refused");
  for (const { world } of [soon, late]) {
    assert.deepEqual([deeds(world), world.refusedBy()], [[], ["S19"]]);
  }
});

Deno.test("a host that returns between the fences and the commit ends the recovery", async () => {
  // This also applies to a host that is not a desired member, and that no other node reports as a former
  // member.
  for (const desired of ["n1 n2 n3 n4 n5", "n1 n2"]) {
    const { world, go } = lost(yes, desired);
    if (desired === "n1 n2") ["n1", "n2"].forEach((name) => world.kill(name));
    world.onRun = (command) => {
      if (command === "fence n2") world.silent.delete("n3");
    };
    assert.equal((await go()).outcome, "unfinished", desired);
    assert.deepEqual([deeds(world), world.refusedBy()], [["n1: fence n1", "n2: fence n2"], ["S19"]]);
  }
});

Deno.test("a recovery waits for the node locks of another manager, and asks only once", async () => {
  let asked = 0;
  const { world, go } = lost(() => Promise.resolve(++asked > 0));
  world.busy.set("n2", "manager:2");
  const isBusy = world.busy.get.bind(world.busy);
  world.busy.get = (name) => world.now < 60_000 ? isBusy(name) : undefined;
  await go();
  assert.equal(asked, 1);
  assert.ok(world.log.some((line) => line.includes("succeed n2")), world.log.join());
});

/** `meanwhile` happens during the preflight on the data of n2. */
async function rehearsed(meanwhile: (one: ReturnType<typeof lost>) => void, trouble?: string) {
  const rehearse = step("rehearse", run(sh`rehearse`), {
    on: node(host("n2")),
    effect: nothing,
    idempotent: true,
  });
  const one = lost(yes, undefined, [rehearse]);
  const { world } = one;
  world.onRun = (command) => void (command === "rehearse" && meanwhile(one));
  world.luck = (command) => command === "rehearse" && trouble !== undefined ? { says: trouble } : undefined;
  return { world, outcome: (await one.go()).outcome, deeds: deeds(world).slice(0, 4) };
}

Deno.test("a recovery runs its preflights before the first fence", async () => {
  const { deeds } = await rehearsed(() => {});
  assert.deepEqual(deeds, ["n2: rehearse", "n1: fence n1", "n2: fence n2", `n2: succeed n2 ${clusterId}`]);
});

Deno.test("a recovery fences no node after a failed preflight", async () => {
  const { outcome, deeds } = await rehearsed(() => {}, "etcd cannot replay its log");
  assert.deepEqual([outcome, deeds], ["failed", ["n2: rehearse"]]);
});

Deno.test("a quorum that has served meanwhile ends the recovery before the first fence", async () => {
  const serves = await rehearsed(back);
  const served = await rehearsed(({ logs }) => logs.set("n2", 12n));
  const served2 = await rehearsed(({ logs }) => logs.set("n1", 12n));
  for (const { outcome, deeds, world } of [serves, served, served2]) {
    assert.deepEqual([outcome, deeds, world.refusedBy()], ["refused", ["n2: rehearse"], ["S19"]]);
  }
});

Deno.test("a recovery continues if only the evidence of damage changes meanwhile", async () => {
  const { deeds } = await rehearsed(({ world }) => {
    const check = world.check.bind(world);
    world.check = async (node) => {
      const facts = await check(node);
      return node.name === "n1" ? { ...facts, data: { ...facts.data, state: "damaged" } } : facts;
    };
  });
  assert.deepEqual(deeds.slice(0, 2), ["n2: rehearse", "n1: fence n1"]);
});

/**
 * The estimated log ends are 8 for n1 and 9 for n2. `ends` maps each estimate to the real end that the
 * service finds when it loads the data. `broken` names the load that fails.
 */
async function loaded(
  ends: Readonly<Record<string, bigint>>,
  { broken = "", confirmations = 2, more = {} }: {
    broken?: string;
    confirmations?: number;
    more?: Partial<Service>;
  } = {},
) {
  const asked: string[] = [];
  const survey: Service["survey"] = {
    ask: () => "",
    read: () => assert.fail(),
    load: {
      command: ({ name }) => sh`load ${name}`,
      read: (_, { log }) =>
        typeof log === "string" ? {} : { log: { ...log, index: ends[`${log.index}`] ?? log.index } },
    },
  };
  const confirm = ({ begins }: Proposal): Promise<boolean> => {
    assert.ok([...one.world.open.values()].every(({ held }) => !held), "no lock is held at a prompt");
    return Promise.resolve(asked.push(begins.node.name) <= confirmations);
  };
  const one: ReturnType<typeof lost> = lost(confirm, undefined, [], { survey, ...more });
  one.world.luck = (command) => command === `load ${broken}` ? { says: "crc mismatch" } : undefined;
  await one.go();
  const end = one.world.events.find((e) => e.event === "runEnded") ?? assert.fail();
  return {
    asked,
    end,
    commands: deeds(one.world).slice(0, 5).map((line) => line.split(" ").slice(1, 3).join(" ")),
  };
}
const LOADS = ["load n2", "load n1"];

Deno.test("the service loads every usable disk before the first fence", async () => {
  const { asked, commands } = await loaded({ 9: 11n });
  assert.deepEqual([asked, commands], [["n2"], [...LOADS, "fence n1", "fence n2", "succeed n2"]]);
});

Deno.test("a disk that was underestimated is chosen after a second confirmation", async () => {
  const { asked, commands } = await loaded({ 8: 6809n });
  assert.deepEqual([asked, commands], [["n2", "n1"], [...LOADS, "fence n2", "fence n1", "succeed n1"]]);
  assert.deepEqual((await loaded({ 8: 6809n }, { confirmations: 1 })).commands, LOADS);
});

Deno.test("a chosen disk with less data than estimated needs a second confirmation", async () => {
  assert.deepEqual((await loaded({ 8: 3n, 9: 4n })).asked, ["n2", "n2"]);
});

Deno.test("a failed load ends the recovery only if it is that of the chosen disk", async () => {
  const { end, commands } = await loaded({}, { broken: "n2" });
  assert.deepEqual([end.outcome, commands], ["failed", LOADS]);
  assert.match(end.why ?? "", /nothing was stopped.*--from n1$/);
  assert.equal((await loaded({}, { broken: "n1" })).commands.at(-1), "succeed n2");
});

Deno.test("a plugin can refuse the loaded data because a client has seen more", async () => {
  const consequences: NonNullable<Service["consequences"]> = ({ node, surveyed }) => {
    const log = surveyed[node.name]?.log;
    return typeof log === "object" && log.index < 9n
      ? {
        objection: {
          rule: "S19",
          evidence: "a client has seen 9",
          unblock: "rebuild from the client",
          preconditions: [{ kind: "snapshot" }],
        },
      }
      : {};
  };
  const { end, commands } = await loaded({ 9: 8n }, { more: { consequences } });
  assert.deepEqual([end.outcome, end.why, commands], ["refused", "a client has seen 9", LOADS]);
});

Deno.test("a member in a crash loop does not block a recovery, but its disk is read again after the fence", async () => {
  const recovery = async (indexAtFence: bigint, says?: ServiceView) => {
    const { world, given, how, logs } = lost();
    world.onRun = (command) => {
      if (command === "fence n1") logs.set("n1", indexAtFence);
    };
    const check: typeof given.outside.checks.check = async (_, node) => {
      const facts = await world.check(node);
      if (node.name !== "n1" || facts.process !== "yes") return facts;
      return { ...facts, view: says, activity: { run: "9@1", workBytes: 0, crashLoop: { damaged: false } } };
    };
    const crashing = { ...given, outside: { ...given.outside, checks: { ...given.outside.checks, check } } };
    await runRecovery(crashing, how, (happening) => world.events.push(happening), world.stop.signal);
    return { done: deeds(world).slice(0, 3), rules: world.refusedBy() };
  };
  const fences = ["n1: fence n1", "n2: fence n2"];
  assert.deepEqual((await recovery(9n)).done, [...fences, `n2: succeed n2 ${clusterId}`]);
  assert.deepEqual(await recovery(10n), { done: fences, rules: ["S19"] });
  assert.deepEqual(
    (await recovery(8n, view("a1", { linearizable: "unknown" }))).done,
    [],
    "it reports a leader",
  );
});

Deno.test("the disk of a member whose crash loop begins during the tests is also read again", async () => {
  const test = step("test", run(sh`test-copy`), { on: node(host("n2")), effect: nothing, idempotent: true });
  const { world, given, how, logs } = lost(yes, undefined, [test]);
  let isCrashing = false;
  world.onRun = (command) => {
    isCrashing ||= command === "test-copy";
    if (command === "fence n1") logs.set("n1", 10n);
  };
  const check: typeof given.outside.checks.check = async (_, node) => {
    const facts = await world.check(node);
    if (!isCrashing || node.name !== "n1" || facts.process !== "yes") return facts;
    return {
      ...facts,
      view: undefined,
      activity: { run: "9@1", workBytes: 0, crashLoop: { damaged: false } },
    };
  };
  const crashing = { ...given, outside: { ...given.outside, checks: { ...given.outside.checks, check } } };
  await runRecovery(crashing, how, (happening) => world.events.push(happening), world.stop.signal);
  assert.deepEqual(deeds(world), ["n2: test-copy", "n1: fence n1", "n2: fence n2"]);
  assert.deepEqual(world.refusedBy(), ["S19"]);
});

Deno.test("the disk of a pod in the kubelet's back-off is also read again", async () => {
  const { world, given, how, logs } = lost();
  world.kill("n1");
  world.onRun = (command) => {
    if (command === "fence n1") logs.set("n1", 10n);
  };
  const check: typeof given.outside.checks.check = async (_, node) => {
    const facts = await world.check(node);
    if (node.name !== "n1" || facts.fenced === "yes") return facts;
    return { ...facts, unit: { ...facts.unit, active: "failed", restarts: undefined } };
  };
  const backingOff = { ...given, outside: { ...given.outside, checks: { ...given.outside.checks, check } } };
  await runRecovery(backingOff, how, (happening) => world.events.push(happening), world.stop.signal);
  assert.deepEqual(deeds(world), ["n1: fence n1", "n2: fence n2"]);
});

for (
  const [after, advice] of [["fence n2", /same command again/], ["succeed", /`quorate apply kv`/]] as const
) {
  Deno.test(`a recovery that is interrupted after "${after}" names the command that continues it`, async () => {
    const plain = serviceWith([]);
    const start = step("start", run(sh`start`), { on: node(host("n2")), effect: nothing, idempotent: true });
    const steps: Service["steps"] = (change, context) => [...plain.steps(change, context), start];
    const { world, go } = lost(yes, "n1 n2 n3 n4 n5", [], { steps });
    world.onRun = (command) => {
      if (command.startsWith(after)) world.stop.abort();
    };
    assert.equal((await go()).outcome, "unfinished");
    assert.match(world.events.find((event) => event.event === "runEnded")?.why ?? "", advice);
  });
}
