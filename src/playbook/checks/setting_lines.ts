/**
 * Moves the settings of a member from its node to the manager as lines of `KEY=VALUE`, without the values of secrets.
 *
 * @module
 */
import { HIDDEN_VALUE, SECRET_KEY, SECRET_VALUE } from "../../model/text/secret.ts";
import type { Settings } from "../../model/settings/settings.ts";
import type { Asked } from "../contract/plugin.ts";
import { quote } from "../dsl/render.ts";
import { outputOf } from "./answers.ts";

/** A sed program. It drops lines that are not `KEY=VALUE`, and hides the value if the key or the value looks secret. */
const HIDE_SECRETS = `/^[A-Za-z0-9_.:+-]+=/!d
\\%^[^=]*${SECRET_KEY}=.%Is/=.*/=${HIDDEN_VALUE}/
\\%=.*(${SECRET_VALUE})%Is/=.*/=${HIDDEN_VALUE}/`;

/**
 * Shell text that keeps the output of `command` as the answer `name`. Secrets are replaced on the node, and lines that are no
 * `KEY=VALUE` are dropped, because they may continue a secret.
 */
export const askSettings = (name: string, command: string): string =>
  `look_${name}() {\nlook_lines=$(${command}) && printf '%s\\n' "$look_lines" | LC_ALL=C sed -E ${
    quote(HIDE_SECRETS)
  }\n}\n` +
  `ask ${name} 0 look_${name}\n`;

/**
 * A sed program for a Java properties file. It drops carriage returns and comments, joins each line that ends in an unescaped
 * backslash with the next one (the loop `more`), and prints `key: value`, `key value` and `key = value` as `key=value`.
 */
const NORMALIZE_PROPERTIES = String.raw`s/\r$//;/^[[:space:]]*[#!]/d
:more
/(^|[^\\])(\\\\)*\\$/{$!{N;s/\r$//;s/\\\n[[:space:]]*//;b more
};}
s/[[:space:]]+$//;s/^[[:space:]]*([^[:space:]=:]+)[[:space:]]*[=:]?[[:space:]]*/\1=/p`;

/** A command that prints a Java properties file as lines of `KEY=VALUE`. */
export function propertiesOf(file: string): string {
  const normalize = `LC_ALL=C sed -nE ${quote(NORMALIZE_PROPERTIES)}`;
  return `look_text=$(quorate_read ${quote(file)}) && printf '%s\\n' "$look_text" | ${normalize}`;
}

/** A command that prints the system properties and the heap sizes of the Java process `$pid`: `-Da.b=c`, `-Xmx=2g`. */
export const JAVA_FLAGS: string =
  `quorate_filter_words "$pid" sed -znE '/\\n/d;/^-D[^=]+=/p;s/^(-Xm[sx])/\\1=/p' | tr '\\000' '\\n'`;

/** Parses the answer of `askSettings`. If two lines have the same key, the last one counts. An empty value counts as unset. */
export function settingsOf(asked: Asked | undefined, ignored: RegExp = /^$/): Settings | undefined {
  const lines = outputOf(asked)?.matchAll(/^([^=\n]+)=(.*)$/gm);
  if (lines === undefined) return undefined;
  const values = new Map([...lines].map(([, key = "", value = ""]) => [key, value]));
  return Object.fromEntries([...values].filter(([key, value]) => value !== "" && !ignored.test(key)));
}
