/** Tests the apply loop on an in-memory fleet: which commands run, and how a run ends. */
import assert from "node:assert/strict";
import type { Checks } from "../../../src/engine/view/node_checks.ts";
import {
  management,
  must,
  node,
  not,
  nothing,
  run,
  running,
  type Service,
  sh,
  step,
  voter,
} from "../../../mod.ts";
import { applyService } from "../../../src/engine/apply.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import { exitCodeOf } from "../../../src/model/problems/exit_codes.ts";
import { host, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { ends, hosts, World, world } from "./world.ts";

Deno.test("a steady service costs one check, no lock and no command", async () => {
  const w = world("n1 n2 n3");
  await ends(w, "steady", 0);
  assert.deepEqual([w.log, w.looks, w.open.size], [[], 1, 0]);
});

Deno.test("a member is added: staged, registered, started, promoted, each once and on its own node", async () => {
  const w = world("n1 n2 n3 n4");
  await ends(w, "converged", 1);
  assert.deepEqual(w.log, ["n4: stage n4", "n2: register n4", "n4: start n4", "n2: promote a4"]);
  assert.equal(w.names, "n1 n2 n3 n4");
  await ends(w, "steady");
});

Deno.test("an uninvolved host is checked before a change, but not at every step", async () => {
  const w = world("n1 n2 n3 n4");
  await ends(w, "converged", 1);
  assert.equal(w.asked.n5, 2, "once, and once more under the lock");
  assert.ok((w.asked.n4 ?? 0) > 3);
});

Deno.test("a replacement adds the new member, transfers leadership, and fences the old node", async () => {
  const w = world("n2 n3 n4", "n1 n2 n3", { moveAll: true });
  await ends(w, "converged");
  assert.deepEqual(w.log.map((l) => l.split(": ")[1]), [
    "stage n4",
    "register n4",
    "start n4",
    "promote a4",
    "hand-over a1",
    "remove a1",
    "fence n1",
    "set-aside n1",
  ]);
  assert.equal(w.names, "n2 n3 n4");
});

Deno.test("a dead member on an unreachable node is removed first, and retired when the node returns", async () => {
  const w = world("n1 n2 n4");
  w.kill("n3");
  w.silent.add("n3");
  await ends(w, "converged");
  assert.deepEqual([w.log[0], w.names], ["n2: remove a3", "n1 n2 n4"]);
  w.silent.delete("n3");
  await ends(w, "converged");
  assert.deepEqual(w.log, ["n3: fence n3", "n3: set-aside n3"]);
});

Deno.test("a member is added while the leader is out of the manager's reach", async () => {
  const w = world("n1 n2 n3 n4");
  w.silent.add("n1");
  await ends(w, "converged");
  assert.deepEqual([w.names, w.leader], ["n1 n2 n3 n4", w.idOf("n1")]);
});

Deno.test("a failure on the management node does not refer to the service's log", async () => {
  const w = new World(world("n1 n2 n3 n4").target, "n1 n2 n3", {
    ...fakeService,
    steps: () => [step("sums", run(sh`sums`), { on: management, effect: nothing, idempotent: true })],
  });
  w.luck = () => ({ says: "a: FAILED" });
  await ends(w, "failed", 0);
  const [failed] = w.events.flatMap((e) => e.event === "stepFailed" ? [e.failure] : []);
  assert.deepEqual([failed?.on, failed?.output], ["management", "a: FAILED"]);
  assert.match(failed?.next ?? "", /^fix the error on the management node/);
});

Deno.test("a silent host is not asked any more once its member was removed", async () => {
  const w = world("n1 n2 n4");
  w.kill("n3");
  w.silent.add("n3");
  let asked: number | undefined;
  w.onRun = (command) => {
    if (command === "remove a3") asked = w.asked.n3;
  };
  await ends(w, "converged");
  assert.deepEqual([w.names, w.asked.n3], ["n1 n2 n4", asked]);
});

Deno.test("one check of a dead member's host serves both its removal and the step before", async () => {
  const w = new World(world("n1 n2 n4").target, "n1 n2 n3", {
    ...fakeService,
    steps: (change, context) => [
      step("pause", run(sh`pause`), { on: node(host("n1")), effect: nothing, idempotent: true }),
      step("must", must(not(running(host("n3"))), "it runs", "wait")),
      ...fakeService.steps(change, context).filter(({ id }) => id !== "hand-over"),
    ],
  });
  w.kill("n3");
  let before: Readonly<Record<string, number>> = {};
  const asked: number[] = [];
  w.onRun = (command) => {
    if (command === "pause") {
      w.now += 200;
      before = { ...w.asked };
    }
    if (command === "remove a3") {
      asked.push(...["n1", "n2", "n3"].map((name) => (w.asked[name] ?? 0) - (before[name] ?? 0)));
    }
  };
  await ends(w, "converged");
  assert.deepEqual(asked, [0, 0, 1]);
});

Deno.test("a promotion is checked if the service's reply does not confirm it", async () => {
  const w = new World(world("n1 n2 n3 n4").target, "n1 n2 n3", {
    ...fakeService,
    steps: (change, context) =>
      fakeService.steps(change, context).map((one) =>
        one.id === "promote:n4" ? { ...one, verify: voter(host("n4")) } : one
      ),
  });
  w.luck = (command) => command.startsWith("promote") ? { says: "will do", code: 0 } : undefined;
  await ends(w, "failed");
  const [failed] = w.told("stepFailed");
  assert.equal(failed?.event === "stepFailed" && failed.failure.cause, "notVerified");
});

Deno.test("a crashed member is started; a stopped cluster is started", async () => {
  const w = world("n1 n2 n3");
  w.kill("n2");
  await ends(w, "converged");
  assert.deepEqual(w.log, ["n2: start n2"]);
  for (const n of ["n1", "n2", "n3"]) w.kill(n);
  await ends(w, "converged");
  assert.deepEqual([...w.log].sort(), ["n1: start n1", "n2: start n2", "n3: start n3"]);
});

// ---- one manager ----------------------------------------------------------------------------------------------------

Deno.test("apply exits with 0 at once if another local process holds the lock", async () => {
  const w = world("n1 n2 n3 n4");
  w.localLock = false;
  await ends(w, "yielded", 0);
  assert.deepEqual([w.looks, w.log, exitCodeOf.yielded], [0, [], 0]);
});

Deno.test("apply runs nothing and exits quietly if another manager holds a node's lock", async () => {
  for (const node of ["n1", "n3", "n4"]) {
    const w = world("n1 n2 n3 n4");
    w.busy.set(node, "other:7");
    await ends(w, "yielded", 0);
    assert.deepEqual(w.log, []);
    assert.deepEqual(w.told("yielded"), [{ event: "yielded", holder: "other:7" }]);
  }
});

Deno.test("a majority of nodes that cannot be locked stops every change (S20)", async () => {
  const w = world("n1 n2 n3 n4");
  w.unlockable = true;
  await ends(w, "refused", 0);
  assert.deepEqual([w.log, w.refusedBy()], [[], ["S20"]]);
});

Deno.test("facts from before the locks are checked again under them", async () => {
  const w = world("n1 n2 n3 n4");
  await ends(w, "converged");
  const first = w.events.findIndex((e) => e.event === "changeStarted");
  assert.equal(w.events.slice(0, first).filter((e) => e.event === "observed").length, 2);
});

Deno.test("an irreversible step does not run after the majority of the locks is lost", async () => {
  const w = world("n1 n2");
  w.onLook = () => {
    if (w.open.size > 0) { for (const s of w.open.values()) s.held = false; }
  };
  await ends(w, "refused");
  assert.deepEqual(w.refusedBy(), ["S20"]);
  assert.ok(!w.log.some((l) => l.includes("remove")), w.log.join());
});

// ---- refusals -------------------------------------------------------------------------------------------------------

Deno.test("a refusal runs nothing, takes no lock, and says why", async () => {
  const w = world("n4 n5");
  await ends(w, "refused", 0);
  assert.deepEqual([w.log, w.open.size, w.refusedBy()], [[], 0, ["S10"]]);
});

Deno.test("S9: shrinking from three members to one takes two runs, and the first announces the second", async () => {
  const w = world("n3");
  await ends(w, "unfinished", 1);
  assert.deepEqual([w.names, w.refusedBy()], ["n1 n3", ["S9"]]);
  await ends(w, "converged", 1);
  assert.equal(w.names, "n3");
});

Deno.test("S9: completed replacements do not count towards the removal limit", async () => {
  const w = world("n3 n4 n5");
  await ends(w, "converged", 2);
  assert.equal(w.names, "n3 n4 n5");
});

Deno.test("S7: a member that dies between two steps is started before the removal", async () => {
  const w = world("n1 n2 n3 n4", "n1 n2 n3 n4 n5");
  w.leader = "a5";
  w.onRun = (command) => {
    if (command === "hand-over a5") w.kill("n2");
  };
  await ends(w, "converged", 2);
  assert.deepEqual(w.log.map((l) => l.split(": ")[1]).slice(0, 3), ["hand-over a5", "start n2", "remove a5"]);
});

Deno.test("S3: a conflict that appears between two steps stops the change", async () => {
  const w = world("n1 n2 n3 n4");
  w.onRun = (command) => {
    if (command === "register n4") w.data.set("n5", "a2"); // a disk of n2 was copied to n5 …
  };
  w.onLook = () => {
    if (w.data.has("n5")) w.data.set("n3", "a2"); // … and n3 says that it is n2
  };
  await ends(w, "unfinished", 0);
  assert.ok(w.refusedBy().includes("S3"), w.refusedBy().join());
  // Starting a learner is harmless. A promotion changes the votes, so it needs a check of all nodes, which
  // finds the conflict.
  assert.ok(!w.log.some((l) => l.includes("promote")));
});

Deno.test("S24: a guard that cannot be answered stops the case; it neither skips the step nor runs it", async () => {
  const w = world("n1 n2 n3 n4");
  w.onRun = (command) => {
    if (command === "register n4") w.silent.add("n4");
  };
  await ends(w, "unfinished", 0);
  assert.deepEqual(w.refusedBy(), ["S24"]);
  assert.deepEqual(w.log, ["n4: stage n4", "n2: register n4"]);
  assert.equal(w.names, "n1 n2 n3 ?*", "resumed by id by a later run");
});

Deno.test("an election between two steps is waited out; one that does not end stops the change", async () => {
  for (const [forMs, outcome] of [[4_000, "converged"], [1e9, "quorumLost"]] as const) {
    const w = world("n1 n2 n3 n4");
    let until = 0;
    w.onRun = (command) => {
      if (command === "start n4") [w.electing, until] = [true, w.now + forMs];
    };
    w.onLook = () => {
      if (w.now > until) w.electing = false;
    };
    await ends(w, outcome);
    assert.equal(w.log.includes("n2: promote a4"), outcome === "converged");
  }
});

Deno.test("S24: a plugin's steps can declare a longer wait for elections", async () => {
  for (const unserved of [{}, { unserved: true }] as const) {
    const shake = step("shake", run(sh`shake`), { on: node(host("n1")), effect: nothing, idempotent: true });
    const steps: Service["steps"] = (change, context) =>
      fakeService.steps(change, context).flatMap((s) =>
        s.id === "promote:n4" ? [shake, { ...s, retry: { forMs: 60_000, everyMs: 1_000, ...unserved } }] : [s]
      );
    const w = new World(target("n1 n2 n3 n4", hosts), "n1 n2 n3", { ...fakeService, steps });
    let until = 0;
    w.onRun = (command) => {
      if (command !== "shake") return;
      // Advance the clock, so that the earlier facts are stale.
      w.now += 6_000;
      [w.electing, until] = [true, w.now + 40_000];
    };
    w.onLook = () => {
      if (w.now > until) w.electing = false;
    };
    await ends(w, "unserved" in unserved ? "converged" : "unfinished");
  }
});

Deno.test("a transient condition is awaited for 15 s or twice policy.stabilize, but at most half the deadline", async () => {
  const why = { rule: "S24", evidence: "n2 did not serve yet", unblock: "wait", passes: true } as const;
  const service: Service = { ...fakeService, forbids: () => why };
  const cases = [[5_000, 600_000, 15_000], [20_000, 600_000, 40_000], [20_000, 60_000, 30_000]] as const;
  for (const [stabilizeMs, deadlineMs, waited] of cases) {
    const w = new World(target("n1 n2 n3 n4", hosts, { stabilizeMs, deadlineMs }), "n1 n2 n3", service);
    await ends(w, "refused", 0);
    assert.deepEqual([w.refusedBy(), w.log], [["S24"], []]);
    assert.ok(w.now >= waited && w.now < waited + 1_000, `${w.now} ms`);
  }
});

// ---- failures, tries, undo ------------------------------------------------------------------------------------------

Deno.test("after a change, the cluster must stay healthy for all of policy.stabilize", async () => {
  const calm = world("n1 n2 n4 n3", "n1 n2 n3", { stabilizeMs: 5_000 });
  let promoted = 0;
  calm.onRun = (command) => {
    if (command === "promote a4") promoted = calm.now;
  };
  await ends(calm, "converged");
  assert.ok(calm.now - promoted >= 5_000 && calm.now - promoted < 7_500, `${calm.now - promoted} ms`);
  const shaken = world("n1 n2 n3 n4", "n1 n2 n3", { stabilizeMs: 5_000 });
  let at = Infinity;
  shaken.onRun = (command) => {
    if (command === "promote a4") at = shaken.now;
  };
  shaken.onLook = () => {
    shaken.electing = shaken.now > at + 3_000 && shaken.now < at + 5_000;
  };
  await ends(shaken, "converged");
  assert.ok(shaken.now - at >= 8_500, `${shaken.now - at} ms`);
});

Deno.test("S1: a cluster is remembered once it has a quorum, and that forbids a new bootstrap", async () => {
  const w = world("n1 n2 n3");
  await ends(w, "steady");
  assert.notEqual(w.memory.clusterId, undefined);
  for (const n of ["n1", "n2", "n3"]) {
    w.kill(n);
    w.data.delete(n);
  }
  await ends(w, "refused", 0);
  assert.deepEqual([w.log, w.refusedBy()], [[], ["S1"]]);
});

for (const what of ["lock", "memory", "journal"] as const) {
  Deno.test(`a ${what} that cannot be written is reported, and stops changes but not checks`, async () => {
    const why = `Cannot write ${what}: no room is left on that file system`;
    const w = world("n1 n2 n3 n4");
    w.unwritable.set(what, why);
    await ends(w, "refused", 0);
    assert.ok(w.looks > 0);
    assert.deepEqual(w.log, [], "nothing was run");
    const [refused] = w.told("refused");
    assert.ok(refused?.event === "refused");
    assert.deepEqual(refused.refusals.map((r) => [r.rule, r.evidence]), [["state", why]]);
    w.unwritable.clear();
    await ends(w, "converged", 1);
  });
}

Deno.test("a steady run reports an unwritable state directory, and succeeds", async () => {
  for (const what of ["lock", "memory"] as const) {
    const w = world("n1 n2 n3");
    w.unwritable.set(what, "Cannot write it");
    await ends(w, "steady", 0);
    const end = w.told("runEnded")[0];
    assert.ok(end?.event === "runEnded" && end.why === "Cannot write it", what);
  }
});

Deno.test("if the memory becomes unwritable, the running change is finished and no other begins", async () => {
  const w = world("n1 n2 n3 n4 n5");
  w.onRun = (command) => {
    if (command.includes("promote")) w.unwritable.set("journal", "the disk is full");
  };
  await ends(w, "unfinished", 1);
  assert.equal(w.members.length, 4);
  assert.deepEqual(w.refusedBy(), ["state"]);
});

Deno.test("a change that is due elsewhere does not turn a slow host into a dead one", async () => {
  const w = world("n1 n2 n3");
  w.data.set("n4", "former");
  const slow = Promise.withResolvers<void>();
  const events: Happening[] = [];
  const checks: Partial<Checks> = {
    check: async (_, node) => {
      if (node.name === "n3") await slow.promise;
      return w.check(node);
    },
    late: () => Promise.resolve(),
    // n3 has just been started, so its peers cannot reach it yet.
    peers: () => Promise.resolve({ [w.idOf("n3")]: "no" } as const),
  };
  const ended = await applyService(w.runWith({ checks }), (happening) => {
    events.push(happening);
    // Let the slow host answer only after the check that follows the change.
    if (happening.event === "changeDone") setTimeout(slow.resolve, 20);
  }, w.stop.signal);
  assert.deepEqual([ended, events.filter((e) => e.event === "refused")], [{
    outcome: "converged",
    changed: 1,
  }, []]);
});

Deno.test("a host that is back but slow is not reported as unmanageable", async () => {
  const w = world("n1 n2 n3");
  w.data.set("n4", "former");
  w.silent.add("n3");
  w.kill("n3");
  const slow = Promise.withResolvers<void>();
  const events: Happening[] = [];
  const checks: Partial<Checks> = {
    check: async (_, node) => {
      if (node.name === "n3" && !w.silent.has("n3")) await slow.promise;
      return w.check(node);
    },
  };
  const ended = await applyService(w.runWith({ checks }), (happening) => {
    events.push(happening);
    if (happening.event !== "changeDone") return;
    w.silent.delete("n3");
    w.running.add("n3");
    w.now += 3_000;
    setTimeout(slow.resolve, 20);
  }, w.stop.signal);
  const last = events.findLast((e) => e.event === "observed");
  assert.deepEqual([ended.outcome, last?.case, last?.troubles], ["converged", "steady", []]);
});
