/** S24 and S19: a cluster that Quorate cannot see is neither reported as lost nor replaced. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import { outageOf } from "../../../src/classify/no_quorum/outage.ts";
import { wayOut } from "../../../src/classify/advice/way_out.ts";
import type { NodeFacts, ServiceView } from "../../../src/model/facts/node.ts";
import { observe } from "../../../src/observe/observe.ts";
import { judgeRecovery } from "../../../src/rules/recovery/s19_recover_newest_disk.ts";
import { judgeRestore } from "../../../src/rules/recovery/s19_restore.ts";
import {
  cluster,
  clusterId,
  empty,
  holds,
  input,
  latch,
  masked,
  target,
  unreachable,
  view,
} from "../core_samples.ts";
import { possibleQuorum } from "../../../src/rules/quorum/s24_unknown_quorum.ts";

type Host = (node: string) => Partial<NodeFacts>;
const names = ["n1", "n2", "n3"];
const config = target(names.join(" "), names.join(" "));
const id = (node: string) => ({ clusterId, memberId: `a${node.slice(1)}` });
const unit = { ...masked.unit!, name: "kv.service", load: "loaded", enabled: "enabled" } as const;
const stopped: Host = (node) => ({ ...holds(id(node)), ...latch(id(node)), unit });
const wiped: Host = (node) => ({ ...empty, ...latch(id(node)), unit });
const running = (answer: Partial<ServiceView>, more: Partial<NodeFacts> = {}): Host => (node) => ({
  ...stopped(node),
  process: "yes",
  unit: { ...unit, active: "active" },
  view: view(id(node).memberId, answer),
  ...more,
});
const NO_ANSWER = { identity: undefined, linearizable: "unknown", local: "unknown" } as const;
const mute = running(NO_ANSWER);
const frozen = running(NO_ANSWER, { activity: { run: "1", workBytes: 0, stopped: true } });
const leaderless = running({ linearizable: "no", local: "no" });
const needsLogin = running({ linearizable: "unknown", leaderId: "a1", toQuery: "set the password" });
const readFails = running({ linearizable: "no", leaderId: "a1" });
const portClosed = running({ identity: undefined, linearizable: "no", local: "no" });
const renamed = running(NO_ANSWER, { process: "no" });
const neverReady = running({ ...NO_ANSWER, leaderless: "no" }, { unit: { ...unit, active: "activating" } });
const off: Host = () => unreachable;
const rejectsSsh: Host = () => ({
  ...unreachable,
  trouble: { code: "authRefused", detail: "denied", unblock: "install the key" },
});

function assessed(...hosts: readonly Host[]) {
  const nodes = Object.fromEntries(names.map((node, at) => [node, hosts[at]!(node)]));
  const reader = { name: "kv", claims: () => false, caughtUp: () => "no" as const };
  const seen = observe(reader, config.nodes, {
    facts: cluster(config, "", { nodes }).nodes,
    peers: {},
    at: 0,
  });
  const state = input(config, seen, { mayWait: false });
  const verdict = classify(state);
  return { seen, verdict, ...wayOut(state, verdict) };
}

Deno.test("if a majority may be serving, the only advice is to restore Quorate's access", () => {
  for (const hidden of [mute, needsLogin, readFails, portClosed, rejectsSsh, renamed, neverReady]) {
    for (const third of [mute, leaderless, wiped]) {
      const { seen, verdict, ways } = assessed(hidden, hidden, third);
      assert.deepEqual([seen.state, verdict.kind, outageOf(seen, verdict)], [
        "unknown",
        "refused",
        undefined,
      ]);
      assert.deepEqual(ways.map((way) => [way.restoresView, way.remedies]), [[true, []]]);
    }
  }
  assert.equal(assessed(needsLogin, needsLogin, needsLogin).ways[0]?.text, "set the password");
});

Deno.test("a stopped member is started although the quorum is unknown", () => {
  const { seen, verdict } = assessed(mute, mute, stopped);
  assert.ok(verdict.kind === "change" && verdict.change.case === "restart");
  assert.deepEqual(verdict.change.nodes.map(({ name }) => name), ["n3"]);
  assert.equal(outageOf(seen, verdict), undefined);
});

Deno.test("silent hosts prove a loss only beside a voter that finds no leader", () => {
  assert.equal(assessed(stopped, off, off).seen.state, "unknown");
  assert.equal(assessed(leaderless, off, off).seen.state, "lost");
  assert.equal(assessed(leaderless, mute, off).seen.state, "unknown");
});

Deno.test("without a member list, hosts without a member do not count against a majority", () => {
  const notAdopted: Host = (node) => ({ ...stopped(node), latch: "none" });
  const spare: Host = () => empty;
  const five = target("n1 n2 n3", "n1 n2 n3 n4 n5");
  const unseenIn = (...hosts: readonly Host[]) => {
    const nodes = Object.fromEntries(five.nodes.map(({ name }, at) => [name, hosts[at]!(name)]));
    return possibleQuorum(cluster(five, "", { nodes }).nodes, []);
  };
  assert.deepEqual(unseenIn(rejectsSsh, rejectsSsh, notAdopted, spare, spare), ["n1", "n2"]);
  assert.deepEqual(unseenIn(rejectsSsh, notAdopted, notAdopted, spare, spare), []);
});

Deno.test("a survivor that still names its leader hides no stopped majority, unless its read was rejected", () => {
  const readTimesOut = running({ linearizable: "unknown", leaderId: "a2" });
  assert.equal(assessed(readTimesOut, stopped, stopped).seen.state, "lost");
  assert.equal(assessed(needsLogin, stopped, stopped).seen.state, "unknown");
});

Deno.test("a running member that cannot be queried blocks recover and restore, whatever the flags", () => {
  const surveyed = { n1: { log: { term: 1n, index: 1n }, answering: [] } };
  for (const judge of [judgeRecovery, judgeRestore]) {
    for (const hidden of [mute, frozen, needsLogin, readFails, portClosed, renamed]) {
      for (const gone of [[], ["n2"]]) {
        const result = judge(config, assessed(leaderless, hidden, wiped).seen, surveyed, {
          from: "n1",
          gone,
        });
        assert.deepEqual("kind" in result || result[0]?.reason, { kind: "unqueried", nodes: ["n2"] });
      }
    }
    assert.ok("kind" in judge(config, assessed(leaderless, wiped, wiped).seen, surveyed, { gone: [] }));
  }
});

Deno.test("the advice for a recovery begins with stopping a member that cannot be queried", () => {
  const [way] = assessed(mute, wiped, wiped).ways;
  assert.deepEqual([way?.rung, way?.preconditions], ["recover", [{ kind: "serviceStopped", node: "n1" }]]);
});

Deno.test("frozen members are restarted before any new cluster", () => {
  const { ways } = assessed(frozen, frozen, frozen);
  assert.deepEqual(ways.map((way) => way.remedies), [
    names.map((node) => ({ do: "unit", node, verb: "restart" })),
  ]);
  assert.match(ways[0]!.text, /systemctl restart kv.service/);
});

Deno.test("advice is called lossless only if a majority is seen to have its data", () => {
  assert.equal(assessed(stopped, stopped, wiped).ways[0]?.loses, null);
  assert.match(assessed(leaderless, wiped, off).ways[0]!.loses!, /^unknown.*n3/);
  const recoveries = assessed(leaderless, leaderless, leaderless).ways.filter(({ rung }) =>
    rung === "recover"
  );
  assert.deepEqual(recoveries.map(({ loses }) => typeof loses), ["string"]);
});

Deno.test("a cause that the plugin knows is the only advice, with its declared or an unknown loss", () => {
  for (const loses of [undefined, "the second history"]) {
    const host = running(NO_ANSWER, {
      notices: [{ code: "unit", text: "split", cure: "join", ...loses && { loses } }],
    });
    assert.deepEqual(assessed(host, host, host).ways.map((way) => [way.text, way.loses]), [
      ["on n1, n2, n3: join", loses ?? "unknown"],
    ]);
  }
});

Deno.test("members that serve without a latch and a cluster id are reported as unidentified, not as unqueried", () => {
  const unnamed = running({ identity: undefined, linearizable: "yes", trouble: "it has no name" }, {
    latch: "none",
  });
  const electing = running({ linearizable: "no", local: "no" }, { latch: "none" });
  const { seen, verdict, ways } = assessed(unnamed, electing, unnamed);
  assert.deepEqual([seen.state, outageOf(seen, verdict)], ["unknown", undefined]);
  assert.deepEqual(verdict.kind === "refused" && verdict.refusals.map(({ evidence }) => evidence), [
    "a cluster serves requests, but Quorate cannot identify it on n1, n3 (it has no name)",
  ]);
  assert.deepEqual(ways.map(({ text }) => text), [
    "if that cluster is kv, fix the problem reported for n1. Otherwise correct the hosts under `nodes:`",
  ]);
});
