/**
 * Selects the shell functions (POSIX sh) that a command needs. They are sent in front of it, so nothing is installed on
 * a node. Each function is documented at its definition, and is safe to call twice. A function that fails prints one
 * line on standard error.
 *  If a service's log has its own directory, `$quorate_log_dir` is its path. Data and log are then treated as one:
 * marks name the place of both, and both are prepared, set aside under one name, and pruned together.
 *
 * @module
 */
import {
  ABOUT_SECRET,
  SECRET_KEY,
  SECRET_VALUE,
  SUSPECT_NAME,
  SWITCH,
  USUAL_PATH,
} from "../model/text/secret.ts";
import { type Launched, launchVariables } from "../playbook/contract/launch.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { quote, terse } from "../playbook/dsl/render.ts";
import type { Supervisor } from "../playbook/contract/supervisor.ts";
import { withOverrides } from "../supervisors/overrides.ts";
import { startReader } from "../supervisors/start/mod.ts";
import { systemd } from "../supervisors/systemd/mod.ts";
import backupScratch from "./shell/backup_scratch.sh" with { type: "text" };
import base from "./shell/base.sh" with { type: "text" };
import binaryFiles from "./shell/binary_files.sh" with { type: "text" };
import boot from "./shell/boot.sh" with { type: "text" };
import restartPreflight from "./shell/restart_preflight.sh" with { type: "text" };
import cephOsds from "./shell/ceph_osds.sh" with { type: "text" };
import damageTests from "./shell/damage_tests.sh" with { type: "text" };
import data from "./shell/data.sh" with { type: "text" };
import dataListing from "./shell/data_listing.sh" with { type: "text" };
import dependents from "./shell/dependents.sh" with { type: "text" };
import envFiles from "./shell/env_files.sh" with { type: "text" };
import files from "./shell/files.sh" with { type: "text" };
import guard from "./shell/guard.sh" with { type: "text" };
import javaFlags from "./shell/java_flags.sh" with { type: "text" };
import lifecycle from "./shell/lifecycle.sh" with { type: "text" };
import links from "./shell/links.sh" with { type: "text" };
import marks from "./shell/marks.sh" with { type: "text" };
import mounts from "./shell/mounts.sh" with { type: "text" };
import network from "./shell/network.sh" with { type: "text" };
import paths from "./shell/paths.sh" with { type: "text" };
import preparedData from "./shell/prepared_data.sh" with { type: "text" };
import processes from "./shell/processes.sh" with { type: "text" };
import prune from "./shell/prune.sh" with { type: "text" };
import quoting from "./shell/quoting.sh" with { type: "text" };
import readiness from "./shell/readiness.sh" with { type: "text" };
import runner from "./shell/runner.sh" with { type: "text" };
import runnerNeeds from "./shell/runner_needs.sh" with { type: "text" };
import samples from "./shell/samples.sh" with { type: "text" };
import secretScan from "./shell/secret_scan.awk" with { type: "text" };
import secretFiles from "./shell/secret_files.sh" with { type: "text" };
import secrets from "./shell/secrets.sh" with { type: "text" };
import users from "./shell/users.sh" with { type: "text" };
import workDirs from "./shell/work_dirs.sh" with { type: "text" };

/**
 * Splits shell text into its functions. A function begins with `name() {` or `name() (` and ends with `}` or `)`, each
 * alone at the start of a line. The loader gives the functions of a custom plugin this layout
 * (src/authoring/load/shell_functions.ts).
 */
const definedIn = (shell: string): readonly (readonly [string, string])[] =>
  [...shell.matchAll(/^([A-Za-z_]\w*)\(\) [{(]\n[\s\S]*?^[)}]$/gm)].map((m) => [m[1] ?? "", m[0]]);

const namesIn = (shell: string, texts: Functions["texts"]): readonly string[] => [
  ...new Set(shell.match(/[A-Za-z_]\w*/g)?.filter((word) => texts.has(word))),
];

/** Defines `quorate_print_writer`, which prints `quorate_write` and what it calls, for a script that systemd runs later. */
function writerPrinter(): string {
  const texts = new Map(definedIn([base, files, links].join("\n")));
  const text = textOf(["quorate_write"], { texts, names: new Map() }).trimEnd().replace(/^/gm, "\t");
  return `quorate_print_writer() {\n\tcat <<-'quorate_end'\n${text}\n\tquorate_end\n}\n`;
}

/** Matches a line of a properties, environment, YAML or JSON file that gives a secret its value. */
const SECRET_LINE = `^[^=:]*${SECRET_KEY}"? *[=:] *[^ ]|${SECRET_VALUE}`;

/**
 * Defines a shell function that exports the patterns for secrets. The awk program is indented, so that none of its
 * braces ends the function.
 */
const secretDefinition = `quorate_secret_patterns() {
\texport quorate_secret_name=${quote(`${SECRET_KEY}$`)}
\texport quorate_suspect_name=${quote(SUSPECT_NAME)}
\texport quorate_about_secret=${quote(ABOUT_SECRET)}
\texport quorate_switch=${quote(SWITCH)}
\texport quorate_usual_path=${quote(USUAL_PATH)}
}
quorate_secret_line_pattern() {
\tquorate_secret_line=${quote(SECRET_LINE)}
}
quorate_secret_scan() {
\tLC_ALL=C awk ${quote(terse(secretScan).replaceAll(/\n+/g, "\n "))} "$@"
}
`;

const core = [
  backupScratch,
  base,
  binaryFiles,
  boot,
  restartPreflight,
  cephOsds,
  damageTests,
  data,
  dataListing,
  dependents,
  envFiles,
  files,
  guard,
  javaFlags,
  lifecycle,
  links,
  marks,
  mounts,
  network,
  paths,
  preparedData,
  processes,
  prune,
  quoting,
  readiness,
  runner,
  runnerNeeds,
  samples,
  secretDefinition,
  secretFiles,
  secrets,
  startReader,
  users,
  workDirs,
  writerPrinter(),
].join("\n");

/** All functions of a service that systemd runs, as shell text. */
export const nodeShell: string = `${core}\n${systemd.shell}`;

type Layout =
  & Launched
  & Pick<Service, "logDir" | "supervisor" | "dataFiles">
  & Partial<Pick<Service, "unit" | "dataDir">>;

/** Sets the variables that these functions read: the unit, the directory of the log, and what the start guard needs. */
export function variablesFor(functions: string, layout: Layout): string {
  const { unit, dataDir, logDir, supervisor, dataFiles } = layout;
  const set = (name: string, value: string | undefined): string =>
    value === undefined || !functions.includes(name) ? "" : `${name}=${quote(value)}\n`;
  const guarded = supervisor?.capabilities.startGuard === false ? undefined : dataFiles;
  return set("quorate_service_unit", unit) + set("quorate_log_dir", logDir) +
    set("quorate_service_dir", dataDir) + launchVariables(layout, functions) +
    set("quorate_guarded", guarded && unit) +
    set("quorate_guarded_dir", guarded && dataDir) +
    set("quorate_only_file", dataFiles?.sharesDir ? dataFiles.data : undefined) +
    set("quorate_data_files", dataFiles?.data) + set("quorate_log_files", dataFiles?.log);
}

/** The text to put before a command of a service: the functions that it calls, and the variables that these read. */
export function preambleFor(
  commandText: string,
  service: Layout & Pick<Service, "shell" | "prelude">,
  isReadOnly = false,
): string {
  const prelude = service.prelude?.(commandText, isReadOnly) ?? "";
  const named = prelude === "" ? commandText : `${commandText}\n${prelude}`;
  const functions = shellFor(named, service.shell, service.supervisor) + prelude;
  return variablesFor(functions, service) + functions;
}

/** The functions in a shell text, with caches of which functions each command needs. */
interface Functions {
  /** Each function's text. */
  readonly texts: ReadonlyMap<string, string>;
  /** For each function that was needed so far: the other functions whose names occur in it. */
  readonly names: Map<string, readonly string[]>;
  /** Maps the text of the functions that a command defines itself to the library functions that this text calls. */
  readonly own: Map<string, readonly string[]>;
  /** Maps the functions that a command names to the text of all functions that it needs. */
  readonly sent: Map<string, string>;
}

/**
 * A cache of the parsed functions, keyed by the supervisor and the plugin's shell text. There are few of those, and
 * every step needs their functions.
 */
const functionsCache = new WeakMap<Supervisor, Map<string, Functions>>();

/**
 * Stubs for systemd's functions, so that preflights, installation and start guards fail with a clear reason under a
 * supervisor that does not define them.
 */
const onlySystemd = (): string =>
  definedIn(systemd.shell).map(([name]) => `${name}() {\n\tquorate_fail "${name} needs systemd"\n}\n`).join(
    "",
  );

const MAY_ALWAYS_FENCE = "sv_can_fence() {\n\t:\n}\n";

/**
 * Makes sure that `quorate_trial` first calls `quorate_end_if_read_only`. systemd's version does, but one from another
 * supervisor or a plugin may not, so it is wrapped.
 */
function withReadOnlyEnd(texts: Map<string, string>): ReadonlyMap<string, string> {
  const own = texts.get("quorate_trial");
  if (own === new Map(definedIn(systemd.shell)).get("quorate_trial")) return texts;
  return texts.set("own_quorate_trial", `own_${own}`)
    .set("quorate_trial", 'quorate_trial() {\n\tquorate_end_if_read_only\n\town_quorate_trial "$@"\n}');
}

function functionsOf(pluginShell: string, supervisor: Supervisor): Functions {
  const byPlugin = functionsCache.get(supervisor) ?? new Map<string, Functions>();
  const cached = byPlugin.get(pluginShell);
  if (cached !== undefined) return cached;
  const shared = supervisor === systemd
    ? nodeShell
    : `${core}\n${onlySystemd()}${MAY_ALWAYS_FENCE}${supervisor.shell}`;
  const texts = new Map(definedIn(`${withOverrides(shared, supervisor.overrides ?? "")}\n${pluginShell}`));
  const functions: Functions = {
    texts: withReadOnlyEnd(texts),
    names: new Map(),
    own: new Map(),
    sent: new Map(),
  };
  functionsCache.set(supervisor, byPlugin.set(pluginShell, functions));
  return functions;
}

/** The names of all functions that the commands of a service can call. */
export const functionNames = (pluginShell: string, supervisor: Supervisor = systemd): readonly string[] => [
  ...functionsOf(pluginShell, supervisor).texts.keys(),
];

/**
 * The functions that a command calls, and those that they call, from the node's and the plugin's shell text. A name
 * counts wherever it occurs as a word, so a function that is passed as an argument is included too.
 */
export function shellFor(commandText: string, pluginShell: string, supervisor: Supervisor = systemd): string {
  const functions = functionsOf(pluginShell, supervisor);
  const { texts, own, sent } = functions;
  const end = commandText.lastIndexOf("\n}\n") + 1;
  // The functions that a command defines itself are long and often the same, so their names are cached.
  const definitions = commandText.slice(0, end);
  const byOwn = own.get(definitions) ?? namesIn(definitions, texts);
  own.set(definitions, byOwn);
  const named = [...byOwn, ...namesIn(commandText.slice(end), texts)];
  const key = named.join(" ");
  const text = sent.get(key) ?? textOf(named, functions);
  sent.set(key, text);
  return text;
}

/** Removes the functions that `earlier` already defines with the same text. */
export function withoutRepeated(functions: string, earlier: string): string {
  const defined = new Map(definedIn(earlier));
  return definedIn(functions)
    .filter(([name, text]) => defined.get(name) !== text)
    .map(([, text]) => `${text}\n`)
    .join("");
}

function textOf(named: readonly string[], { texts, names }: Pick<Functions, "texts" | "names">): string {
  const needed = new Set<string>(named);
  // The loop also visits the names that it adds.
  for (const name of needed) {
    const others = names.get(name) ?? namesIn(texts.get(name) ?? "", texts);
    names.set(name, others);
    others.forEach((other) => needed.add(other));
  }
  return [...texts].filter(([name]) => needed.has(name)).map(([, text]) => `${text}\n`).join("");
}
