/** Tests the plugin hooks of earlier releases, and the list `nodeTests` that has replaced them. */
import assert from "node:assert/strict";
import { type Command, definePlugin, type NodeTest, type Service, sh } from "../../../mod.ts";
import { etcd, etcdPlaybook } from "../../../plugins/etcd/mod.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { stepContext } from "../../../src/model/observation.ts";
import { withStopChecks } from "../../../src/plan/stop_check.ts";
import { outlookOn, settingsTestsOf, testsFor } from "../../../src/playbook/contract/node_tests.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { restartStep } from "../../../src/playbook/standard/steps.ts";
import { cluster } from "../core_samples.ts";
import { bindPerNode } from "../../../src/playbook/contract/per_node.ts";

const { service: builtIn, target } = bound({ plugin: etcd });
const seen = cluster(target, "n1 n2 n3");
const node = target.nodes[0] ?? assert.fail();
const facts = seen.nodes.n1 ?? assert.fail();

const changed = (change: (service: Service) => Service): Service =>
  bound({ plugin: { ...etcd, bind: (to) => change(etcd.bind(to)) } }).service;
const textOf = (command: Command): string => renderCommand(command, () => "");
const restartTests = (service: Service): readonly string[] =>
  testsFor(service, "restart", node, seen, {}).map(textOf);
const [ofEtcd = ""] = restartTests(builtIn);

Deno.test("each of the seven hooks overrides the built-in test of its occasion, and gets its arguments", () => {
  const needs = (id: string) => [{ id, neededFor: [], test: sh`true` }];
  const service = changed((original) => ({
    ...original,
    memberNeeds: ({ name }) => needs(`member-${name}`),
    spareNeeds: ({ name }) => needs(`spare-${name}`),
    startCheck: (_node, _seen, settings) => sh`start ${Object.keys(settings)}`,
    stopCheck: (_node, { state }) => sh`stop ${state}`,
    damageTests: (_node, _seen, error) => ({ data: sh`data ${error}`, emptyStart: sh`true` }),
    settingsTest: { option: "own", keys: [], ask: () => "", read: () => ({ untested: "" }) },
    outlook: (_node, { node }, { state }) => ({ startFaults: [node, state] }),
  }));
  assert.deepEqual(testsFor(service, "member", node, seen), [needs("member-n1")]);
  assert.deepEqual(testsFor(service, "join", node, seen), [needs("spare-n1")]);
  assert.deepEqual(testsFor(service, "restart", node, seen, { key: "1" }).map(textOf), ["start key"]);
  assert.deepEqual(testsFor(service, "stop", node, seen).map(textOf), ["stop held"]);
  assert.deepEqual(testsFor(service, "rebuild", node, seen, "crc").map(({ data }) => textOf(data)), [
    "data crc",
  ]);
  assert.deepEqual(settingsTestsOf(service).map(({ option }) => option), ["own"]);
  assert.deepEqual(outlookOn(service, node, seen, facts), { startFaults: ["n1", "held"] });
});

Deno.test("a hook that wraps the built-in one runs the built-in test once, and the other tests stay", () => {
  const service = changed((original) => ({
    ...original,
    startCheck: (...args) => sh`${original.startCheck?.(...args) ?? "missing"} && own`,
  }));
  assert.match(ofEtcd, /^etcd_can_return /);
  assert.deepEqual(restartTests(service), [`${ofEtcd} && own`]);
  assert.deepEqual(testsFor(service, "member", node, seen), testsFor(builtIn, "member", node, seen));
});

Deno.test("a hook may be deleted, or be assigned in place", () => {
  assert.deepEqual(restartTests(changed(({ startCheck: _, ...rest }) => rest)), []);
  assert.deepEqual(
    restartTests(changed((original) => Object.assign(original, { startCheck: () => sh`own` }))),
    ["own"],
  );
});

Deno.test("a custom plugin can copy a built-in service and override a hook, or reuse a single hook", () => {
  const described = (fields: object): Service => {
    const { unit, dataDir, process, check, read, claims } = builtIn;
    const describe = () => ({
      unit,
      dataDir,
      process,
      check,
      read,
      claims,
      ...fields,
      facts: undefined as never,
    });
    return bound({ plugin: definePlugin({ name: "own", options: {}, playbook: etcdPlaybook, describe }) })
      .service;
  };
  assert.deepEqual(restartTests(described(builtIn)), [ofEtcd]);
  assert.deepEqual(restartTests(described({ ...builtIn, inspection: { startCheck: () => sh`own` } })), [
    "own",
  ]);
  assert.deepEqual(restartTests(described({ startCheck: builtIn.startCheck })), [ofEtcd]);
});

Deno.test("added entries run after the inherited ones, and each test of a stop is a step of its own", () => {
  const added: readonly NodeTest[] = [
    { when: "restart", on: () => sh`own` },
    { when: "stop", on: () => sh`first` },
    { when: "stop", on: () => sh`second` },
  ];
  const service = changed((original) => ({
    ...original,
    nodeTests: [...original.nodeTests ?? [], ...added],
  }));
  assert.deepEqual(restartTests(service), [ofEtcd, "own"]);
  const restart = restartStep(node, { service: "service", unit: "etcd.service" });
  const steps = withStopChecks([restart], {
    service,
    target,
    change: { case: "add", node },
    context: stepContext(target, seen),
  });
  assert.deepEqual(steps.map(({ id }) => id), ["may-stop:n1", "may-stop-2:n1", restart.id]);
});

Deno.test("a node with options of its own gets the tests of those options", () => {
  const nodeOptions = { n1: { envFile: "/etc/own" } };
  const { service } = bound({ plugin: { ...etcd, bind: (to) => bindPerNode(etcd, { ...to, nodeOptions }) } });
  const usingOwnFile = target.desired.filter((one) =>
    testsFor(service, "restart", one, seen, {}).map(textOf).join().includes("/etc/own")
  );
  assert.deepEqual(usingOwnFile, [node]);
});
