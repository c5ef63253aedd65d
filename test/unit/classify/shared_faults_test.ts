/** Tests the first screen of `status` for members that have their data but do not form a cluster. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import type { NodeFacts, RecordedMember } from "../../../src/model/facts/node.ts";
import type { FailedTest } from "../../../src/model/problems/problem.ts";
import { firstScreen } from "../../../src/report/first_screen.ts";
import { ink } from "../../../src/report/lines.ts";
import {
  cluster,
  clusterId,
  empty,
  holds,
  host,
  input,
  latch,
  place,
  target,
  unreachable,
  view,
} from "../core_samples.ts";

type Facts = Partial<NodeFacts>;
const THREE = "n1 n2 n3";
const idOf = (node: string) => ({ clusterId, memberId: `a${node.slice(1)}` });
const unit = { load: "loaded", active: "active", enabled: "enabled", restarts: 0 } as NodeFacts["unit"];

const leaderless = (node: string, says: Parameters<typeof view>[1] = {}): Facts => ({
  ...holds(idOf(node)),
  ...latch(idOf(node)),
  process: "yes",
  unit,
  view: view(idOf(node).memberId, { linearizable: "no", local: "no", ...says }),
});

const disk = { log: { term: 2n, index: 9n }, answering: [] };

function screenOf(
  factsOf: (node: string) => Facts,
  { unmet = [], verbose = false, existing = true }: {
    readonly existing?: boolean;
    readonly unmet?: readonly FailedTest[];
    readonly verbose?: boolean;
  } = {},
): string {
  const nodes = Object.fromEntries(THREE.split(" ").map((node) => [node, factsOf(node)]));
  const given = input(
    target(THREE, THREE, existing ? { existing } : {}),
    cluster(target(THREE), "", { nodes, state: "lost" }),
    {
      mayWait: false,
    },
  );
  const withData = Object.values(given.seen.nodes).filter(({ data }) => data.state === "present");
  const surveyed = Object.fromEntries(withData.map(({ node }) => [node, disk]));
  const assessment = assess(given, { surveyed, unmet });
  return ink(firstScreen({ seen: given.seen, assessment }, { verbose }), false);
}

Deno.test("while a majority has its data, only the verbose screen offers a new cluster", () => {
  assert.doesNotMatch(screenOf(leaderless), /recover|restore/);
  assert.match(screenOf(leaderless, { verbose: true }), /quorate recover/);
  assert.match(screenOf((node) => node === "n1" ? leaderless(node) : unreachable), /quorate recover/);
});

Deno.test("a requirement that has failed its test is the cause, and gives the next action", () => {
  const unmet: readonly FailedTest[] = [{
    nodes: ["n1", "n2", "n3"],
    certainty: "proven",
    evidence: "the port 2380 is blocked",
    unblock: "open port 2380",
    preconditions: [],
  }];
  assert.match(
    screenOf(leaderless, { unmet }),
    /^Cause +The port 2380 is blocked\.\nNext +Open port 2380\./m,
  );
});

Deno.test("if a majority logs damage, the advice names the intact disk", () => {
  const notices = [{ code: "disk", certainty: "probable", text: "a bad checksum", isDamage: true }] as const;
  const damagedOn = (...damaged: readonly string[]) => (node: string): Facts => ({
    ...leaderless(node),
    ...damaged.includes(node) && { notices },
  });
  const screen = screenOf(damagedOn("n1", "n2"));
  assert.match(screen, /^Problem .*the log on n1, n2 reports damaged data/m);
  assert.match(screen, /quorate recover kv --from n3/);
  assert.doesNotMatch(screen, /3 of 3 members can run/);
  assert.doesNotMatch(screenOf(damagedOn("n1")), /recover|rebuild/);
});

Deno.test("a cluster that has never had a quorum has not lost one", () => {
  const first = { ...leaderless("n1", { neverJoined: true }), latch: "none" } as const;
  const beside = (others: Facts, existing = true) =>
    screenOf((node) => node === "n1" ? first : others, { existing });
  const blank = { ...empty, latch: "none", view: undefined } as const;
  assert.doesNotMatch(beside(blank, false), /recover|quorum is lost/);
  const screen = beside(blank);
  assert.match(screen, /^kv: no cluster yet\.[^]*start a member on n2, n3/);
  assert.doesNotMatch(screen, /recover|quorum is lost/);
  assert.match(screen, /quorate restore kv/, "members that were wiped and started again look the same");
  assert.doesNotMatch(beside(unreachable), /no cluster yet/, "a host that cannot be read may have a history");
});

const running = { run: "9@1", workBytes: 0 };

Deno.test("the disk of a member that logs damage is not advised, even if that member must be stopped first", () => {
  const mute: Facts = {
    unit: { ...unit, active: "activating" },
    view: view("a1", { linearizable: "unknown", local: "unknown" }),
    activity: { ...running, damage: "a bad checksum" },
  };
  const screen = screenOf((node) => ({ ...leaderless(node), ...node !== "n3" && mute }), { verbose: true });
  assert.match(screen, /recover kv --from n3/);
  assert.doesNotMatch(screen, /--from n[12]/);
});

Deno.test("if all members log damage, the screen does not promise that nothing is lost", () => {
  const activity = { ...running, damage: "a bad checksum" };
  assert.match(screenOf(leaderless), /^Loses +No acknowledged/m);
  assert.doesNotMatch(screenOf((node) => ({ ...leaderless(node), activity })), /^Loses +No acknowledged/m);
});

Deno.test("logged damage is no failed test, whether or not the check finds a process", () => {
  const line = "a bad checksum";
  const withProcess = (node: string): Facts => ({
    ...leaderless(node),
    view: undefined,
    activity: { ...running, crashLoop: { damaged: true, line } },
  });
  const withoutProcess = (node: string): Facts => ({
    ...leaderless(node),
    view: undefined,
    process: "no",
    unit: { ...unit, active: "activating" },
    data: { state: "damaged", identity: idOf(node), place, why: line, suspected: true },
  });
  for (const factsOf of [withProcess, withoutProcess]) {
    assert.match(screenOf(factsOf), /^Problem .*the log on n1, n2, n3 reports damaged data/m);
    assert.doesNotMatch(screenOf(factsOf), /^Cause/m);
  }
});

const listed = (node: string, name = node): RecordedMember => ({
  id: idOf(node).memberId,
  name,
  role: "voter",
  peerUrls: [`http://${host(node).address}:2380`],
  clientUrls: [],
});
const bare = { ...empty, latch: "none", view: undefined } as const;

Deno.test("no lost write is attributed to a member that has never started", () => {
  const storedMembers = [listed("n1"), listed("n2"), listed("n3", "")];
  const screen = screenOf((node) => node === "n1" ? { ...leaderless(node), storedMembers } : bare);
  assert.match(screen, /^Loses +Any write that reached only n2\.$/m);
});

Deno.test("a tested fault of a majority hides `recover`, also if no list of members is known", () => {
  const unlisted = (node: string): Facts => ({ ...leaderless(node), latch: "none" });
  const blocked = {
    nodes: ["n1", "n2", "n3"],
    certainty: "proven" as const,
    evidence: "the port is blocked",
    unblock: "open it",
    preconditions: [],
  };
  const storedMembers = ["n1", "n4", "n5"].map((node) => listed(node));
  const listsOthers = (node: string): Facts => ({ ...unlisted(node), storedMembers });
  assert.match(screenOf(listsOthers), /recover/, "without the fault");
  for (const factsOf of [listsOthers, unlisted]) {
    const screen = screenOf(factsOf, { unmet: [blocked] });
    assert.match(screen, /^Next +Open it\./m);
    assert.doesNotMatch(screen, /recover/);
  }
});

Deno.test("before adoption, a majority of the config's members with data is offered no new cluster", () => {
  const unadopted = (node: string): Facts => ({ ...leaderless(node, { members: undefined }), latch: "none" });
  assert.doesNotMatch(screenOf(unadopted), /recover|restore/);
  assert.match(screenOf((node) => node === "n1" ? unadopted(node) : unreachable), /quorate recover/);
});

const curable = [{
  code: "unit",
  certainty: "proven",
  text: "a wrong id",
  cure: "correct the id",
}] as const;

Deno.test("a plugin's cause names the nodes that have it, and its guess is neither a cause nor advice", () => {
  const screenWith = (certainty: "proven" | "probable") =>
    screenOf((node) => ({
      ...leaderless(node),
      notices: node === "n2" ? [{ ...curable[0], certainty }] : [],
    }));
  assert.match(screenWith("proven"), /^Cause +n2: a wrong id\.\nNext +On n2: correct the id/m);
  assert.doesNotMatch(screenWith("probable"), /^Cause|correct the id/m);
});

Deno.test("the verbose screen offers a new cluster also if the plugin knows the cause", () => {
  const explained = (node: string): Facts => ({ ...leaderless(node), notices: curable });
  assert.doesNotMatch(screenOf(explained), /recover|restore/);
  assert.match(screenOf(explained, { verbose: true }), /quorate recover/);
});

Deno.test("a cluster that has never had a quorum gets the fix that its plugin knows", () => {
  const screen = screenOf((node) => ({
    ...leaderless(node, { neverJoined: true }),
    latch: "none",
    notices: curable,
  }));
  assert.match(screen, /no cluster yet[^]*^Next .*correct the id/m);
});

Deno.test("the screen calls a quorum lost only if a latch proves that there was one", () => {
  assert.match(screenOf(leaderless), /the quorum is lost/);
  const screen = screenOf((node) => node === "n1" ? { ...leaderless(node), latch: "none" } : bare);
  assert.match(screen, /because it has no quorum/);
  assert.doesNotMatch(screen, /(is|has) lost/);
});
