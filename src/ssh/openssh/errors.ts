/**
 * Parses the error messages of the system's `ssh`, which reports causes only as text. Does no I/O.
 *
 * @module
 */
import type { Endpoint } from "../config/endpoint.ts";
import { TURNED_AWAY } from "../retry_dropped_logins.ts";
import { stderrLines } from "../stderr.ts";
import { allowForwarding, shellWord, SLOW, UNLOCK, unlockKey } from "../trouble.ts";
import type { Trouble } from "../../model/fleet.ts";

/** What else is known when a login fails. */
export interface Clues {
  /** What the host to go through said about the connection, and its name. */
  readonly via?: { readonly by: string; readonly said: string } | undefined;
  /** Certificates that are over: their file or the agent, and since when. */
  readonly expired?: readonly { readonly where: string; readonly endsAt: number }[];
  /** An agent that answers and has no keys. */
  readonly emptyAgent?: string | undefined;
  /** A key file that needs a passphrase, where none is set. */
  readonly locked?: string | undefined;
}

/** What helps if Quorate's own files cannot be written or started, as in a `/tmp` that is mounted with noexec. */
export const OWN_FOLDER =
  "make /tmp on this machine writable and executable for this user, or set XDG_RUNTIME_DIR to a writable and executable folder";

/** Why `ssh` made no connection. `said`: all that it printed. */
export function troubleOf(endpoint: Endpoint, said: string, clues: Clues = {}): Trouble {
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
    return {
      code: "hostKeyChanged",
      detail:
        `${who} shows a different host key than before: the host was reinstalled, or the connection is being intercepted${
          stored === undefined ? "" : `. ${stored}`
        }`,
      unblock:
        `compare the fingerprint of the new key with the fingerprint on the host; if they match, remove the old key (ssh-keygen -R) and ${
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
  // A ProxyCommand that fails has no address.
  const turnedAway = has(/exchange_identification: /) && has(/^Connection (closed|reset) by (?!UNKNOWN)/);
  const unblock = turnedAway ? TURNED_AWAY : has(/^no answer within/) ? SLOW : byHand;
  return { code: "unreachable", detail: `${who}: ${words}`, unblock };
}

/** The last of what `ssh` said, in one line; what only follows from the rest is left out. */
export function wordsOf(said: string): string {
  const lines = stderrLines(said);
  const own = lines.filter((line) => !FOLLOWS.test(line));
  return (own.length > 0 ? own : lines).slice(-4).join("; ").slice(-600) || "ssh exited without a message";
}

/** How the end of a ProxyCommand looks to `ssh`: which of these it says depends on what it was doing. */
const FOLLOWS = /\bUNKNOWN port \d+|^kex_exchange_identification: (Connection closed|read|write)\b/;

/** Asks a person once. Keys that go to /dev/null are forgotten. */
function accept({ name, knownHosts }: Endpoint): string {
  if (knownHosts[0] !== "/dev/null") {
    return `connect once by hand: \`ssh ${shellWord(name)}\``;
  }
  return "ssh_config discards host keys. Name a file other than /dev/null in `ssh.knownHosts`, and connect once " +
    `by hand: \`ssh -o StrictHostKeyChecking=ask -o UserKnownHostsFile=~/.ssh/known_hosts ${
      shellWord(name)
    }\``;
}
