/**
 * Builds the arguments and options of the system's `ssh`, so that it reaches the same endpoint as the built-in client, and shares
 * its connection. Does no I/O.
 *
 * @module
 */
import type { SshEndpoint } from "../config/endpoint.ts";
import { quoted } from "../config/ssh_config.ts";
import { shellWord } from "../trouble.ts";

/** The control socket and the options file of a shared connection. */
export interface MasterFiles {
  readonly socket: string;
  readonly config: string;
}

/** The connect timeout and the keepalive interval, in seconds. */
interface Seconds {
  readonly connect: number;
  readonly alive: number;
}

/**
 * The options file. The first value of an option wins, so Quorate's required options come first, then ssh_config, and then the
 * defaults. Paths name the home directory, because `ssh` takes it from passwd and ignores HOME. `defaults`: the default key files
 * that exist. `hasAskpass`: a program supplies the passphrase.
 */
export function masterConfig(
  endpoint: SshEndpoint,
  home: string,
  seconds: Seconds,
  defaults: readonly string[],
  hasAskpass = false,
): string {
  const { identityFiles, knownHosts } = endpoint.given;
  return [
    // `ssh` may prompt only for the passphrase of a key, which the askpass program supplies.
    `BatchMode ${hasAskpass ? "no" : "yes"}`,
    "PasswordAuthentication no",
    "KbdInteractiveAuthentication no",
    "NumberOfPasswordPrompts 1",
    "StrictHostKeyChecking yes",
    "UpdateHostKeys no",
    "ForwardAgent no",
    "ForwardX11 no",
    "Tunnel no",
    "ClearAllForwardings yes",
    "RemoteCommand none",
    "RequestTTY no",
    "LogLevel INFO", // its messages are the only source of error details
    "ControlPersist no",
    `ConnectTimeout ${seconds.connect}`,
    `ServerAliveInterval ${seconds.alive}`,
    "ServerAliveCountMax 2",
    ...(identityFiles === undefined ? [] : endpoint.identities.filter(({ from }) => from === "settings"))
      .map(({ path }) => `IdentityFile ${quoted(path)}`),
    ...(knownHosts === undefined ? [] : [
      `UserKnownHostsFile ${endpoint.knownHosts.map(quoted).join(" ") || "/dev/null"}`,
      "GlobalKnownHostsFile /dev/null",
    ]),
    `Include ${quoted(`${home}/.ssh/config`)}`,
    "Include /etc/ssh/ssh_config",
    "Host *",
    // With AES instructions this takes a third of the CPU time of the default, ChaCha20. `^` needs OpenSSH 8.2.
    ...(endpoint.isForTransfer ? ["Ciphers ^aes128-gcm@openssh.com"] : []),
    // A default here would win over a value that `ssh` finds in the second pass of `Match final`, so it repeats that value.
    ...(endpoint.userElse === undefined ? [] : [`User ${quoted(endpoint.user)}`]),
    ...defaults.map((path) => `IdentityFile ${quoted(path)}`),
    ...(endpoint.options.userknownhostsfile === undefined
      ? [`UserKnownHostsFile ${quoted(`${home}/.ssh/known_hosts`)} ${quoted(`${home}/.ssh/known_hosts2`)}`]
      : []),
    `IdentityAgent ${endpoint.agent === undefined ? "none" : quoted(endpoint.agent)}`,
    "",
  ].join("\n");
}

/**
 * The arguments of the master process. It prints `ready` when it accepts commands, because `ssh` runs LocalCommand after it has
 * started to listen.
 */
export function masterArgs(
  endpoint: SshEndpoint,
  place: MasterFiles,
  via: MasterFiles | undefined,
): readonly string[] {
  const { user, port, jump } = endpoint.given;
  const proxy = via === undefined
    ? endpoint.proxy?.replaceAll("%", "%%")
    : throughArgs(via).map(shellWord).join(" ");
  const options = [
    "PermitLocalCommand=yes",
    "LocalCommand=echo ready",
    ...(user === undefined ? [] : [`User=${user}`]),
    ...(port === undefined ? [] : [`Port=${port}`]),
  ];
  if (proxy !== undefined) options.push(`ProxyCommand=${proxy}`);
  else if (jump !== undefined) options.push("ProxyJump=none", "ProxyCommand=none");
  return [
    "ssh",
    ...["-F", place.config, "-M", "-S", place.socket, "-N", "-T"],
    ...options.flatMap((option) => ["-o", option]),
    ...["--", endpoint.name],
  ];
}

/**
 * The arguments of an `ssh` that uses the master's connection. If the master has exited, `ProxyCommand=false` keeps this `ssh`
 * from opening its own connection, which the warden would not track.
 */
const sharingArgs = ({ socket }: MasterFiles): readonly string[] => [
  ...["ssh", "-F", "none", "-S", socket, "-T"],
  ...["-o", "BatchMode=yes", "-o", "LogLevel=ERROR", "-o", "ProxyCommand=false"],
];

/** Arguments for a TCP connection from the server to another host. */
const throughArgs = (
  place: MasterFiles,
): readonly string[] => [...sharingArgs(place), "-W", "[%h]:%p", "--", "hop"];

/** Arguments for a command on the server. */
export const commandArgs = (
  place: MasterFiles,
  command: string,
): readonly string[] => [...sharingArgs(place), "--", "node", command];
