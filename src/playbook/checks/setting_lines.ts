/**
 * Moves the settings of a member from its node to the manager as lines of `KEY=VALUE`, without the values of secrets.
 *
 * @module
 */
import { HIDDEN_VALUE, SECRET_KEY, SECRET_VALUE } from "../../model/secret.ts";
import type { Settings } from "../../model/settings.ts";
import type { Asked } from "../contract/plugin.ts";
import { quote } from "../dsl/render.ts";
import { outputOf } from "./answers.ts";

const HIDE = `/^[A-Za-z0-9_.:+-]+=/!d
\\%^[^=]*${SECRET_KEY}=.%Is/=.*/=${HIDDEN_VALUE}/
\\%=.*(${SECRET_VALUE})%Is/=.*/=${HIDDEN_VALUE}/`;

/**
 * Shell text that keeps the output of `command` as the answer `name`. Secrets are replaced on the node, and lines that are no
 * `KEY=VALUE` are dropped, because they may continue a secret.
 */
export const askSettings = (name: string, command: string): string =>
  `look_${name}() {\nlook_lines=$(${command}) && printf '%s\\n' "$look_lines" | LC_ALL=C sed -E ${
    quote(HIDE)
  }\n}\n` +
  `ask ${name} 0 look_${name}\n`;

/** A command that prints a Java properties file as such lines. */
export const propertiesOf = (file: string): string =>
  `look_text=$(quorate_read ${quote(file)}) && printf '%s\\n' "$look_text" | LC_ALL=C sed -nE ${
    quote(String.raw`s/\r$//;/^[[:space:]]*[#!]/d
:more
/(^|[^\\])(\\\\)*\\$/{$!{N;s/\r$//;s/\\\n[[:space:]]*//;b more
};}
s/[[:space:]]+$//;s/^[[:space:]]*([^[:space:]=:]+)[[:space:]]*[=:]?[[:space:]]*/\1=/p`)
  }`;

/** A command that prints the system properties and the heap sizes of the Java process `$pid` as such lines. */
export const JAVA_FLAGS: string =
  `quorate_filter_words "$pid" sed -znE '/\\n/d;/^-D[^=]+=/p;s/^(-Xm[sx])/\\1=/p' | tr '\\000' '\\n'`;

/** Reads such an answer. Of two lines with one key, the last counts, and an empty value is none. */
export function settingsOf(asked: Asked | undefined, ignored: RegExp = /^$/): Settings | undefined {
  const lines = outputOf(asked)?.matchAll(/^([^=\n]+)=(.*)$/gm);
  const last = lines && new Map([...lines].map(([, key = "", value = ""]) => [key, value]));
  return last && Object.fromEntries([...last].filter(([key, value]) => value !== "" && !ignored.test(key)));
}
