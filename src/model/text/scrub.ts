/**
 * Masks secrets in text from a host. Secrets are recognized by their form, such as `password=…`.
 *
 * @module
 */
import { JAAS_USER, SECRET_WORD, SHORT_WORD } from "./secret.ts";

export const HIDDEN = "(hidden)";

const BEFORE_SECRET = [
  `(?:${SECRET_WORD})["']? ?[=:] ?`,
  `[._-](?:${SHORT_WORD})=(?!/)`,
  `\\b${JAAS_USER} ?= ?`,
  `--[\\w-]*(?:${SECRET_WORD}) `,
  "\\b(?:Bearer|Basic) ",
];
const ASSIGNED = new RegExp(`(${BEFORE_SECRET.join("|")})("[^"]*"|'[^']*'|[^\\s,;]+)`, "gi");

/** Kafka logs the type of a request as `apiKey`, which is not a secret. */
const REQUEST_TYPE = /^apiKey=[A-Z_]+, apiVersion=/;

/** An error of the system after a word such as "credentials:". */
const SYSTEM_ERROR = /^\w+: (No such (file or directory|process)|Permission denied)\b/;

const isHarmless = (text: string): boolean => REQUEST_TYPE.test(text) || SYSTEM_ERROR.test(text);

/** Hides values that are assigned to the name of a secret, and the login and the query of a URL. */
export const scrubbed = (text: string): string =>
  text.replaceAll(ASSIGNED, (all, name, _, at) => isHarmless(text.slice(at)) ? all : name + HIDDEN)
    .replaceAll(/(:\/\/)[^\s/]*@/g, `$1${HIDDEN}@`)
    .replaceAll(/(:\/\/[^\s?"']*\?)[^\s"']+/g, `$1${HIDDEN}`);
