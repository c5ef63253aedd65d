/**
 * Resolves the address, user and keys of a host. The settings of the config override those of ssh_config.
 *
 * @module
 */
import { homedir, hostname, userInfo } from "node:os";
import { readConfig } from "./config_files.ts";
import { type LoginArguments, opensshOptions } from "./openssh_options.ts";
import { proxyCommand } from "./proxy_command.ts";
import {
  isSet,
  isYes,
  mayDiffer,
  needsSsh,
  type SshConfig,
  type SshOptions,
  sshOptions,
} from "./ssh_config.ts";
import { isTrouble } from "../trouble.ts";
import type { SshSettings } from "./settings.ts";
import type { Trouble } from "../../model/io/fleet.ts";

/** A key file to offer. */
export interface IdentityFile {
  readonly path: string;
  /** `default`: one of OpenSSH's default file names, which may be missing. */
  readonly from: "settings" | "sshConfig" | "default";
}

/** One SSH server to log in to. */
export interface SshEndpoint {
  /** The name for messages: the config's `host`, or the hop in `jump`. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** `HostKeyAlias` of ssh_config. */
  readonly hostKeyAlias: string | undefined;
  /** The user's own files come first. A new key would be added to the first file. */
  readonly knownHosts: readonly string[];
  readonly identities: readonly IdentityFile[];
  /** The agent's socket. */
  readonly agent: string | undefined;
  /** The agent's keys are offered only if they are among `identities`. */
  readonly identitiesOnly: boolean;
  readonly connectTimeoutMs: number;
  readonly passphrase: () => string | undefined;
  /** The jump host. */
  readonly jump: SshEndpoint | undefined;
  /** `ProxyCommand` of ssh_config, with its tokens expanded. Never set together with `jump`. */
  readonly proxy: string | undefined;
  /** The settings of the config. They must be passed to `ssh`, which reads only ssh_config. */
  readonly given: SshSettings;
  /** The login name if neither the config nor ssh_config sets one. Default: the local user's name. */
  readonly userElse: string | undefined;
  /** The connection only carries one large file. */
  readonly isForTransfer?: true;
  /** The options from ssh_config. */
  readonly options: SshOptions;
}

/** The local environment that endpoints are resolved in. The ssh_config files are read once. */
export interface LocalEnvironment {
  /** The ssh_config options of a host. A problem is returned, not thrown. */
  options(host: string, login?: LoginArguments): Promise<SshOptions | Trouble>;
  readonly home: string;
  readonly localUser: string;
  readonly agent: string | undefined;
}

const DEFAULT_IDENTITIES = ["id_ed25519", "id_ecdsa", "id_rsa", "id_ed25519_sk", "id_ecdsa_sk"];
const DEFAULT_KNOWN_HOSTS = ["~/.ssh/known_hosts", "~/.ssh/known_hosts2"];
const SYSTEM_KNOWN_HOSTS = ["/etc/ssh/ssh_known_hosts", "/etc/ssh/ssh_known_hosts2"];
const DEFAULT_CONNECT_TIMEOUT_MS = 10_000;

/** Reads the environment now, and the user's and the system's ssh_config on first use. */
export function readSurroundings(home = Deno.env.get("HOME") ?? homedir()): LocalEnvironment {
  let configs: readonly SshConfig[] | undefined;
  const askOpenssh = opensshOptions(home);
  return {
    home,
    localUser: Deno.env.get("USER") ?? Deno.env.get("LOGNAME") ?? userInfo().username,
    agent: Deno.env.get("SSH_AUTH_SOCK") || undefined,
    async options(host, login = {}) {
      configs ??= [
        readConfig(`${home}/.ssh/config`, `${home}/.ssh`, home),
        readConfig("/etc/ssh/ssh_config", "/etc/ssh", home),
      ];
      if (needsSsh(configs)) return await askOpenssh(host, login);
      const options = sshOptions(configs, host);
      if (!mayDiffer(configs, host, options)) return options;
      // Without OpenSSH, these options are still worth a try.
      const asked = await askOpenssh(host, login);
      return "code" in asked ? options : asked;
    },
  };
}

/** Resolves the endpoint of a host, including its jump hosts. */
export async function findEndpoint(
  host: string,
  settings: SshSettings,
  local: LocalEnvironment,
): Promise<SshEndpoint | Trouble> {
  const options = await local.options(host, settings);
  if ("code" in options) return options;
  const direct = hop(host, settings, options, local);
  const through = settings.jump === undefined ? options.proxyjump : [settings.jump];
  if (isSet(through)) {
    const jump = await findJump(hopsTo(direct, through), settings, local, 0);
    return isTrouble(jump) ? jump : { ...direct, jump };
  }
  return settings.jump === undefined ? withProxy(direct, options) : direct;
}

/** The tokens that OpenSSH expands in ProxyJump and ProxyCommand. They describe the destination, not the hop. */
const proxyTokens = ({ name, host, port, user, hostKeyAlias }: SshEndpoint) => ({
  h: host,
  k: hostKeyAlias ?? name,
  n: name,
  p: String(port),
  r: user,
});

const hopsTo = (destination: SshEndpoint, proxyJump: readonly string[]): readonly string[] =>
  proxyJump.join(",").split(",").map((part) => expand(part.trim(), proxyTokens(destination)));

/** Whether the ProxyCommand passes a file descriptor to `ssh`. The built-in client does not support that. */
export const passesConnection = ({ proxycommand, proxyusefdpass }: SshOptions): boolean =>
  isSet(proxycommand) && isYes(proxyusefdpass);

/** Adds the ProxyCommand that ssh_config sets for the endpoint. */
function withProxy(endpoint: SshEndpoint, options: SshOptions): SshEndpoint | Trouble {
  if (passesConnection(options) && endpoint.given.client !== "built-in") return endpoint;
  const proxy = proxyCommand(options, proxyTokens(endpoint));
  return typeof proxy === "object" ? proxy : { ...endpoint, proxy };
}

/** Resolves a chain of hops, and returns the last one. The ProxyJump or ProxyCommand of the first hop applies too. */
async function findJump(
  hops: readonly string[],
  settings: SshSettings,
  local: LocalEnvironment,
  depth: number,
): Promise<SshEndpoint | Trouble> {
  let before: SshEndpoint | undefined;
  for (const text of hops) {
    const named = parseHop(text);
    if (named === undefined || depth > 8) {
      return {
        code: "unreachable",
        detail: depth > 8 ? `the jump hosts form a loop at ${text}` : `cannot read "${text}" as a hop`,
        unblock: "write jump (or ProxyJump) as [user@]host[:port], several joined by commas",
      };
    }
    // The node's user and port do not apply to a hop, but its key files and known_hosts files do.
    const { user: _user, port: _port, become: _become, jump: _jump, ...shared } = settings;
    const own = {
      ...shared,
      ...(named.user === undefined ? {} : { user: named.user }),
      ...(named.port === undefined ? {} : { port: named.port }),
    };
    const options = await local.options(named.host, { ...own, userElse: settings.user });
    if ("code" in options) return options;
    const resolved = hop(named.host, own, options, local, settings.user);
    if (before !== undefined) before = { ...resolved, jump: before };
    else if (isSet(options.proxyjump)) {
      const first = await findJump(hopsTo(resolved, options.proxyjump), settings, local, depth + 1);
      if (isTrouble(first)) return first;
      before = { ...resolved, jump: first };
    } else {
      const first = withProxy(resolved, options);
      if (isTrouble(first)) return first;
      before = first;
    }
  }
  return before ??
    { code: "unreachable", detail: "jump names no host", unblock: "write it as [user@]host[:port]" };
}

/** Reads `[user@]host[:port]`, with brackets around an IPv6 address, or the same as an `ssh://` URL. */
export function parseHop(
  text: string,
):
  | { readonly user: string | undefined; readonly host: string; readonly port: number | undefined }
  | undefined {
  const found = /^(?:ssh:\/\/)?(?:(\S+)@)?(?:\[([^\]\s]+)\]|([^:@\[\]/\s]+))(?::(\d+))?\/?$/.exec(text);
  const host = found?.[2] ?? found?.[3];
  if (!found || !host) return undefined;
  const port = found[4] === undefined ? undefined : Number(found[4]);
  return port !== undefined && (port < 1 || port > 65_535) ? undefined : { user: found[1], host, port };
}

function hop(
  name: string,
  settings: SshSettings,
  options: SshOptions,
  local: LocalEnvironment,
  userElse?: string,
): SshEndpoint {
  const first = (keyword: keyof SshOptions) => options[keyword]?.[0];
  const user = settings.user ?? first("user") ?? userElse ?? local.localUser;
  const port = settings.port ?? Number(first("port") ?? 22);
  const host = expand(first("hostname") ?? name, { h: name, n: name });
  const tokens = {
    h: host,
    n: name,
    p: String(port),
    r: user,
    u: local.localUser,
    d: local.home,
    i: String(Deno.uid()),
    k: first("hostkeyalias") ?? name,
    l: hostname(),
    L: hostname().split(".")[0] ?? "",
  };
  const path = (text: string) => expand(text.replace(/^~(?=\/|$)/, local.home), tokens);
  const identities: IdentityFile[] = [
    ...(settings.identityFiles ?? []).map((file) => ({ path: path(file), from: "settings" as const })),
    ...(options.identityfile ?? []).map((file) => ({ path: path(file), from: "sshConfig" as const })),
    ...DEFAULT_IDENTITIES.map((file) => ({ path: `${local.home}/.ssh/${file}`, from: "default" as const })),
  ];
  const seconds = Number(first("connecttimeout"));
  const files = settings.knownHosts ??
    [
      ...(options.userknownhostsfile ?? DEFAULT_KNOWN_HOSTS),
      ...(options.globalknownhostsfile ?? SYSTEM_KNOWN_HOSTS),
    ];
  return {
    name,
    host,
    port,
    user,
    hostKeyAlias: first("hostkeyalias"),
    knownHosts: files.filter((file) => file !== "none").map(path),
    identities: identities.filter((one, at) =>
      identities.findIndex((other) => other.path === one.path) === at
    ),
    agent: agentSocket(first("identityagent"), local, path),
    identitiesOnly: isYes(options.identitiesonly),
    connectTimeoutMs: settings.connectTimeoutMs ??
      (seconds > 0 ? seconds * 1000 : DEFAULT_CONNECT_TIMEOUT_MS),
    passphrase: settings.passphrase ?? (() => Deno.env.get("QUORATE_SSH_PASSPHRASE")),
    jump: undefined,
    proxy: undefined,
    given: settings,
    userElse,
    options,
  };
}

/** `IdentityAgent` of ssh_config: a path, `none`, or a variable by its name. Default: `$SSH_AUTH_SOCK`. */
function agentSocket(
  value: string | undefined,
  local: LocalEnvironment,
  path: (text: string) => string,
): string | undefined {
  if (value === undefined || value === "SSH_AUTH_SOCK") return local.agent;
  if (value.toLowerCase() === "none") return undefined;
  return value.startsWith("$") && !value.startsWith("${") ? variable(value.slice(1)) : path(value);
}

/** Expands tokens such as `%h`. An unknown token is left unchanged. */
function expand(text: string, tokens: Readonly<Record<string, string>>): string {
  return text.replace(/%(.)/g, (whole, token: string) => token === "%" ? "%" : tokens[token] ?? whole)
    .replace(/\$\{(\w+)\}/g, (whole, name: string) => variable(name) ?? whole);
}

/** The executable has permission to read only some variables. The others count as unset. */
export function variable(name: string): string | undefined {
  try {
    return Deno.env.get(name);
  } catch (error) {
    if (error instanceof Deno.errors.NotCapable) return undefined;
    throw error;
  }
}
