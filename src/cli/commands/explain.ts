/**
 * `quorate explain` explains a node's fault, a rule, a config key, a case or a term.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { Chosen } from "../../config/config.ts";
import { candidates } from "../../config/find_file.ts";
import { sampleConfig } from "../../config/init_template.ts";
import { parseConfig } from "../../config/read.ts";
import { isCase, subjectOf } from "../../model/runs/change.ts";
import { explainCase } from "../../plan/explain.ts";
import { blank } from "../../report/lines.ts";
import { refusalBlock } from "../../report/refusal_text.ts";
import { stepsText } from "../../report/plan_change_block.ts";
import { cases } from "../help/explain_cases.ts";
import { type Cli, EXIT, print, UsageError } from "../cli.ts";
import { loadFiles, noSuch, selectService } from "../config.ts";
import { type PrintedPlan, printPlans } from "../plan_output.ts";
import { bind, configFormat, plugins } from "../../manager/registry.ts";
import { keyText, noTopic, procedureText, ruleText, termText } from "../help/explain_topics.ts";
import { anyText, oneNode, oneService, output, serviceOptions } from "../flags.ts";
import type { FromFlags } from "../from_hosts.ts";
import { command } from "../command.ts";

type ExplainFlags = PrintedPlan & FromFlags & { readonly node?: string };

export default command<ExplainFlags, [string, string | undefined]>("explain", explain, {
  flags: {
    output: output(["text", "json", "yaml", "sh"]),
    node: { ...oneNode, brief: "When explaining a case: the node to change" },
    from: {
      ...anyText,
      variadic: true,
      placeholder: "HOST",
      brief: "Explain a node of the cluster that runs on HOST, given as [user@]host[:port], without a config",
    },
    option: serviceOptions,
    service: {
      ...anyText,
      placeholder: "PLUGIN",
      brief: "With --from: the service, if several run there, or a plugin's file",
    },
  },
  positional: {
    kind: "tuple",
    parameters: [
      {
        parse: String,
        placeholder: "TOPIC",
        brief:
          "A node, a safety rule, a procedure, a key of the config, a kind of change, a term, or `glossary`",
        proposeCompletions: async () => (await import("../help/explain_topics.ts")).topics(),
      },
      {
        ...oneService,
        brief:
          "A service of the config, or without a config a plugin [default: all for a node, otherwise the first]",
      },
    ],
  },
});

export async function explain(cli: Cli, flags: ExplainFlags, kind: string, name?: string): Promise<number> {
  if ((flags.from ?? []).length > 0) {
    if (name !== undefined || flags.config !== undefined) {
      throw new UsageError("--from reads no config, so it takes neither --config nor a SERVICE");
    }
    return await (await forNodes(flags)).explainFrom(cli, flags, kind);
  }
  if ((flags.option ?? []).length > 0 || flags.service !== undefined) {
    throw new UsageError("--option and --service need --from");
  }
  if (!isCase(kind)) {
    const topicLines = ruleText(kind) ?? procedureText(kind) ?? keyText(kind) ?? termText(kind);
    if (topicLines === undefined) return await explainOther(cli, flags, kind, name);
    print(cli, flags, topicLines);
    return EXIT.ok;
  }
  const first = await sampleService(cli, flags, name) ?? await selectService(cli, flags, name);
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
      // The case `quorumLost` has no steps other than its refusal, so show that.
      ...(planned.change.case === "quorumLost" ? refusalBlock([planned.change.refusal]) : [
        [["bold", `  ${planned.change.case} ${subjectOf(planned.change)}`]] as const,
        ...stepsText(planned.steps),
      ]),
    ]),
    ...refusalBlock(plan.refusals),
  ]);
  return EXIT.ok;
}

/**
 * The service for which a case is explained. Without a config, it comes from the sample config of `init`, and `plugin`
 * may name a built-in plugin.
 */
async function sampleService(cli: Cli, flags: ExplainFlags, plugin?: string): Promise<Chosen | undefined> {
  const places = candidates({ env: cli.env, ...flags.config !== undefined && { path: flags.config } });
  if (places.some(({ path, named }) => named !== undefined || existsSync(resolve(cli.cwd, path)))) {
    return undefined;
  }
  const chosen = plugins.find(({ name }) => plugin === undefined || name === plugin);
  if (chosen === undefined) {
    throw new UsageError(
      `there is no config, so name one of the plugins ${plugins.map(({ name }) => name).join(", ")}`,
    );
  }
  await chosen.load?.();
  const { config } = parseConfig(sampleConfig([chosen]), "the sample config", configFormat);
  const [service] = config?.services ?? [];
  return config && service && { config, service };
}

function forNodes({ output }: ExplainFlags): Promise<typeof import("../explain_node.ts")> {
  if (output === "sh") throw new UsageError("-o sh is for a case; a node is explained as text, json or yaml");
  return import("../explain_node.ts");
}

/**
 * Explains a word that is not a topic, and so may be a node. Errors in the config are reported, because the node may be
 * in it.
 */
async function explainOther(cli: Cli, flags: ExplainFlags, word: string, service?: string): Promise<number> {
  const { files } = await loadFiles(cli, flags);
  const nodes = files.flatMap(({ config }) => config?.nodes ?? []);
  const isNode = nodes.some(({ name, host, address }) => [name, host, address].includes(word)) ||
    files.some(({ config, text }) => config === undefined && text.includes(word));
  if (isNode) return await (await forNodes(flags)).explainNode(cli, flags, word, service);
  const hint = nodes.length === 0
    ? "To explain a node without a config, add --from HOST"
    : `The config's nodes are ${[...new Set(nodes.map(({ name }) => name))].join(", ")}`;
  throw new UsageError(`${noTopic(word).replace(/[^?]$/, "$&.")} ${hint}`);
}
