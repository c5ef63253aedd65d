/** Options that differ between nodes. */
import assert from "node:assert/strict";
import { commonOptions, renderCommand, type Step } from "../../../mod.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { sampleCluster } from "../../../src/plan/sample.ts";
import { placedOn } from "../../../src/playbook/contract/placement.ts";
import { bind, configFormat } from "../../../src/manager/registry.ts";

const read = (more: string) =>
  parseConfig(
    `version: 1
nodes: { n1: { host: h1 }, n2: { host: h2 }, n3: { host: h3 }, n4: { host: h4 } }
services: { kv: { plugin: etcd, members: [n1, n2, n3, n4], ${more} } }
`,
    "q.yaml",
    configFormat,
  );
const errorsOf = (more: string) =>
  read(more).problems.filter((p) => p.severity === "error").map((p) => p.message);

function addN4(more: string) {
  const config = read(more).config!;
  const { service, target } = bind(config, config.services[0]!);
  const seen = sampleCluster(target, target.desired.slice(0, 3));
  const context = { seen, desired: target.desired, backup: true, joinTimeoutMs: 1 };
  const steps = service.steps({ case: "add", node: config.nodes[3]! }, context);
  return { service, nodes: config.nodes, stepOf: (id: string) => steps.find((one) => one.id === id)! };
}
const textOf = ({ action }: Step): string =>
  action.do === "run" ? renderCommand(action.command, () => "…") : "";

Deno.test("each step and each check has the options of the node on which it runs", () => {
  const { service, nodes, stepOf } = addN4(
    `options: { unit: "etcd@{node}.service", memberName: "m-{node}" },
     nodeOptions: { n2: { dataDir: /two }, n4: { peerPort: 4380 } }`,
  );
  assert.match(textOf(stepOf("latch:n2")), /^quorate_latch kv \/two /);
  assert.match(textOf(stepOf("latch:n1")), /^quorate_latch kv \/var\/lib\/etcd\/default /);
  assert.match(
    textOf(stepOf("start-existing:n4")),
    /^etcd_start_learner etcd@n4\.service \/var\/lib\/etcd\/default /,
  );
  assert.match(
    textOf(stepOf("register-learner:n4")),
    /member add m-n4 --learner --peer-urls=http:..h4:4380$/,
  );
  assert.equal(stepOf("register-learner:n4").on.on, "voter");
  assert.deepEqual(nodes.map((n) => placedOn(service, n).unit)[2], "etcd@n3.service");
  assert.deepEqual(nodes.map((n) => service.ports?.(n)[0]?.port), [2380, 2380, 2380, 4380]);
});

Deno.test("a step for any voter runs on a named one if its command differs between them", () => {
  const register = addN4(`options: { ctlEnv: "/etc/{node}.env" }`).stepOf("register-learner:n4");
  assert.deepEqual(register.on, { on: "node", node: "n1" });
  assert.match(textOf(register), /^quorate_load_variables \/etc\/n1\.env /);
});

Deno.test("mistakes in nodeOptions are errors of the config", () => {
  assert.deepEqual(errorsOf("nodeOptions: { n9: { dataDir: /a } }"), ["n9 is not a node"]);
  assert.match(errorsOf("nodeOptions: { n1: { configureMembers: false } }").join(), /configureMembers/);
  assert.match(
    errorsOf("nodeOptions: { n1: { tls: { cert: /a } } }").join(),
    /tls is set for n1, but not under/,
  );
  assert.match(errorsOf("nodeOptions: { n1: { peerPort: 2379 } }").join(), /has two options that conflict/);
  assert.match(errorsOf(`options: { unit: "{node}" }`).join(), /unit would be n1 on n1/);
});

Deno.test("values that differ become a pattern, or else exceptions from the most frequent one", () => {
  const on = (name: string, port: number | undefined, key: string) => ({
    name,
    options: { unit: `etcd@${name}.service`, port, tls: { key } },
  });
  assert.deepEqual(
    commonOptions([on("a1", 1, "/x"), on("b", 2, "/y"), on("n3", 2, "/x"), on("n4", undefined, "/x")]),
    {
      options: { unit: "etcd@{node}.service", port: 2, tls: { key: "/x" } },
      nodeOptions: { a1: { port: 1 }, b: { tls: { key: "/y" } } },
    },
  );
});
