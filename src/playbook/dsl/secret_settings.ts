/**
 * Keeps the secret values of settings, and the config's own commands, out of the commands that plans, runbooks and the journal show.
 *
 * @module
 */
import type { Provision } from "../../model/network/inventory.ts";
import { isSecret, isSecretName } from "../../model/text/secret.ts";
import { type Arg, type Command, sh } from "./command.ts";

const ASSIGNMENT = /^([A-Za-z][\w.-]*)=(.+)$/s;
/** A system property of Java within a longer text, such as a unit file. */
const PROPERTY = /(?<=(?:^|\s)-D([\w.-]+)=)\S+/g;

/** The token of a bootstrap, in Quorate's marks and in etcd's settings, only names the new cluster. A runbook needs it. */
const isSecretAssignment = (key: string, value: string): boolean =>
  isSecret(key, value) && key !== "token" && !/initial[_-]cluster[_-]token/i.test(key);

/** The commands that an operator has written into the config. They may contain a secret in any form. */
interface OperatorCommands {
  /** `options.installCommands`, by version. */
  readonly installCommands?: Readonly<Record<string, string>>;
  readonly provision?: Provision;
}

/**
 * The command with a shell variable in place of each secret value, and of each of the operator's commands. An operator who runs it
 * by hand has to set that variable, so the mask itself is never written into a file.
 */
export const withoutSecretSettings = (command: Command, own: OperatorCommands): Command => ({
  ...command,
  args: command.args.map((arg) => hiddenIn(arg, own)),
});

function hiddenIn(arg: Arg, own: OperatorCommands): Arg {
  if (typeof arg === "string") {
    const [version] = Object.entries(own.installCommands ?? {}).find(([, command]) => command === arg) ?? [];
    return version === undefined ? hiddenInWord(arg) ?? arg : variableFor(`install_command_${version}`);
  }
  if (typeof arg === "number" || "late" in arg) return arg;
  if ("sh" in arg) return withoutSecretSettings(arg, own);
  if (arg === own.provision?.command) return sh`sh -ec ${variableFor("provision_command")}`;
  if (!("plain" in arg)) return arg.map((one) => hiddenIn(one, own));
  const isConstant = arg.with.every((piece) => typeof piece !== "object");
  return (isConstant ? hiddenInWord(String.raw({ raw: arg.plain }, ...arg.with)) : undefined) ?? arg;
}

/** Undefined if the word has no secret. */
function hiddenInWord(word: string): Command | undefined {
  const [, key, value = ""] = ASSIGNMENT.exec(word) ?? [];
  if (key !== undefined && isSecretAssignment(key, value)) {
    // A value for a JSON or YAML file keeps its quotes.
    const mark = /^".*"$/s.test(value) ? sh`'"'` : sh``;
    return sh`${`${key}=`}${mark}${variableFor(key)}${mark}`;
  }
  const property = word.matchAll(PROPERTY).find(([, name = ""]) => isSecretName(name));
  if (property === undefined) return undefined;
  const { 0: secret, 1: name = "", index } = property;
  const rest = word.slice(index + secret.length);
  return sh`${word.slice(0, index)}${variableFor(name)}${hiddenInWord(rest) ?? rest}`;
}

const variableFor = (key: string): Command => ({
  sh: [`"\${SECRET_${key.replaceAll(/\W/g, "_").toUpperCase()}:?}"`],
  args: [],
});

/** A word `KEY=VALUE` of a rendered command: in single quotes, or plain. */
const RENDERED =
  /(?<= )(?:'([A-Za-z][\w.-]*)=((?:[^']|'\\'')+)'|([A-Za-z][\w.-]*)=([\w./:=@%+,-]+))(?![^\s;)])/g;
/** A shorter value would match ordinary words. */
const SHORTEST = 4;

/** The secret values of the settings in a script, for a mask of its output. */
export const secretValuesIn = (script: string): readonly string[] =>
  [...script.matchAll(RENDERED)].flatMap(([, quotedKey, quotedValue, plainKey = "", plainValue = ""]) => {
    const value = quotedValue?.replaceAll("'\\''", "'").replace(/^"(.*)"$/s, "$1") ?? plainValue;
    return isSecretAssignment(quotedKey ?? plainKey, value) && value.length >= SHORTEST ? [value] : [];
  });
