/**
 * `quorate explain` explains a rule, a config key, a case or a term.
 *
 * @module
 */
import { isCase, subjectOf } from "../../model/change.ts";
import { explainCase } from "../../plan/explain.ts";
import { blank } from "../../report/lines.ts";
import { refusalBlock } from "../../report/refusal_text.ts";
import { stepsText } from "../../report/plan_change_block.ts";
import { cases } from "../help/explain_cases.ts";
import { type Cli, EXIT, print, UsageError } from "../cli.ts";
import { noSuch, selectService } from "../config.ts";
import { type PrintedPlan, printPlans } from "../plan_output.ts";
import { bind } from "../../manager/registry.ts";
import { keyText, noTopic, ruleText, termText } from "../help/explain_topics.ts";
import { oneNode, oneService, output } from "../flags.ts";
import { command } from "../command.ts";

type ExplainFlags = PrintedPlan & { readonly node?: string };

export default command<ExplainFlags, [string, string | undefined]>("explain", explain, {
  flags: {
    output: output(["text", "json", "yaml", "sh"]),
    node: { ...oneNode, brief: "When explaining a case: the node to change" },
  },
  positional: {
    kind: "tuple",
    parameters: [
      {
        parse: String,
        placeholder: "TOPIC",
        brief: "A safety rule, a key of the config, a kind of change, a term, or `glossary`",
        proposeCompletions: async () => (await import("../help/explain_topics.ts")).topics(),
      },
      { ...oneService, brief: "A service of the config [default: the first]" },
    ],
  },
});

export async function explain(cli: Cli, flags: ExplainFlags, kind: string, name?: string): Promise<number> {
  if (!isCase(kind)) {
    const said = ruleText(kind) ?? keyText(kind) ?? termText(kind);
    if (said === undefined) throw new UsageError(noTopic(kind));
    print(cli, flags, said);
    return EXIT.ok;
  }
  const first = await selectService(cli, flags, name);
  const { config } = first;
  const { service, target } = bind(config, first.service);
  const nodes = target.nodes.map((n) => n.name);
  if (flags.node !== undefined && !nodes.includes(flags.node)) {
    throw new UsageError(noSuch("node", flags.node, nodes, config));
  }
  const plan = explainCase(service, target, kind, flags.node);
  if (flags.output !== "text") {
    await printPlans(cli, flags, [plan], [first]);
    return EXIT.ok;
  }
  print(cli, flags, [
    [["bold", `${kind} `], [
      "dim",
      `of ${plan.name} (${plan.plugin}), with sample data; no host was contacted`,
    ]],
    [["dim", "  when  "], cases[kind].when],
    [["dim", "  does  "], cases[kind].does],
    ...plan.changes.flatMap((planned) => [
      blank,
      // Its only step is to refuse.
      ...(planned.change.case === "quorumLost" ? refusalBlock([planned.change.refusal]) : [
        [["bold", `  ${planned.change.case} ${subjectOf(planned.change)}`]] as const,
        ...stepsText(planned.steps),
      ]),
    ]),
    ...refusalBlock(plan.refusals),
  ]);
  return EXIT.ok;
}
