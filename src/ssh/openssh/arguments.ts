/**
 * What the system's `ssh` is started with, so that it goes where the built-in client would, and shares its connection.
 * Does no I/O.
 *
 * @module
 */
import type { Endpoint } from "../config/endpoint.ts";
import { shellWord } from "../trouble.ts";

/** A connection that commands share: its socket, and its own file of options. */
export interface Place {
  readonly socket: string;
  readonly config: string;
}

/** How long the connection lives, in seconds. */
interface Seconds {
  readonly connect: number;
  readonly alive: number;
}

/**
 * The file of options. The first value of an option wins, so what Quorate needs comes first, then ssh_config, then what
 * holds where ssh_config says nothing. The home directory is named, because `ssh` goes by passwd and not by HOME.
 * `defaults`: the default key files that exist. `answers`: whether somebody answers when `ssh` asks for a passphrase.
 */
export function masterConfig(
  endpoint: Endpoint,
  home: string,
  seconds: Seconds,
  defaults: readonly string[],
  answers = false,
): string {
  const { identityFiles, knownHosts } = endpoint.given;
  return [
    // It may ask for the passphrase of a key, and a program answers. Everything else that it could ask is off.
    `BatchMode ${answers ? "no" : "yes"}`,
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
    "LogLevel INFO", // its messages are the only reason that there is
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
    ...(endpoint.userElse === undefined ? [] : [`User ${quoted(endpoint.userElse)}`]),
    ...defaults.map((path) => `IdentityFile ${quoted(path)}`),
    `UserKnownHostsFile ${quoted(`${home}/.ssh/known_hosts`)} ${quoted(`${home}/.ssh/known_hosts2`)}`,
    `IdentityAgent ${endpoint.agent === undefined ? "none" : quoted(endpoint.agent)}`,
    "",
  ].join("\n");
}

/**
 * Arguments for the process that holds the connection. It prints `ready` when commands can come: `ssh` runs LocalCommand
 * after it has begun to listen.
 */
export function masterArgs(endpoint: Endpoint, place: Place, via: Place | undefined): readonly string[] {
  const { user, port, jump } = endpoint.given;
  const proxy = via === undefined
    ? endpoint.proxy?.replaceAll("%", "%%")
    : throughArgs(via).map(shellWord).join(" ");
  const options = [
    "PermitLocalCommand=yes",
    "LocalCommand=echo ready",
    ...(user === undefined ? [] : [`User=${user}`]),
    ...(port === undefined ? [] : [`Port=${port}`]),
    ...(proxy !== undefined
      ? [`ProxyCommand=${proxy}`]
      : jump === undefined
      ? []
      : ["ProxyJump=none", "ProxyCommand=none"]),
  ];
  return [
    "ssh",
    ...["-F", place.config, "-M", "-S", place.socket, "-N", "-T"],
    ...options.flatMap((option) => ["-o", option]),
    ...["--", endpoint.name],
  ];
}

/**
 * Arguments for an `ssh` that uses the master's connection. `ProxyCommand=false` is there for the case that this
 * connection is gone: without it, this `ssh` would open a connection of its own, which the warden does not know.
 */
const sharingArgs = ({ socket }: Place): readonly string[] => [
  ...["ssh", "-F", "none", "-S", socket, "-T"],
  ...["-o", "BatchMode=yes", "-o", "LogLevel=ERROR", "-o", "ProxyCommand=false"],
];

/** Arguments for a TCP connection from the server to another host. */
const throughArgs = (
  place: Place,
): readonly string[] => [...sharingArgs(place), "-W", "[%h]:%p", "--", "hop"];

/** Arguments for a command on the server. */
export const commandArgs = (
  place: Place,
  command: string,
): readonly string[] => [...sharingArgs(place), "--", "node", command];

/** As ssh_config takes a path: tokens are expanded, and quotes keep blanks. */
const quoted = (path: string): string => `"${path.replaceAll("%", "%%").replace(/["\\]/g, "\\$&")}"`;
