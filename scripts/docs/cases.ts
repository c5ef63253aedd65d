/**
 * docs/cases.md: what each case is, and the steps that the built-in playbook of etcd takes for it.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { cases } from "../../src/cli/help/explain_cases.ts";
import { bind, type Bound, configFormat } from "../../src/manager/registry.ts";
import { loadConfig } from "../../src/config/find_file.ts";
import { type Case, isCase } from "../../src/model/change.ts";
import type { PlannedStep } from "../../src/model/plan.ts";
import { explainCase } from "../../src/plan/explain.ts";
import { baseId } from "../../src/playbook/dsl/step.ts";
import { code, row } from "./markdown.ts";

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
    const planned = explainCase(service, target, kind).changes.flatMap((change) => change.steps);
    return planned.length === 0
      ? "The steps depend on the [task](playbooks.md#recurring-tasks)."
      : table(planned);
  };
  return [
    "# The cases",
    "<!-- Made by `deno task docs` from src/cli/help/explain_cases.ts and the playbook of etcd. -->",
    "Each run compares the members in the config with those of the service, and finds the next change. Each change belongs to one " +
    "of the cases on this page. Quorate makes repairs first, then removes dead members, and then adds new members. After each change " +
    "Quorate checks the nodes again.",
    "The steps below use `examples/quorate.yaml` with " +
    "sample members. `upgrade` and `downgrade` use `examples/upgrade.yaml`. `quorate explain CASE` prints the steps and commands for your " +
    "own config. `quorate plan -v` prints what would run now. The [safety rules](refusals.md) are checked before " +
    "each step, and may refuse the step.",
    ...Object.entries(cases).flatMap(([name, { when, does }]) => [
      `## ${name}`,
      `Quorate does this when ${when}. It ${does}.`,
      isCase(name) ? steps(name) : "",
    ]),
  ].join("\n\n");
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
