/**
 * `quorate check` checks an operator's playbook or plugin file.
 *
 * @module
 */
import { dirname, isAbsolute, join } from "node:path";
import { environmentProblems } from "../../authoring/check/secrets.ts";
import { type CheckedFile, checkWithoutHosts } from "../../authoring/check/without_hosts.ts";
import { typeProblems } from "../../authoring/types/type_check.ts";
import type { Chosen, ConfigProblem, OwnPlaybook, OwnPlugin } from "../../config/config.ts";
import { parseConfig } from "../../config/read.ts";
import { renderProblem } from "../../config/error_text.ts";
import { targetIn } from "../../config/targets.ts";
import { recordTemplates } from "../../authoring/load/call_sites.ts";
import type { Options } from "../../playbook/contract/options.ts";
import { rowOf } from "../../playbook/standard/table.ts";
import type { Line } from "../../report/lines.ts";
import { type Cli, coloured, EXIT, type GlobalFlags, misused, say } from "../cli.ts";
import { selectServices } from "../config.ts";
import { own, rehearsed } from "../../authoring/extensions.ts";
import { configFormat, loadPlugins, plugins, serviceOf } from "../../manager/registry.ts";
import { KIND } from "../version.ts";
import { oneArgument } from "../flags.ts";
import { type HostFlags, hostFlags, requireConsistent } from "../check_on_hosts/flags.ts";
import { command } from "../command.ts";
import { printSampleSteps } from "../sample_steps.ts";

export default command("check", check, {
  flags: hostFlags,
  positional: oneArgument({
    parse: String,
    placeholder: "FILE",
    brief: "A playbook or a plugin, written in TypeScript",
  }),
});

export async function check(cli: Cli, flags: HostFlags, file: string): Promise<number> {
  requireConsistent(flags);
  const path = isAbsolute(file) ? file : join(cli.cwd, file);
  const printProblems = (problems: readonly ConfigProblem[]): number => {
    const colour = coloured(cli, cli.err, flags);
    for (const problem of problems) cli.err.write(`${renderProblem(problem, "", { colour })}\n`);
    return EXIT.config;
  };
  recordTemplates();
  const loaded = await own.either(path);
  if ("severity" in loaded) {
    return printProblems([await isThere(path) ? loaded : { ...loaded, hint: MISSING_FILE_HINT }]);
  }
  const ofVariables = environmentProblems(own.modules, path);
  printProblems(ofVariables);
  if (ofVariables.some(({ severity }) => severity === "error")) return EXIT.config;
  // Type errors come first, because they are closer to the cause than the errors of a run.
  const typeErrors = KIND === "from source" ? await typeProblems(path) : [];
  printProblems(typeErrors);
  // Load the built-in plugins explicitly, because a playbook that is checked on samples has no config file that would
  // load its plugin.
  await loadPlugins();
  const found = flags.config === undefined ? onSamples(path, loaded) : await inConfig(cli, flags, path, file);
  if (typeof found === "number") return found;
  if ("problems" in found) return printProblems(found.problems);
  const { config, service } = found;
  const bound = serviceOf(config, service, service.playbook?.cases);
  const target = targetIn(config)(service);
  const result = await checkWithoutHosts(
    { service: bound, target, plugin: service.own && service.plugin },
    own.modules,
    [path, ...[service.playbook, service.own].flatMap((custom) => custom?.path ?? [])],
    dirname(config.path),
  );
  if (typeErrors.length > 0 || result.problems.some(({ severity }) => severity === "error")) {
    return printProblems(result.problems);
  }
  if (flags.on !== undefined) {
    printProblems(result.problems);
    return await (await import("../check_on_hosts/check_on_hosts.ts")).checkOnHosts(cli, flags, file, found);
  }
  printSampleSteps(cli, flags, file, found);
  printProblems(result.problems);
  if (!flags.quiet) say(cli, flags, summary(file, result));
  return EXIT.ok;
}

const NO_COMPILER =
  "its types: this executable has no TypeScript compiler. Run tsc or `deno check` in a folder that `quorate types` prepared";

function summary(file: string, { checked, unchecked }: CheckedFile): readonly Line[] {
  const list = (title: string, items: readonly string[]): readonly Line[] =>
    items.map((item, index) => [`  ${(index === 0 ? title : "").padEnd(13)}${item}`]);
  const hasCompiler = KIND === "from source";
  return [
    [["green", `${file} passed the checks that need no host`]],
    ...list("checked:", hasCompiler ? [...checked, "its types"] : checked),
    ...list("not checked:", hasCompiler ? unchecked : [...unchecked, NO_COMPILER]),
    [`To test its commands on empty hosts, run \`quorate check ${file} --on HOSTS\``],
  ];
}

const MISSING_FILE_HINT = "`quorate types` writes an example to start from";
const isThere = (path: string): Promise<boolean> => Deno.stat(path).then(() => true, () => false);

/** The service of the config that uses the file. */
async function inConfig(cli: Cli, flags: GlobalFlags, path: string, file: string): Promise<Chosen | number> {
  const read = await selectServices(cli, flags, []);
  const found = read.services.find(({ service: s }) => s.playbook?.path === path || s.own?.path === path);
  return found ?? misused(cli, flags, `no service in ${read.path} uses ${file}`);
}

/** A sample service with three members and one further node. A playbook of an unknown plugin is assumed to be for etcd. */
function onSamples(
  path: string,
  loaded: OwnPlugin | OwnPlaybook,
): Chosen | { readonly problems: readonly ConfigProblem[] } {
  const named = "plugin" in loaded
    ? { plugins: new Map([[path, loaded]]), playbooks: new Map() }
    : { plugins: new Map(), playbooks: new Map([[path, loaded]]) };
  const hint = "pass a config in which a service uses this file: quorate check -c quorate.yaml FILE";
  const known = "plugin" in loaded ? path : own.modules.pluginOf(path);
  const text = JSON.stringify({
    version: 1,
    nodes: Object.fromEntries(["n1", "n2", "n3", "n4"].map((name) => [name, { host: name }])),
    services: {
      service: {
        plugin: known ?? plugins[0]?.name,
        members: ["n1", "n2", "n3"],
        ...("plugin" in loaded ? {} : { playbook: path, options: sampleOptions(loaded) }),
      },
    },
  });
  const { config, problems } = parseConfig(text, path, configFormat, named);
  const [service] = config?.services ?? [];
  if (config === undefined || service === undefined) {
    return { problems: problems.map((p) => ({ ...p, line: 0, column: 0, hint })) };
  }
  const wrong = rehearsed(config);
  if (wrong.length === 0) return { config, service };
  return { problems: known === undefined ? wrong.map((p) => ({ ...p, hint })) : wrong };
}

/**
 * The options for the sample service, chosen to match the set-up that the playbook's table of cases was written for.
 * `extend` and hooks leave some of those cases unchanged.
 */
const sampleOptions = ({ cases }: OwnPlaybook): Options | undefined =>
  Object.values(cases).map((one) => rowOf(one)?.setUp?.sampleOptions).find((one) => one !== undefined);
