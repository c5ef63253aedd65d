/** The advice for a change that Quorate does not make in containers. */
import assert from "node:assert/strict";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import { CHANGING_MEMBERS, RECOVERING_BY_HAND } from "../../../src/model/advice/manual_work.ts";
import { sampleCase } from "../../../src/plan/sample.ts";
import { target } from "../core_samples.ts";
import { options } from "./lists.ts";

const three = target("n1 n2 n3", "n1 n2 n3 n4");
const service = zookeeper.bind({ name: "kv", options: { ...options, container: true }, nodes: three.nodes });

function refusalOf(kind: "add" | "recover" | "restore") {
  const { change, seen } = sampleCase(three, kind);
  return service.forbids(change, seen) ?? assert.fail(`${kind} is not refused`);
}

Deno.test("in containers, only a change of a serving ensemble is advised one voter at a time", () => {
  assert.ok(refusalOf("add").unblock.includes(CHANGING_MEMBERS));
  for (const kind of ["recover", "restore"] as const) {
    const { unblock, effect } = refusalOf(kind);
    assert.deepEqual([unblock, effect], [RECOVERING_BY_HAND, undefined]);
  }
});
