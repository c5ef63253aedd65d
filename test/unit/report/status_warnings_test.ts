import assert from "node:assert/strict";
import type { NodeFacts, ServiceView } from "../../../src/model/facts/node.ts";
import { samplePolicy } from "../../../src/plan/sample.ts";
import { refusalBlock } from "../../../src/report/refusal_text.ts";
import { warningsOf } from "../../../src/classify/assessment/warnings.ts";
import { warningText } from "../../../src/report/warning_text.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import { statusDocument } from "../../../src/features/status/json_and_exit_code.ts";
import { statusText } from "../../../src/features/status/text.ts";
import { facts, observation, target } from "./samples.ts";
import { assessed } from "./assessed.ts";

const told = (change: Partial<NodeFacts>): readonly string[] => {
  const seen = observation();
  const nodes = { ...seen.nodes, n2: { ...seen.nodes["n2"], ...change } as NodeFacts };
  return warningsOf({ ...seen, nodes }, samplePolicy).filter((n) => n.nodes[0] === "n2").map((n) =>
    warningText({ ...n, nodes: [] })
  );
};

Deno.test("a member that runs on deleted files is named: they are lost when it stops", () => {
  const { data } = facts("n2", {});
  const view = { local: "yes", alarms: [] } as unknown as ServiceView;
  assert.deepEqual(told({ view }), []);
  const [text, ...more] = told({ view, data: { ...data, state: "empty" } });
  assert.match(
    text ?? "",
    /^the member runs, but its data directory is empty.* while all others are healthy/,
  );
  assert.deepEqual(more, []);
  assert.deepEqual(told({ data: { ...data, state: "empty" }, process: "no" }), [], "that one is repaired");
});

Deno.test("status warns of a running member that would not start after a reboot", () => {
  const { unit } = facts("n2", {});
  const off = { unit: { ...unit, active: "active", enabled: "disabled" } } as const;
  assert.match(told(off)[0] ?? "", /^the unit is disabled, so its member stays down after a reboot/);
  assert.deepEqual(told({ unit: { ...off.unit, enabled: "enabled" } }), []);
  assert.deepEqual(told({ unit: { ...off.unit, active: "inactive" } }), [], "a person stopped it");
  assert.deepEqual(told({ ...off, intent: { token: "t", members: [] } }), [], "a bootstrap enables it last");
});

Deno.test("a refusal that several checks have found is printed once", () => {
  const evidence = "member a1 matches more than one node: n3, n4";
  const one = { rule: "S3", evidence, unblock: "look" } as const;
  assert.deepEqual(refusalBlock([one, { ...one }]), refusalBlock([one]));
  assert.equal(refusalBlock([one, { ...one, evidence: "other" }]).length, 3, "they share the fix");
  assert.equal(refusalBlock([one, { ...one, evidence: "other", unblock: "wait" }]).length, 4);
});

Deno.test("status does not mark an observer as unlisted, because Quorate leaves it alone", () => {
  const seen = observation();
  const marked = (role: "voter" | "observer"): boolean => {
    const members = seen.members.map((m) => ({ ...m, role }));
    const text = statusText(assessed({
      plugin: "etcd",
      target: { ...target, desired: [] },
      seen: { ...seen, members },
      verdict: { kind: "steady" },
    }));
    return JSON.stringify(text).includes("not under members:");
  };
  assert.deepEqual([marked("voter"), marked("observer")], [true, false]);
});

Deno.test("status does not call running but unreadable members a lost quorum", () => {
  const reason = { kind: "quorumUnknown", nodes: ["n1"] } as const;
  const unread: Refusal = { rule: "S24", evidence: "no member could be read", unblock: "look", reason };
  const seen = { ...observation(), state: "unknown", unseen: ["n1"] } as const;
  const looked = assessed({ plugin: "etcd", target, seen, verdict: { kind: "refused", refusals: [unread] } });
  assert.equal(statusDocument([looked]).services[0]?.quorum, "unknown");
  assert.match(JSON.stringify(statusText(looked)), /quorum unknown/);
});

Deno.test("after a lost quorum, status ranks the logs by term and index, and says what is at risk", () => {
  const seen = observation();
  const identity = { clusterId: "c", memberId: "m" };
  const ending = (node: string, term: bigint, index: bigint): NodeFacts => {
    const own = facts(node, {});
    return { ...own, data: { ...own.data, state: "present", identity }, logEnd: { term, index } };
  };
  const nodes = { ...seen.nodes, n1: ending("n1", 2n, 100n), n2: ending("n2", 3n, 90n) };
  const looked = (
    state: "lost" | "held",
  ) => (assessed({ plugin: "any", target, seen: { ...seen, nodes, state }, verdict: { kind: "steady" } }));
  const text = JSON.stringify(statusText(looked("lost")));
  assert.match(text, /newest first: n2 ends at term 3, index 90; n1 ends at term 2, index 100/);
  assert.doesNotMatch(text, /at risk/, "every majority includes n1 or n2");
  const alone = { ...seen, nodes: { ...seen.nodes, n2: nodes.n2 }, state: "lost" } as const;
  assert.match(
    JSON.stringify(statusText(assessed({ plugin: "any", target, seen: alone, verdict: { kind: "steady" } }))),
    /that n2 never received, all after index 90: those that only n1, n3 held/,
  );
  assert.deepEqual(statusDocument([looked("lost")]).services[0]?.survivors, [
    { node: "n2", term: "3", index: "90" },
    { node: "n1", term: "2", index: "100" },
  ]);
  assert.equal(statusDocument([looked("held")]).services[0]?.survivors, undefined);
});

// https://github.com/etcd-io/etcd/issues/11220
Deno.test("another notice about the unit does not hide why the service has failed", () => {
  const text = "etcd.service does not read /etc/default/quorate-etcd";
  assert.deepEqual(
    told({ process: "no", lastError: "walpb: crc mismatch", notices: [{ code: "unit", text }] }),
    [text, "the service has failed: walpb: crc mismatch"],
  );
});
