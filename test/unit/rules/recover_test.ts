/** S19: when an operator may recover a cluster, and from which disk. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { Reason } from "../../../src/model/problems/reason.ts";
import type { Latch, NodeFacts } from "../../../src/model/facts/node.ts";
import { quorate } from "../../../src/model/advice/remedy.ts";
import type { Surveyed } from "../../../src/playbook/contract/plugin.ts";
import { statement } from "../../../src/report/recovery_prompt.ts";
import { plainText } from "../../../src/report/lines.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { judgeRecovery } from "../../../src/rules/recovery/s19_recover_newest_disk.ts";
import { whySnapshotIsForeign } from "../../../src/playbook/survey/snapshot_origin.ts";
import { judgeRestore } from "../../../src/rules/recovery/s19_restore.ts";
import type { RecoveryOptions } from "../../../src/rules/recovery/s19_new_cluster.ts";
import {
  cluster,
  clusterId,
  empty,
  holds,
  host,
  input,
  latch,
  type Over,
  place,
  recorded,
  rulesOf,
  target,
  unreachable,
  view,
} from "../core_samples.ts";
import { behindOf } from "../../../src/playbook/survey/lost_writes.ts";

const t = target("n1 n2 n3", "n1 n2 n3 n4");
const id = (node: string) => ({ clusterId, memberId: `a${node.slice(1)}` });
/** The facts of a stopped member that has its data and its latch. */
const stopped = (node: string, voters = "n1 n2 n3"): Partial<NodeFacts> => ({
  ...holds(id(node)),
  ...latch(id(node), voters),
  view: undefined,
});
const blank: Partial<NodeFacts> = { ...empty, view: undefined, latch: "none" };
const lost = { n1: stopped("n1"), n2: unreachable, n3: unreachable, n4: blank };
const at = (term: bigint, index: bigint): Surveyed => ({ log: { term, index }, answering: [] });
const bare: Surveyed = { log: "none", answering: [], ready: "none" };
const surveyed = { n1: at(2n, 9n), n4: bare } as const;
const look = (nodes: Over["nodes"], on = t) =>
  cluster(on, "", { nodes: { ...lost, ...nodes }, state: "lost" });

interface Case {
  readonly nodes?: Over["nodes"];
  readonly logs?: Readonly<Record<string, Surveyed>>;
  readonly gone?: string;
  readonly from?: string;
  readonly on?: typeof t;
  readonly known?: RecoveryOptions["known"];
}
const judged = ({ nodes, logs, gone = "n2 n3", from, on = t, known }: Case) =>
  judgeRecovery(on, look(nodes, on), { ...surveyed, ...logs }, {
    gone: gone.split(" ").filter((g) => g !== ""),
    ...(known === undefined ? {} : { known }),
    ...(from === undefined ? {} : { from }),
  });
/** Formats the verdict as one line, such as "disk n1 fences n2", or "S19 S24" for a refusal. */
const text = (one: Case): string => {
  const found = judged(one);
  if (!("kind" in found)) return rulesOf(found).join(" ");
  return `${found.kind} ${found.node.name} fences ${found.others.map((n) => n.name).join(",")}`;
};
type Found = ReturnType<typeof judgeRecovery> | ReturnType<typeof judgeRestore>;
const refusalsOf = (found: Found) => "kind" in found ? [] : found;
const reasons = (one: Case): readonly (Reason | undefined)[] => refusalsOf(judged(one)).map((r) => r.reason);
const evidence = (one: Case): string =>
  refusalsOf(judged(one)).map((r) => `${r.evidence}; ${r.unblock}`).join("\n");
const advice = (found: Found): string => refusalsOf(found).map((r) => r.unblock).join();
/** Returns the text that the operator sees before confirming. */
const shown = (found: Found): string => "kind" in found ? statement(found).map(plainText).join(" ") : "";
const noData = [{ kind: "noData" }];
const notGone = (node: string) => [{ kind: "notGone", node }];

Deno.test("if two of three hosts are declared gone, the recovery uses the remaining disk", () => {
  assert.equal(text({}), "disk n1 fences ");
  const found = judged({});
  assert.ok("kind" in found && found.kind === "disk");
  assert.deepEqual([found.memberId, found.former, found.voters], ["a1", [clusterId], ["n1", "n2", "n3"]]);
});

Deno.test("every unreachable host must be declared gone, even if it is no voter", () => {
  assert.equal(text({ gone: "n2" }), "S19");
  assert.equal(text({ gone: "" }), "S19 S19");
  assert.equal(text({ nodes: { n4: unreachable } }), "S19");
  assert.equal(text({ nodes: { n4: unreachable }, gone: "n2 n3 n4" }), "disk n1 fences ");
});

Deno.test("recover requires --gone also for a voter that is not in the config", () => {
  const nodes = { n1: stopped("n1", "n1 n2 n3 n9 n8") };
  assert.deepEqual(reasons({ nodes }), ["n9", "n8"].map((node) => ({ kind: "notInConfig", node })));
  assert.equal(text({ nodes, gone: "n2 n3 n8 n9" }), "disk n1 fences ");
});

Deno.test("--gone is refused for a host with readable data, a running member, or an unknown name", () => {
  const logs = { n2: at(2n, 8n) };
  assert.deepEqual(reasons({ nodes: { n2: stopped("n2") }, logs }), notGone("n2"));
  const running = { n4: { ...blank, process: "yes", view: runs("n4").view } } as const;
  assert.deepEqual(reasons({ nodes: running, gone: "n2 n3 n4" }), notGone("n4"));
  assert.deepEqual(reasons({ gone: "n2 n3 n7" }), [{ kind: "noSuchHost", node: "n7" }]);
  const empties = { n2: { ...empty, ...latch(id("n2")), view: undefined } };
  assert.equal(text({ nodes: empties }), "disk n1 fences ");
});

Deno.test("--gone is refused for a host that another node can reach", () => {
  const logs = { n1: { ...at(2n, 9n), answering: ["n3"] } };
  assert.deepEqual(reasons({ logs }), [{ kind: "reachedByOthers", node: "n3", by: ["n1"] }]);
});

Deno.test("a lost host that cannot be tested is removed from the config, unless another node reaches it", () => {
  const n1 = { ...at(2n, 9n), answering: ["n3"], untested: ["n3"] };
  assert.match(
    evidence({ logs: { n1 } }),
    /n1 cannot test whether .* n3 is gone .* remove it from `nodes:`, `members:` and `spares:`/,
  );
  assert.equal(text({ on: target("n1 n2", "n1 n2 n4") }), "disk n1 fences ");
  const logs = { n1, n4: { ...bare, answering: ["n3"] } };
  assert.deepEqual(reasons({ logs }), [{ kind: "reachedByOthers", node: "n3", by: ["n4"] }]);
  assert.doesNotMatch(evidence({ logs }), /config/);
});

Deno.test("--gone is refused for a host that accepts the login, although its check fails", () => {
  const nodes = { n2: { ...unreachable, heard: true } } as const;
  assert.deepEqual(reasons({ nodes }), notGone("n2"));
  assert.deepEqual(reasons({ nodes, gone: "n3" }), notGone("n2"), "--gone is not advised either");
  const effect = { does: "succeeds", node: "n1", former: [clusterId] } as const;
  assert.equal(forbidsEffect(look({ n2: { ...unreachable, heard: true } }), effect)?.rule, "S19");
});

Deno.test("recover is refused while a disk is unreadable, because it may be the newest", () => {
  const log: Surveyed = { log: "unknown", why: "torn", answering: [] };
  assert.equal(text({ nodes: { n2: stopped("n2") }, gone: "n3", logs: { n2: log } }), "S24");
  const unmounted = { ...stopped("n2"), data: { state: "unknown", identity: "unknown", place } } as const;
  assert.equal(text({ nodes: { n2: unmounted }, gone: "n3" }), "S24");
  assert.equal(text({ nodes: { n2: unmounted } }), "disk n1 fences n2");
});

Deno.test("a store that an operator has rebuilt counts as blank, and may be the newest", () => {
  const other = { ...stopped("n2"), data: { state: "blank", identity: id("n2"), place } } as const;
  const newest = { ...at(2n, 5000n), complete: true } as const;
  const found = (log: Surveyed) => text({ nodes: { n2: other }, gone: "n3", logs: { n2: log } });
  assert.equal(
    found(newest),
    "disk n2 fences n1",
    "the two are no quorum: apply would not start the blank one",
  );
  assert.equal(found(at(2n, 5000n)), "disk n1 fences n2", "half of the data is lost");
  assert.equal(
    found({ log: "unknown", answering: [] }),
    "disk n1 fences n2",
    "it has never been in a quorum",
  );
  assert.deepEqual(reasons({ nodes: { n2: other }, logs: { n2: newest } }), notGone("n2"));
});

Deno.test("a recovery is refused while a member serves, or a majority has its data", () => {
  const serving = { ...stopped("n1"), process: "yes", view: view("a1") } as const;
  const held = { kind: "quorumHeld", cluster: clusterId, nodes: ["n1"] };
  assert.deepEqual(reasons({ nodes: { n1: serving } }), [held]);
  const logs = { n2: at(2n, 8n) };
  const enough = { kind: "enoughData", nodes: ["n1", "n2"], voters: 3 };
  assert.deepEqual(reasons({ nodes: { n2: stopped("n2") }, gone: "n3", logs }), [enough]);
  // The latch of n1 predates the growth of the cluster. That shows only once n1 runs and elects no leader.
  const alone = { n1: stopped("n1", "n1"), n4: { ...blank, ...latch({ clusterId, memberId: "a4" }) } };
  assert.deepEqual(reasons({ nodes: alone }), [{ kind: "enoughData", nodes: ["n1"], voters: 1 }]);
  const runs = {
    ...alone.n1,
    process: "yes" as const,
    view: view("a1", { linearizable: "no", local: "no" }),
  };
  assert.equal(text({ nodes: { ...alone, n1: runs } }), "disk n1 fences ");
});

Deno.test("a recovery is not advised for members that run with expired certificates", () => {
  const remedies = (...expired: readonly string[]) => {
    const expiry = {
      path: "/etc/own.pem",
      use: "server",
      untilMs: 1,
      state: "expired",
      managed: false,
    } as const;
    const leaderless = (node: string): Partial<NodeFacts> => ({
      ...stopped(node),
      process: "yes",
      view: view(id(node).memberId, { linearizable: "no", local: "no" }),
      notices: expired.includes(node) ? [{ code: "certificate", text: "", expiry }] : [],
    });
    const nodes = { n1: leaderless("n1"), n2: leaderless("n2"), n3: leaderless("n3") };
    const refused = judged({ nodes, logs: { n2: at(2n, 9n), n3: at(2n, 9n) }, gone: "" });
    const verdict = classify(input(t, look(nodes), { mayWait: false }));
    assert.ok(!("kind" in refused) && verdict.kind === "quorumLost");
    return [...refused, verdict.refusal].map((r) => r.remedies?.[0]?.do ?? r.unblock.split(", which")[0]);
  };
  assert.deepEqual(remedies("n1"), ["quorate", "quorate"], "one certificate does not explain the outage");
  const renew = "first renew the certificates that have expired on n1, n2 (/etc/own.pem)";
  assert.deepEqual(remedies("n1", "n2"), [renew, renew]);
});

Deno.test("--from overrules an unfinished bootstrap whose units are stopped and disabled", () => {
  const begun = (node: string, enabled: string): Partial<NodeFacts> => ({
    ...stopped(node),
    latch: "none",
    intent: { token: "t", members: ["n1", "n2", "n3"] },
    started: place,
    unit: { load: "loaded", active: "inactive", enabled, restarts: 0, result: "success", mainPid: 0 },
  });
  const listed: Surveyed = { ...at(2n, 9n), members: cluster(t, "n1 n2 n3").members };
  const all = (enabled: string): Case => ({
    nodes: { n1: begun("n1", enabled), n2: begun("n2", enabled), n3: begun("n3", enabled) },
    logs: { n1: listed, n2: listed, n3: listed },
    gone: "",
  });
  assert.equal(text(all("disabled")), "S19");
  assert.equal(text({ ...all("enabled"), from: "n1" }), "S19");
  assert.equal(text({ ...all("disabled"), from: "n1" }), "disk n1 fences n2,n3");
});

Deno.test("the most advanced log is taken: a later term before a higher index; a person may choose otherwise", () => {
  const on = target("n1 n2 n3 n4 n5");
  const ofFive = (node: string) => stopped(node, "n1 n2 n3 n4 n5");
  const nodes = { n1: ofFive("n1"), n2: ofFive("n2"), n3: unreachable, n4: unreachable, n5: unreachable };
  const of = (n1: Surveyed, n2: Surveyed): Case => ({ on, nodes, gone: "n3 n4 n5", logs: { n1, n2 } });
  const ahead = of(at(3n, 81n), at(3n, 80n));
  assert.equal(text(of(at(2n, 90n), at(3n, 80n))), "disk n2 fences n1");
  assert.equal(text(ahead), "disk n1 fences n2");
  assert.equal(text(of(at(3n, 80n), at(3n, 80n))), "disk n1 fences n2");
  assert.equal(text({ ...ahead, from: "n2" }), "disk n2 fences n1");
  assert.equal(text({ ...ahead, from: "n3" }), "S19");
});

Deno.test("a typing mistake in the data directory is named, and no disk is said to be gone", () => {
  const why = "the service uses /data, but the config says /dta";
  const data = { state: "unknown", identity: "none", place: { ...place, dataPath: "/dta" }, why } as const;
  const nodes = { n1: { ...stopped("n1"), data } };
  const seen = look(nodes);
  const asked = { gone: ["n2", "n3"] };
  for (const found of [judged({ nodes }), judgeRestore(t, seen, surveyed, asked)]) {
    assert.match(advice(found), /^compare the two directories.+correct its dataDir[^,]+$/);
  }
  // A restore is also refused while the data is merely not found. Unreachable hosts are still reported.
  const four = target("n1 n2 n3 n4", "n1 n2 n3 n4");
  const all = Object.fromEntries(["n1", "n2", "n3"].map((n) => [n, { ...stopped(n), data }]));
  const restored = judgeRestore(four, look(all, four), surveyed, { gone: [] });
  assert.match(advice(restored), /correct its dataDir/);
  assert.ok(reasons({ nodes, gone: "" }).some((r) => r?.kind === "unreachable"), "n2 and n3 are off");
});

const successor: Latch = { clusterId: "c2", memberId: "b1", ...place, voters: ["n1"], former: [clusterId] };
Deno.test("a committed recovery continues, whether or not the old data is still in place", () => {
  assert.equal(text({ nodes: { n1: { ...stopped("n1"), latch: successor } } }), "decided n1 fences ");
  const nodes = { n1: { ...stopped("n1"), ...empty, latch: successor }, n2: stopped("n2") };
  const logs = { n1: { log: "none", answering: [] }, n2: at(2n, 9n) } as const;
  assert.equal(text({ nodes, gone: "n3", logs }), "decided n1 fences n2");
  // A member of the abandoned cluster serves again, so an operator must decide.
  const risen = { ...stopped("n2"), process: "yes", view: view("a2") } as const;
  const held = { kind: "quorumHeld", cluster: clusterId, nodes: ["n2"] };
  assert.deepEqual(reasons({ nodes: { ...nodes, n2: risen }, gone: "n3" }), [held]);
});

Deno.test("a replaced cluster that serves again may be kept only if its successor never started", () => {
  const n2 = { ...stopped("n2"), process: "yes", view: view("a2") } as const;
  const advice = (n1: Partial<NodeFacts>) =>
    refusalsOf(judged({ nodes: { n1, n2 }, gone: "n3" }))[0]?.unblock ?? "";
  const begun = { ...stopped("n1"), latch: successor };
  assert.match(advice(begun), /was interrupted/);
  const started = { ...begun, ...holds({ clusterId: "c2", memberId: "b1" }), view: undefined };
  const grown = { ...begun, ...empty, latch: { ...successor, voters: ["n1", "n4"] } };
  for (const n1 of [started, grown]) {
    assert.match(advice(n1), /^this cluster was replaced .* lacks all writes since/);
  }
});

Deno.test("restore accounts for the voters on a disk, and replaces the cluster that the manager remembers", () => {
  const members = ["n1", "n8", "n9"].map((name) => recorded(`a${name.slice(1)}`, name));
  const unlatched = { n1: { ...stopped("n1"), latch: "none" }, n2: blank, n3: blank } as const;
  const found = judgeRestore(t, look(unlatched), { ...surveyed, n1: { ...at(2n, 9n), members } }, {
    gone: [],
  });
  assert.deepEqual(
    refusalsOf(found).map((r) => r.reason),
    ["n8", "n9"].map((node) => ({ kind: "notInConfig", node })),
  );

  const restored = (known: NonNullable<RecoveryOptions["known"]>) =>
    judgeRestore(t, look({ n1: blank }), { n1: bare, n4: bare }, { gone: ["n2", "n3"], known });
  assert.match(shown(restored({ clusterId: "c2", former: ["c1"] })), /cluster c2, c1: it is stopped only on/);
  assert.doesNotMatch(shown(restored({ clusterId: "c2" })), /unconfirmed/);
  assert.match(shown(restored({})), /unconfirmed +no disk or identity record lists the members/);
});

Deno.test("a second loss after a finished recovery is not taken for an interrupted recovery", () => {
  const second = (node: string, voters: readonly string[]): Partial<NodeFacts> => ({
    latch: { ...successor, memberId: `b${node.slice(1)}`, voters },
  });
  const all = ["n1", "n2", "n3"];
  const wiped = { ...stopped("n1"), ...empty, ...second("n1", all) };
  const left = { ...stopped("n2"), ...holds({ clusterId: "c2", memberId: "b2" }), ...second("n2", all) };
  const logs = { n1: { log: "none", answering: [] }, n2: at(2n, 9n) } as const;
  const lost = { nodes: { n1: wiped, n2: left }, gone: "n3", logs };
  assert.equal(text(lost), "disk n2 fences ");
  const found = judged(lost);
  const former = "kind" in found && found.former;
  assert.deepEqual(former, ["c2", clusterId], "a person types the id of the lost one");
  // The latch of n1 was not updated when other members joined.
  const early = { ...wiped, ...second("n1", ["n1"]) };
  assert.equal(text({ nodes: { n1: early, n2: left }, gone: "n3", logs }), "disk n2 fences ");
  const none = { n1: wiped, n2: { ...left, ...empty } };
  assert.deepEqual(reasons({ nodes: none, gone: "n3", logs: { n1: logs.n1, n2: logs.n1 } }), noData);
});

const alone = { ...stopped("n1"), ...empty, latch: successor } as const;
const again = { ...alone, ...holds({ clusterId: "c2", memberId: "b1" }) } as const;

Deno.test("prepared data distinguishes an interrupted recovery from a single voter that has lost its disk", () => {
  const on = (n1: Partial<NodeFacts>, log: Surveyed): Case => ({ nodes: { n1 }, logs: { n1: log } });
  assert.equal(text(on(alone, { ...bare, ready: "c2" })), "decided n1 fences ");
  // The recovery was interrupted before the old data was set aside.
  const before = { ...stopped("n1"), latch: successor };
  assert.equal(text(on(before, { ...at(2n, 9n), ready: "c2" })), "decided n1 fences ");
  assert.deepEqual(reasons(on(alone, bare)), noData);
  // Prepared data from an earlier attempt, with another cluster id, cannot be used.
  assert.deepEqual(reasons(on(alone, { ...bare, ready: "c7" })), noData);
  // The recovered data is in place, so the member has only crashed, or its disk is read-only.
  const enough = { kind: "enoughData", nodes: ["n1"], voters: 1 };
  assert.deepEqual(reasons(on(again, { ...at(3n, 9n), ready: "none" })), [enough]);
  // Prepared data never replaces live data of the same cluster, because the live data is newer.
  assert.deepEqual(reasons(on(again, { ...at(3n, 9n), ready: "c2" })), [enough]);
});

Deno.test("the absence of prepared data must be proven, because a restore would delete it", () => {
  const unsaid: Surveyed = { log: "unknown", why: "it could not be asked", answering: [], ready: "unknown" };
  const logs = { n1: unsaid, n2: at(2n, 9n) };
  const left = { nodes: { n1: alone, n2: stopped("n2") }, gone: "n3", logs };
  assert.deepEqual(reasons(left), [{ kind: "unreadable", node: "n1", what: "data" }]);
  assert.deepEqual(reasons({ ...left, from: "n2" }), [{ kind: "unreadable", node: "n1", what: "data" }]);
  assert.equal(text({ ...left, gone: "n1 n3", from: "n2" }), "disk n2 fences ");
  // An unknown answer about prepared data does not matter on a node that was never chosen for a recovery.
  assert.equal(text({ logs: { n4: unsaid } }), "disk n1 fences ");
});

Deno.test("of two replaced clusters, recover names the later one, even if the earlier has a longer log", () => {
  const second = { ...stopped("n3"), ...holds({ clusterId: "c2", memberId: "b3" }) };
  const nodes = {
    n1: { ...alone, latch: { ...successor, clusterId: "c3", former: [clusterId, "c2"] } },
    n2: stopped("n2"),
    n3: { ...second, latch: { ...successor, memberId: "b3", voters: ["n1", "n3"] } },
  };
  const logs = { n1: bare, n2: at(90n, 900n), n3: at(2n, 9n) };
  assert.match(evidence({ nodes, gone: "", logs }), /n3 holds data of cluster c2.*--from n3/);
});

Deno.test("data from before the last recovery is taken only from the node that a person names, and is said to be older", () => {
  const later = (one: Case) => {
    const found = judged(one);
    return "kind" in found && found.kind === "disk"
      ? [found.node.name, found.former, found.later]
      : reasons(one);
  };
  const logs = { n1: bare, n2: { ...at(2n, 9n), ready: "none" } };
  const left = { nodes: { n1: alone, n2: stopped("n2") }, gone: "n3", logs };
  const certain = ["n2", ["c2", clusterId], { is: "certain" }];
  assert.deepEqual(later(left), noData);
  assert.match(evidence(left), /n2 holds data of cluster c1a5700000000000, which was replaced.*--from n2/);
  assert.deepEqual(later({ ...left, from: "n2" }), certain);
  const outdated = { clusterId, former: [] };
  assert.deepEqual(later({ ...left, from: "n2", known: outdated }), certain, "another manager replaced it");
  assert.match(
    shown(judged({ ...left, from: "n2" })),
    /ALL WRITES since cluster c1a5700000000000 was replaced/,
  );
  assert.deepEqual(later({ ...left, from: "n3" }), [{ kind: "noData", node: "n3" }]);
  // The old data was moved back in place of the recovered data.
  const back = {
    nodes: { n1: { ...stopped("n1"), latch: successor } },
    logs: { n1: { ...at(2n, 9n), ready: "none" } },
  };
  assert.deepEqual(later(back), noData);
  assert.deepEqual(later({ ...back, from: "n1" }), ["n1", ["c2", clusterId], { is: "certain" }]);
  // The host of the recovered cluster is gone with its latch, but this manager remembers that cluster.
  const dead = { nodes: { n1: unreachable, n2: stopped("n2") }, gone: "n1 n3", logs: { n2: logs.n2 } };
  const known = { clusterId: "c2", former: [clusterId] };
  assert.deepEqual(later({ ...dead, known }), noData);
  assert.deepEqual(later({ ...dead, known, from: "n2" }), certain);
  const serves = { ...stopped("n2"), process: "yes", view: view("a2") } as const;
  const nodes = { ...dead.nodes, n2: serves };
  assert.match(evidence({ ...dead, known, nodes }), /replaced.*stop the service on n2/);
  // Another manager knows only, from the fence mark, that n2 was fenced for a recovery on n1.
  const fenced = { ...stopped("n2"), fenced: "yes", decider: "n1" } as const;
  const possible = ["n2", [clusterId], { is: "possible", on: "n1" }];
  assert.deepEqual(later({ ...dead, nodes: { ...dead.nodes, n2: fenced } }), possible);
  assert.deepEqual(later(dead), ["n2", [clusterId], undefined]);
  // The host of n1 was reinstalled, so it is reachable but has no record of the recovery.
  const blankAgain = { nodes: { n1: blank, n2: fenced }, gone: "n3", logs: { n1: bare, n2: logs.n2 } };
  assert.deepEqual(later(blankAgain), possible);
  assert.match(
    shown(judged(blankAgain)),
    /if n1 started a new cluster at that time \(Quorate could not check this on n1\)/,
  );
});

Deno.test("a recovery commits only if every host with data is fenced, and no member serves", () => {
  const effect = { does: "succeeds", node: "n1", former: [clusterId] } as const;
  const rule = (nodes: Over["nodes"]) => forbidsEffect(look(nodes), effect)?.rule;
  assert.equal(rule({}), undefined);
  assert.equal(rule({ n2: { ...stopped("n2"), fenced: "yes" } }), undefined);
  assert.equal(rule({ n2: stopped("n2") }), "S19", "it came back meanwhile");
  assert.equal(rule({ n4: { ...blank, process: "unknown" } }), "S24");
  assert.equal(rule({ n2: { ...stopped("n2"), fenced: "yes", process: "yes", view: view("a2") } }), "S19");
});

Deno.test("a recovery waits for a process on a node without data, but for no other obstacle", () => {
  const effect = { does: "succeeds", node: "n1", former: [clusterId] } as const;
  const verdict = (nodes: Over["nodes"]) => {
    const { rule, passes = false } = forbidsEffect(look(nodes), effect) ?? {};
    return { rule, passes };
  };
  const starting = { ...blank, process: "yes" } as const;
  assert.deepEqual(verdict({ n2: starting }), { rule: "S19", passes: true });
  const final = { rule: "S19", passes: false };
  assert.deepEqual(verdict({ n2: { ...starting, view: view("a2") } }), final);
  assert.deepEqual(verdict({ n2: starting, n3: { ...stopped("n3"), process: "yes" } }), final);
  assert.deepEqual(verdict({ n2: starting, n3: stopped("n3") }), final);
});

Deno.test("a restore uses the first usable node, if its data is identified and no member serves", () => {
  const on = (nodes: Over["nodes"], gone = "n2 n3", from?: string) => {
    const wishes = { gone: gone.split(" "), ...(from === undefined ? {} : { from }) };
    const found = judgeRestore(t, look(nodes), surveyed, wishes);
    return "kind" in found
      ? `${found.node.name} ${found.memberId} ${found.former}`
      : rulesOf(found).join(" ");
  };
  assert.equal(on({}), `n1 a1 ${clusterId}`);
  assert.equal(on({ n1: blank, n2: blank, n3: blank }, ""), "S19");
  const bare = { n1: blank, n2: blank, n3: blank };
  assert.equal(judgedName(bare), "n1 undefined ");
  const data = { state: "unknown", identity: "unknown", place } as const;
  assert.equal(on({ n1: { ...stopped("n1"), data } }), "S3 S4 S4");
  assert.equal(on({ n1: { ...stopped("n1"), process: "yes", view: view("a1") } }), "S19");
  assert.equal(on({}, "n2"), "S19");
  assert.equal(on({}, "n2 n3", "n4"), "S19", "it is no member");
});
const judgedName = (nodes: Over["nodes"]): string => {
  const found = judgeRestore(t, look(nodes), surveyed, { gone: [] });
  return "kind" in found ? `${found.node.name} ${found.memberId} ${found.former}` : "refused";
};

Deno.test("a restore reports the prepared data of an interrupted recovery", () => {
  const nodes = { n1: { ...stopped("n1"), latch: successor } };
  const found = judgeRestore(t, look(nodes), surveyed, { gone: ["n2", "n3"] });
  assert.match(
    shown(found),
    /n1 has the data that an earlier recovery prepared: quorate recover continues with that data/,
  );
});

Deno.test("a snapshot of other hosts is refused, and one without a member list is accepted", () => {
  const sight = { revision: 1n, hash: "", damage: undefined };
  const claims = (member: { readonly peerUrls: readonly string[] }, node: { readonly address: string }) =>
    member.peerUrls.some((u) => u.includes(`//${node.address}:`));
  assert.equal(whySnapshotIsForeign(sight, t, claims), undefined);
  const members = [recorded("a1", "n1"), recorded("a9", "n9")];
  assert.equal(whySnapshotIsForeign({ ...sight, members }, t, claims), undefined);
  assert.match(
    whySnapshotIsForeign({ ...sight, members: [recorded("a9", "n9")] }, t, claims) ?? "",
    /10\.0\.0\.9/,
  );
  assert.equal(host("n9").address, "10.0.0.9");
});

const unit = {
  load: "loaded",
  active: "inactive",
  enabled: "enabled",
  restarts: 0,
  result: "success",
  mainPid: undefined,
} as const;
const three = { n1: at(2n, 9n), n2: at(2n, 9n), n3: at(2n, 9n) };
const idle = (node: string): Partial<NodeFacts> => ({ ...stopped(node), unit });
const allStopped = { n1: idle("n1"), n2: idle("n2"), n3: idle("n3") };
const failed = (node: string): Partial<NodeFacts> => ({
  ...stopped(node),
  unit: { ...unit, active: "failed", result: "exit-code" },
});
const runs = (node: string): Partial<NodeFacts> => ({
  ...stopped(node),
  process: "yes",
  view: view(id(node).memberId, { linearizable: "no", local: "no" }),
});
const remedies = (one: Case) =>
  refusalsOf(judged(one)).flatMap((r) => r.remedies ?? []).map((r) => "args" in r ? r.args.join(" ") : r.do);

Deno.test("members with damaged data cannot form a quorum, so the intact disk is used", () => {
  const damaged = (node: string): Partial<NodeFacts> => ({
    ...failed(node),
    data: { state: "damaged", identity: id(node), place, why: "crc mismatch" },
  });
  const nodes = { n2: damaged("n2"), n3: damaged("n3") };
  assert.equal(text({ nodes, logs: { ...three, n2: at(2n, 12n) }, gone: "" }), "disk n1 fences n2,n3");
});

Deno.test("members that failed to start at addresses that their hosts no longer have cannot form a quorum", () => {
  const moved = (facts: typeof failed) =>
    Object.fromEntries(["n1", "n2", "n3"].map((n) => [n, { ...facts(n), staleAddress: "10.9.9.9" }]));
  assert.equal(text({ nodes: moved(failed), logs: three, gone: "" }), "disk n1 fences n2,n3");
  assert.equal(text({ nodes: moved(runs), logs: three, gone: "" }), "disk n1 fences n2,n3");
  assert.deepEqual(remedies({ nodes: moved(idle), logs: three, gone: "" }), ["apply kv"]);
});

Deno.test("--from overrules that enough data is left, unless apply still has members to start", () => {
  assert.deepEqual(remedies({ nodes: allStopped, logs: three, gone: "", from: "n1" }), ["apply kv"]);
  const known = { attempts: { "restart:n1,n2,n3": { count: 1, lastMs: 0 } } };
  const running = { n1: runs("n1"), n2: runs("n2"), n3: runs("n3") };
  for (const nodes of [running, { n2: failed("n2"), n3: failed("n3") }]) {
    const one = { nodes, logs: { ...three, n2: at(2n, 10n) }, gone: "", known };
    assert.deepEqual(remedies(one), ["n2", "n1", "n3"].map((n) => `recover kv --from ${n} --dry-run`));
    assert.equal(text({ ...one, from: "n2" }), "disk n2 fences n1,n3");
  }
});

Deno.test("the member list in the newest data counts, where an operator has added members since the last run", () => {
  const members = ["n1", "n2", "n3", "x6", "x7"].map((n) => recorded(`a${n.slice(1)}`, n));
  const one = {
    nodes: { n1: runs("n1"), n2: runs("n2") },
    logs: { n1: { ...at(2n, 9n), members }, n2: at(2n, 9n) },
  };
  assert.deepEqual(remedies({ ...one, gone: "n3" }), ["--gone x6", "--gone x7"]);
  assert.equal(text({ ...one, gone: "n3 x6 x7" }), "disk n1 fences n2");
});

Deno.test("a stored member that no disk or latch names is found by its address", () => {
  const members = ["n1", "n2", "n3", "x4", "x6"].map((n) => recorded(`a${n.slice(1)}`, n));
  assert.deepEqual(remedies({ logs: { n1: { ...at(2n, 9n), members } } }), ["--gone x6"]);
});

Deno.test("of two disks that are equally new, the one on which the service has not failed is taken", () => {
  const nodes = { n1: failed("n1"), n2: failed("n2"), n3: runs("n3") };
  const logs = { n1: at(2n, 9n), n2: at(2n, 9n), n3: at(2n, 9n) };
  const known = { attempts: { "restart:n1,n2": { count: 1, lastMs: 0 } } };
  assert.equal(remedies({ nodes, logs, gone: "", known })[0], "recover kv --from n3 --dry-run");
});

Deno.test("--gone is not advised for a host on which the service still runs", () => {
  const data = { state: "unknown", identity: "unknown", place } as const;
  const found = judged({ nodes: { n2: { ...runs("n2"), data } }, gone: "n3" });
  assert.ok(!("kind" in found));
  assert.deepEqual(found[0]?.remedies, [{ do: "unit", node: "n2", verb: "stop" }]);
});

Deno.test("a log that is damaged in its middle is named before the confirmation", () => {
  const found = judged({ logs: { n1: { ...at(2n, 9n), gap: "40 later writes cannot be read" } } });
  assert.ok("kind" in found);
  assert.match(shown(found), /damaged +the log on n1: 40 later writes cannot be read/);
});

Deno.test("the database of a member that cannot start is not given up for an older snapshot", () => {
  const broken = (node: string): Partial<NodeFacts> => ({
    ...stopped(node),
    data: { state: "damaged", identity: id(node), place, why: "failed to find database snapshot file" },
  });
  const nodes = { n1: broken("n1"), n2: broken("n2") };
  const ends = (revision: bigint): Surveyed => ({ ...at(2n, 9n), revision, database: "db" });
  const logs = { n1: ends(70n), n2: ends(71n) };
  const file = `n2:${place.dataPath}/db`;
  assert.deepEqual(remedies({ nodes, logs, gone: "n3" }), [
    "restore kv --gone n3 --dry-run",
    `restore kv --snapshot ${file} --gone n3 --dry-run`,
  ]);
  const restored = (revision: bigint | undefined, gone = ["n3"], more: Over["nodes"] = {}) => {
    const byDefault = revision === undefined ? undefined : { name: "old", revision };
    const found = judgeRestore(t, look({ ...nodes, ...more }), { ...surveyed, ...logs }, { gone }, byDefault);
    return "kind" in found ? found.kind : found.flatMap((r) => r.remedies);
  };
  assert.deepEqual(restored(70n), [file, "old"].map((one) => ({ do: "again", args: ["--snapshot", one] })));
  assert.equal(restored(71n), "snapshot");
  assert.equal(restored(undefined), "snapshot", "the operator has chosen the file");
  assert.equal(restored(70n, ["n2", "n3"]), "snapshot", "the operator has given up that disk");
  assert.equal(restored(1n, ["n3"], { n1: stopped("n1") }), "snapshot", "a rollback");
});

Deno.test("the database of a member that cannot start is not given up for an older disk", () => {
  const broken = (node: string): Partial<NodeFacts> => ({
    ...stopped(node),
    data: { state: "damaged", identity: id(node), place, why: "failed to find database snapshot file" },
  });
  const ends = (index: bigint, revision: bigint): Surveyed => ({
    ...at(2n, index),
    revision,
    database: "db",
  });
  const logs = { n1: ends(60n, 50n), n2: ends(300n, 290n), n3: ends(301n, 291n) };
  const behind = { nodes: { n2: broken("n2"), n3: broken("n3") }, logs, gone: "" };
  const keeping = [quorate("restore", "kv", "--snapshot", `n3:${place.dataPath}/db`, "--dry-run"), {
    do: "again",
    args: ["--gone", "n3", "--gone", "n2"],
  }];
  for (const from of [{}, { from: "n1" }, { from: "n2" }]) {
    assert.deepEqual(refusalsOf(judged({ ...behind, ...from })).flatMap((r) => r.remedies), keeping);
  }
  assert.match(shown(judged({ ...behind, gone: "n2 n3" })), /damaged data on n2, n3 HOLDS MORE/);
  const withN1 = (n1: Surveyed, more = {}) => text({ ...behind, logs: { ...logs, n1, ...more } });
  assert.equal(withN1(ends(301n, 289n)), "disk n1 fences n2,n3", "its log has the rest");
  assert.equal(withN1(ends(299n, 291n)), "disk n1 fences n2,n3", "the databases have no more");
  assert.equal(withN1(ends(301n, 289n), { n3: { ...logs.n3, log: "unknown" } }), "S19");
});

Deno.test("a restore prefers a node whose certificates have not expired", () => {
  const expiry = {
    path: "/server.crt",
    use: "server",
    untilMs: 0,
    state: "expired",
    managed: false,
  } as const;
  const expired = { ...stopped("n1"), notices: [{ code: "certificate", text: "", expiry }] } as const;
  const on = (nodes: Over["nodes"], gone: readonly string[]) => {
    const found = judgeRestore(t, look(nodes), surveyed, { gone });
    return "kind" in found && found.node.name;
  };
  assert.equal(on({ n1: expired, n2: stopped("n2") }, ["n3"]), "n2");
  assert.equal(on({ n1: expired }, ["n2", "n3"]), "n1");
});

Deno.test("a disk counts as behind unless every majority has a known log that is no newer", () => {
  const behind = (one: Case, unloaded: readonly string[] = []) => {
    const found = judged(one);
    assert.ok("kind" in found && found.kind === "disk");
    return behindOf(found, { n1: { ...at(2n, 9n), ageMs: 5_000 } }, unloaded)?.ageMs;
  };
  const four = target("n1 n2 n3 n4", "n1 n2 n3 n4");
  const ofFour = (node: string): Partial<NodeFacts> => stopped(node, "n1 n2 n3 n4");
  const nodes = { n1: ofFour("n1"), n2: ofFour("n2"), n4: unreachable };
  const two = (n2: Surveyed): Case => ({ nodes, logs: { n2 }, gone: "n3 n4", from: "n1", on: four });
  assert.equal(behind(two(at(2n, 8n))), undefined);
  assert.equal(behind(two({ ...at(2n, 8n), replayable: true })), 5_000, "a damaged disk does not count");
  assert.equal(behind(two(at(2n, 8n)), ["n2"]), 5_000);
  assert.equal(behind(two(at(2n, 10n))), 5_000);
  assert.equal(behind(two({ ...at(2n, 8n), gap: "a hole" })), 5_000);
  assert.equal(behind({ nodes: { ...nodes, n2: unreachable }, gone: "n2 n3 n4", on: four }), 5_000);
  assert.equal(behind({}), 5_000);
});

Deno.test("a log that can be replayed comes before the default snapshot", () => {
  const nodes = { n1: { ...stopped("n1"), data: { state: "damaged", identity: id("n1"), place } } } as const;
  const logs = {
    ...surveyed,
    n1: { ...at(2n, 54n), database: "db", revision: 31n, replayable: true },
  } as const;
  assert.equal(text({ nodes, logs }), "disk n1 fences ");
  const restore = judgeRestore(t, look(nodes), logs, { gone: ["n2", "n3"] }, { name: "last", revision: 40n });
  assert.match(advice(restore), /quorate recover \S+ --from n1 --gone n2 --gone n3 .*--snapshot last$/);
});

Deno.test("a repeated restore says `apply` while its new cluster lacks members", () => {
  const adviceWith = (members: string): string => {
    const refusals = judgeRestore(t, cluster(t, members), {}, { gone: [] });
    return "kind" in refusals ? assert.fail() : refusals[0]?.unblock ?? "";
  };
  assert.match(adviceWith("n1"), /^the cluster serves, but still lacks n2, n3: run `quorate apply kv`/);
  assert.match(adviceWith("n1 n2 n3"), /^the cluster works/);
});

Deno.test("a restore does not claim that a replaced cluster's disk has later writes", () => {
  const holdersWith = (former: readonly string[]): number => {
    const restore = judgeRestore(t, look({}), surveyed, { gone: ["n2", "n3"], known: { former } });
    return "kind" in restore ? restore.survivors.length : assert.fail();
  };
  assert.deepEqual([holdersWith([]), holdersWith([clusterId])], [1, 0]);
});
