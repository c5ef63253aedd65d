import type { Reply, Trouble } from "../model/io/fleet.ts";

/** The reply for a script that was not sent. */
export function unreachable(trouble: Trouble): Reply {
  return { kind: "unreachable", trouble };
}

/** Distinguishes a `Trouble` from a successful result. */
export function isTrouble(value: object): value is Trouble {
  return "unblock" in value;
}

/** The text of anything that was thrown. */
export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}

/** The error code that the operating system or a library gave (`ECONNREFUSED`), or undefined. */
export function codeOf(thrown: unknown): string | undefined {
  if (thrown instanceof Error && "code" in thrown && typeof thrown.code === "string") return thrown.code;
  return undefined;
}

/** Quotes a word for a POSIX shell, only where it needs it. */
export function shellWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** The advice if an agent lists no keys. */
export const UNLOCK = "unlock the agent (`ssh-add -X`) or add a key to it (`ssh-add`)";

/** The advice if a connection was not established in time. */
export const SLOW =
  "check that the host is up and its SSH port is not filtered; if the host is only slow, raise `ssh.connectTimeout`";

/** The advice if sshd offers none of the built-in client's algorithms, as with only a post-quantum key exchange. */
export const NO_COMMON_ALGORITHM =
  "use the system's `ssh`: install the OpenSSH client on this machine, and leave ssh.client out or set it to openssh";

/** The advice if a jump host refuses to forward. */
export const allowForwarding = (hop: string): string =>
  `let ${hop} forward connections: AllowTcpForwarding and PermitOpen in its sshd_config, no-port-forwarding in its authorized_keys`;

/** The advice if a key file is encrypted. */
export const unlockKey = (path: string): string =>
  `set QUORATE_SSH_PASSPHRASE, or add the key to an agent: ssh-add ${path}`;
