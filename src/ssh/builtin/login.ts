/**
 * Offers keys to a server, in this order: the key files of the config or ssh_config, the agent's keys, and OpenSSH's default key
 * files. A server counts every rejected key (`MaxAuthTries`, 6 by default), so no key is offered twice.
 *
 * @module
 */
import type { Buffer } from "node:buffer";
// @ts-types="@types/ssh2"
import ssh2 from "ssh2";
// @ts-types="@types/ssh2"
import type { AnyAuthMethod, AuthHandlerMiddleware, BaseAgent } from "ssh2";
import { fingerprint } from "./host_keys.ts";
import { shellWord, UNLOCK } from "../trouble.ts";
import type { IdentityFile, SshEndpoint } from "../config/endpoint.ts";
import type { KeyFiles } from "./private_keys.ts";
import type { Trouble } from "../../model/io/fleet.ts";

/** One attempt to log in. */
interface Login {
  readonly authHandler: AuthHandlerMiddleware;
  /** Explains a rejected login. `words`: the message of the server or the library. */
  refused(words: string): Trouble;
}

/** Prepares a login. Each key file is read only when it is about to be offered. */
export function login(endpoint: SshEndpoint, files: KeyFiles): Login {
  const offered: Buffer[] = [];
  /** The keys that were offered, and the agents that had none. The texts are built only if the login is rejected. */
  const asked: (() => string)[] = [];
  const unusable: { readonly identity: IdentityFile; readonly why: string; readonly unblock: string }[] = [];
  /** The key file that was offered first. */
  let firstKeyFile: string | undefined;
  let remainingMethods: readonly string[] = [];
  let partial = false;
  /** The socket of an agent that responds but lists no keys. A locked agent does that too. */
  let emptyAgent: string | undefined;

  function* offers(): Generator<AnyAuthMethod> {
    const named = endpoint.identities.filter((identity) => identity.from !== "default");
    yield* keyFiles(named);
    if (endpoint.agent !== undefined) {
      yield { type: "agent", username: endpoint.user, agent: agent(endpoint.agent) };
    }
    yield* keyFiles(endpoint.identities.filter((identity) => identity.from === "default"));
  }
  function* keyFiles(identities: readonly IdentityFile[]): Generator<AnyAuthMethod> {
    for (const identity of identities) {
      const file = files.read(identity, endpoint.passphrase);
      if (file.kind === "key") {
        if (offer(identity.path, file.key.getPublicSSH())) {
          firstKeyFile ??= identity.path;
          yield { type: "publickey", username: endpoint.user, key: file.key };
        }
      } else if (file.kind === "unusable") unusable.push({ identity, ...file });
      else if (identity.from === "settings") {
        unusable.push({ identity, why: "there is no such file", unblock: "correct ssh.identityFiles" });
      }
    }
  }
  function offer(from: string, key: Buffer): boolean {
    if (offered.some((other) => other.equals(key))) return false;
    offered.push(key);
    asked.push(() => `${from} (${fingerprint(key)})`);
    return true;
  }
  /** An agent that does not respond counts as empty, because node-ssh would abort the login at the first error. */
  function agent(socket: string): BaseAgent {
    const sshAgent = new ssh2.OpenSSHAgent(socket);
    const all = sshAgent.getIdentities.bind(sshAgent);
    sshAgent.getIdentities = (done) =>
      all((error, keys) => {
        if (error) asked.push(() => `the agent at ${socket}, which does not answer`);
        else if (keys?.length === 0) {
          emptyAgent = socket;
          asked.push(() => `the agent at ${socket}, which shows no keys`);
        }
        const only = endpoint.identitiesOnly
          ? endpoint.identities.map((identity) => files.publicHalf(identity))
          : undefined;
        done(
          null,
          (keys ?? []).filter((key) => {
            if (!("getPublicSSH" in key)) return false;
            const blob = key.getPublicSSH();
            return (only?.some((other) => other?.equals(blob)) ?? true) && offer("the agent's key", blob);
          }),
        );
      });
    return sshAgent;
  }

  const rest = offers();
  return {
    authHandler(methods: readonly string[] | null, partialSuccess: boolean | null) {
      partial ||= partialSuccess === true;
      remainingMethods = methods ?? [];
      if (methods !== null && !methods.includes("publickey")) return false;
      const next = rest.next();
      return next.done ? false : next.value;
    },
    refused(words) {
      const tried = asked.map((one) => one());
      const who = `${endpoint.name} (${endpoint.host}:${endpoint.port})`;
      const about = unusable.map(({ identity, why }) => `${identity.path}: ${why}`).join("; ");
      if (partial) {
        return {
          code: "authRefused",
          detail: `${who} accepts the key of ${endpoint.user} but also asks for ${
            remainingMethods.join(" or ")
          }`,
          unblock: "allow this user to log in with only a key (AuthenticationMethods in sshd_config)",
        };
      }
      const named = unusable.find(({ identity }) => identity.from === "settings") ??
        (offered.length === 0 ? unusable[0] : undefined);
      if (named !== undefined) {
        return {
          code: "keyUnusable",
          detail: `no key to log in to ${who}: ${about}`,
          unblock: named.unblock,
        };
      }
      if (offered.length === 0 && (remainingMethods.length === 0 || remainingMethods.includes("publickey"))) {
        return {
          code: "keyUnusable",
          detail: `there is no key to log in to ${who}: no SSH agent or key file provides one` +
            (tried.length === 0 ? "" : ` (asked: ${tried.join(", ")})`),
          unblock: emptyAgent === undefined
            ? "set ssh.identityFiles in the config, or start an SSH agent"
            : `${UNLOCK}, or set ssh.identityFiles in the config`,
        };
      }
      const offers = tried.length === 0 ? "" : `; offered: ${tried.join(", ")}`;
      const also = about === "" ? "" : `; not offered: ${about}`;
      const allowed = remainingMethods.length === 0 || remainingMethods.includes("publickey")
        ? ""
        : `; it only takes ${remainingMethods.join(", ")}`;
      return {
        code: "authRefused",
        detail: `${who} refuses the login of ${endpoint.user}: ${words}${allowed}${offers}${also}`,
        unblock: `add one of the keys to the authorized_keys of ${endpoint.user} there${
          copyCommand(endpoint, firstKeyFile, remainingMethods)
        }, or name another in ssh.identityFiles${emptyAgent === undefined ? "" : `, or ${UNLOCK}`}`,
      };
    },
  };
}

/** The command that installs a key, if the server accepts a password. */
function copyCommand(
  { name, port, user, jump }: SshEndpoint,
  file: string | undefined,
  methods: readonly string[],
): string {
  if (jump !== undefined || !methods.some((one) => /^(password|keyboard-interactive)$/.test(one))) return "";
  const words = [
    "ssh-copy-id",
    ...(file === undefined ? [] : ["-i", file]),
    ...(port === 22 ? [] : ["-p", String(port)]),
    `${user}@${name}`,
  ];
  return ` (\`${words.map(shellWord).join(" ")}\` asks for the password)`;
}
