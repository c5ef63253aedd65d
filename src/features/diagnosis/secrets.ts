/**
 * Keeps secrets out of a diagnosis. A list of suspicious names would miss some, so a free-form value is shown only if
 * its form is harmless: a number, a boolean, a path or an address. Every hidden value is also removed from quoted log
 * lines.
 *
 * @module
 */
import { HIDDEN, scrubbed } from "../../model/text/scrub.ts";
import { isSecret, isSuspectName, isUsualPath } from "../../model/text/secret.ts";

const JAVA_CLASS = /^([a-z]+\.){2,}[A-Z]\w+$/;
const MAIN_CLASS = /^[a-z]+\.[A-Z][A-Za-z]+$/;
/** Matches the name of a program, with any prefixes of systemd's `Exec` directives. */
const PROGRAM = /^[-+!@:]*[\w./@-]+$/;
const FLAG_WITH_VALUE = /^(--?[a-zA-Z][\w.-]*|-XX:\w+)=(.*)$/s;
const FLAG_OR_VARIABLE =
  /^(--[a-z][a-z-]*|-[a-zA-Z]|-cp|-jar|-XX:[+-]\w+|-X[a-z]+\d+[kmgKMG]?|\$\{?[A-Z_]+\}?)$/;
/** Matches harmless values: numbers with their units, booleans, and the usual keywords of settings. */
const HARMLESS_WORD =
  /^(-?\d{1,12}(\.\d+){0,3}([kmgt]i?b?|[num]?s|h|d|%)?|true|false|on|off|yes|no|none|auto|run|start|new|existing|debug|info|warn|error|https?|localhost|v[12]|participant|observer|controller|broker|plaintext|ssl|sasl_(ssl|plaintext)|tlsv[\d.]+|\*)$/i;
/**
 * Settings whose value may be shown if both the name and the form of the value match. Either test alone could let a
 * secret through.
 */
const PUBLIC: readonly (readonly [name: RegExp, form: RegExp])[] = [
  [/mechanism/i, /^((PLAIN|GSSAPI|OAUTHBEARER|SCRAM-SHA-\d{3})(, ?|$))+$/],
  [/client[._-]?auth$/i, /^(required|requested|need|want|none)$/i],
  [/class([._]name)?$/i, /^([a-z]\w*\.)+[A-Z][\w$]*$/],
  [/super[._]users$/i, /^(User:[\w.@=, -]+(; ?|$))+$/],
  [/^namespace$/, /^kube-system$/],
  [/(cluster|directory)[._]id$/i, /^[\w-]+$/],
  [
    /(voters|servers|listeners|urls|initial[_-]cluster|^server\.\d+)$/i,
    /^((\d+@|([\w.-]+=)?\w+:\/\/)?[a-z\d.-]*(:\d{2,5}){1,2}(, ?|$))+$/,
  ],
];
/** Matches the user name in a login. It is not hidden, because logs show it as the principal. */
const USER_NAME = /\busername=("[^"]*"|[^\s,;&]+)/g;
/** The minimum length of a secret that is removed from logs. A shorter value would match ordinary words. */
const SHORTEST = { named: 4, other: 8 } as const;

/** Whether a text is a path. A base64 secret may also begin with a slash, but it has capital letters. */
export const isPath = (text: string): boolean =>
  /^(\/[\w.@*-]+)+\/?$/.test(text) &&
  (isUsualPath(text) || !/[A-Z]/.test(text));

/** Decides what may be shown of the hosts of one diagnosis, and remembers what it has hidden. */
export class Secrets {
  readonly #hidden = new Set<string>();
  readonly #names: ReadonlySet<string>;

  /** `names` are the names of the service, its user and its nodes, which are never hidden. */
  constructor(names: Iterable<string>) {
    this.#names = new Set(names);
  }

  /** The value of a setting, or {@linkcode HIDDEN}. */
  value(name: string, value: string): string {
    if (value === "") return value;
    const isSuspect = isSuspectName(name) || isSecret(name, value);
    const isHarmless = isSuspect ? /^(true|false)$/.test(value) : this.#isHarmless(value);
    const isPublic = !isSecret(name, value) &&
      PUBLIC.some(([key, form]) => key.test(name) && form.test(value));
    if (isHarmless || isPublic) return value;
    // Also hide the parts of the value, because a log may repeat only one of them, such as the password of a login.
    const parts = isSuspect
      ? value.replaceAll(USER_NAME, "").split(/[\s:=@"',;]+/).filter((part) => !this.#isHarmless(part))
      : [];
    for (const one of [value, ...parts]) {
      if (one.length >= SHORTEST[isSuspect ? "named" : "other"] && !one.startsWith("//")) {
        this.#hidden.add(one);
      }
    }
    return HIDDEN;
  }

  /** Masks a command line. It keeps the program, the names of the flags, and the harmless values. */
  command(words: readonly string[]): string {
    const isJava = /(^|\/)java$/.test(words[0] ?? "");
    return words.map((word, index) => {
      if (index === 0 && PROGRAM.test(word)) return word;
      if (isJava && MAIN_CLASS.test(word)) return word;
      const [, flag, value = ""] = FLAG_WITH_VALUE.exec(word) ?? [];
      if (flag !== undefined) return `${flag}=${this.value(flag, value)}`;
      if (FLAG_OR_VARIABLE.test(word)) return word;
      const precedingFlag = /^-[\w-]+$/.exec(words[index - 1] ?? "")?.[0] ?? "";
      return this.value(precedingFlag, word);
    }).join(" ");
  }

  /**
   * Removes the secrets from text that a host has written. Call it after all settings have been read, and before the
   * text is shortened.
   */
  scrub(text: string): string {
    const longestFirst = [...this.#hidden].sort((a, b) => b.length - a.length);
    return scrubbed(longestFirst.reduce((rest, secret) => rest.replaceAll(secret, HIDDEN), text));
  }

  #isHarmless(value: string): boolean {
    if (value.split(":").every((one) => isPath(one) || /^r[ow]$/.test(one)) || JAVA_CLASS.test(value)) {
      return true;
    }
    return value.replaceAll(/\[[\da-f]*:[\da-f:]*\]/gi, "").split(/[\s,;=:@/[\]]+/)
      .every((word) => word === "" || HARMLESS_WORD.test(word) || this.#names.has(word));
  }
}
