/** Mistakes in a playbook that only a compiler would see: `validate` names each, with its line and the right form. */
import assert from "node:assert/strict";
import { validate } from "../../../../src/cli/commands/validate.ts";
import { Author, configOf } from "./author.ts";

const playbook = (step: string, amended = `(f) => [${step}]`): string =>
  `import { answers, healthy, management, node, nothing, removes, restarts, run, sh, starts, step, wait } from "quorate";
import { extend } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";
export default extend(etcdPlaybook, { add: { after: { promote:
  ${amended}
} } });
`;
const OK = "on: management, effect: nothing, idempotent: true";

const mistakes: readonly (readonly [what: string, text: string, said: RegExp])[] = [
  [
    "a step without a guard in the case of a request",
    playbook('step("x", run(sh`fw`), { on: management, effect: nothing })')
      .replace("add: { after: { promote", "stopMember: { before: { stop"),
    /it has no guard[^]*found in the case stopMember,/,
  ],
  [
    "a restart beside a reboot",
    playbook('step("x", run(sh`fw`), { on: node(f.node), effect: restarts(f.node), idempotent: true })')
      .replace("add: { after: { promote", "rebootHost: { before: { reboot"),
    /add only steps with the effect `nothing` to rebootHost/,
  ],
  [
    "text for a command",
    playbook(`step("x", run("fw open"), { ${OK} })`),
    /not a text: write run\(sh`fw open`\)/,
  ],
  [
    "a function for a command",
    playbook(`step("x", run(() => 1), { ${OK} })`),
    /run\(…\) takes a command such as sh/,
  ],
  [
    "an object in a command",
    playbook(`step("x", run(sh\`fw \${f.node}\`), { ${OK} })`),
    /its command contains an object, which is neither a string nor a number/,
  ],
  [
    "an effect in quotes",
    playbook('step("x", run(sh`fw`), { on: management, effect: "nothing", idempotent: true })'),
    /its effect is the text "nothing": write it without quotes: nothing, starts\(n, …\)/,
  ],
  [
    "a node for a member",
    playbook('step("x", run(sh`fw`), { on: management, effect: removes(f.node), idempotent: true })'),
    /removes\(…\) takes a member, such as f\.member; a node has no member id/,
  ],
  [
    "a name for a node",
    playbook('step("x", run(sh`fw`), { on: management, effect: restarts("n1"), idempotent: true })'),
    /restarts\(…\) takes a node, such as f\.node/,
  ],
  [
    "a name for a place",
    playbook('step("x", run(sh`fw`), { on: "n1", effect: nothing, idempotent: true })'),
    /on is the text "n1": use node\(n\), anyVoter\(\), onLeader or management/,
  ],
  [
    "a command for a probe",
    playbook('step("x", run(sh`fw`), { on: management, effect: nothing, unless: sh`fw is open` })'),
    /unless takes a probe, such as healthy\(f\.node\)/,
  ],
  [
    "a function for a probe",
    playbook('step("x", wait(() => true))'),
    /wait\(…\) takes a probe.* and got a function/,
  ],
  [
    "a guard that says nothing",
    playbook('step("x", run(sh`fw`), { on: management, effect: nothing, idempotent: false })'),
    /idempotent is false/,
  ],
  [
    "an async amendment",
    playbook("", 'async (f) => { throw new Error("later") }'),
    /:4:55: error: The steps at promote: .* remove async and await/,
  ],
  [
    "one step without a list",
    playbook("", `() => step("x", run(sh\`fw\`), { ${OK} })`),
    /must return a list/,
  ],
  [
    "steps that are not returned",
    playbook("", `() => { step("x", run(sh\`fw\`), { ${OK} }); }`),
    /:4:55: error: The steps at promote: the function must return a list/,
  ],
  [
    "steps without a function",
    playbook("", `[step("x", run(sh\`fw\`), { ${OK} })]`),
    /:4:55: error: The steps at promote: write a function: \(f\) => \[step\(…\)\]/,
  ],
  [
    "a plugin for its playbook",
    'import { extend } from "quorate";\nimport { etcd } from "quorate/plugins/etcd";\n' +
    "export default extend(etcd, { add: {} });\n",
    /:3:16: error: TypeError: extend takes a playbook, and what changes in it/,
  ],
  [
    "a node that the config does not have",
    playbook('step("x", run(sh`fw`), { on: node({ name: "n9" }), effect: nothing, idempotent: true })'),
    /step x: the config has no node n9: add it under nodes/,
  ],
  [
    "text for a step",
    playbook('"fw open"'),
    /it is the text "fw open", not a step: create steps with step\(…\)/,
  ],
  [
    "an async case",
    'import { etcdPlaybook } from "quorate/plugins/etcd";\n' +
    "export default { ...etcdPlaybook, add: async () => [] };\n",
    /remove async and await/,
  ],
];

for (const [what, text, said] of mistakes) {
  Deno.test(`validate refuses ${what}`, async () => {
    using author = new Author({ "playbook.ts": text, "q.yaml": configOf("./playbook.ts") });
    const { code, err } = await author.says(validate, "q.yaml");
    assert.equal(code, 78, err);
    assert.match(err, said);
    assert.match(err, /^playbook\.ts(:\d+:\d+)?: error: /);
  });
}

Deno.test("a playbook without upgrade cases still manages members, but validate refuses `version:` with it", async () => {
  const text = 'import { etcdPlaybook } from "quorate/plugins/etcd";\n' +
    "const { upgrade: _, ...cases } = etcdPlaybook;\nexport default cases;\n";
  using author = new Author({
    "playbook.ts": text,
    "q.yaml": configOf("./playbook.ts"),
    "v.yaml": configOf("./playbook.ts", "etcd", '    version: "3.6"\n'),
  });
  assert.equal((await author.says(validate, "q.yaml")).code, 0);
  const { code, err } = await author.says(validate, "v.yaml");
  assert.equal(code, 78);
  assert.match(err, /^v\.yaml:12:5: error: the playbook does not define the upgrade case/);
});
