/** Tests when the `provision` command runs, which input it gets, and what the inventory lists. */
import assert from "node:assert/strict";
import { parse } from "yaml";
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import { inventoryOf } from "../../../src/classify/membership/inventory.ts";
import { upcomingProvision } from "../../../src/classify/spares/upcoming.ts";
import { withSpares } from "../../../src/classify/spares/desired.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { withoutFailures } from "../../../src/engine/memory/stored_memory.ts";
import { here } from "../../../src/manager/local_exec.ts";
import { bind, configFormat } from "../../../src/manager/registry.ts";
import { defaultInventory, inventoryText, type Provision } from "../../../src/model/network/inventory.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { provisionSteps } from "../../../src/plan/provision_steps.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import {
  cluster,
  empty,
  holds,
  host,
  input,
  masked,
  type Over,
  target,
  unreachable,
} from "../../unit/core_samples.ts";
import { hosts, judge, over, text, three } from "../../unit/classify/judge.ts";

const format = { ...defaultInventory("kv"), vars: { id: "{id}" } };
const provision: Provision = { command: ["true"], folder: "/", timeoutMs: 1_000, inventory: format };
const configured = { judge: { drift: () => ({ settings: {} }), forbids: () => undefined, provision } };
const bare: Partial<NodeFacts> = { ...empty, missing: ["etcdctl"] };
const PROVISION = "task provision on n4";
const KEY = "task:provision on n4";

/** n3 is dead, and n4 is to replace it. */
const withN4 = (facts: Partial<NodeFacts>): Over => ({
  members: { n3: { health: "unhealthy" } },
  nodes: { n3: unreachable, n4: facts },
});
const replacing = (facts: Partial<NodeFacts>, more: Partial<Input> = {}): string =>
  judge("n1 n2 n4", three, withN4(facts), { ...configured, ...more });

Deno.test("a node that lacks something is provisioned before the member that it replaces is removed", () => {
  assert.equal(replacing(bare), PROVISION);
  assert.equal(replacing({ ...empty, provisioning: true, fenced: "yes" }), PROVISION);
  assert.equal(replacing(empty), "replace n3→n4 dead");
  const refusal = { rule: "S12", evidence: "n4 lacks a certificate", unblock: "copy it" } as const;
  assert.equal(replacing(empty, { exclusions: { lacking: { n4: refusal } } }), PROVISION);
});

Deno.test("a member whose disk is proven empty is provisioned, and one that has only crashed is not", () => {
  assert.equal(judge(three, three, over(["n2"], bare), configured), "task provision on n2");
  assert.equal(judge(three, three, over(["n2"], { ...bare, latch: "none" }), configured), "refused node");
  assert.equal(
    judge(three, three, over(["n2"], { process: "no", missing: ["etcdctl"] }), configured),
    "refused node",
  );
});

Deno.test("`rebuild` provisions a reinstalled member first", () => {
  const more = { ...configured, request: { do: "rebuild", node: "n2" } } as const;
  const reinstalled = { ...bare, latch: "none" } as const;
  assert.equal(judge(three, three, over(["n2"], reinstalled), more), "task provision on n2");
  assert.equal(
    judge(three, three, over(["n2"], { ...reinstalled, missing: [], fenced: "yes" }), more),
    "repairWiped n2",
  );
});

Deno.test("provisioning never runs on a node that has data, a process or a masked unit", () => {
  for (const facts of [holds("unknown"), { process: "yes" } as const, masked, unreachable]) {
    assert.equal(
      judge("n1 n2 n3 n4", three, { nodes: { n4: { ...bare, ...facts } } }, configured).split(" ")[0],
      "refused",
    );
  }
  const t = target("n1 n2 n3 n4", hosts);
  const seen = cluster(t, three, { nodes: { n4: { fenced: "yes" } } });
  const rules = ["n1", "n4", "n5"].map((node) => forbidsEffect(seen, { does: "provisions", node })?.rule);
  assert.deepEqual(rules, ["S16", undefined, "S16"]);
});

Deno.test("a dead member stays while provisioning fails, is not allowed, or has not helped", () => {
  assert.equal(
    replacing(bare, { memory: { attempts: { [KEY]: { count: 1, lastMs: 999_000 } } } }),
    "refused S8",
  );
  const allowing = (...allow: ("add" | "remove" | "provision")[]) => ({
    target: target(three, hosts, { allow }),
  });
  assert.equal(replacing(bare, allowing("add", "remove")), "refused S23");
  assert.equal(replacing(bare, allowing("provision")), PROVISION);
  const memory = { attempts: {}, done: { [KEY]: 999_000 } };
  const fenced = { ...bare, fenced: "yes" } as const;
  assert.equal(replacing(fenced, { memory }), "refused node");
  assert.equal(replacing(fenced, { memory: withoutFailures(memory) }), PROVISION);
  assert.equal(replacing(bare, { memory }), PROVISION, "the host was reinstalled");
});

Deno.test("no node is provisioned for a replacement that would cost the quorum", () => {
  const forbids = (rule: "S6" | "S22") => ({
    judge: {
      ...configured.judge,
      forbids:
        () => ({ rule, evidence: "no", unblock: "do this", reason: { kind: "leaderNotSeen" } } as const),
    },
  });
  assert.match(replacing(bare, forbids("S6")), /^refused S6/);
  assert.equal(replacing(bare, forbids("S22")), PROVISION);
});

Deno.test("a bare spare is provisioned when its replacement is due, with the members as they will be", () => {
  const t = { ...target("n3 n1 n2", hosts, { replaceAfterMs: 60_000 }), spares: [host("n4")] };
  const after = (forMs: number) => {
    const memory = { attempts: {}, down: { n3: { forMs, seenMs: 1_000_000 } } };
    return classify(withSpares(input(t, cluster(t, three, withN4(bare)), { ...configured, memory })).input);
  };
  assert.equal(text(after(1_000)), "refused S4");
  const due = after(60_000);
  const work = due.kind === "change" && due.change.case === "task" ? due.change.requested : undefined;
  assert.ok(work?.do === "provision", text(due));
  assert.deepEqual([work.id, work.replaces], ["n4", "n3"]);
  assert.deepEqual(Object.keys(parse(work.inventory).kv.hosts), ["n1", "n2", "n4"]);
});

Deno.test("a bare spare is provisioned in the second half of the wait, unless that needs approval", () => {
  const after = (forMs: number, policy = {}) => {
    const t = { ...target(three, hosts, { replaceAfterMs: 60_000, ...policy }), spares: [host("n4")] };
    const memory = { attempts: {}, down: { n3: { forMs, seenMs: 1_000_000 } } };
    const change = upcomingProvision(input(t, cluster(t, three, withN4(bare)), { ...configured, memory }));
    return change && text({ kind: "change", change });
  };
  assert.deepEqual([after(1_000), after(30_000)], [undefined, PROVISION]);
  assert.equal(after(30_000, { allow: ["spare"] }), undefined);
});

Deno.test("plan and status announce that a bare spare is provisioned during the wait", () => {
  const t = { ...target(three, hosts, { replaceAfterMs: 60_000 }), spares: [host("n4")] };
  const { notices } = withSpares(input(t, cluster(t, three, withN4(bare)), configured));
  assert.match(notices[0]!.text, /n4 is provisioned during the wait, and replaces it in 60 s/);
});

Deno.test("the inventory has a spare that has taken over, and no learner", () => {
  const t = { ...target(three, hosts), spares: [host("n4")] };
  const listed = (recorded: string, facts: Over = {}) => {
    const seen = cluster(t, recorded, facts);
    const found = inventoryOf({ service: {}, target: t, format }, seen.members);
    return typeof found === "string" ? Object.keys(parse(found).kv.hosts).join(" ") : found.flaw;
  };
  assert.equal(listed("n1 n3 n4"), "n1 n3 n4");
  assert.equal(listed("n1 n2 n3 n4", { members: { n4: { role: "learner" } } }), three);
  assert.match(listed(three, { members: { n2: { node: undefined } } }), /is on no node of the config/);
  assert.match(listed(three, { members: { n2: { name: "{{ lookup('env') }}" } } }), /Ansible could evaluate/);
});

Deno.test("the inventory is sorted by numeric ids, and writes them as numbers", () => {
  const own = {
    groups: ["a", "b-c"],
    hostname: "{address}",
    vars: { seq: "{number}", name: "x{id} {{other}}" },
  };
  const written = inventoryText(own, [{ node: host("n1"), id: "10" }, { node: host("n2"), id: "9" }]);
  assert.ok(typeof written === "string");
  assert.deepEqual(Object.entries(parse(written).a.hosts), [
    ["10.0.0.2", { ansible_host: "10.0.0.2", seq: 9, name: "x9 {{other}}" }],
    ["10.0.0.1", { ansible_host: "10.0.0.1", seq: 10, name: "x10 {{other}}" }],
  ]);
  assert.deepEqual(Object.keys(parse(written)["b-c"].hosts), ["10.0.0.2", "10.0.0.1"]);
  assert.match(
    JSON.stringify(inventoryText(own, [{ node: host("n1"), id: "one" }])),
    /does not end in a number/,
  );
});

const read = (keys: string, folder = "/etc/quorate") =>
  parseConfig(
    `version: 1
nodes: { n1: { host: a }, n2: { host: b }, n3: { host: c } }
services: { kv: { plugin: etcd, members: [n1, n2, n3], ${keys} } }`,
    `${folder}/quorate.yaml`,
    configFormat,
  );

Deno.test("mistakes in inventory and provision are errors that say what is expected", () => {
  for (
    const [keys, said] of [
      ['inventory: { vars: { a: "{adress}" } }', /no placeholder \{adress\}.*\{address\}/],
      ["inventory: { vars: { a: {id} } }", /text in quotes/],
      ["inventory: { hostname: db }", /all members would have this name/],
      ["inventory: { groups: [a, a] }", /listed twice/],
      ['provision: { command: "play --limit {node}" }', /QUORATE_NODE/],
      ["provision: ./provision.sh", /a map with command/],
      ['provision: { command: " " }', /a shell command/],
    ] as const
  ) {
    const { config, problems } = read(keys);
    assert.equal(config, undefined, keys);
    assert.match(JSON.stringify(problems), said);
  }
  assert.deepEqual(read('provision: { command: "for host in a; do echo ${host}; done" }').problems, []);
});

Deno.test("the provision command gets its variables, runs in the config's folder, and reports its exit code", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const line =
      "pwd; printenv QUORATE_ID QUORATE_ADDRESS LC_ALL; cat $QUORATE_INVENTORY; echo $QUORATE_INVENTORY; exit 7";
    const { config = assert.fail() } = read(`provision: { command: "${line}" }`, folder);
    const { service, target: t } = bind(config, config.services[0] ?? assert.fail());
    const id = "'$(exit 1); `false`";
    const work = { do: "provision", id, hostname: "h", inventory: "a: 1\n", replaces: undefined } as const;
    const { action } = provisionSteps(service, host("n4"), work, cluster(t, three)).find((one) =>
      one.id === "provision:n4"
    ) ?? assert.fail();
    assert.ok(action.do === "run");
    const reply = await here(renderCommand(action.command, () => ""), { timeoutMs: 60_000 });
    assert.ok(reply.kind === "exited");
    const lines = new TextDecoder().decode(reply.stdout).trim().split("\n");
    const file = lines.pop() ?? "";
    assert.deepEqual([reply.code, ...lines], [7, folder, id, "10.0.0.4", "C.UTF-8", "a: 1"]);
    await assert.rejects(Deno.stat(file), Deno.errors.NotFound);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
