/**
 * Removes secrets from text that goes into a log. The URL of a webhook is one: whoever knows it can post there.
 *
 * @module
 */
import { INNER_KEY, isSecretName, isUsualPath } from "../model/secret.ts";
import { isMap } from "./unknown_keys.ts";

/**
 * The text with as many stars in place of what stands in a URL besides its scheme, host and port, or of a
 * webhook that is none.
 */
export const withoutSecrets = (text: string): string =>
  text.replaceAll(
    /(\bwebhook["']?\s*:\s*)(?!["']?https?:\/\/)([^\s,}][^,}]*)/g,
    (_, key: string, value: string) => key + "*".repeat(value.length),
  ).replaceAll(
    /(https?:\/\/)([^\s/?#"'@]*@)?([^\s/?#"']*)([^\s"']*)/gi,
    (_, scheme: string, login = "", host: string, rest: string) =>
      `${scheme}${"*".repeat(login.length)}${host}${rest.slice(0, 1)}${
        "*".repeat(Math.max(0, rest.length - 1))
      }`,
  );

const HIDDEN = "HIDDEN";
/** Outside `settings`, these keys of the config name files. */
const FILE_KEYS = ["key", "credentials"];
const ASSIGNMENT = new RegExp(`(${INNER_KEY} *= *)(?:"[^"]*"|'[^']*'|\\S+)`, "gi");

/**
 * The value of a config without its secrets, and still valid. Hidden are the path of the webhook, the arguments of programs, the
 * login and the query of other URLs, and values whose names end in a word such as "password".
 */
export function hideSecrets(value: unknown, key = "", parent = ""): unknown {
  if (Array.isArray(value)) {
    return value.map((one, at) => key === "command" && at > 0 ? HIDDEN : hideSecrets(one));
  }
  if (isMap(value)) {
    return Object.fromEntries(
      Object.entries(value).map(([name, one]) => [name, hideSecrets(one, name, key)]),
    );
  }
  if (typeof value !== "string") return value;
  if (key === "webhook") return `${URL.parse(value)?.origin ?? "https://invalid"}/${HIDDEN}`;
  const isFile = isUsualPath(value) || (FILE_KEYS.includes(key) && parent !== "settings");
  if (isSecretName(key) && !isFile) return HIDDEN;
  return value.replaceAll(ASSIGNMENT, `$1${HIDDEN}`)
    .replaceAll(/(https?:\/\/|:\/\/(?=[^\s/@]*:))[^\s/?#"'@]*@/gi, `$1${HIDDEN}@`)
    .replaceAll(/(https?:\/\/[^\s?"']*\?)[^\s"']*/gi, `$1${HIDDEN}`);
}
