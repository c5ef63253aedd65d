/** A change of the members of a static ensemble first allows the word `conf`, where the servers reject it. */
import assert from "node:assert/strict";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import type { ZooKeeperOptions } from "../../../plugins/zookeeper/options.ts";
import { choose } from "../../../src/classify/choose.ts";
import { classify } from "../../../src/classify/classify.ts";
import { due } from "../../../src/classify/input.ts";
import type { Change, Verdict } from "../../../src/model/runs/change.ts";
import { type Observation, voters } from "../../../src/model/facts/observation.ts";
import { input, view } from "../core_samples.ts";
import {
  add,
  commandsOf,
  detail,
  options,
  remove,
  replace,
  seenOf,
  setting,
  target,
  unwell,
  withNode,
} from "./lists.ts";
import { nodes } from "./options.ts";

const WORDS = "4lw.commands.whitelist";

const rejecting = (seen: Observation): Observation =>
  voters(seen).filter(({ health }) => health === "healthy").reduce(
    (all, { id, node = "" }) =>
      withNode(detail(all, node, { running: undefined, rejectsConf: true }), node, { view: view(id) }),
    seen,
  );

const three = rejecting(seenOf([1, 2, 3]));
const oneLost = rejecting(unwell(withNode(seenOf([1, 2, 3]), "n2", { reached: false }), "2"));

function verdictOn(change: Change, seen: Observation, more: Partial<ZooKeeperOptions> = {}): Verdict {
  const judge = zookeeper.bind({ name: "kv", options: { ...options, ...more }, nodes });
  return choose(input(target, seen, { judge }), [due(change)]);
}

function correctionIn(verdict: Verdict) {
  assert.ok(verdict.kind === "change" && verdict.change.case === "repairConfig", Deno.inspect(verdict));
  const { node, settings, mayStop = false } = verdict.change;
  return { node: node.name, words: settings[WORDS], mayStop };
}

function refusalIn(verdict: Verdict) {
  assert.ok(verdict.kind === "refused" && verdict.refusals[0], Deno.inspect(verdict));
  return verdict.refusals[0];
}

Deno.test("a change of the members begins with conf on a follower, and needs no pause for it", () => {
  assert.deepEqual(correctionIn(verdictOn(add("n4"), three, { allowPause: true })), {
    node: "n2",
    words: "srvr,conf,hash",
    mayStop: false,
  });
});

Deno.test("a server keeps the words that its zoo.cfg or a Java flag allows", () => {
  const byFile = setting(three, "n2", { [WORDS]: "mntr, ruok" });
  assert.equal(correctionIn(verdictOn(add("n4"), byFile)).words, "mntr,ruok,srvr,conf");
  const byFlag = withNode(three, "n2", {
    running: { [WORDS]: { value: "stat", source: "zookeeper.service" } },
  });
  assert.equal(correctionIn(verdictOn(add("n4"), byFlag)).words, "stat,srvr,conf");
});

Deno.test("no server is restarted for a change that would be refused afterwards", () => {
  assert.equal(refusalIn(verdictOn(remove(three, 3), three)).reason?.kind, "serverNeeded");
});

Deno.test("allowPause alone lets a lost host be replaced, although the others reject conf", () => {
  const change = replace(oneLost, 2, "n4", true);
  assert.deepEqual(refusalIn(verdictOn(change, oneLost)).remedies, [
    { do: "set", key: "options.allowPause", value: true },
  ]);
  assert.equal(correctionIn(verdictOn(change, oneLost, { allowPause: true })).mayStop, true);
});

Deno.test("the restart for conf needs allowPause, even if the replacement itself needs no pause", () => {
  const seen = rejecting(unwell(withNode(seenOf([1, 2, 3]), "n2", { process: "no" }), "2"));
  const { evidence, remedies } = refusalIn(verdictOn(replace(seen, 2, "n4", true), seen));
  assert.match(evidence, /n1, n3 must be restarted to allow the four-letter word conf/);
  assert.deepEqual(remedies, [{ do: "set", key: "options.allowPause", value: true }]);
});

Deno.test("no server is restarted for conf without configureMembers", () => {
  assert.deepEqual(refusalIn(verdictOn(add("n4"), three, { configureMembers: false })).remedies, [
    { do: "set", key: "options.configureMembers", value: true },
  ]);
});

Deno.test("no server is restarted for conf if one has not answered, or ignores its zoo.cfg", () => {
  const silent = detail(three, "n2", { rejectsConf: undefined });
  const ignoring = setting(three, "n2", { [WORDS]: "conf" });
  for (const seen of [silent, ignoring]) assert.equal(refusalIn(verdictOn(add("n4"), seen)).rule, "S22");
});

Deno.test("a run that was interrupted between the edit and the restart for conf is continued", () => {
  const seen = detail(setting(three, "n2", { [WORDS]: "srvr,conf" }), "n2", { restartDue: true });
  assert.equal(correctionIn(verdictOn(add("n4"), seen)).node, "n2");
});

Deno.test("the advice for a lost host names allowPause, which its replacement needs", () => {
  const judge = zookeeper.bind({ name: "kv", options, nodes });
  const verdict = classify(input({ ...target, desired: nodes.slice(0, 3) }, oneLost, { judge }));
  assert.match(refusalIn(verdict).unblock, /^bring n2 back.*set options\.allowPause: true/);
});

Deno.test("a new server gets conf although its own zoo.cfg has the configured words", () => {
  const settings = { [WORDS]: "ruok" };
  const seen = detail(setting(seenOf([1, 2, 3]), "n4", settings), "n4", { listed: "3" });
  assert.match(commandsOf(add("n4"), seen, { ...options, settings }, "configure:n4"), /ruok,srvr,conf/);
});
