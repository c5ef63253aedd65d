/**
 * Expands the `ProxyCommand` of ssh_config(5), which replaces the TCP connection to a host.
 *
 * @module
 */
import { isYes, type SshOptions } from "./ssh_config.ts";
import type { Trouble } from "../../model/io/fleet.ts";

/** The values of the tokens of a ProxyCommand. */
interface ProxyTokens {
  /** The host to connect to, after `HostName`. */
  readonly h: string;
  /** `HostKeyAlias`, or the host as it was named. */
  readonly k: string;
  /** The host as it was named. */
  readonly n: string;
  /** The port. */
  readonly p: string;
  /** The login name. */
  readonly r: string;
}

/** The command for a host with its tokens expanded, undefined if ssh_config sets none, or why it cannot be used. */
export function proxyCommand(options: SshOptions, tokens: ProxyTokens): string | undefined | Trouble {
  const written = options.proxycommand?.join(" ") ?? "";
  if (written === "" || written.toLowerCase() === "none") return undefined;
  const cannot = (why: string, unblock: string): Trouble => ({
    code: "unreachable",
    detail: `ssh_config sets ProxyCommand for ${tokens.n}, ${why}`,
    unblock,
  });
  if (written === "-" || isYes(options.proxyusefdpass)) {
    return cannot(
      `and ${written === "-" ? '"-" as the command' : "ProxyUseFdpass"}, which Quorate does not support`,
      "use a ProxyCommand that relays the data itself, and set ProxyUseFdpass no. Alternatively, set ssh.jump in the Quorate config",
    );
  }
  const used = new Map<string, string>();
  let unknown: string | undefined;
  const command = written.replace(/%(.?)/gs, (whole, token: string) => {
    if (token === "%") return "%";
    const value = Object.entries(tokens).find(([name]) => name === token)?.[1];
    if (value === undefined) unknown ??= whole;
    else used.set(token, value);
    return value ?? whole;
  });
  if (unknown !== undefined) {
    return cannot(
      `with the unknown token ${unknown}`,
      "in ProxyCommand, use only the tokens %h, %k, %n, %p and %r; write %% for a percent sign",
    );
  }
  const unsafe = [...used].find(([token, value]) => !(token === "r" ? safeUser(value) : safeHost(value)));
  if (unsafe !== undefined) {
    return cannot(
      `and its %${unsafe[0]} would be ${JSON.stringify(unsafe[1])}, which a shell would not read as one word`,
      unsafe[0] === "r" ? "correct the login name" : "correct the name of the host",
    );
  }
  return command;
}

/** As in OpenSSH since 9.6 (readconf.c, ssh_valid_hostname). It prevents shell injection through a name (CVE-2023-51385). */
const safeHost = (name: string): boolean => !/^-|['`"$\\;&<>|(){},\s\p{Cc}]/u.test(name);

/** The same check for a login name, as in OpenSSH (readconf.c, ssh_valid_ruser). */
const safeUser = (name: string): boolean => !/^-|['`";&<>|(){}\p{Cc}]|\s-|\\$/u.test(name);
