/**
 * docs/cases.md: what each case is, its phases in every built-in playbook, and the steps that they become for etcd.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { cases } from "../../src/cli/help/explain_cases.ts";
import { bind, type Bound, configFormat } from "../../src/manager/registry.ts";
import { loadConfig } from "../../src/config/find_file.ts";
import { type Case, isCase } from "../../src/model/change.ts";
import type { PlannedStep } from "../../src/model/plan.ts";
import { type Sample, samplesOf } from "../../src/plan/sample.ts";
import { planChange } from "../../src/plan/steps.ts";
import { baseId } from "../../src/playbook/dsl/step.ts";
import { code, row } from "./markdown.ts";
import { builtInTables, listsOf } from "./tables.ts";

async function example(name: string): Promise<Bound> {
  const path = fileURLToPath(new URL(`../../examples/${name}`, import.meta.url));
  const { config } = await loadConfig({ path, env: {}, cwd: "/" }, configFormat);
  const [service] = config?.services ?? [];
  if (config === undefined || service === undefined) throw new Error(`${path} cannot be read`);
  return bind(config, service);
}

export async function casesPage(): Promise<string> {
  const [usual, upgrading] = await Promise.all([example("quorate.yaml"), example("upgrade.yaml")]);
  const variantsOf = (kind: Case): readonly (readonly [label: string, steps: readonly PlannedStep[]])[] => {
    const { service, target } = kind === "upgrade" || kind === "downgrade" ? upgrading : usual;
    const spare = target.nodes.find((n) => !target.desired.includes(n))?.name;
    const samples = samplesOf(target, kind, kind === "add" ? spare : undefined);
    const planned = (sample: Sample | undefined): readonly PlannedStep[] => {
      if (sample === undefined) throw new Error(`There is no sample of ${kind}`);
      return planChange(service, target, sample.seen, sample.change, false).planned.steps;
    };
    if (kind === "task") return [];
    if (kind !== "replace") return [["", planned(samples[0])]];
    return [true, false].map((dead) => [
      ` (${code(dead ? "dead" : "healthy")})`,
      planned(samples.find(({ change }) => change.case === "replace" && change.dead === dead)),
    ]);
  };
  const steps = (kind: Case): readonly string[] =>
    kind === "task"
      ? ["The other steps depend on the [task](playbooks.md#recurring-tasks)."]
      : variantsOf(kind).map(([label, all]) =>
        `Steps for etcd${label}: ${code([...new Set(all.map(({ id }) => baseId(id)))].join(", "))}`
      );
  return [
    "# The cases",
    "<!-- Made by `deno task docs` from src/cli/help/explain_cases.ts and the built-in playbooks. -->",
    "Each change belongs to one case. Quorate makes repairs first, then removes dead members, and then adds new ones. " +
    "The lists show each [playbook's](playbooks.md#change-a-copy) phases; those in brackets run in parallel. " +
    "The [steps](#steps) are those of `examples/quorate.yaml` and `examples/upgrade.yaml`. `quorate explain CASE` prints them " +
    "for your config, with their nodes, guards and commands.",
    ...Object.entries(cases).flatMap(([name, { when, does }]) => [
      `## ${name}`,
      `Quorate does this when ${when}. It ${does}.`,
      ...isCase(name) ? [phases(name), ...steps(name)] : [],
    ]),
    "## Steps",
    table(Object.keys(cases).filter(isCase).flatMap(variantsOf).flatMap(([, all]) => all)),
  ].join("\n\n");
}

/** Playbooks with the same list share a line. */
function phases(kind: Case): string {
  const lists = Object.entries(builtInTables).flatMap(([name, one]) =>
    listsOf(one, kind).map(({ variant, order }) => ({
      name,
      variant: variant === "" ? "" : ` (${code(variant)})`,
      order: order.map((group) => group.length > 1 ? `[${group.join(", ")}]` : group.join()).join(", "),
    }))
  );
  return [...Map.groupBy(lists, ({ variant, order }) => variant + order).values()]
    .map((same) =>
      `- ${same.map(({ name }) => name).join(", ")}${same[0]?.variant}: ${code(same[0]?.order ?? "")}`
    )
    .join("\n");
}

/** Each step once, whatever its nodes. An id that does different things has a row for each. */
function table(steps: readonly PlannedStep[]): string {
  const rows = steps.map(({ id, title, effect }) =>
    row(
      code(baseId(id)),
      title.replaceAll(/\bn\d\b/g, "NODE").replaceAll(/\b[0-9a-f]{16}\b/g, "ID"),
      effect === "nothing" ? "" : effect,
    )
  );
  return [row("step", "what it does", "effect"), row("-", "-", "-"), ...new Set(rows.toSorted())].join("\n");
}
