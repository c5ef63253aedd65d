/**
 * Parses the error messages of the system's `ssh`, which reports causes only as text. Does no I/O.
 *
 * @module
 */
import type { SshEndpoint } from "../config/endpoint.ts";
import { TURNED_AWAY } from "../retry_dropped_logins.ts";
import { stderrLines } from "../stderr.ts";
import { allowForwarding, shellWord, SLOW, UNLOCK, unlockKey } from "../trouble.ts";
import type { Trouble } from "../../model/io/fleet.ts";

/** Further evidence about a failed login. */
export interface Clues {
  /** The name of the jump host, and its error message. */
  readonly via?: { readonly by: string; readonly said: string } | undefined;
  /** Expired certificates: their file or the agent, and the time of expiry. */
  readonly expired?: readonly { readonly where: string; readonly endsAt: number }[];
  /** An agent that responds but lists no keys. */
  readonly emptyAgent?: string | undefined;
  /** An encrypted key file, if no passphrase is set. */
  readonly locked?: string | undefined;
}

/** The remedy if Quorate's own files cannot be written or executed, as in a `/tmp` that is mounted with noexec. */
export const OWN_FOLDER =
  "make /tmp on this machine writable and executable for this user, or set XDG_RUNTIME_DIR to a writable and executable folder";

/** Explains why `ssh` could not connect. `said`: its whole output. */
export function troubleOf(endpoint: SshEndpoint, said: string, clues: Clues = {}): Trouble {
  const { name, host, port, user } = endpoint;
  const who = host === name ? `${host}:${port}` : `${name} (${host}:${port})`;
  const lines = stderrLines(said);
  const words = wordsOf(said);
  const byHand = `check that \`ssh ${shellWord(name)}\` works here without a prompt`;
  const has = (pattern: RegExp) => lines.some((line) => pattern.test(line));

  if (has(/is not installed|^ssh: not found|exec: ssh: not found/)) {
    return {
      code: "unreachable",
      detail: `${who}: ${words}`,
      unblock: "install the OpenSSH client on this machine, or set ssh.client to built-in",
    };
  }
  if (has(/host key.* revoked|REVOKED HOST KEY/i)) {
    return {
      code: "hostKeyRevoked",
      detail: `${who}: ${words}`,
      unblock: "give the host a new host key, and accept that key on this machine",
    };
  }
  if (has(/HOST IDENTIFICATION HAS CHANGED/)) {
    const stored = lines.find((line) => /^Offending .* key in /.test(line));
    // `ssh` prints the command with the right name and file.
    const removal = lines.find((line) => /^\s*ssh-keygen -f /.test(line))?.trim() ?? "ssh-keygen -R";
    return {
      code: "hostKeyChanged",
      detail:
        `${who} shows a different host key than before: the host was reinstalled, or the connection is being intercepted${
          stored === undefined ? "" : `. ${stored}`
        }`,
      unblock:
        `compare the fingerprint of the new key with the fingerprint on the host; if they match, remove the old key (${removal}) and ${
          accept(endpoint)
        }`,
    };
  }
  if (has(/Host key verification failed|you have requested strict checking/)) {
    return {
      code: "hostKeyUnknown",
      detail: `${who}: ${words}`,
      unblock: `${
        accept(endpoint)
      }, and compare the fingerprint that ssh shows with the fingerprint on the host`,
    };
  }
  if (has(/Permission denied \(|Too many authentication failures|No more authentication methods/)) {
    const detail = `${who} refuses the login of ${user}: ${words}`;
    const [old] = clues.expired ?? [];
    if (old !== undefined) {
      return {
        code: "authRefused",
        detail: `${detail}; the certificate ${old.where} expired at ${new Date(old.endsAt).toISOString()}`,
        unblock: "get a new certificate, and run the command again",
      };
    }
    if (clues.emptyAgent !== undefined) {
      return {
        code: "authRefused",
        detail: `${detail}; the agent at ${clues.emptyAgent} shows no keys`,
        unblock: UNLOCK,
      };
    }
    if (has(/^ssh_askpass: exec\(/)) return { code: "authRefused", detail, unblock: OWN_FOLDER };
    if (has(/^pin required/i)) {
      return {
        code: "authRefused",
        detail,
        unblock: "set QUORATE_SSH_PASSPHRASE to the PIN of the hardware token",
      };
    }
    if (clues.locked !== undefined) {
      return {
        code: "authRefused",
        detail: `${detail}; ${clues.locked} is encrypted, and no passphrase is set`,
        unblock: unlockKey(clues.locked),
      };
    }
    return { code: "authRefused", detail, unblock: byHand };
  }
  if (clues.via !== undefined && clues.via.said !== "" && has(/^Stdio forwarding request failed/)) {
    const { by, said: refusal } = clues.via;
    return {
      code: "unreachable",
      detail: `${who} through ${by}: ${refusal}`,
      unblock: /prohibited/.test(refusal) ? allowForwarding(by) : `see that ${by} reaches ${host}:${port}`,
    };
  }
  // After a ProxyCommand has failed, `ssh` prints UNKNOWN in place of the server's address.
  const wasRejected = has(/exchange_identification: /) && has(/^Connection (closed|reset) by (?!UNKNOWN)/);
  const detail = `${who}: ${words}`;
  if (wasRejected) return { code: "unreachable", detail, unblock: TURNED_AWAY, hasAnswered: true };
  const isDirect = clues.via === undefined && !has(/\bUNKNOWN port/);
  if (isDirect && has(/^ssh: connect to host .*: Connection refused|^Unable to negotiate with /)) {
    return { code: "unreachable", detail, unblock: byHand, hasAnswered: true };
  }
  return { code: "unreachable", detail, unblock: has(/^no answer within/) ? SLOW : byHand };
}

/** The last output of `ssh` in one line, without follow-up errors. */
export function wordsOf(said: string): string {
  const lines = stderrLines(said);
  const own = lines.filter((line) => !FOLLOW_UP.test(line));
  return (own.length > 0 ? own : lines).slice(-4).join("; ").slice(-600) || "ssh exited without a message";
}

/** The follow-up errors of a ProxyCommand that has exited. Which one `ssh` prints depends on the phase of the handshake. */
const FOLLOW_UP = /\bUNKNOWN port \d+|^kex_exchange_identification: (Connection closed|read|write)\b/;

/** The advice on how to accept a host key. A key that is written to /dev/null would be lost. */
function accept({ name, knownHosts }: SshEndpoint): string {
  if (knownHosts[0] !== "/dev/null") {
    return `connect once by hand: \`ssh ${shellWord(name)}\``;
  }
  return "ssh_config discards host keys. Name a file other than /dev/null in `ssh.knownHosts`, and connect once " +
    `by hand: \`ssh -o StrictHostKeyChecking=ask -o UserKnownHostsFile=~/.ssh/known_hosts ${
      shellWord(name)
    }\``;
}
