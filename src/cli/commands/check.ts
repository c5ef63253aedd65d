/**
 * `quorate check` checks an operator's playbook or plugin file.
 *
 * @module
 */
import { dirname, isAbsolute, join } from "node:path";
import { environmentProblems } from "../../authoring/check/secrets.ts";
import { type Checked, checkWithoutHosts } from "../../authoring/check/without_hosts.ts";
import { typeProblems } from "../../authoring/types/type_check.ts";
import type { Chosen, OwnPlaybook, OwnPlugin, Problem } from "../../config/config.ts";
import { parseConfig } from "../../config/read.ts";
import { renderProblem } from "../../config/error_text.ts";
import { targetIn } from "../../config/targets.ts";
import { placeOfStep, recordTemplates } from "../../authoring/load/call_sites.ts";
import { type Case, caseNames, subjectOf } from "../../model/change.ts";
import { sampleCase } from "../../plan/sample.ts";
import { planChange } from "../../plan/steps.ts";
import type { Options } from "../../playbook/contract/options.ts";
import { rowOf } from "../../playbook/standard/table.ts";
import type { Line } from "../../report/lines.ts";
import { type Cli, coloured, EXIT, type GlobalFlags, misused, print, say } from "../cli.ts";
import { selectServices } from "../config.ts";
import { own, rehearsed } from "../../authoring/extensions.ts";
import { configFormat, plugins, serviceOf } from "../../manager/registry.ts";
import { KIND } from "../version.ts";
import { oneArgument } from "../flags.ts";
import { type HostFlags, hostFlags, requireConsistent } from "../check_on_hosts/flags.ts";
import { command } from "../command.ts";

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
  const tell = (problems: readonly Problem[]): number => {
    const colour = coloured(cli, cli.err, flags);
    for (const problem of problems) cli.err.write(`${renderProblem(problem, "", { colour })}\n`);
    return EXIT.config;
  };
  recordTemplates();
  const loaded = await own.either(path);
  if ("severity" in loaded) return tell([await isThere(path) ? loaded : { ...loaded, hint: START }]);
  const ofVariables = environmentProblems(own.modules, path);
  tell(ofVariables);
  if (ofVariables.some(({ severity }) => severity === "error")) return EXIT.config;
  // The compiler is nearer to the cause, and what comes of it when it runs is told in the words of playbooks.
  const typed = KIND === "from source" ? await typeProblems(path) : [];
  tell(typed);
  // No config file has loaded the plugin of a playbook that is checked on samples.
  await Promise.all(plugins.map((plugin) => plugin.load?.()));
  const found = flags.config === undefined ? onSamples(path, loaded) : await inConfig(cli, flags, path, file);
  if (typeof found === "number") return found;
  if ("problems" in found) return tell(found.problems);
  const { config, service } = found;
  const bound = serviceOf(config, service, service.playbook?.cases);
  const target = targetIn(config)(service);
  const result = await checkWithoutHosts(
    { service: bound, target, plugin: service.own && service.plugin },
    own.modules,
    [path, ...[service.playbook, service.own].flatMap((custom) => custom?.path ?? [])],
    dirname(config.path),
  );
  if (typed.length > 0 || result.problems.some(({ severity }) => severity === "error")) {
    return tell(result.problems);
  }
  if (flags.on !== undefined) {
    tell(result.problems);
    return await (await import("../check_on_hosts/check_on_hosts.ts")).checkOnHosts(cli, flags, file, found);
  }
  report(cli, flags, file, found);
  tell(result.problems);
  if (!flags.quiet) say(cli, flags, summary(file, result));
  return EXIT.ok;
}

const NO_COMPILER =
  "its types: this executable has no TypeScript compiler. Run tsc or `deno check` in a folder that `quorate types` prepared";

function summary(file: string, { checked, unchecked }: Checked): readonly Line[] {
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

const START = "`quorate types` writes an example to start from";
const isThere = (path: string): Promise<boolean> => Deno.stat(path).then(() => true, () => false);

/** By the service of a config that names the file. */
async function inConfig(cli: Cli, flags: GlobalFlags, path: string, file: string): Promise<Chosen | number> {
  const read = await selectServices(cli, flags, []);
  const found = read.services.find(({ service: s }) => s.playbook?.path === path || s.own?.path === path);
  return found ?? misused(cli, flags, `no service in ${read.path} uses ${file}`);
}

/** By hosts that are names only: three members and one to spare. A playbook of an unknown plugin is taken for one of etcd. */
function onSamples(
  path: string,
  loaded: OwnPlugin | OwnPlaybook,
): Chosen | { readonly problems: readonly Problem[] } {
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

/** The options of the set-up that a playbook's table is for. `extend` and hooks leave some of its cases as they are. */
const sampleOptions = ({ cases }: OwnPlaybook): Options | undefined =>
  Object.values(cases).map((one) => rowOf(one)?.setUp?.sampleOptions).find((one) => one !== undefined);

/** The cases in which a node joins a running cluster. */
const JOINS: readonly Case[] = ["add", "replace", "repairWiped"];

/** The steps of each case; those of the author's own file are marked. */
function report(cli: Cli, flags: GlobalFlags, file: string, { config, service }: Chosen): void {
  const bound = serviceOf(config, service, service.playbook?.cases);
  const target = targetIn(config)(service);
  const spare = target.nodes.find((n) => !target.desired.includes(n))?.name;
  const extended = new Set<Case>();
  const samples = caseNames.flatMap((kind) => {
    const { seen, change } = sampleCase(target, kind, kind === "add" ? spare : undefined);
    const changes = change.case === "replace" ? [change, { ...change, dead: true }] : [change];
    return changes.map((one) => ({ kind, seen, change: one }));
  });
  const lines = samples.flatMap(({ kind, seen, change }): readonly Line[] => {
    const { desired, policy } = target;
    const backup = policy.backup !== false;
    const steps = bound.steps(change, { seen, desired, backup, joinTimeoutMs: policy.joinTimeoutMs });
    if (service.own === undefined && steps.some((step) => placeOfStep(step) !== undefined)) {
      extended.add(kind);
    }
    const { planned } = planChange(bound, target, seen, change, false);
    return [
      [["bold", `${kind} ${subjectOf(change)}${"dead" in change && change.dead ? ", dead" : ""}`]],
      ...planned.steps.map((step): Line => {
        // A plan has the steps in the order in which they run.
        const made = steps.find(({ id }) => id === step.id);
        const mine = made !== undefined && placeOfStep(made) !== undefined;
        const where = ` on ${step.on === "management" ? "this host" : step.on}`;
        const line = step.command === undefined ? "" : `  $ ${step.command}`;
        return mine && service.own === undefined
          ? [["green", `  + ${step.id}`], where, ["cyan", line]]
          : [`    ${step.id}`, ["dim", where]];
      }),
    ];
  });
  const what = service.playbook === undefined ? `${file}: the plugin` : `${file}: a playbook for the plugin`;
  print(cli, flags, [[`${what} ${service.plugin.name}, with sample data; no host was contacted`], ...lines]);
  const [has, lacks] = [true, false].map((is) =>
    JOINS.filter((kind) => extended.has(kind) === is).join(", ")
  );
  if (has !== "" && lacks !== "") {
    say(cli, flags, [[
      ["yellow", `${file}: warning: `],
      `your steps run in ${has}, but nodes also join during ${lacks}. To run a step at every join, use withHooks`,
    ]]);
  }
}
