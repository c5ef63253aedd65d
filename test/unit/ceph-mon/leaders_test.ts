/** Tests the changes and the advice for monitors of which some may not lead, and the entry that a successor gets. */
import assert from "node:assert/strict";
import type { Change, NodeFacts, Observation } from "../../../mod.ts";
import { readMap } from "../../../plugins/ceph-mon/check/mon_status.ts";
import { cephMon } from "../../../plugins/ceph-mon/mod.ts";
import { entryIn } from "../../../plugins/ceph-mon/settings/monmap_entry.ts";
import { electionMs, removalLimitS } from "../../../plugins/ceph-mon/settings/timeouts.ts";
import { wayOut } from "../../../src/classify/advice/way_out.ts";
import { classify } from "../../../src/classify/classify.ts";
import { withoutMargin } from "../../../src/features/audit/member_failures.ts";
import { afterFailure, lostHost } from "../../../src/features/readiness/failures.ts";
import { memberOn } from "../../../src/model/facts/observation.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { flawOf } from "../../../src/playbook/dsl/validate_step.ts";
import { forbidsChange } from "../../../src/rules/quorum/changes.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { cluster, empty, host, input, type Over, sick, target, unreachable, view } from "../core_samples.ts";

const THREE = "n1 n2 n3";
/** The id of the sample member on n3. */
const THIRD = "a300000000000000";
const desired = target(THREE, `${THREE} n4 n5`);
const service = cephMon.bind({
  name: "storage",
  options: { ids: {}, createCluster: false, port: 3300, legacyPort: 6789 } as never,
  nodes: desired.nodes,
});
const barred = { mayNotLead: "disallowed_leaders" };
const onlyN1: Over = { members: { n2: barred, n3: barred } };
const member = (seen: Observation, node: string) => memberOn(seen, node) ?? assert.fail(node);
const on = (seen: Observation, node: string) => ({ member: member(seen, node), node: host(node) });

const monmap = (fields: object, third: object = {}) =>
  readMap({
    fsid: "9b346361-520e-44df-a74a-b98a27d6d72e",
    created: "2026-12-23T16:11:10.262073Z",
    mons: [{ name: "n1", weight: 0, crush_location: "{}" }, { name: "n2" }, { name: "n3", ...third }],
    ...fields,
  }) ?? assert.fail();

Deno.test("disallowed_leaders counts in both spellings, except with the classic election_strategy", () => {
  const limits = (fields: object) => monmap(fields).members.map(({ mayNotLead }) => mayNotLead);
  for (const key of ["disallowed_leaders", "disallowed_leaders: "]) {
    assert.deepEqual(limits({ election_strategy: 2, [key]: "n2,n3" }).map(Boolean), [false, true, true]);
    assert.deepEqual(limits({ election_strategy: 1, [key]: "n2,n3" }).map(Boolean), [false, false, false]);
  }
  const stretched = { election_strategy: 3, stretch_mode: true, tiebreaker_mon: "n3" };
  assert.deepEqual(limits(stretched), [undefined, undefined, "tiebreaker_mon"]);
});

Deno.test("priority, weight and crush_location are read in the formats of Ceph 16 and 20", () => {
  const entries = { n3: { priority: "5", weight: "10", location: "datacenter=a rack=b" } };
  const pairs = [{ key: "datacenter", val: "a" }, { key: "rack", val: "b" }];
  for (const location of ["{datacenter=a,rack=b}", pairs]) {
    assert.deepEqual(monmap({}, { priority: 5, weight: 10, crush_location: location }).entries, entries);
  }
});

Deno.test("no change takes away the last healthy monitor that may lead", () => {
  const seen = cluster(desired, THREE, onlyN1);
  const changesOf = (node: string): readonly Change[] => [
    { case: "remove", ...on(seen, node) },
    { case: "rebuild", ...on(seen, node), requested: true },
    { case: "upgrade", ...on(seen, node), from: "16.2.15", to: "18.2.7" },
    { case: "task", task: "maintain", ...on(seen, node), why: "", disturbs: true },
  ];
  for (const change of changesOf("n1")) {
    const refusal = forbidsChange(seen, change, "voter");
    assert.match(refusal?.evidence ?? "", /disallowed_leaders keeps n2, n3 from leading/, change.case);
    assert.match(refusal?.unblock ?? "", /remove a20+ or a30+ from disallowed_leaders/);
  }
  for (const change of changesOf("n2")) assert.equal(forbidsChange(seen, change, "voter"), undefined);
  assert.equal(forbidsEffect(seen, { does: "reboots", node: "n1", elects: true })?.rule, "S6");
});

Deno.test("the only leader may be replaced by a new monitor, or leave a single monitor behind", () => {
  const seen = cluster(desired, THREE, onlyN1);
  const replace = { case: "replace", member: member(seen, "n1"), node: host("n4"), dead: false } as const;
  assert.equal(forbidsChange(seen, replace, "voter"), undefined);
  const two = cluster(desired, "n1 n2", onlyN1);
  assert.equal(forbidsChange(two, { case: "remove", ...on(two, "n1") }, "voter"), undefined);
});

Deno.test("a dead monitor that may lead does not count, and S7 still counts the other votes", () => {
  const five = `${THREE} n4 n5`;
  const stop = (members: NonNullable<Over["members"]>, node: string) =>
    forbidsEffect(cluster(desired, five, { members }), { does: "pauses", node, elects: true });
  const refusal = stop({ n2: sick, n3: barred, n4: barred, n5: barred }, "n1");
  assert.deepEqual([refusal?.rule, refusal?.unblock.startsWith("first repair n2, or")], ["S6", true]);
  assert.equal(stop({ n2: { ...sick, ...barred }, n3: barred, n4: barred, n5: barred }, "n3")?.rule, "S7");
});

Deno.test("an upgrade or a rolling restart that could not include the only leader does not begin", () => {
  const seen = cluster(desired, THREE, onlyN1);
  const upgrade = { case: "upgrade", ...on(seen, "n2"), from: "16.2.15", to: "18.2.7" } as const;
  assert.match(service.forbids(upgrade, seen)?.evidence ?? "", /disallowed_leaders lets only n1 lead/);
  assert.equal(service.forbids(upgrade, cluster(desired, THREE, { members: { n3: barred } })), undefined);
  const verdict = classify(input(desired, seen, { request: { do: "restart", sinceMs: 0 } }));
  assert.equal(verdict.kind, "refused");
});

Deno.test("the margin and the audit count the failure of the only leader as a lost quorum", () => {
  const seen = cluster(desired, THREE, onlyN1);
  assert.deepEqual([seen.quorum.margin, seen.quorum.leaders], [0, 1]);
  assert.deepEqual(["n1", "n2"].map((node) => afterFailure(seen, [lostHost(host(node))]).state), [
    "lost",
    "held",
  ]);
  assert.match(withoutMargin(seen).evidence, /disallowed_leaders keeps n2, n3 from leading/);
});

Deno.test("without the only leader, the advice is to bring it back, or to recover if its data is lost", () => {
  const advice = (n1: Partial<NodeFacts>) => {
    const electing = (id: string) => ({
      view: view(id, { linearizable: "no", local: "no", leaderId: undefined }),
    });
    const members = { n1: sick, n2: { ...sick, ...barred }, n3: { ...sick, ...barred } };
    const nodes = { n1, n2: electing("a2"), n3: electing("a3") };
    const state = input(desired, cluster(desired, THREE, { members, nodes, state: "lost" }));
    const verdict = classify(state);
    assert.ok(verdict.kind === "quorumLost", verdict.kind);
    assert.match(verdict.refusal.evidence, /2 of 3 members can run, but disallowed_leaders keeps n2, n3/);
    return wayOut(state, verdict).ways[0]?.text ?? "";
  };
  assert.match(advice(unreachable), /^bring n1 back/);
  assert.match(advice(empty), /quorate recover/);
});

Deno.test("the tiebreaker_mon is neither removed nor replaced", () => {
  const seen = cluster(desired, THREE, { nodes: { n1: { details: { tiebreaker: THIRD } } } });
  const replace = { case: "replace", member: member(seen, "n3"), node: host("n4"), dead: true } as const;
  for (const change of [{ case: "remove", ...on(seen, "n3") } as const, replace]) {
    assert.match(service.forbids(change, seen)?.unblock ?? "", /ceph mon set_new_tiebreaker/);
  }
  assert.equal(service.forbids({ case: "remove", ...on(seen, "n2") }, seen), undefined);
});

Deno.test("in stretch mode, a removal leaves its site a healthy monitor that may lead", () => {
  const five = `${THREE} n4 n5`;
  const idOf = (node: string): string => member(cluster(desired, five), node).id;
  const entries = Object.fromEntries(
    Object.entries({ n1: "a", n2: "a", n3: "c", n4: "b", n5: "b" })
      .map(([node, site]) => [idOf(node), { location: `datacenter=${site} root=default` }]),
  );
  const refusalOf = (
    node: string,
    members: NonNullable<Over["members"]>,
    mode: object = { tiebreaker: THIRD },
  ) => {
    const seen = cluster(desired, five, { members, nodes: { n4: { details: { entries, ...mode } } } });
    return service.forbids({ case: "remove", ...on(seen, node) }, seen)?.evidence;
  };
  assert.equal(refusalOf("n1", {}), undefined);
  for (const n2 of [sick, barred]) {
    assert.match(
      refusalOf("n1", { n2 }) ?? "",
      /n1.* is the last healthy monitor at datacenter=a that may lead/,
    );
    assert.equal(refusalOf("n2", { n2 }), undefined);
    assert.equal(refusalOf("n1", { n2 }, {}), undefined);
  }
});

const commandsOf = (change: Change, seen: Observation): readonly string[] =>
  service.steps(change, { seen, desired: desired.desired, backup: false, joinTimeoutMs: 1 })
    .flatMap(({ action }) => action.do === "run" ? [renderCommand(action.command, () => "LATE")] : []);
const verbsOf = (commands: readonly string[]) =>
  commands.flatMap((text) =>
    /storage entry|mon remove|quorate_start|ceph_disallow|set-weight|ceph_joined/.exec(text) ?? []
  );
const entry = { disallowed: "yes", weight: "10" };

Deno.test("a monitor's entry is recorded on its node before the removal, and restored before the join ends", () => {
  const seen = cluster(desired, THREE, { nodes: { n1: { details: { entries: { [THIRD]: entry } } } } });
  const [mark = "", ...rest] = commandsOf({ case: "remove", ...on(seen, "n3"), why: "reinstalled" }, seen);
  assert.equal(mark, "quorate_mark storage entry disallowed=yes weight=10");
  assert.deepEqual(verbsOf(rest), ["mon remove"]);

  const keptEntry = entryIn({ code: 0, out: `quorate=1\n${mark.split(" ").slice(3).join("\n")}\n`, err: "" });
  const without = cluster(desired, "n1 n2", { nodes: { n3: { details: { keptEntry } } } });
  assert.deepEqual(
    verbsOf(commandsOf({ case: "add", node: host("n3") }, without)),
    ["quorate_start", "ceph_disallow", "set-weight", "ceph_joined"],
  );
});

Deno.test("the record of an entry is a valid step, and optional only if the node leaves for good", () => {
  const seen = cluster(desired, THREE, { nodes: { n1: { details: { entries: { [THIRD]: entry } } } } });
  const outcomes = [{}, { why: "reinstalled" }].map((reason) => {
    const change = { case: "remove", ...on(seen, "n3"), ...reason } as const;
    const steps = service.steps(change, { seen, desired: desired.desired, backup: false, joinTimeoutMs: 1 });
    const step = steps.find(({ id }) => id === "keep-entry:n3");
    return [flawOf(step), step?.optional === true];
  });
  assert.deepEqual(outcomes, [[undefined, true], [undefined, false]]);
});

Deno.test("a removal deletes an outdated record of the entry, but not that of an unfinished join", () => {
  const firstCommand = (join: Partial<NodeFacts>) => {
    const seen = cluster(desired, THREE, { nodes: { n3: { ...join, details: { keptEntry: entry } } } });
    return commandsOf({ case: "remove", ...on(seen, "n3"), why: "reinstalled" }, seen)[0] ?? "";
  };
  assert.equal(firstCommand({}), "quorate_unmark storage entry");
  assert.match(firstCommand({ joining: true }), /mon remove/);
});

Deno.test("a run that finishes an interrupted join restores only what is still missing", () => {
  const seen = cluster(desired, THREE, {
    nodes: {
      n1: { details: { entries: { n3: { disallowed: "yes" } } } },
      n3: { joining: true, details: { keptEntry: entry } },
    },
  });
  const finish = { case: "repairConfig", ...on(seen, "n3"), settings: {}, latchOnly: true } as const;
  assert.deepEqual(verbsOf(commandsOf(finish, seen)), ["set-weight", "ceph_joined"]);
});

Deno.test("a monitor on a new machine gets the entry of the same node's monitor, and not that of another node", () => {
  const replacing = (id: string) => {
    const nodes = { n1: { details: { entries: { [id]: entry } } }, n4: { newName: "n4_gen2" } };
    const seen = cluster(desired, THREE, { members: { n3: { id, ...sick } }, nodes });
    return verbsOf(
      commandsOf({ case: "replace", member: member(seen, "n3"), node: host("n4"), dead: true }, seen),
    );
  };
  assert.deepEqual(replacing("n4"), [
    "storage entry",
    "mon remove",
    "quorate_start",
    "ceph_disallow",
    "set-weight",
    "ceph_joined",
  ]);
  assert.deepEqual(replacing("n3"), ["mon remove", "quorate_start", "ceph_joined"]);
});

Deno.test("a short mon_lease shortens the time limit of a removal, and a long one extends the wait for an election", () => {
  const running = (settings: Record<string, string>) =>
    cluster(desired, THREE, { nodes: { n2: { settings } } });
  const limit = (settings: Record<string, string>) => removalLimitS(Object.values(running(settings).nodes));
  assert.deepEqual(
    [{}, { mon_lease: "1.000000" }, { mon_lease: "1", mon_election_timeout: "1" }].map(limit),
    [undefined, 5, 3],
  );
  const seen = running({ mon_lease: "2", mon_accept_timeout_factor: "1" });
  assert.equal(
    commandsOf({ case: "remove", ...on(seen, "n3") }, seen)[0],
    `ceph_do LATE mon remove ${THIRD} LATE 5`,
  );
  assert.deepEqual([{}, { mon_lease: "1" }, { mon_lease_ack_timeout_factor: "6" }].map(electionMs), [
    15_000,
    15_000,
    35_000,
  ]);
});

Deno.test("if a new quorum forms too soon for any time limit, a removal must survive a second failure", () => {
  const refuses = (
    nodes: string,
    timeout: string,
    members: NonNullable<Over["members"]> = {},
    node?: string,
  ) => {
    const settings = { mon_lease: "1", mon_election_timeout: timeout };
    const seen = cluster(desired, nodes, { members, nodes: { n1: { settings } } });
    const change: Change = node === undefined
      ? { case: "remove", ...on(seen, "n2") }
      : { case: "replace", member: member(seen, "n2"), node: host(node), dead: false };
    return /mon_election_timeout, the monitors form a new quorum/.test(
      service.forbids(change, seen)?.evidence ?? "",
    );
  };
  assert.equal(refuses(THREE, "1"), true);
  assert.equal(refuses(`${THREE} n4`, "1", { n3: barred, n4: barred }), true);
  assert.equal(refuses(THREE, "3"), false);
  assert.equal(refuses(THREE, "1", { n2: sick }), false);
  assert.equal(refuses(THREE, "1", {}, "n4"), false);
  assert.equal(refuses(`${THREE} n4`, "1"), false);
  assert.equal(refuses("n1 n2", "1"), false);
});
