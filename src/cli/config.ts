/**
 * Reading the config for a command.
 *
 * @module
 */
import { resolve } from "node:path";
import type { Chosen, Config, ConfigProblem, OwnFiles, ServiceConfig } from "../config/config.ts";
import { loadConfigs } from "../config/folder.ts";
import type { Loaded } from "../config/find_file.ts";
import { nearest } from "../model/advice/did_you_mean.ts";
import { renderProblems } from "../config/error_text.ts";
import { type ConfigFinding, limited } from "../config/source_positions.ts";
import { type Cli, coloured, EXIT, Exit, type GlobalFlags, stateDir, UsageError } from "./cli.ts";
import { raiseOpenFilesFor } from "./process/open_files.ts";
import { comparedWithAccepted } from "../manager/accepted_config.ts";
import { configFormat } from "../manager/registry.ts";

/** The usable part of a config, which is one file or a folder of them. */
export interface Configs {
  /** The path of the config's file or folder. */
  readonly path: string;
  /** The usable files. There is at least one. */
  readonly configs: readonly Config[];
  /** The number of files in a folder that have errors. */
  readonly broken: number;
}

/** Further checks of a config without errors. */
type Review = (config: Config) => Promise<readonly ConfigFinding[]>;

/** Reports the mistakes that `validate` rejects as warnings, for the commands that work despite them. */
export const mistakesAsWarnings: Review = async (config) =>
  (await (await import("../manager/config_review.ts")).mistakesIn(config))
    .map((finding) => ({ ...finding, severity: "warning" }));

/** The findings of a review, with their positions in the file. */
export async function reviewed(
  { config, problemAt }: Loaded,
  review?: Review,
): Promise<readonly ConfigProblem[]> {
  if (config === undefined || problemAt === undefined || review === undefined) return [];
  const findings = await review(config);
  return (["error", "warning"] as const).flatMap((severity) =>
    limited(
      findings.filter((one) => (one.severity ?? "error") === severity),
      ({ place, said, on }) => ({ ...problemAt(place, said, on), severity }),
    )
  ).sort((a, b) => a.line - b.line || a.column - b.column);
}

/** A file of the config. It has `config` only if it has no error, and `checkable` if only its playbooks have errors. */
export interface ReadFile extends Pick<Loaded, "path" | "text" | "shared"> {
  readonly config?: Config | undefined;
  readonly checkable?: Config | undefined;
  readonly errors: readonly ConfigProblem[];
}

export interface ReadFiles {
  /** The path of the config's file or folder. */
  readonly path: string;
  readonly files: readonly ReadFile[];
}

interface ReadFlags extends GlobalFlags {
  /** Whether the operator confirms that this file is not cut off. */
  readonly isComplete?: (config: Config) => boolean;
}

/** Reads the config. It prints the errors, and the warnings only with `warn`. */
export async function readFiles(
  cli: Cli,
  flags: ReadFlags,
  warn = !flags.quiet,
  review?: Review,
): Promise<ReadFiles> {
  const { path, files: loaded } = await loadFiles(cli, flags);
  const colour = coloured(cli, cli.err, flags);
  const files: ReadFile[] = [];
  // Several configs can have the same problem, in their shared keys or a shared playbook.
  const printed = new Set<string>();
  for (const file of loaded.map((one) => asRunsUseIt(cli, flags, one))) {
    const all = [...file.problems, ...await rehearsed(file), ...await reviewed(file, review)];
    const errors = all.filter(isError);
    const problems = (warn ? all : errors).filter((problem) => !printed.has(JSON.stringify(problem)));
    for (const problem of problems) printed.add(JSON.stringify(problem));
    if (problems.length > 0) cli.err.write(renderProblems(problems, file.text, { colour }) + "\n");
    const usable = errors.length === 0
      ? { config: file.config }
      : { checkable: await withoutBrokenPlaybooks(file) };
    files.push({ path: file.path, text: file.text, shared: file.shared, errors, ...usable });
  }
  if (Deno.build.standalone) await raiseOpenFilesFor(loaded.flatMap(({ config }) => config ?? []));
  return { path, files };
}

function asRunsUseIt(cli: Cli, flags: ReadFlags, file: Loaded): Loaded {
  const config = file.config ?? file.checkable;
  if (config === undefined) return file;
  const compared = comparedWithAccepted(
    { path: resolve(cli.cwd, file.path), text: file.text, config },
    stateDir(cli, flags),
    flags.isComplete?.(config) === true,
  );
  return { ...file, ...file.config === undefined ? { checkable: compared } : { config: compared } };
}

const isError = ({ severity }: ConfigProblem): boolean => severity === "error";

/** The config of a file whose playbooks do not load, or fail on sample facts. Undefined if it has any other error. */
async function withoutBrokenPlaybooks(file: Loaded): Promise<Config | undefined> {
  const config = file.config ?? file.checkable;
  if (config === undefined) return undefined;
  const services: ServiceConfig[] = [];
  for (const service of config.services) {
    const error = (await rehearsed({ config: { ...config, services: [service] } })).find(isError);
    const { playbook, ...rest } = service;
    if (error === undefined) services.push(service);
    else if (playbook === undefined) return undefined;
    else services.push({ ...rest, brokenPlaybook: error });
  }
  return services.some(({ brokenPlaybook }) => brokenPlaybook) ? { ...config, services } : undefined;
}

function configsIn(
  { path, files }: ReadFiles,
  usable: (file: ReadFile) => Config | undefined,
): Configs | undefined {
  const configs = files.flatMap((file) => usable(file) ?? []);
  const broken = files.filter(({ config }) => config === undefined).length;
  return configs.length === 0 ? undefined : { path, configs, broken };
}

/**
 * The config, or undefined if it is missing or all its files are broken. It prints errors and warnings like
 * `readFiles`.
 */
export async function readConfigs(
  cli: Cli,
  flags: GlobalFlags,
  warn?: boolean,
  review?: Review,
): Promise<Configs & ReadFiles | undefined> {
  const read = await readFiles(cli, flags, warn, review);
  const configs = configsIn(read, ({ config }) => config);
  return configs && { ...configs, ...read };
}

/** The files of the config, with or without errors. */
export const loadFiles = ({ env, cwd }: Cli, { config }: GlobalFlags): ReturnType<typeof loadConfigs> =>
  loadConfigs({ env, cwd, ...(config === undefined ? {} : { path: config }) }, configFormat, ownFiles);

/** Runs a file's custom playbooks on sample facts, and returns the problems with their steps. */
export const rehearsed = async ({ config }: Pick<Loaded, "config">): Promise<readonly ConfigProblem[]> =>
  config?.services.some((s) => s.own ?? s.playbook)
    ? (await import("../authoring/extensions.ts")).rehearsed(config)
    : [];

/** The loader of custom playbooks and plugins. */
export const ownFiles = async (): Promise<OwnFiles> => (await import("../authoring/extensions.ts")).own;

/** A config with the services that a command is about. */
export interface Selection extends Configs {
  readonly services: readonly Chosen[];
}

/** The config with the named services, or with all if none is named. Throws an {@linkcode Exit} if either is wrong. */
export async function selectServices(
  cli: Cli,
  flags: GlobalFlags,
  names: readonly string[],
  warn?: boolean,
  review?: Review,
): Promise<Selection> {
  return selectValid(await readFiles(cli, flags, warn, review), names);
}

/** Like `selectServices`, for files that were already read. */
export const selectValid = (read: ReadFiles, names: readonly string[]): Selection =>
  selectIn(configsIn(read, ({ config }) => config), names);

/**
 * Like `selectValid`, but includes the files whose only errors are in playbooks. Use it only for commands that change
 * nothing, and for runs through `applyWithJobs`, which only checks a service with a broken playbook.
 */
export const selectCheckable = (read: ReadFiles, names: readonly string[]): Selection =>
  selectIn(configsIn(read, ({ config, checkable }) => config ?? checkable), names);

function selectIn(read: Configs | undefined, names: readonly string[]): Selection {
  if (read === undefined) throw new Exit(EXIT.config);
  const all = servicesIn(read.configs);
  const known = all.map(({ service }) => service.name);
  const named = new Set(names);
  const [wrong] = named.difference(new Set(known));
  if (wrong !== undefined) {
    // If some files are broken, the service may be in one of them, so exit with the code for a config error.
    throw new Exit(read.broken > 0 ? EXIT.config : EXIT.usage, noSuch("service", wrong, known, read));
  }
  return { ...read, services: all.filter(({ service }) => named.size === 0 || named.has(service.name)) };
}

/** The named service, or the first one. */
export async function selectService(cli: Cli, flags: GlobalFlags, name?: string): Promise<Chosen> {
  const { path, services: [first] } = await selectServices(
    cli,
    flags,
    name === undefined ? [] : [name],
    false,
  );
  if (first === undefined) throw new UsageError(`${path} has no service`);
  return first;
}

export const servicesIn = (configs: readonly Config[]): readonly Chosen[] =>
  configs.flatMap((config) => config.services.map((service) => ({ config, service })));

/**
 * The exit code if some files of the config have errors. A lost quorum (4), a refusal (3) and a failure (1) matter more than
 * those errors (78). Work that the next run continues matters less.
 */
export const withBroken = ({ broken }: Pick<Configs, "broken">, code: number): number =>
  broken === 0 || [4, 3, 1].includes(code) ? code : EXIT.config;

/** The error for an unknown name, such as "there is no service metdata in quorate.yaml, did you mean metadata?" */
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

/** Throws a usage error unless the config of this service has a node of this name. */
export function requireNode({ config, service }: Chosen, node: string): void {
  if (config.nodes.some((n) => n.name === node)) return;
  const members = service.members.map((n) => n.name).join(", ");
  throw new UsageError(`there is no node ${node}; the members of ${service.name} are ${members}`);
}
