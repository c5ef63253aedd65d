/**
 * The facts of a service's definition: its unit, its settings, its dependencies, and its running process.
 *
 * @module
 */
import { isSuspectName } from "../../model/secret.ts";
import { type Fact, maskedAs } from "./fact.ts";
import { type Gathered, linesOf, propertiesOf, sectionsOf } from "./gather.ts";
import type { Secrets } from "./secrets.ts";

const wordsOf = (line: string): readonly string[] =>
  (line.match(/(?:[^\s"']+|"[^"]*"|'[^']*'|["'])+/g) ?? []).map((word) => word.replaceAll(/["']/g, ""));

/** Directives that take free text. */
const FREE_TEXT = /StandardInput|LogExtraFields|^[^a-z]*$|[-_]/;
/** Directives whose assignments add up until an empty one. Of the others, the last assignment counts. */
const ADDS_UP =
  /^(Exec|Condition|Assert|Requi|Wants|After|Before|BindsTo|Conflicts|EnvironmentFile|IPAddress|Restrict|SystemCall|SocketBind)|Paths$/;
/** Quorate's own drop-ins have the ids of their member, and come and go with its steps. */
const OWN_DROP_IN = /\/[\w-]*quorate[\w-]*\.conf$/;
/** Properties that the defaults of systemd, or an edit without a reload, can change. */
const EFFECTIVE = /^(LoadState|NeedDaemonReload|FreezerState|Limit[A-Z]+)$/;

const OWN_ID = /(node|broker|server|member|directory)[._-]?id$/i;

function setting(secrets: Secrets, name: string, value: string, source?: string): Fact {
  return {
    topic: "setting",
    name,
    ...maskedAs(value, secrets.value(name, value)),
    ...source && { source },
    ...OWN_ID.test(name) && { isIndividual: true },
  };
}

/** Flags with a value are settings. The other words remain. */
function splitFlags(words: readonly string[]): { flags: (readonly [string, string])[]; rest: string[] } {
  const flags: (readonly [string, string])[] = [];
  const rest: string[] = [];
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? "";
    const next = words[at + 1] ?? "-";
    const [, name, value = ""] = /^(--[\w.-]+|-D[\w.-]+|-XX:\w+)=(.*)$/s.exec(word) ??
      /^(-Xm[sx])(.+)$/.exec(word) ?? [];
    if (name !== undefined) flags.push([name, value]);
    else if (/^--[a-z][\w-]*$/.test(word) && !next.startsWith("-")) flags.push([word, words[++at] ?? ""]);
    else rest.push(word);
  }
  return { flags, rest };
}

/** A variable may contain a whole command line, such as the options of a JVM. */
function assigned(secrets: Secrets, name: string, value: string, source?: string): readonly Fact[] {
  if (!/^-[-A-Za-z]/.test(value) || secrets.value(name, "0") !== "0") {
    return [setting(secrets, name, value, source)];
  }
  const { flags, rest } = splitFlags(wordsOf(value));
  return [
    {
      ...setting(secrets, name, "", source),
      ...maskedAs(rest.join(" "), secrets.command(["x", ...rest]).slice(2)),
    },
    ...flags.map(([flag, one]) => setting(secrets, flag, one, source)),
  ];
}

export function unitFacts({ asks }: Gathered, secrets: Secrets): readonly Fact[] {
  const directives = new Map<string, Fact>();
  const settings: Fact[] = [];
  let source = "";
  for (const line of linesOf(asks.definition?.out.replaceAll(/\\\r?\n/g, " "))) {
    source = /^# (\/\S+\.(?:service|conf))$/.exec(line)?.[1] ?? source;
    const [, name, text = ""] = /^\s*([A-Za-z][\w-]*)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
    if (name === undefined || name === "Description" || name === "Documentation") continue;
    if (name === "Environment") {
      for (const [key, value] of Object.entries(propertiesOf(wordsOf(text)))) {
        if (/^\w+$/.test(key)) settings.push(...assigned(secrets, key, value, source));
      }
      continue;
    }
    if (OWN_DROP_IN.test(source) && name !== "ExecStart" && !name.startsWith("Assert")) continue;
    const { flags, rest } = splitFlags(wordsOf(text));
    const isMain = name === "ExecStart";
    if (isMain) settings.push(...flags.map(([flag, value]) => setting(secrets, flag, value, source)));
    const words = isMain ? rest : wordsOf(text);
    const value = words.join(" ");
    const shown = name.startsWith("Exec")
      ? secrets.command(words)
      : FREE_TEXT.test(name) || isSuspectName(name)
      ? secrets.value("secret", value)
      : value;
    const before = value !== "" && ADDS_UP.test(name) ? directives.get(name) : undefined;
    const joined = (a: string | undefined, b: string) => a ? `${a}; ${b}` : b;
    directives.set(name, {
      topic: "unit",
      name,
      source,
      ...maskedAs(joined(before?.value, value), joined(before?.shown ?? before?.value, shown)),
    });
  }
  const effective = Object.entries(propertiesOf(linesOf(asks.state?.out)))
    .filter(([name]) => EFFECTIVE.test(name) && !directives.has(name))
    .map(([name, value]): Fact => ({
      topic: name.startsWith("Limit") ? "limit" : "unit",
      name,
      value,
      isOptional: true,
    }));
  return [...directives.values(), ...effective, ...settings];
}

/** Reads `KEY=VALUE`, `KEY: VALUE` and `- --flag=VALUE`, which covers environment files, properties, INI files and manifests. */
export function settingFacts({ asks, dataDir }: Gathered, secrets: Secrets): readonly Fact[] {
  const files = [...sectionsOf(asks, "settings"), ["the manifest", linesOf(asks.manifest?.out)] as const];
  return files.flatMap(([source, lines]) => {
    let section = "";
    let variable = "";
    return lines.flatMap((line): readonly Fact[] => {
      section = /^\s*\[([\w. -]+)\]\s*$/.exec(line)?.[1]?.concat("/") ?? section;
      const [, key, text = ""] =
        /^\s*(?:export |- )?["']?(-{0,2}[A-Za-z][\w.-]{0,80}(?: [a-z]+){0,6})\s*(?:=(?!=)|: )\s*(\S.*?)\s*$/
          .exec(line) ?? [];
      if (key === undefined) return [];
      const value = text.replace(/^(["'])(.*)\1;?$/, "$2");
      // A manifest has a variable's name and its value on two lines.
      const name = key === "value" ? variable || key : key;
      variable = key === "name" && /^\w+$/.test(value) ? value : "";
      if (key === "name" && /^\s*- /.test(line)) return [];
      if (key === "image" && /^[\w./:-]+$/.test(value)) {
        return [{ topic: "setting", name, value, source } as const];
      }
      // The data may repeat a key of the config, and must not hide its value there.
      const origin = source.startsWith(`${dataDir}/`) ? " of the data" : "";
      return assigned(secrets, `${section}${name}`, value, source).map((one) => ({
        ...one,
        name: one.name + origin,
      }));
    });
  });
}

export function dependencyFacts({ asks }: Gathered): readonly Fact[] {
  const own = propertiesOf(linesOf(asks.state?.out));
  const required = [own.Requires, own.Requisite, own.BindsTo].join(" ").split(" ");
  return (asks.dependencies?.out ?? "").split("\n\n").flatMap((block): readonly Fact[] => {
    const { Id, LoadState, ActiveState = "" } = propertiesOf(linesOf(block));
    if (Id === undefined || Id.endsWith(".slice")) return [];
    // What a unit only wants is started with it, so that is inactive because the unit is.
    if (own.ActiveState === "inactive" && ActiveState === "inactive" && !required.includes(Id)) return [];
    const isAbnormal = ["failed", "activating"].includes(ActiveState);
    const value = LoadState === "masked" ? LoadState : ActiveState;
    return [{ topic: "dependency", name: Id, value, isOptional: true, ...isAbnormal && { isAbnormal } }];
  });
}

/** What the unit inherits from systemd, which prints a value with special characters as `$'…'`. */
export const environmentFacts = ({ asks }: Gathered, secrets: Secrets): readonly Fact[] =>
  Object.entries(propertiesOf(linesOf(asks.environment?.out)))
    .filter(([name]) => /^\w+$/.test(name))
    .flatMap(([name, text]) =>
      assigned(secrets, name, /^\$'(.*)'$/.exec(text)?.[1]?.replaceAll(/\\(['\\])/g, "$1") ?? text)
    )
    .map((one): Fact => ({ ...one, topic: "environment" }));

/** These units are started on demand, as for a login or a step. */
const ON_DEMAND = /^(user@|sshd?@|run-|quorate-|systemd-(hostname|timedate|locale)d)/;

/** The other services and timers of the host. */
export const serviceFacts = ({ asks, unit }: Gathered): readonly Fact[] =>
  linesOf(asks.services?.out)
    .filter((name) => name !== unit && name !== `${unit}.service` && !ON_DEMAND.test(name))
    .map((name): Fact => ({ topic: "service", name, value: "active" }));

/** These change with every start. */
const PER_START =
  /^(INVOCATION_ID|JOURNAL_STREAM|SYSTEMD_EXEC_PID|WATCHDOG_PID|MEMORY_PRESSURE_\w+|HOSTNAME|_|OLDPWD)$/;

export function processFacts({ asks }: Gathered, secrets: Secrets): readonly Fact[] {
  const sections = sectionsOf(asks, "process");
  const of = (name: string) => sections.get(name) ?? [];
  if (sections.size === 0) return [];
  const fact = (name: string, value: string, isAbnormal = false): Fact => ({
    topic: "process",
    name,
    value,
    ...isAbnormal && { isAbnormal },
  });
  const { flags, rest } = splitFlags(of("cmdline"));
  secrets.command(rest);
  const settings = [...Object.entries(propertiesOf(of("environ"))), ...flags]
    .filter(([name]) => /^[\w.:-]+$/.test(name) && !PER_START.test(name))
    .flatMap(([name, value]) => assigned(secrets, name, value))
    .map((one): Fact => ({ ...one, topic: "process" }));
  const limits = of("limits").flatMap((line) => {
    const [, name, soft = ""] = /^Max (.+?) {2,}(\S+)/.exec(line) ?? [];
    return name === undefined ? [] : [fact(`limit on ${name}`, soft)];
  });
  const status = propertiesOf(of("status").map((line) => line.replace(":", "=")));
  const groups = Map.groupBy(of("cgroup").map((line) => line.split(/:(.*)/)), ([file = ""]) => file);
  const most = Number(limits.find(({ name }) => name === "limit on open files")?.value);
  const isFull = Number(of("descriptors")[0]) >= 0.95 * most;
  const isStopped = /^[Tt]/.test(status.State ?? "");
  return [
    ...settings,
    ...limits,
    ...[...groups].flatMap(([file, lines]) => {
      const set = lines.map(([, value = ""]) => value).filter((value) => !/^(max|0$)/.test(value));
      return set.length === 0 ? [] : [fact(`cgroup ${file}`, set.join(", "))];
    }),
    fact("binary", of("exe")[0] ?? ""),
    fact("state", isStopped ? "frozen: stopped by SIGSTOP or a debugger" : "running", isStopped),
    fact("tracer", status.TracerPid === "0" ? "none" : `process ${status.TracerPid}`),
    fact("use of file descriptors", isFull ? `at the limit of ${most}` : "below the limit", isFull),
  ];
}
