/**
 * Hides the secrets of a config in output. The URL of a webhook or a heartbeat is a secret, because it is all that is needed to use it.
 *
 * @module
 */
import { INNER_KEY, isSecret, isSecretName, isUsualPath } from "../model/text/secret.ts";
import { isMap } from "./unknown_keys.ts";

/** `KEY: VALUE` in one line. A value in a flow map ends at a comma with a space. A URL is masked in parts. */
const SETTING =
  /(?<![\w.-])(([\w.-]+)["']?: +)(?!["']?https?:)("[^"\n]*"|'[^'\n]*'|[^\s{[#](?:(?!, | }| #|}$).)*)/gm;

/**
 * Masks each URL except for its scheme, host and port, a webhook or a heartbeat that is not a URL, and the value of a secret setting. The stars keep the length,
 * so that error positions stay correct.
 */
export const withoutSecrets = (text: string): string =>
  text.replaceAll(SETTING, (whole, start: string, key: string, value: string) => {
    const isFile = isUsualPath(value) || (FILE_KEYS.includes(key) && !isSecret("", value));
    return isSecret(key, value) && !isFile ? start + "*".repeat(value.length) : whole;
  }).replaceAll(
    /(\b(?:webhook|heartbeat)["']?\s*:\s*)(?!["']?https?:\/\/|\{ *(?:env|file):)([^\s,}][^,}]*)/g,
    (_, key: string, value: string) => key + "*".repeat(value.length),
  ).replaceAll(
    /(https?:\/\/)([^\s/?#"'@]*@)?([^\s/?#"']*)([^\s"']*)/gi,
    (_, scheme: string, login = "", host: string, rest: string) =>
      `${scheme}${"*".repeat(login.length)}${host}${rest.slice(0, 1)}${
        "*".repeat(Math.max(0, rest.length - 1))
      }`,
  );

export const isSecretUrl = (key: unknown): boolean => key === "webhook" || key === "heartbeat";

const HIDDEN = "HIDDEN";
/** Outside `settings`, these keys of the config name files. */
const FILE_KEYS = ["key", "credentials"];
const ASSIGNMENT = new RegExp(`(${INNER_KEY} *= *)(?:"[^"]*"|'[^']*'|\\S+)`, "gi");

/** Whether the key has an operator's command. A command may contain a secret in any form, such as `curl -u me:PASSWORD`. */
export const isCommandKey = (path: string): boolean => /(?:^|\.)(?:command$|installCommands\.)/.test(path);

/**
 * The value of a config without its secrets, and still valid. Hidden are the path of the webhook, shell commands, the arguments of
 * programs, the login and the query of other URLs, and values whose names end in a word such as "password".
 */
export const hideSecrets = (value: unknown, key = ""): unknown => hidden(value, key, "", true);

/** The same, but a shell command loses only the secrets that their name or form reveals. So any other edit of it shows. */
export const hideEvidentSecrets = (value: unknown): unknown => hidden(value, "", "", false);

function hidden(value: unknown, key: string, parent: string, hidesCommands: boolean): unknown {
  if (Array.isArray(value)) {
    return value.map((one, at) => key === "command" && at > 0 ? HIDDEN : hidden(one, "", "", hidesCommands));
  }
  if (isMap(value)) {
    return Object.fromEntries(
      Object.entries(value).map(([name, one]) => [name, hidden(one, name, key, hidesCommands)]),
    );
  }
  if (typeof value !== "string") return value;
  if (hidesCommands && isCommandKey(`${parent}.${key}`)) return HIDDEN;
  if (isSecretUrl(key)) return `${URL.parse(value)?.origin ?? "https://invalid"}/${HIDDEN}`;
  const isFile = isUsualPath(value) || (FILE_KEYS.includes(key) && parent !== "settings");
  if (isSecretName(key) && !isFile) return HIDDEN;
  return value.replaceAll(ASSIGNMENT, `$1${HIDDEN}`)
    .replaceAll(/(https?:\/\/|:\/\/(?=[^\s/@]*:))[^\s/?#"'@]*@/gi, `$1${HIDDEN}@`)
    .replaceAll(/https?:\/\/[^\s"']*/gi, (url) => url.replace(/\?.*/, `?${HIDDEN}`));
}
