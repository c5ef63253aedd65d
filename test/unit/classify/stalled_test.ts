/** A member that runs but does not serve, or cannot write. */
import assert from "node:assert/strict";
import { countStalls, notServing } from "../../../src/classify/stalled.ts";
import { repeatedError } from "../../../src/node/activity.ts";
import { diskFault } from "../../../src/rules/node_fit.ts";
import { samplesOf } from "../../../src/plan/sample.ts";
import { target } from "../core_samples.ts";

const wanted = target("n1 n2 n3", "n1 n2 n3");
const [{ seen: crashed, change: { member, node } }] = samplesOf(wanted, "repairCrashed");
const MINUTE = 60_000;

function running(activity = {}, more = {}) {
  const before = crashed.nodes[node.name];
  const facts = {
    ...before,
    process: "yes",
    unit: { ...before.unit, active: "active" },
    activity: { run: "1@1", workBytes: 0, ...activity },
  };
  const members = crashed.members.map((m) => m.id === member.id ? { ...m, ...more } : m);
  return { ...crashed, members, nodes: { ...crashed.nodes, [node.name]: facts } };
}

/** The finding of a second check, `afterMs` after the first. */
function found(seen, afterMs, { policy = {}, attempts = {} } = {}) {
  const memory = countStalls({ attempts }, running(), 0);
  const judge = { forbids: () => undefined };
  const i = {
    target: { ...wanted, policy: { ...wanted.policy, ...policy } },
    seen,
    memory,
    judge,
    wallMs: afterMs,
  };
  return notServing(i, seen.members.find((m) => m.id === member.id), node, seen.nodes[node.name]);
}

Deno.test("a member that makes no progress is restarted after the grace period, and not before", () => {
  assert.match(
    found(running({ error: "no space" }), MINUTE - 1).refusal.evidence,
    /its log repeats: no space/,
  );
  assert.equal(found(running(), MINUTE).change.stalled, true);
  assert.equal(found(running(), MINUTE, { policy: { restartAfterMs: undefined } }).kind, "wait");
});

Deno.test("loading data, a new process or a lost quorum starts the grace period again", () => {
  assert.equal(found(running({ workBytes: 1e8 }), MINUTE).kind, "wait");
  assert.equal(found(running({ run: "2@2" }), MINUTE).kind, "wait");
  const memory = countStalls({ attempts: {} }, running(), 0);
  assert.deepEqual(countStalls(memory, { ...running(), state: "lost" }, 1), { attempts: {} });
});

Deno.test("a busy member that does not log is restarted, unless its disk is full", () => {
  const busy = (writeFault) => found(running({ workBytes: 1e9 }, { writeFault }), MINUTE);
  assert.equal(busy({ why: "it does not log" }).change.stalled, true);
  const disk = { freeBytes: 0, totalBytes: 1e9, readOnly: false };
  assert.match(busy(diskFault({ node: "n2", disk })).refusal.unblock, /free some space on n2/);
  assert.equal(
    diskFault({ node: "n2", disk: { ...disk, reservedBytes: 1e8 } }),
    undefined,
    "root may use the reserve",
  );
});

Deno.test("after a restart that has not helped, a rebuild is advised, or made if the log proves the damage", () => {
  const attempts = { [`repairCrashed:${node.name}`]: { count: 1, lastMs: 0 } };
  assert.match(found(running(), MINUTE, { attempts }).refusal.unblock, /has not helped.*quorate rebuild/);
  assert.equal(found(running({ damage: "crc mismatch" }), MINUTE, { attempts }).change.case, "rebuild");
  assert.equal(found(running(), 10 * MINUTE, { attempts }).change.stalled, true, "it is tried again later");
});

Deno.test("the error that a log repeats most often is quoted without its time", () => {
  const zap = (n) => `{"level":"warn","ts":"${n}","msg":"prober failed","error":"dial 10.0.0.${n}: refused"}`;
  assert.equal(
    repeatedError([zap(1), '{"level":"warn","msg":"slow"}', zap(2)].join("\n")),
    "prober failed: dial 10.0.0.2: refused",
  );
  assert.equal(
    repeatedError(`${zap(1)}\n${zap(2)}\n2026-01-02 03:04:05,678 ERROR cannot log`),
    "ERROR cannot log",
  );
  assert.equal(repeatedError("INFO all is well"), undefined);
});
