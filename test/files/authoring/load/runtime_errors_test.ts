/**
 * If a custom playbook fails only on real facts, Quorate refuses that service and leaves the other services
 * alone.
 */
import assert from "node:assert/strict";
import { testsFor } from "../../../../src/playbook/contract/node_tests.ts";
import { baseId } from "../../../../src/playbook/dsl/step.ts";
import type { HostNode, Service } from "../../../../mod.ts";
import { bind, configFormat, plugins } from "../../../../src/manager/registry.ts";
import { own, rehearsed } from "../../../../src/authoring/extensions.ts";
import { validate } from "../../../../src/cli/commands/validate.ts";
import { loadConfig } from "../../../../src/config/find_file.ts";
import { caseNames } from "../../../../src/model/runs/change.ts";
import { sampleCluster, samplesOf } from "../../../../src/plan/sample.ts";
import { planService } from "../../../../src/plan/plan.ts";
import { host, target } from "../../../unit/core_samples.ts";
import { systemd } from "../../../../src/supervisors/systemd/mod.ts";
import { World } from "../../../unit/engine/world.ts";
import { options as etcdDefaults } from "../../../unit/etcd/options.ts";
import { fakeService } from "../../../unit/fake_service.ts";
import { Author, configOf } from "./author.ts";

const head = `import { anyVoter, extend, management, nothing, removes, run, sh, step } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";
`;
/**
 * A playbook that throws if the member to remove has a version. Sample facts have no version, so it passes
 * validation.
 */
const late = `${head}export default extend(etcdPlaybook, {
  remove: {
    before: {
      remove: (f) => {
        if (f.member.version !== undefined) throw new Error("not with " + f.member.version);
        return [];
      },
    },
  },
});
`;

async function bound(author: Author) {
  const { config, problems } = await loadConfig(
    { path: "q.yaml", env: {}, cwd: author.dir },
    configFormat,
    () => Promise.resolve(own),
  );
  assert.deepEqual(problems, []);
  assert.ok(config);
  assert.deepEqual(rehearsed(config), []);
  const [one] = config.services;
  assert.ok(one);
  return bind(config, one);
}
const versions = (service: Awaited<ReturnType<typeof bound>>, version: string | undefined) => {
  const all: readonly HostNode[] = service.target.nodes;
  const seen = sampleCluster(service.target, all);
  return { ...seen, members: seen.members.map((m) => ({ ...m, version })) };
};

Deno.test("a case that throws on real facts is a refusal that names file and line", async () => {
  using author = new Author({ "q.yaml": configOf("./playbook.ts"), "playbook.ts": late });
  const one = await bound(author);
  const [, , , n4] = one.target.nodes;
  const plan = (version: string | undefined) => {
    const seen = versions(one, version);
    const member = seen.members.find((m) => m.node === "n4");
    assert.ok(member && n4);
    return planService(one.service, one.target, {
      seen,
      verdict: { kind: "change", change: { case: "remove", member, node: n4 } },
      memory: { attempts: {} },
      wallMs: 0,
    });
  };
  assert.equal(plan(undefined).changes[0]?.steps[0]?.id, "snapshot");
  const refused = plan("3.5.16");
  assert.deepEqual([refused.case, refused.changes], ["refused", []]);
  assert.deepEqual(refused.refusals, [{
    rule: "playbook",
    evidence: `${author.dir}/playbook.ts:7:51: the case remove threw: not with 3.5.16`,
    unblock:
      `correct the file; \`quorate check ${author.dir}/playbook.ts\` runs every case without touching a host`,
    reason: { kind: "fileFault", place: `${author.dir}/playbook.ts:7:51` },
  }]);
});

Deno.test("apply of one service refuses what its playbook throws, and runs no command", async () => {
  using author = new Author({
    "q.yaml": configOf("./playbook.ts"),
    "playbook.ts": late.replace("f.member.version !== undefined", 'f.seen.service === "kv"'),
  });
  const { service } = await bound(author);
  const { steps } = service;
  // The engine with the author's steps, over fake hosts.
  const world = new World(target("n1 n2 n3", "n1 n2 n3 n4"), "n1 n2 n3 n4", { ...fakeService, steps });
  const { outcome } = await world.apply();
  assert.equal(outcome, "refused");
  assert.deepEqual(world.refusedBy(), ["playbook"]);
  assert.deepEqual(world.log, []);
});

const broken = `import { etcd } from "quorate/plugins/etcd";
export default {
  ...etcd,
  name: "mine",
  bind: (to, playbook) => ({
    ...etcd.bind(to, playbook),
    read: () => {
      throw new Error("cannot read");
    },
    check: () => JSON.parse("{"),
  }),
};
`;

Deno.test("a plugin that throws leaves its service unknown, with a reason, and forbids its changes", async () => {
  using author = new Author({ "q.yaml": configOf(undefined, "./mine.ts"), "mine.ts": broken });
  const { service } = await bound(author);
  const node = host("n1");
  assert.equal(service.check(node), "ask broken 0 false");
  const sight = service.read({}, node);
  assert.deepEqual([sight.view, sight.disk], [undefined, "unknown"]);
  assert.match(sight.notices[0]?.text ?? "", /mine\.ts:10:23: check threw: SyntaxError: /);
  const refusal = service.forbids({ case: "add", node }, sampleCluster(target("n1 n2 n3"), []));
  assert.equal(refusal?.rule, "plugin");
});

const throwing = (hooks: string) =>
  broken.replace(/ {4}read: [^]*"\{"\),\n/, hooks) + "function fail() { throw new Error('no'); }\n";

Deno.test("every hook of a plugin is guarded, and a service that is bound again has forgotten the exception", async () => {
  const hooks =
    "placeOn: fail, sampleSettings: fail, cannotRestore: fail, survey: { ask: fail, read: fail }, " +
    "supervisor: { shell: '', capabilities: {}, programs: [], read: fail },";
  using author = new Author({ "q.yaml": configOf(undefined, "./mine.ts"), "mine.ts": throwing(hooks) });
  const { config } = await loadConfig(
    { path: "q.yaml", env: {}, cwd: author.dir },
    configFormat,
    () => Promise.resolve(own),
  );
  const one = config?.services[0];
  assert.ok(config && one);
  const [node, seen] = [host("n1"), sampleCluster(target("n1 n2 n3"), [])];
  const snapshot = { revision: undefined, hash: "", damage: undefined };
  const calls: Readonly<Record<string, (service: Service) => void>> = {
    placeOn: (s) => assert.equal(s.placeOn?.(node).unit, s.unit),
    sampleSettings: (s) => assert.deepEqual(s.sampleSettings?.([]), {}),
    cannotRestore: (s) =>
      assert.equal(s.cannotRestore?.(snapshot, seen.nodes.n1 ?? assert.fail())?.rule, "plugin"),
    "supervisor.read": (s) => assert.deepEqual(s.supervisor?.read({}), systemd.read({})),
    "survey.ask": (s) => assert.equal(s.survey?.ask(node, []), ""),
    "survey.read": (s) => assert.deepEqual(s.survey?.read({}, [node]).answering, ["n1"]),
  };
  for (const [hook, call] of Object.entries(calls)) {
    const { service } = bind(config, one);
    assert.notEqual(service.forbids({ case: "add", node }, seen)?.rule, "plugin");
    call(service);
    assert.ok(service.forbids({ case: "add", node }, seen)?.evidence.includes(`${hook} threw: no`), hook);
  }
});

Deno.test("an exception in recordIn is reported, and does not end the change under way", async () => {
  using author = new Author({
    "q.yaml": configOf(undefined, "./mine.ts"),
    "mine.ts": throwing("recordIn: fail,"),
  });
  const { service } = await bound(author);
  assert.equal(service.recordIn?.("{}"), undefined);
  const { disk, notices } = service.read({ disk: { code: 1, out: "", err: "" } }, host("n1"));
  assert.equal(disk, "none");
  assert.match(notices.at(-1)?.text ?? "", /recordIn threw: no/);
});

Deno.test("an async function of a plugin is rejected", async () => {
  const text = broken.replace("read: () =>", "read: async () =>").replace('JSON.parse("{")', '""');
  using author = new Author({ "q.yaml": configOf(undefined, "./mine.ts"), "mine.ts": text });
  const { service } = await bound(author);
  const { disk, notices } = service.read({}, host("n1"));
  assert.equal(disk, "unknown");
  assert.match(
    notices[0]?.text ?? "",
    /read threw: TypeError: the function is async, but must return its result synchronously/,
  );
});

Deno.test("a plugin is rejected if its description cannot detect whether the service runs", async () => {
  const metad = new URL("../../../../examples/metad/", import.meta.url);
  const files = ["metad.ts", "options.ts", "playbook.ts", "read.ts"].map((name) =>
    [name, Deno.readTextFileSync(new URL(name, metad)).replace('      process: "metad",\n', "")] as const
  );
  using author = new Author({ ...Object.fromEntries(files), "q.yaml": configOf(undefined, "./metad.ts") });
  const { code, err } = await author.says(validate, "q.yaml");
  assert.deepEqual([code, err], [
    78,
    "metad.ts: error: TypeError: what describe() returns has no process\n",
  ]);
});

Deno.test("every step of the built-in playbook can be amended: each is in some sample", () => {
  const files = [
    "plugins/etcd/shared_steps.ts",
    "plugins/etcd/settings/first_start.ts",
    "src/playbook/standard/membership_steps.ts",
    "src/playbook/standard/fence_latch_steps.ts",
    "src/playbook/standard/start_steps.ts",
    "src/playbook/standard/steps.ts",
  ];
  const source = files.map((name) => Deno.readTextFileSync(new URL(`../../../../${name}`, import.meta.url)))
    .join();
  const written = new Set([...source.matchAll(/\b(?:step)\(\s*["`]([a-z-]+)/g)].map((m) => m[1] ?? ""));
  assert.ok(written.size > 20);
  const t = target("n1 n2 n3", "n1 n2 n3 n4");
  const etcd = plugins[0]?.bind({ name: "kv", options: { ...etcdDefaults, tls: undefined }, nodes: t.nodes });
  const seen = caseNames.flatMap((kind) => samplesOf(t, kind)).flatMap(({ change, seen }) =>
    etcd?.steps(change, { seen, desired: t.desired, backup: true, joinTimeoutMs: 1 }) ?? []
  );
  assert.deepEqual(
    [...written].filter((id) => !seen.some((s) => baseId(s.id) === id)),
    ["stop", "must-be-served"],
    "the first is of stopMember, and etcd removes a wiped member instead of the second",
  );
});

Deno.test("a test on a node that throws refuses every change, and is named as its author wrote it", async () => {
  const fields = "nodeTests: [{ when: 'stop', on: fail }],";
  using author = new Author({ "q.yaml": configOf(undefined, "./mine.ts"), "mine.ts": throwing(fields) });
  const { config } = await loadConfig(
    { path: "q.yaml", env: {}, cwd: author.dir },
    configFormat,
    () => Promise.resolve(own),
  );
  assert.ok(config?.services[0]);
  const { service } = bind(config, config.services[0]);
  const [node, seen] = [host("n1"), sampleCluster(target("n1 n2 n3"), [])];
  assert.deepEqual(testsFor(service, "stop", node, seen), []);
  assert.ok(service.forbids({ case: "add", node }, seen)?.evidence.includes("nodeTests[0] threw: no"));
});

Deno.test("a plugin with a test outside nodeTests does not load", async () => {
  using author = new Author({
    "q.yaml": configOf(undefined, "./mine.ts"),
    "mine.ts": throwing("stopCheck: fail,"),
  });
  const { config } = await loadConfig(
    { path: "q.yaml", env: {}, cwd: author.dir },
    configFormat,
    () => Promise.resolve(own),
  );
  assert.ok(config);
  assert.match(rehearsed(config)[0]?.message ?? "", /stopCheck, which belongs in nodeTests/);
});
