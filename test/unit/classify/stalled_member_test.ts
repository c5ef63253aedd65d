/** A member that runs but does not serve, or cannot write. */
import assert from "node:assert/strict";
import { fatalLine } from "../../../plugins/zookeeper/check/damage.ts";
import { findRepairs } from "../../../src/classify/repairs/crashed_or_wiped.ts";
import type { Finding } from "../../../src/classify/input.ts";
import { countStalls, notServing } from "../../../src/classify/repairs/stalled.ts";
import { advised } from "../../../src/classify/advice/refusal_advice.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import type { Activity, NodeFacts, WriteFault } from "../../../src/model/facts/node.ts";
import type { Member, Memory, Observation, Policy } from "../../../src/model/facts/observation.ts";
import type { RequestedWork } from "../../../src/model/runs/request.ts";
import { readActivity, repeatedError } from "../../../src/node/activity.ts";
import { diskFault } from "../../../src/rules/hosts/node_fit.ts";
import { restartPreflightRefusal } from "../../../src/rules/hosts/s12_restart_preflight.ts";
import { isDown } from "../../../src/classify/spares/downtime.ts";
import { cluster, host, idOf, input, sick, target, view } from "../core_samples.ts";

const THREE = "n1 n2 n3";
const MINUTE = 60_000;
const wanted = target(THREE);
const node = host("n2");
const factsIn = (seen: Observation): NodeFacts => seen.nodes.n2!;
const memberIn = (seen: Observation): Member => seen.members.find((m) => m.node === "n2")!;

/** n2 runs, and is unhealthy. */
const running = (
  activity: Partial<Activity> = {},
  member: Partial<Member> = {},
  facts: Partial<NodeFacts> = {},
): Observation =>
  cluster(wanted, THREE, {
    members: { n2: { ...sick, ...member } },
    nodes: { n2: { activity: { run: "1@1", workBytes: 0, ...activity }, ...facts } },
  });
const fullDisk = { freeBytes: 0, totalBytes: 1e9, readOnly: false };
const faultOf = (disk: NodeFacts["disk"]): WriteFault | undefined =>
  diskFault(factsIn(running({}, {}, { disk })));

interface Before {
  readonly policy?: Policy;
  readonly attempts?: Memory["attempts"];
}

/** The finding of a second check, `afterMs` after the first. */
function found(
  seen: Observation,
  afterMs: number,
  { policy = wanted.policy, attempts = {} }: Before = {},
): Finding {
  const memory = countStalls({ attempts }, running(), 0, wanted.policy);
  const i = input({ ...wanted, policy }, seen, { memory, wallMs: afterMs });
  const finding = notServing(i, memberIn(seen), node, factsIn(seen));
  return finding.kind === "change" ? finding : { ...finding, refusal: advised(i, finding.refusal) };
}
const changeOf = (finding: Finding): Change | undefined =>
  finding.kind === "change" ? finding.change : undefined;
const isRestart = (finding: Finding): boolean =>
  finding.kind === "change" && finding.change.case === "repairCrashed" && finding.change.stalled === true;
const said = (finding: Finding): string =>
  finding.kind === "change" ? "" : `${finding.refusal.evidence}\n${finding.refusal.unblock}`;

Deno.test("a member that makes no progress is restarted after the grace period, and not before", () => {
  assert.match(said(found(running({ error: "no space" }), MINUTE - 1)), /its log repeats: no space/);
  assert.ok(isRestart(found(running(), MINUTE)));
  const { restartAfterMs: _, ...policy } = wanted.policy;
  assert.equal(found(running(), MINUTE, { policy }).kind, "wait");
});

Deno.test("a member that healthy members follow is neither restarted nor replaced, unless it stores no write", () => {
  const followed = (seen: Observation): Observation => {
    const follower = { ...seen.nodes.n1!, view: { ...view(idOf(seen, "n1")), leaderId: idOf(seen, "n2") } };
    return { ...seen, nodes: { ...seen.nodes, n1: follower } };
  };
  const finding = found(followed(running()), 10 * MINUTE);
  assert.match(said(finding), /will not restart the member, because it is the leader of healthy members/);
  assert.equal(countStalls({ attempts: {} }, followed(running()), 0, wanted.policy).stalled, undefined);
  assert.equal(isDown(input(wanted, followed(running())), node), false);

  const storesNothing = running({}, { writeFault: { why: "it stores no write" } });
  assert.ok(isRestart(found(followed(storesNothing), MINUTE)));
  assert.equal(isDown(input(wanted, followed(running({}, {}, { process: "no" }))), node), true);
});

Deno.test("loading data, a new process or a lost quorum starts the grace period again", () => {
  assert.equal(found(running({ workBytes: 1e8 }), MINUTE).kind, "wait");
  assert.equal(found(running({ run: "2@2" }), MINUTE).kind, "wait");
  const memory = countStalls({ attempts: {} }, running(), 0, wanted.policy);
  assert.deepEqual(countStalls(memory, { ...running(), state: "lost" }, 1, wanted.policy), { attempts: {} });
});

/**
 * Returns the minute in which the member is restarted, or undefined if that does not happen within two hours.
 * `at` gives its activity in each minute.
 */
function restartMinute(
  at: (minute: number) => Partial<Activity>,
  attempts: Memory["attempts"] = {},
): number | undefined {
  let memory: Memory = { attempts };
  return Array.from({ length: 120 }, (_, minute) => minute).find((minute) => {
    const seen = running(at(minute));
    const wallMs = minute * MINUTE;
    memory = countStalls(memory, seen, wallMs, wanted.policy);
    return isRestart(
      notServing(input(wanted, seen, { memory, wallMs }), memberIn(seen), node, factsIn(seen)),
    );
  });
}

Deno.test("a member whose data does not grow is restarted, whatever it transfers", () => {
  const GB = 1e9;
  const afterTimeout = wanted.policy.joinTimeoutMs / MINUTE + 1;
  const chatter = (minute: number) => ({ workBytes: minute * 1e7, storedBytes: GB });
  assert.equal(restartMinute(chatter), 1);
  const sameSnapshot = (minute: number) => ({ workBytes: minute * GB, storedBytes: minute % 2 * GB });
  assert.equal(restartMinute(sameSnapshot), 7);
  assert.equal(restartMinute((m) => ({ memoryBytes: m * 1e7, storedBytes: GB })), afterTimeout, "a leak");
  assert.equal(restartMinute((m) => ({ workBytes: m * GB })), afterTimeout, "its data is not measured");
});

Deno.test("a member that loads for longer than policy.joinTimeout gets more time after each restart", () => {
  const loads = (minute: number) => ({ memoryBytes: minute * 1e8, storedBytes: 1e11 });
  const after = (count: number) => restartMinute(loads, { "repairCrashed:n2": { count, lastMs: 0 } });
  assert.deepEqual([restartMinute(loads), after(1), after(2)], [31, 61, undefined]);
  const loading = running({ memoryBytes: 1e8 });
  const attempts = { "repairCrashed:n2": { count: 1, lastMs: 0 } };
  assert.match(said(found(loading, MINUTE)), /to take 30m; if it needs longer, raise policy\.joinTimeout/);
  assert.match(said(found(loading, MINUTE, { attempts })), /to take 1h; .* raise policy\.joinTimeout/);
  assert.doesNotMatch(said(found(loading, 10_000)), /joinTimeout/);
});

Deno.test("a check without an answer does not start the grace period again", () => {
  const memory = countStalls({ attempts: {} }, running(), 0, wanted.policy);
  assert.equal(countStalls(memory, running({}, { health: "unknown" }), 1, wanted.policy), memory);
});

Deno.test("a large snapshot may take hours to reach the disk, and many minutes to load", () => {
  assert.equal(restartMinute((m) => ({ workBytes: m * 5e6, storedBytes: m * 5e6 })), undefined);
  const viaMemory = (minute: number) => ({
    memoryBytes: Math.min(minute, 9) * 1e9,
    storedBytes: Math.max(0, minute - 9) * 1e8,
  });
  assert.equal(restartMinute(viaMemory), undefined);
  assert.equal(restartMinute((m) => ({ workBytes: Math.min(m, 9) * 1e9, storedBytes: 9e9 })), 10);
});

Deno.test("a stalled member's progress is measured by its data, not by the bytes that its process writes", () => {
  const said = (out: string) => ({ code: 0, out, err: "" });
  const { activity } = readActivity(
    {
      activity: said(`7 (java) S${" 0".repeat(20)} 2\nrchar: 5\nwchar: 900000000\n`),
      stored: said("8\t/data/\n4\t/log/\n12\ttotal\n"),
    },
    {},
    { begunMs: 1, tookMs: 1 },
  );
  assert.deepEqual([activity?.workBytes, activity?.memoryBytes, activity?.storedBytes], [5, 8192, 12_288]);
});

Deno.test("a busy member that does not log is restarted, unless its disk is full", () => {
  const busy = (writeFault: WriteFault): Finding =>
    found(running({ workBytes: 1e9 }, { writeFault }), MINUTE);
  assert.ok(isRestart(busy({ why: "it does not log" })));
  assert.match(said(busy(faultOf(fullDisk)!)), /free some space on n2/);
  assert.equal(faultOf({ ...fullDisk, reservedBytes: 1e8 }), undefined, "root may use the reserve");
  assert.equal(faultOf({ ...fullDisk, totalBytes: 0 }), undefined, "ramfs has no size");
});

Deno.test("after a restart that has not helped, a rebuild is advised, or made if the log proves the damage", () => {
  const attempts = { "repairCrashed:n2": { count: 1, lastMs: 0 } };
  assert.match(said(found(running(), MINUTE, { attempts })), /has not helped.*quorate rebuild/);
  assert.equal(changeOf(found(running({ damage: "crc mismatch" }), MINUTE, { attempts }))?.case, "rebuild");
  assert.ok(isRestart(found(running(), 10 * MINUTE, { attempts })), "it is tried again later");
});

// https://issues.apache.org/jira/browse/ZOOKEEPER-2561, under a unit with Restart=always.
Deno.test("a member in a crash loop has its data tested, whatever its last error is", () => {
  const loop = (cause: string, { ageMs = 500, code = 0 } = {}): Finding => {
    const out =
      `ERROR x - Unexpected exception, exiting abnormally\nCaused by: java.io.IOException: ${cause}\n`;
    const asks = {
      activity: { code: 0, out: `7 (java) S${" 0".repeat(21)}\n`, err: "" },
      "crash-log": { code, out, err: "" },
    };
    const { activity } = readActivity(asks, { fatalLine }, { begunMs: ageMs, tookMs: 1 });
    return found(running(activity, {}, { unit: { ...factsIn(running()).unit, restarts: 3 } }), 0);
  };
  assert.equal(changeOf(loop("CRC check failed"))?.case, "rebuild");
  const test = changeOf(loop("Permission denied"));
  assert.equal(
    test?.case === "rebuild" && test.why,
    "it exits at each start; its last error: Permission denied",
  );
  assert.equal(loop("CRC check failed", { ageMs: MINUTE }).kind, "wait", "this process has got further");
  assert.equal(loop("CRC check failed", { code: 1 }).kind, "wait", "the restarts were long ago");
});

// https://github.com/apache/kafka/pull/19736, under a unit with Restart=always.
Deno.test("a member that crashes on a read-only or full disk gets the same advice with and without a process", () => {
  for (const disk of [{ ...fullDisk, freeBytes: 1e8, readOnly: true }, fullDisk]) {
    const advice = (process: NodeFacts["process"]): readonly string[] =>
      findRepairs(input(wanted, running({ crashLoop: { damaged: false } }, {}, { disk, process }))).map(said);
    assert.deepEqual(advice("yes"), advice("no"));
    assert.match(advice("yes").join(), disk.readOnly ? /read-only\n.*mount an empty one/ : /is full/);
  }
});

Deno.test("a member that is still starting counts as down once it makes no progress, and is never killed", () => {
  const unit = { ...factsIn(running()).unit, active: "activating" } as const;
  const starting = (workBytes: number): Observation => running({ workBytes }, {}, { unit });
  const memory = countStalls({ attempts: {} }, starting(0), 0, wanted.policy);
  const isDownAt = (seen: Observation, wallMs: number): boolean =>
    isDown(input(wanted, seen, { memory, wallMs }), node);
  assert.equal(isDownAt(starting(0), MINUTE - 1), false);
  assert.equal(isDownAt(starting(1e8), MINUTE), false);
  assert.equal(isDownAt(starting(0), MINUTE), true);
  assert.equal(found(starting(0), MINUTE).kind, "wait");
});

Deno.test("a start that has failed and still makes no progress is reported without another wait", () => {
  const unit = { ...factsIn(running()).unit, active: "activating" } as const;
  const memory = countStalls(
    { attempts: { "repairCrashed:n2": { count: 9, lastMs: 0 } } },
    running(),
    0,
    wanted.policy,
  );
  const kinds = (workBytes: number) =>
    findRepairs(
      input(wanted, running({ workBytes }, {}, { unit }), { memory, wallMs: MINUTE, mayWait: true }),
    )
      .map(({ kind }) => kind);
  assert.deepEqual([kinds(0), kinds(1e8)], [["refusal"], ["wait"]]);
});

Deno.test("a member with a full disk may be taken out for maintenance, but not restarted", () => {
  const seen = running({}, {}, { disk: fullDisk });
  const member = memberIn(seen);
  const refusal = (requested: RequestedWork): string | undefined =>
    restartPreflightRefusal(
      seen,
      { case: "task", task: "", why: "", member, node, disturbs: true, requested },
      {},
      [],
      0,
    )
      ?.evidence;
  assert.equal(refusal({ do: "stop", on: [], entries: {} }), undefined);
  assert.match(refusal({ do: "restart" }) ?? "", /is full/);
});

Deno.test("the error that a log repeats most often is quoted without its time", () => {
  const zap = (count: number): string =>
    `{"level":"warn","ts":"${count}","msg":"prober failed","error":"dial 10.0.0.${count}: refused"}`;
  assert.equal(
    repeatedError([zap(1), '{"level":"warn","msg":"slow"}', zap(2)].join("\n")),
    "prober failed: dial 10.0.0.2: refused",
  );
  assert.equal(
    repeatedError(`${zap(1)}\n${zap(2)}\n2026-01-02 03:04:05,678 ERROR cannot log`),
    "ERROR cannot log",
  );
  assert.equal(repeatedError("INFO the backlog -1 is the default"), undefined);
  assert.equal(repeatedError("INFO all is well"), undefined);
});

Deno.test("the advice for a member with an expired certificate is to renew it", () => {
  const expiry = {
    path: "/etc/peer.crt",
    use: "peer",
    untilMs: -1,
    state: "expired",
    managed: false,
  } as const;
  const expired = running({}, {}, { notices: [{ code: "certificate", text: "", expiry }] });
  for (const afterMs of [0, MINUTE]) {
    assert.match(
      said(found(expired, afterMs)),
      /\nrenew what has expired on n2: \/etc\/peer.crt\. `quorate certs/,
    );
  }
});
