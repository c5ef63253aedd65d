/**
 * Keeps the secret values of settings out of the commands that plans, runbooks and the journal show.
 *
 * @module
 */
import { isSecret, isSecretName } from "../../model/secret.ts";
import { type Arg, type Command, sh } from "./command.ts";

const ASSIGNMENT = /^([A-Za-z][\w.-]*)=(.+)$/s;
/** A system property of Java within a longer text, such as a unit file. */
const PROPERTY = /(?<=(?:^|\s)-D([\w.-]+)=)\S+/g;

/** The token of a bootstrap, in Quorate's marks and in etcd's settings, only names the new cluster. A runbook needs it. */
const isSecretAssignment = (key: string, value: string): boolean =>
  isSecret(key, value) && key !== "token" && !/initial[_-]cluster[_-]token/i.test(key);

/**
 * The command with a shell variable in place of each secret value. An operator who runs it by hand has to set that variable, so
 * the mask itself is never written into a file.
 */
export const withoutSecretSettings = (command: Command): Command => ({
  ...command,
  args: command.args.map(hiddenIn),
});

function hiddenIn(arg: Arg): Arg {
  if (typeof arg === "string") return hiddenInWord(arg) ?? arg;
  if (typeof arg === "number" || "late" in arg) return arg;
  if ("sh" in arg) return withoutSecretSettings(arg);
  if (!("plain" in arg)) return arg.map(hiddenIn);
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
