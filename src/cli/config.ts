/**
 * Reading the config for a command.
 *
 * @module
 */
import type { Chosen, Config, OwnFiles, Problem } from "../config/config.ts";
import { loadConfigs } from "../config/folder.ts";
import type { Loaded } from "../config/find_file.ts";
import { nearest } from "../config/did_you_mean.ts";
import { renderProblems } from "../config/error_text.ts";
import { type Finding, limited } from "../config/source_positions.ts";
import { type Cli, coloured, EXIT, type GlobalFlags, misused } from "./cli.ts";
import { plugins } from "../manager/registry.ts";

/** What can be worked with of a config, which is one file or a folder of them. */
export interface Configs {
  /** The file or the folder, as it was found. */
  readonly path: string;
  /** Those without an error; one at least. */
  readonly configs: readonly Config[];
  /** So many files have errors, which are told: their services take no part. Only in a folder. */
  readonly broken: number;
}

/** Further checks of a config without errors. */
type Review = (config: Config) => Promise<readonly Finding[]>;

/** The mistakes that `validate` rejects, as warnings for the commands that work in spite of them. */
export const mistakesAsWarnings: Review = async (config) =>
  (await (await import("../manager/config_review.ts")).mistakesIn(config))
    .map((finding) => ({ ...finding, severity: "warning" }));

/** The findings of a review, with their positions in the file. */
export async function reviewed({ config, problemAt }: Loaded, review?: Review): Promise<readonly Problem[]> {
  if (config === undefined || problemAt === undefined || review === undefined) return [];
  const findings = await review(config);
  return (["error", "warning"] as const).flatMap((severity) =>
    limited(
      findings.filter((one) => (one.severity ?? "error") === severity),
      ({ place, said, on }) => ({ ...problemAt(place, said, on), severity }),
    )
  ).sort((a, b) => a.line - b.line || a.column - b.column);
}

/**
 * The config, or undefined when it is missing or all of it is broken; its problems are told, warnings only if `warn`.
 */
export async function readConfigs(
  cli: Cli,
  flags: GlobalFlags,
  warn = !flags.quiet,
  review?: Review,
): Promise<Configs | undefined> {
  const { env, cwd } = cli;
  const wanted = { env, cwd, ...(flags.config === undefined ? {} : { path: flags.config }) };
  const { path, files } = await loadConfigs(wanted, plugins, ownFiles);
  const colour = coloured(cli, cli.err, flags);
  const configs: Config[] = [];
  for (const file of files) {
    const more = [...await rehearsed(file), ...await reviewed(file, review)];
    const problems = [...file.problems, ...more].filter(({ severity }) => warn || severity === "error");
    if (problems.length > 0) cli.err.write(renderProblems(problems, file.text, { colour }) + "\n");
    if (file.config !== undefined && more.every(({ severity }) => severity !== "error")) {
      configs.push(file.config);
    }
  }
  return configs.length === 0 ? undefined : { path, configs, broken: files.length - configs.length };
}

/** What is wrong with the steps of a file's own playbooks, tried on sample facts. */
export const rehearsed = async ({ config }: Loaded): Promise<readonly Problem[]> =>
  config?.services.some((s) => s.own ?? s.playbook)
    ? (await import("../manager/extensions.ts")).rehearsed(config)
    : [];

/** What loads the files that a config names. */
export const ownFiles = async (): Promise<OwnFiles> => (await import("../manager/extensions.ts")).own;

/** The config with the services that were named, or the exit code if either is wrong. */
export async function selectServices(
  cli: Cli,
  flags: GlobalFlags,
  names: readonly string[],
  warn?: boolean,
  review?: Review,
): Promise<Configs & { readonly services: readonly Chosen[] } | number> {
  const read = await readConfigs(cli, flags, warn, review);
  if (read === undefined) return EXIT.config;
  const services = chosen(cli, flags, read, names);
  return typeof services === "number" ? services : { ...read, services };
}

/** The services that were named, all where none was; or the exit code of a name that is none. */
export function chosen(
  cli: Cli,
  flags: GlobalFlags,
  { path, configs, broken }: Configs,
  names: readonly string[],
): readonly Chosen[] | number {
  const all = configs.flatMap((config) => config.services.map((service) => ({ config, service })));
  const known = all.map(({ service }) => service.name);
  const named = new Set(names);
  const [wrong] = named.difference(new Set(known));
  if (wrong !== undefined) {
    const code = misused(cli, flags, noSuch("service", wrong, known, { path }));
    return broken > 0 ? EXIT.config : code; // it may be in a file that could not be read
  }
  return names.length === 0 ? all : all.filter(({ service }) => named.has(service.name));
}

/**
 * The exit code of a command on a config with broken files: 78 goes after what a service came to that needs people (4, 3,
 * 1), since that is worse than a slip in a file, and before what the next run does by itself.
 */
export const withBroken = ({ broken }: Pick<Configs, "broken">, code: number): number =>
  broken === 0 || [4, 3, 1].includes(code) ? code : EXIT.config;

/** "there is no service metdata in quorate.yaml, did you mean metadata?" */
export function noSuch(
  what: string,
  name: string,
  known: readonly string[],
  { path }: Pick<Config, "path">,
): string {
  const near = nearest(name, known);
  const some = known.slice(0, 12).join(", ") + (known.length > 12 ? ", …" : "");
  return `there is no ${what} ${name} in ${path}` +
    (near === undefined ? `; it has ${some}` : `, did you mean ${near}?`);
}

/** Whether all these services have a node of this name; if not, it prints the usage error. */
export function isNodeOf(cli: Cli, flags: GlobalFlags, services: readonly Chosen[], node: string): boolean {
  const other = services.find(({ config }) => config.nodes.every((n) => n.name !== node));
  if (other === undefined) return true;
  misused(
    cli,
    flags,
    `there is no node ${node}; the members of ${other.service.name} are ${
      other.service.members.map((n) => n.name).join(", ")
    }`,
  );
  return false;
}
