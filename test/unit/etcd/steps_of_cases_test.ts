/** Tests the order and the commands of those etcd steps in which no rule would notice a mistake. */
import assert from "node:assert/strict";
import { must, not, running, type Service, type Step, step } from "../../../mod.ts";
import { quorumHeld } from "../../../mod.ts";
import { etcd } from "../../../plugins/etcd/mod.ts";
import { needsOperator } from "../../../src/model/problems/refusal.ts";
import type { Case } from "../../../src/model/runs/change.ts";
import { samplesOf } from "../../../src/plan/sample.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { host, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { World, world } from "../engine/world.ts";
import { options } from "./options.ts";

const { tls: _tls, ctlEnv: _env, ...plain } = options;
const nodes = ["n1", "n2", "n3", "n4"].map(host);
const t = target("n1 n2 n3", "n1 n2 n3 n4");
function stepsOf(kind: Case, over: { readonly ctlEnv?: string } = {}) {
  const service = etcd.bind({ name: "kv", options: { ...plain, ...over }, nodes });
  const [sample] = samplesOf(t, kind);
  assert.ok(sample);
  const steps = service.steps(sample.change, {
    seen: sample.seen,
    desired: t.desired,
    backup: true,
    joinTimeoutMs: 1,
  });
  return { steps, ...sample };
}

Deno.test("S3: a wiped disk is checked again after the snapshot, right before its member is removed", () => {
  const { steps, seen, change } = stepsOf("repairWiped");
  assert.ok(change.case === "repairWiped");
  const at = (id: string) => steps.findIndex((step: Step) => step.id.startsWith(id));
  // No rule would notice that the member's data has come back, so the step itself must check.
  const { node: n, member } = change;
  const facts = seen.nodes[n.name];
  assert.ok(facts);
  const identity = { clusterId: seen.clusterId ?? "", memberId: member.id };
  const back = {
    ...seen,
    nodes: { ...seen.nodes, [n.name]: { ...facts, data: { ...facts.data, state: "present", identity } } },
  } as const;
  assert.equal(forbidsEffect(back, { does: "removes", member: member.id }), undefined);
  assert.ok(at("must-be-empty") > at("fetch-snapshot"), `${steps.map((step: Step) => step.id).join(" ")}`);
});

Deno.test("a learner is promoted through the current leader", () => {
  const { steps } = stepsOf("add", { ctlEnv: "/etc/etcd/ctl.env" });
  const promote = steps.find((step: Step) => step.id.startsWith("promote"));
  assert.ok(promote?.action.do === "run");
  const text = JSON.stringify(promote.action.command);
  const urls = text.match(/http:\/\/[^",]+/g) ?? [];
  assert.ok(urls.length !== 1, `fixed when the steps were made: ${urls}`);
});

Deno.test("a refusal that needs no operator sends no alert", async () => {
  const service: Service = {
    ...fakeService,
    steps: () => [
      step(
        "must",
        must(
          { ask: "not", probe: quorumHeld },
          "it holds data again",
          "nothing to do: the next run looks again",
          { actionable: false },
        ),
      ),
    ],
  };
  const w = new World(world("n1 n2 n3 n4").target, "n1 n2 n3", service);
  await w.apply();
  const refusals = w.events.flatMap((e) => e.event === "refused" ? e.refusals : []);
  assert.deepEqual(refusals.map(needsOperator), [false]);
});

Deno.test("a variable of the config with which a healthy member does not start is taken back", () => {
  const env = { ETCD_HEARTBEAT_INTERVAL: "40000", ETCD_MAX_TXN_OPS: "256" };
  const service = etcd.bind({ name: "kv", options: { ...plain, env }, nodes });
  const [{ change, seen } = assert.fail()] = samplesOf(t, "repairConfig");
  assert.ok(change.case === "repairConfig");
  const { name } = change.node;
  const facts = seen.nodes[name] ?? assert.fail();
  const undoFor = (health: "healthy" | "unhealthy") =>
    service.steps({ ...change, member: { ...change.member, health }, settings: env, latchOnly: false }, {
      seen: {
        ...seen,
        nodes: { ...seen.nodes, [name]: { ...facts, settings: { ETCD_MAX_TXN_OPS: "128" } } },
      },
      desired: t.desired,
      backup: false,
      joinTimeoutMs: 1,
    }).find((step: Step) => step.id === `configure:${name}`)?.undo;
  const { command, if: when } = undoFor("healthy") ?? assert.fail();
  assert.match(renderCommand(command, () => ""), / ETCD_HEARTBEAT_INTERVAL= ETCD_MAX_TXN_OPS=128$/);
  assert.deepEqual(when, not(running(change.node)));
  // The previous settings of an unhealthy member may be the cause of its failure, so they are not restored.
  assert.equal(undoFor("unhealthy"), undefined);
});
