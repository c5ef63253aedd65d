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
  const steps = (kind: Case): string => {
    const { service, target } = kind === "upgrade" || kind === "downgrade" ? upgrading : usual;
    const spare = target.nodes.find((n) => !target.desired.includes(n))?.name;
    const samples = samplesOf(target, kind, kind === "add" ? spare : undefined);
    const planned = (sample: Sample | undefined): string => {
      if (sample === undefined) throw new Error(`There is no sample of ${kind}`);
      return table(planChange(service, target, sample.seen, sample.change, false).planned.steps);
    };
    if (kind === "task") return "The other steps depend on the [task](playbooks.md#recurring-tasks).";
    if (kind !== "replace") return `The steps for etcd:\n\n${planned(samples[0])}`;
    return [true, false].map((dead) =>
      `The steps for etcd, if the old member is ${dead ? "dead" : "healthy"}:\n\n${
        planned(samples.find(({ change }) => change.case === "replace" && change.dead === dead))
      }`
    ).join("\n\n");
  };
  return [
    "# The cases",
    "<!-- Made by `deno task docs` from src/cli/help/explain_cases.ts and the built-in playbooks. -->",
    "Each run compares the members in the config with those of the service, and finds the next change. Each change belongs to one " +
    "of the cases on this page. Quorate makes repairs first, then removes dead members, and then adds new members. After each change " +
    "Quorate checks the nodes again.",
    "A playbook lists the phases of each case. Phases in brackets run in parallel. `quorate playbook NAME` prints a playbook, " +
    "which explains its phases and variants, and names the steps that Quorate adds or moves. You can [change a copy](playbooks.md#change-a-copy).",
    "The steps below use `examples/quorate.yaml` with " +
    "sample members. `upgrade` and `downgrade` use `examples/upgrade.yaml`. `quorate explain CASE` prints the steps and commands for your " +
    "own config. `quorate plan -v` prints what would run now. The [safety rules](refusals.md) are checked before " +
    "each step, and may refuse the step.",
    ...Object.entries(cases).flatMap(([name, { when, does }]) => [
      `## ${name}`,
      `Quorate does this when ${when}. It ${does}.`,
      ...isCase(name) ? [phases(name), steps(name)] : [],
    ]),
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

/** A step that runs on several nodes stands once. */
function table(steps: readonly PlannedStep[]): string {
  const byId = Map.groupBy(steps, (step) => baseId(step.id));
  const lines = [...byId].map(([id, same]) => {
    const [first] = same;
    return first === undefined ? "" : row(
      code(id),
      same.map((step) => step.on).join(", "),
      first.title,
      [first.effect === "nothing" ? "" : first.effect, first.guard ?? ""].filter((t) => t !== "").join(", "),
    );
  });
  return [
    row("step", "on", "what", "effect, and when it is skipped"),
    row("---", "---", "---", "---"),
    ...lines,
  ]
    .join("\n");
}
