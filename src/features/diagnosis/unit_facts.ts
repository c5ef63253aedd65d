/**
 * The facts that systemd has: a service's unit, its dependencies, the global environment and the other services.
 *
 * @module
 */
import { isSuspectName } from "../../model/text/secret.ts";
import { type Fact, maskedAs } from "./fact.ts";
import { type Gathered, linesOf, propertiesOf } from "./gather.ts";
import type { Secrets } from "./secrets.ts";
import { assignmentFacts, settingFact, splitFlags, wordsOf } from "./setting_facts.ts";

/** Directives that take free text. */
const FREE_TEXT = /StandardInput|LogExtraFields|^[^a-z]*$|[-_]/;
/**
 * Matches the directives whose assignments accumulate until an empty assignment resets them. For all others, the last
 * assignment counts.
 */
const ADDS_UP =
  /^(Exec|Condition|Assert|Requi|Wants|After|Before|BindsTo|Conflicts|EnvironmentFile|IPAddress|Restrict|SystemCall|SocketBind)|Paths$/;
/**
 * Matches Quorate's own drop-ins. They are not compared, because they contain the member's ids, and come and go with
 * Quorate's steps.
 */
const OWN_DROP_IN = /\/[\w-]*quorate[\w-]*\.conf$/;
/** Properties that the defaults of systemd, or an edit without a reload, can change. */
const EFFECTIVE = /^(LoadState|NeedDaemonReload|FreezerState|Limit[A-Z]+)$/;

interface Directive {
  readonly name: string;
  readonly words: readonly string[];
  /** The unit file or the drop-in. */
  readonly source: string;
}

/**
 * The facts of the unit. Its variables and the flags of its main command count as settings, so that they can be
 * compared with settings in other files.
 */
export function unitFacts({ asks }: Gathered, secrets: Secrets): readonly Fact[] {
  const directives = new Map<string, Fact>();
  const settings: Fact[] = [];
  const add = (directive: Directive): void => {
    directives.set(directive.name, directiveFact(directive, directives.get(directive.name), secrets));
  };
  for (const directive of directivesIn(asks.definition?.out)) {
    const { name, words, source } = directive;
    if (name === "Environment") {
      const variables = Object.entries(propertiesOf(words)).filter(([key]) => /^\w+$/.test(key));
      settings.push(...variables.flatMap(([key, value]) => assignmentFacts(secrets, key, value, source)));
    } else if (name === "ExecStart") {
      const { flags, rest } = splitFlags(words);
      settings.push(...flags.map(([flag, value]) => settingFact(secrets, flag, value, source)));
      add({ ...directive, words: rest });
    } else if (!OWN_DROP_IN.test(source) || name.startsWith("Assert")) {
      add(directive);
    }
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

/** Reads the output of `systemctl cat`, which names each file in a comment. */
function directivesIn(definition = ""): readonly Directive[] {
  let source = "";
  return linesOf(definition.replaceAll(/\\\r?\n/g, " ")).flatMap((line) => {
    source = /^# (\/\S+\.(?:service|conf))$/.exec(line)?.[1] ?? source;
    const [, name, text = ""] = /^\s*([A-Za-z][\w-]*)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
    if (name === undefined || name === "Description" || name === "Documentation") return [];
    return { name, words: wordsOf(text), source };
  });
}

function directiveFact(directive: Directive, earlier: Fact | undefined, secrets: Secrets): Fact {
  const { name, words, source } = directive;
  const value = words.join(" ");
  const shown = shownValue(directive, secrets);
  const fact = { topic: "unit", name, source } as const;
  if (!earlier?.value || value === "" || !ADDS_UP.test(name)) return { ...fact, ...maskedAs(value, shown) };
  return {
    ...fact,
    ...maskedAs(`${earlier.value}; ${value}`, `${earlier.shown ?? earlier.value}; ${shown}`),
  };
}

function shownValue({ name, words }: Directive, secrets: Secrets): string {
  if (name.startsWith("Exec")) return secrets.command(words);
  const value = words.join(" ");
  return FREE_TEXT.test(name) || isSuspectName(name) ? secrets.value("secret", value) : value;
}

export function dependencyFacts({ asks }: Gathered): readonly Fact[] {
  const own = propertiesOf(linesOf(asks.state?.out));
  const required = [own.Requires, own.Requisite, own.BindsTo].join(" ").split(" ");
  return (asks.dependencies?.out ?? "").split("\n\n").flatMap((block): readonly Fact[] => {
    const { Id, LoadState, ActiveState = "" } = propertiesOf(linesOf(block));
    if (Id === undefined || Id.endsWith(".slice")) return [];
    // A wanted unit is started with the service, so it may be inactive only because the service is.
    if (own.ActiveState === "inactive" && ActiveState === "inactive" && !required.includes(Id)) return [];
    const isAbnormal = ["failed", "activating"].includes(ActiveState);
    const value = LoadState === "masked" ? LoadState : ActiveState;
    return [{ topic: "dependency", name: Id, value, isOptional: true, ...isAbnormal && { isAbnormal } }];
  });
}

/** The variables that the unit inherits from systemd. systemd prints a value with special characters as `$'…'`. */
export const environmentFacts = ({ asks }: Gathered, secrets: Secrets): readonly Fact[] =>
  Object.entries(propertiesOf(linesOf(asks.environment?.out)))
    .filter(([name]) => /^\w+$/.test(name))
    .flatMap(([name, text]) =>
      assignmentFacts(secrets, name, /^\$'(.*)'$/.exec(text)?.[1]?.replaceAll(/\\(['\\])/g, "$1") ?? text)
    )
    .map((one): Fact => ({ ...one, topic: "environment" }));

/** These units are started on demand, as for a login or a step. */
const ON_DEMAND = /^(user@|sshd?@|run-|quorate-|systemd-(hostname|timedate|locale)d)/;

/** The other services and timers of the host. */
export const serviceFacts = ({ asks, unit }: Gathered): readonly Fact[] =>
  linesOf(asks.services?.out)
    .filter((name) => name !== unit && name !== `${unit}.service` && !ON_DEMAND.test(name))
    .map((name): Fact => ({ topic: "service", name, value: "active" }));
