/**
 * Each folder in `plan/` has an `input.yaml`, with the desired and the observed state, and a `plan.txt`, with
 * the resulting plan. `UPDATE_GOLDEN=1 deno task test:unit` rewrites the plans; review the diff before you
 * commit it.
 */
import assert from "node:assert/strict";
import { parse } from "yaml";
import { assess } from "../../src/classify/assessment/assess.ts";
import * as v from "valibot";
import { loadPlugins, plugins } from "../../src/manager/registry.ts";
import { optionsSchema } from "../../src/config/options.ts";
import type { HostNode, NodeFacts } from "../../src/model/facts/node.ts";
import type { Member, Memory, Observation, Policy, Target } from "../../src/model/facts/observation.ts";
import { voters } from "../../src/model/facts/observation.ts";
import { planService } from "../../src/plan/plan.ts";
import { sampleCluster, sampleNever, samplePolicy } from "../../src/plan/sample.ts";
import { type ShownPlan, withImpacts } from "../../src/report/impact.ts";
import { planSummary, planText } from "../../src/report/plan_text.ts";
import { blank, ink } from "../../src/report/lines.ts";
import { recount } from "../../src/playbook/projection.ts";

await loadPlugins();

interface Input {
  /** @default "etcd" */
  readonly plugin?: string;
  /** All hosts. @default the hosts in `desired` and `recorded` */
  readonly hosts?: readonly string[];
  readonly desired: readonly string[];
  readonly version?: string;
  readonly recorded?: readonly string[];
  readonly state?: Observation["state"];
  readonly members?: Readonly<Record<string, Partial<Member>>>;
  readonly nodes?: Readonly<Record<string, Partial<NodeFacts>>>;
  readonly policy?: Partial<Policy>;
  readonly memory?: Memory;
  readonly options?: Readonly<Record<string, unknown>>;
}

const folder = new URL("./plan/", import.meta.url);
for (const { name } of [...Deno.readDirSync(folder)].sort((a, b) => a.name < b.name ? -1 : 1)) {
  Deno.test(`the plan for ${name} matches its golden file`, () => {
    const input = read(Deno.readTextFileSync(new URL(`${name}/input.yaml`, folder)));
    const golden = new URL(`${name}/plan.txt`, folder);
    const plan = planned(input);
    const said = ink(planText(plan, true), false);
    if (name.includes("replace")) {
      const rows = ink([...planText(plan), blank, planSummary([plan], false)], false).trimEnd().split("\n")
        .reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / 80)), 0);
      if (plan.changes.length === 1) assert.ok(rows <= 15, `the default plan fills ${rows} rows`);
    }
    if (Deno.env.get("UPDATE_GOLDEN") === "1") Deno.writeTextFileSync(golden, said);
    assert.equal(said, Deno.readTextFileSync(golden));
  });
}

/** The file is part of the tests, so its shape is not validated. */
const read = (text: string): Input => parse(text, { merge: true });

function planned(input: Input): ShownPlan {
  const names = input.hosts ?? [...new Set([...input.desired, ...input.recorded ?? []])].sort();
  const nodes = names.map((name, index): HostNode => ({
    name,
    host: name,
    address: `10.0.0.${11 + index}`,
    labels: {},
  }));
  const some = (which: readonly string[]) =>
    which.map((name) => {
      const found = nodes.find((n) => n.name === name);
      if (found === undefined) throw new Error(`${name} is not among hosts`);
      return found;
    });
  const target: Target = {
    service: "metadata",
    desired: some(input.desired),
    nodes,
    ...(input.version === undefined ? {} : { version: input.version }),
    policy: { ...samplePolicy, ...input.policy },
  };
  const base = input.recorded === undefined
    ? sampleNever(target)
    : sampleCluster(target, some(input.recorded));
  const seen = recount({
    ...base,
    state: input.state ?? base.state,
    members: base.members.map((m) => unhosted({ ...m, ...input.members?.[m.node ?? ""] })),
    nodes: Object.fromEntries(
      Object.entries(base.nodes).map(([n, f]) => [n, { ...f, ...input.nodes?.[n] }]),
    ),
  });
  const plugin = plugins.find((p) => p.name === (input.plugin ?? "etcd"));
  assert.ok(plugin, `there is no plugin ${input.plugin}`);
  const service = plugin.bind({
    name: "metadata",
    options: v.parse(optionsSchema(plugin.options), input.options ?? {}),
    nodes,
    version: input.version,
  });
  const memory = input.memory ?? { attempts: {} };
  const assessment = assess({
    target,
    seen,
    memory,
    judge: service,
    wallMs: 1_000_000,
    token: "0123456789abcdef0123456789abcdef",
    removals: { done: 0, votersAtStart: voters(seen).length },
    mayWait: false,
  });
  const looked = { seen, assessment, verdict: assessment.verdict, memory, wallMs: 1_000_000 };
  return withImpacts(planService(service, target, looked), service, target);
}

/** `node: "-"` is a member on no node of the config. */
const unhosted = (member: Member): Member => member.node === "-" ? { ...member, node: undefined } : member;
