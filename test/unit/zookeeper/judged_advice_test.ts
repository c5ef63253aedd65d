/** The rules judge ZooKeeper's advice to restart servers by hand, and leave a way forward. */
import assert from "node:assert/strict";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import { confByHand } from "../../../plugins/zookeeper/static/advice.ts";
import { assessAdvice } from "../../../src/classify/assessment/assess.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { input, view } from "../core_samples.ts";
import { detail, options, seenOf, target, unwell, withNode } from "./lists.ts";
import { nodes } from "./options.ts";

const states: readonly { what: string; before: Observation; isPermitted: boolean }[] = [
  { what: "all three servers are healthy", before: seenOf([1, 2, 3]), isPermitted: true },
  { what: "there is one server", before: seenOf([1]), isPermitted: false },
  {
    what: "a host is lost",
    before: unwell(withNode(seenOf([1, 2, 3]), "n2", { reached: false }), "2"),
    isPermitted: false,
  },
];

for (const { what, before, isPermitted } of states) {
  Deno.test(`the restart that allows conf is ${isPermitted ? "permitted" : "postponed"} if ${what}`, () => {
    const seen = withNode(detail(before, "n1", { running: undefined }), "n1", { view: view("1") });
    const state = { ...input(target, seen), judge: zookeeper.bind({ name: "kv", options, nodes }) };
    const { effect, unblock } = assessAdvice(state, { evidence: "", ...confByHand(options, seen) });
    assert.equal(effect?.isPermitted, isPermitted, unblock);
    assert.match(unblock, /whitelist=srvr,conf/);
    assert.match(unblock, isPermitted ? /by hand, one member at a time/ : /when clients can wait/);
  });
}
