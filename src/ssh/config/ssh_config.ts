/**
 * Parses the options of ssh_config(5) that set a host's address and login. It does no I/O: the caller supplies included files.
 * It spares the usual ssh_config a process for each host. It evaluates no `Match` but `all`, and makes one pass. Where that
 * may differ from OpenSSH, `needsSsh` and `mayDiffer` say so, and the caller runs `ssh -G` instead.
 *
 * The package `ssh-config` 5.3 is not used: it ignores `Include`, keeps single quotes, and cuts a path at `#`.
 *
 * @module
 */
import { matchesPattern } from "../builtin/known_hosts.ts";

/** Keywords without which the built-in client can still try to log in. Most indicate that a host needs the system's `ssh`. */
const HINTS = [
  "canonicalizehostname",
  "certificatefile",
  "gssapiauthentication",
  "knownhostscommand",
  "pkcs11provider",
  "revokedhostkeys",
  "verifyhostkeydns",
] as const;

/** The keywords that are read; every other one is left to the OpenSSH client. In lower case, as `ssh -G` prints. */
const KEYWORDS = [
  "hostname",
  "port",
  "user",
  "identityfile",
  "identitiesonly",
  "identityagent",
  "proxyjump",
  "proxycommand",
  "proxyusefdpass",
  "userknownhostsfile",
  "globalknownhostsfile",
  "connecttimeout",
  "hostkeyalias",
  ...HINTS,
] as const;

/** A keyword of ssh_config that Quorate knows. */
type SshKeyword = typeof KEYWORDS[number];

/** The ssh_config options of a host: the arguments of each keyword. Tokens such as `%h` are not expanded. */
export type SshOptions = Readonly<Partial<Record<SshKeyword, readonly string[]>>>;

type Item =
  | { readonly kind: "option"; readonly keyword: SshKeyword; readonly args: readonly string[] }
  | { readonly kind: "host"; readonly patterns: readonly string[] }
  | { readonly kind: "match"; readonly criteria: string }
  | { readonly kind: "include"; readonly files: readonly SshConfig[]; readonly isUnread: boolean };

/** One file, with the files it includes. */
export interface SshConfig {
  readonly items: readonly Item[];
}

/** Reads the files that an `Include` argument names. Undefined if only OpenSSH can tell which files those are. */
export type Include = (pattern: string) => readonly SshConfig[] | undefined;

/**
 * Parses the text of one ssh_config file.
 *
 * @example
 * ```ts
 * import { parseSshConfig, sshOptions } from "./ssh_config.ts";
 *
 * const config = parseSshConfig("Host db*\n  User ops\n  Port 2222\n", () => []);
 * const { user, port } = sshOptions([config], "db1");
 * if (user?.[0] !== "ops" || port?.[0] !== "2222") throw new Error("not read");
 * ```
 */
export function parseSshConfig(text: string, include: Include): SshConfig {
  const items: Item[] = [];
  for (const raw of text.split("\n")) {
    const [word, ...args] = words(raw);
    if (word === undefined) continue;
    const keyword = word.toLowerCase();
    if (keyword === "host") items.push({ kind: "host", patterns: args });
    else if (keyword === "match") items.push({ kind: "match", criteria: args.join(" ").toLowerCase() });
    else if (keyword === "include") {
      const files = args.flatMap((pattern) => include(pattern));
      items.push({
        kind: "include",
        files: files.flatMap((file) => file ?? []),
        isUnread: files.includes(undefined),
      });
    } else if (keyword === "proxycommand") {
      // A shell parses the command, including its quotes and comments.
      items.push({ kind: "option", keyword, args: [raw.replace(/^\s*[^\s=]+[\s=]*/, "").trimEnd()] });
    } else if (isKeyword(keyword)) items.push({ kind: "option", keyword, args });
  }
  return { items };
}

/** The options of a host, resolved as in OpenSSH: the first value of a keyword wins, but every `IdentityFile` is used. */
export function sshOptions(configs: readonly SshConfig[], host: string): SshOptions {
  const found: Partial<Record<SshKeyword, readonly string[]>> = {};
  const take = (keyword: SshKeyword, args: readonly string[]) => {
    if (keyword === "identityfile") found[keyword] = [...(found[keyword] ?? []), ...args.slice(0, 1)];
    // ProxyJump and ProxyCommand exclude each other, and the first one wins. `ProxyCommand none` also disables a later ProxyJump,
    // but `ProxyJump none` allows a later ProxyCommand (readconf.c, parse_jump).
    else if (keyword === "proxyjump" && found.proxycommand) return;
    else if (keyword === "proxycommand" && isSet(found.proxyjump)) return;
    else found[keyword] ??= args;
  };
  const walk = (config: SshConfig, outer: boolean) => {
    let active = outer;
    for (const item of config.items) {
      if (item.kind === "host") active = outer && matchesHost(host, item.patterns);
      else if (item.kind === "match") active = outer && blockOf(item.criteria) !== "other";
      else if (item.kind === "include") item.files.forEach((file) => walk(file, active));
      else if (active) take(item.keyword, item.args);
    }
  };
  configs.forEach((config) => walk(config, true));
  return found;
}

/** Whether a `Match` block that was not evaluated, or an `Include` that was not read, may decide the address or the login. */
export const needsSsh = (configs: readonly SshConfig[]): boolean =>
  configs.flatMap((config) => placedItems(config)).some(({ item, match }) =>
    item.kind === "include"
      ? item.isUnread
      : item.kind === "option" && match !== "none" && !isHint(item.keyword)
  );

/**
 * Whether OpenSSH may find other options for the host than these, which `sshOptions` has found. With `Match final` or
 * `CanonicalizeHostname`, it reads the files a second time, for the host's real name in lower case (ssh.c). Red Hat's
 * ssh_config has a hint under `Match final all`, which applies to every host.
 */
export function mayDiffer(configs: readonly SshConfig[], host: string, options: SshOptions): boolean {
  if (isOn(options.canonicalizehostname)) return true;
  const isRenamed = (options.hostname?.[0] ?? host).toLowerCase() !== host;
  return configs.flatMap((config) => placedItems(config)).some(({ item, match }) =>
    item.kind === "match"
      ? isRenamed && item.criteria.includes("final")
      : item.kind === "option" && match === "other"
  );
}

/** The `Match` block around an item. `Match all` counts as none. */
type Block = "none" | "finalAll" | "other";

/** The items of a file, and of the files that it includes. */
function placedItems({ items }: SshConfig, outer: Block = "none"): readonly { item: Item; match: Block }[] {
  let own: Block = "none";
  return items.flatMap((item) => {
    if (item.kind === "host") own = "none";
    else if (item.kind === "match") own = blockOf(item.criteria);
    const match = outer === "other" || own === "none" ? outer : own;
    const included = item.kind === "include" ? item.files.flatMap((file) => placedItems(file, match)) : [];
    return [{ item, match }, ...included];
  });
}

function blockOf(criteria: string): Block {
  if (criteria === "all") return "none";
  return criteria === "final all" ? "finalAll" : "other";
}

/** Reads what `ssh -G HOST` prints. */
export function parseSshG(text: string): SshOptions {
  const found: Partial<Record<SshKeyword, readonly string[]>> = {};
  for (const line of text.split("\n")) {
    const [keyword, ...args] = line.trim().split(" ");
    if (keyword === undefined || !isKeyword(keyword)) continue;
    if (keyword === "identityfile") found[keyword] = [...(found[keyword] ?? []), args.join(" ")];
    else if (keyword === "proxycommand") found[keyword] = [args.join(" ")];
    // The files are not quoted, and a path may contain a blank.
    else if (keyword.endsWith("knownhostsfile")) found[keyword] = args.join(" ").split(/ (?=[/~%$])/);
    else found[keyword] ??= args;
  }
  return found;
}

/** Whether an option has a value that is not `none`. */
export const isSet = (args: readonly string[] | undefined): args is readonly string[] =>
  args !== undefined && !["", "none"].includes(args.join(",").toLowerCase());

/** Whether a switch is on. OpenSSH accepts `true` for `yes`. */
export const isYes = (args: readonly string[] | undefined): boolean =>
  ["yes", "true"].includes(args?.[0]?.toLowerCase() ?? "");

/** Whether an option with more values than `yes` is on. */
export const isOn = (args: readonly string[] | undefined): boolean =>
  isSet(args) && !["no", "false"].includes(args[0]?.toLowerCase() ?? "");

/** Quotes a value for ssh_config, which expands `%` tokens and splits at blanks. */
export const quoted = (value: string): string => `"${value.replaceAll("%", "%%").replace(/["\\]/g, "\\$&")}"`;

const isHint = (keyword: SshKeyword): boolean => HINTS.some((hint) => hint === keyword);

function isKeyword(word: string): word is SshKeyword {
  return KEYWORDS.some((keyword) => keyword === word);
}

/** One `Host` pattern must match, and no negated pattern may match. Matching is case-sensitive, as in OpenSSH. */
function matchesHost(host: string, patterns: readonly string[]): boolean {
  if (patterns.some((pattern) => pattern.startsWith("!") && matchesPattern(host, pattern.slice(1)))) {
    return false;
  }
  return patterns.some((pattern) => !pattern.startsWith("!") && matchesPattern(host, pattern));
}

/**
 * Splits a line into words. Blanks separate them, and one `=` may follow the keyword. A word may be quoted with `"` or `'`, and a
 * backslash escapes a quote or a backslash. `#` at the start of a word begins a comment.
 */
function words(line: string): readonly string[] {
  const found: string[] = [];
  const keyword = /^\s*([^\s=#"]+)\s*=?\s*/.exec(line);
  if (!keyword?.[1]) return [];
  found.push(keyword[1]);
  const rest = line.slice(keyword[0].length).trimEnd();
  for (let at = 0; at < rest.length;) {
    if (/\s/.test(rest.charAt(at))) {
      at++;
      continue;
    }
    if (rest.charAt(at) === "#") break;
    let word = "";
    let quote = "";
    for (; at < rest.length; at++) {
      const char = rest.charAt(at);
      const next = rest.charAt(at + 1);
      if (char === "\\" && (/["'\\]/.test(next) || (next === " " && quote === ""))) {
        word += next;
        at++;
      } else if (quote === "" && /\s/.test(char)) break;
      else if (quote === "" && (char === '"' || char === "'")) quote = char;
      else if (char === quote && quote !== "") quote = "";
      else word += char;
    }
    found.push(word);
  }
  return found;
}
