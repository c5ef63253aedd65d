/**
 * A node runs on a disk that the member list does not name, and the leader is lost.
 * https://blog.schwarzeni.com/2025/12/20/kafka-raft-%E6%A8%A1%E5%BC%8F%E6%97%A0%E6%B3%95%E9%80%89%E4%B8%BB%E9%97%AE%E9%A2%98%E4%BB%8B%E7%BB%8D%E5%8F%8A%E6%AD%A2%E6%8D%9F%E6%96%B9%E5%BC%8F%E7%A0%94%E7%A9%B6
 */
import assert from "node:assert/strict";
import { restartOrLost } from "../../../src/classify/no_quorum/lost_quorum.ts";
import type { Input } from "../../../src/classify/input.ts";
import { wayOut } from "../../../src/classify/advice/way_out.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { recoveryNotNeeded } from "../../../src/rules/recovery/s19_recover_not_needed.ts";
import { checkedSurvivors } from "../../../src/playbook/survey/survivors.ts";
import { cluster, clusterId, holds, input, recorded, target, unreachable, view } from "../core_samples.ts";

const THREE = "n1 n2 n3";
const wanted = target(THREE, THREE, { existing: true });
const listOf = (...ids: readonly string[]) => ids.map((id, at) => recorded(id, `n${at + 1}`));
const STALE = listOf("old", "b", "c");
const CURRENT = listOf("new", "b", "c");

const leaderless = (memberId: string, more: Partial<NodeFacts>): Partial<NodeFacts> => ({
  ...holds({ clusterId, memberId }),
  process: "yes",
  latch: "none",
  view: view(memberId, { local: "no", linearizable: "no" }),
  logEnd: { term: 2n, index: 66n },
  ...more,
});
function lost(n1: Partial<NodeFacts>, n3: Partial<NodeFacts>): Input {
  const nodes = { n1: leaderless("new", n1), n2: unreachable, n3: leaderless("c", n3) };
  return input(wanted, { ...cluster(wanted, THREE, { nodes, state: "lost" }), members: [] });
}
function evidenceOf(input: Input): string {
  const verdict = restartOrLost(input);
  return verdict.kind === "quorumLost" ? verdict.refusal.evidence : verdict.kind;
}
const stale = { storedMembers: STALE };
const current = { storedMembers: CURRENT };

Deno.test("a non-voter's disk does not count for the quorum, and the advice names the lost voter", () => {
  const i = lost(stale, stale);
  assert.match(evidenceOf(i), /1 of 3 members .*n1 cannot vote: its data is that of new, .* are old, b, c/);
  assert.match(wayOut(i, restartOrLost(i)).ways[0]?.text ?? "", /^bring n2 back/);
});

Deno.test("a list that a running member reports counts like a stored one", () => {
  const reports = (id: string) => ({ view: view(id, { local: "no", linearizable: "no", members: STALE }) });
  assert.match(evidenceOf(lost(reports("new"), reports("c"))), /n1 cannot vote/);
});

Deno.test("the newest member list decides who votes, and a node with an unread list may be a voter", () => {
  const behind = { logEnd: { term: 2n, index: 5n } };
  assert.match(evidenceOf(lost({ ...current, ...behind }, stale)), /n1 cannot vote/);
  for (const i of [lost(current, { ...stale, ...behind }), lost(current, stale), lost(stale, {})]) {
    assert.match(evidenceOf(i), /2 of 3 members/);
  }
});

Deno.test("a stored list prevents no start, and shortens no wait for an election", () => {
  assert.equal(evidenceOf(lost(stale, { ...stale, process: "no", view: undefined })), "change");
  assert.equal(evidenceOf({ ...lost(stale, stale), mayWait: true }), "wait");
});

Deno.test("recover does not count a non-voter's disk towards a quorum", () => {
  const refusal = ({ seen: found }: Input) => {
    const seen = { ...found, members: cluster(wanted, THREE).members };
    return recoveryNotNeeded(seen, checkedSurvivors(wanted, seen), { gone: [] }, true);
  };
  assert.equal(refusal(lost(current, current))?.reason?.kind, "enoughData");
  assert.equal(refusal(lost(stale, stale)), undefined);
});
