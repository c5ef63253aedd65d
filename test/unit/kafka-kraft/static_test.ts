/**
 * Tests how a voter of a static Kafka quorum is matched to the disk with its data, and which properties a config
 * may set.
 */
import assert from "node:assert/strict";
import type { NodeFacts } from "quorate";
import type { KafkaKraftOptions } from "../../../plugins/kafka-kraft/options.ts";
import { kafkaKraftOptions } from "../../../plugins/kafka-kraft/options_spec.ts";
import { completeId, staticIdOf } from "../../../plugins/kafka-kraft/static/ids.ts";
import { staticForbids } from "../../../plugins/kafka-kraft/static/refusals.ts";
import { moved, successionIn } from "../../../plugins/kafka-kraft/static/voter_list.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { cluster, host, target, unreachable } from "../core_samples.ts";

const OLD = "1:BBBBBBBBBBBBBBBBBBBBBA";
const NEW = "1:CCCCCCCCCCCCCCCCCCCCCA";
const LISTED = staticIdOf(OLD);

function holding(memberId: string, state: "present" | "blank" = "present", clusterId = "c"): NodeFacts {
  const empty = sampleNode("n1");
  return { ...empty, data: { ...empty.data, state, identity: { clusterId, memberId } } };
}
const latched = (facts: NodeFacts): NodeFacts => ({
  ...facts,
  latch: { clusterId: "c", memberId: OLD, voters: [], dataPath: "/data", fsId: "" },
});
const idAmong = (...nodes: readonly NodeFacts[]) => completeId({ clusterId: "c", memberId: LISTED }, nodes);

Deno.test("a static voter has the id of the disk with its log, or else that of its latch", () => {
  assert.equal(idAmong(holding(OLD), holding("2:DDDDDDDDDDDDDDDDDDDDDA")), OLD);
  assert.equal(idAmong(latched(holding(NEW))), NEW);
  assert.equal(idAmong(latched(holding(NEW, "blank"))), OLD);
  assert.equal(idAmong(latched(sampleNode("n1"))), OLD);
});

Deno.test("no disk is taken for the voter if it is of another cluster, or if there are two", () => {
  assert.equal(idAmong(holding(OLD, "present", "other")), LISTED);
  assert.equal(idAmong(holding(OLD), holding(NEW)), LISTED);
  assert.equal(completeId({ clusterId: "c", memberId: OLD }, [holding(NEW)]), OLD);
});

Deno.test("the newest successor is the voter if a former host returns", () => {
  const since = (id: string, voterSince: number) => ({ ...holding(id), details: { voterSince } });
  assert.equal(idAmong(holding(NEW), since(OLD, 10)), OLD);
  assert.equal(idAmong(since(OLD, 10), since(NEW, 20)), NEW);
  assert.equal(idAmong(since(OLD, 10), holding(NEW), since("2:DDDDDDDDDDDDDDDDDDDDDA", 30)), OLD);
});

Deno.test("a mark counts only for the node id that it was written for", () => {
  const mark = { code: 0, out: "quorate=1\nvoter=3\nto=d:1\nfrom=\nsince=7\n", err: "" };
  assert.deepEqual(successionIn(mark, "3"), { to: "d:1", from: [], since: 7 });
  assert.equal(successionIn(mark, "2"), undefined);
});

Deno.test("only the entry of a former host is changed in the list of voters", () => {
  const move = { from: ["c:9093"], to: "d:9093" };
  assert.equal(moved("3@c:9093, 13@c:9093,1@a:9093", "3", move), "3@d:9093, 13@c:9093,1@a:9093");
  assert.equal(moved("3@alias:9093", "3", move), "3@alias:9093");
});

Deno.test("`settings` rejects secrets, and the keys of identity and quorum", () => {
  const keys = ["num.io.threads", "node.id", "controller.quorum.voters", "log.dirs", "ssl.key.password"];
  assert.deepEqual(keys.filter((key) => new RegExp(kafkaKraftOptions.settings.keys).test(key)), [keys[0]]);
});

Deno.test("a healthy voter is to be powered off only if it has no broker, and its successor can be reached", () => {
  const adviceWith = (nodes: Readonly<Record<string, Partial<NodeFacts>>>, ids = {}): string => {
    const n1 = {
      details: { staticQuorum: true },
      settings: { "controller.quorum.voters": "1@a:1,2@b:1,3@c:1" },
    };
    const seen = cluster(target("n1 n2 n4", "n1 n2 n3 n4"), "n1 n2 n3", { nodes: { n1, ...nodes } });
    const member = seen.members[2] ?? assert.fail();
    const change = { case: "replace", member, oldNode: host("n3"), node: host("n4"), dead: false } as const;
    return staticForbids(change, seen, { ids, home: "/opt/kafka" } as KafkaKraftOptions)?.unblock ??
      assert.fail();
  };
  assert.match(adviceWith({}), /Alternatively, power off n3/);
  assert.match(adviceWith({}, { n4: "44" }), /Alternatively, remove n4 from `options.ids`, and power off n3/);
  assert.doesNotMatch(
    adviceWith({ n3: { settings: { "process.roles": "broker,controller" } } }),
    /power off/,
  );
  assert.doesNotMatch(adviceWith({ n4: unreachable }), /power off/);
});
