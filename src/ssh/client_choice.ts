/**
 * Chooses the SSH client for a host. The built-in client needs a seventh of the CPU; the system's `ssh` supports
 * certificates, security keys, other sources of host keys, and more algorithms. Where possible, files and the agent decide before any
 * connection.
 *
 * A host needs the system's `ssh` for user certificates, security keys, Kerberos, a `@cert-authority` line,
 * `KnownHostsCommand`, `RevokedHostKeys`, `VerifyHostKeyDNS`, `PKCS11Provider`,
 * `ProxyUseFdpass`, or algorithms that the built-in client lacks.
 *
 * @module
 */
import { type AgentKey, agentKeys } from "./builtin/agent.ts";
import { passesConnection, type SshEndpoint, variable } from "./config/endpoint.ts";
import type { HostKeys } from "./builtin/host_keys.ts";
import { isOn, isSet } from "./config/ssh_config.ts";
import { NO_COMMON_ALGORITHM } from "./trouble.ts";
import type { Trouble } from "../model/io/fleet.ts";

/** The client for a host, with the reason for OpenSSH, or with the reasons to fall back to it. */
export type Choice =
  | { readonly client: "openssh"; readonly why: string }
  | { readonly client: "built-in"; readonly second: readonly FallbackReason[] };

/** A reason to try `ssh` after the built-in client has failed in one of these ways. */
interface FallbackReason {
  readonly why: string;
  readonly after: readonly Trouble["code"][];
}

/** Chooses the clients of one fleet. It reads each file once, and asks each agent once. */
export class Chooser {
  readonly #hosts: HostKeys;
  readonly #types = new Map<string, string>();
  readonly #agents = new Map<string, Promise<readonly AgentKey[]>>();
  #installed: Promise<boolean> | undefined;
  #ticket: boolean | undefined;

  constructor(hosts: HostKeys) {
    this.#hosts = hosts;
  }

  /** An endpoint and its jump hosts must all use the same client. */
  async choose(endpoint: SshEndpoint): Promise<Choice> {
    const { client = "auto" } = endpoint.given;
    if (client === "openssh") return { client, why: "ssh.client is openssh" };
    if (client === "built-in") return { client, second: [] };
    const second: FallbackReason[] = [];
    for (let hop: SshEndpoint | undefined = endpoint; hop !== undefined; hop = hop.jump) {
      const suffix = hop === endpoint ? "" : ` (${hop.name}, which it goes through)`;
      const required = onlyOpenSsh(hop);
      if (required !== undefined) return { client: "openssh", why: required + suffix };
      const hostKeyFeature = this.#hostKeyFeature(hop);
      const lacksHostKey = hostKeyFeature !== undefined && !this.#hosts.knows(hop);
      const keys = await this.#loginKeys(hop);
      const loginFeature = this.#loginFeature(hop, keys);
      const lacksLoginKey = loginFeature !== undefined && !hasPlainKey(keys);
      if ((lacksHostKey || lacksLoginKey) && await this.#isInstalled()) {
        return { client: "openssh", why: `${lacksHostKey ? hostKeyFeature : loginFeature}${suffix}` };
      }
      if (hostKeyFeature !== undefined) {
        second.push({ why: hostKeyFeature + suffix, after: ["hostKeyUnknown", "hostKeyChanged"] });
      }
      if (loginFeature !== undefined) {
        second.push({ why: loginFeature + suffix, after: ["authRefused", "keyUnusable"] });
      }
    }
    return { client: "built-in", second };
  }

  /** Why to try `ssh` after the built-in client has failed with this trouble; undefined if that cannot help. */
  async fallback(
    endpoint: SshEndpoint,
    second: readonly FallbackReason[],
    trouble: Trouble,
  ): Promise<string | undefined> {
    const why = trouble.unblock === NO_COMMON_ALGORITHM && endpoint.given.client !== "built-in"
      ? "sshd offers none of the built-in client's algorithms"
      : second.find(({ after }) => after.includes(trouble.code))?.why;
    return why !== undefined && await this.#isInstalled() ? why : undefined;
  }

  /** A way to verify this host's key that only OpenSSH supports. */
  #hostKeyFeature(endpoint: SshEndpoint): string | undefined {
    const { knownhostscommand, verifyhostkeydns } = endpoint.options;
    const authority = this.#hosts.authority(endpoint);
    if (authority !== undefined) return `${authority} has a @cert-authority line for this host`;
    if (isSet(knownhostscommand)) return "ssh_config sets KnownHostsCommand";
    return isOn(verifyhostkeydns) ? "ssh_config sets VerifyHostKeyDNS" : undefined;
  }

  async #loginKeys({ identities, agent, identitiesOnly }: SshEndpoint): Promise<LoginKeys> {
    const files = identities.map(({ path }) => ({ path, type: this.#typeOf(path) }));
    return { files, inAgent: agent === undefined || identitiesOnly ? [] : await this.#keysOf(agent) };
  }

  /** A way to log in to this host that only OpenSSH supports. */
  #loginFeature({ options }: SshEndpoint, { files, inAgent }: LoginKeys): string | undefined {
    const file = files.find(({ type }) => needsOpenSsh(type));
    if (file !== undefined) {
      return `${file.path} ${isCertificate(file.type) ? "has a certificate" : "is a security key"}`;
    }
    if (isSet(options.certificatefile)) return "ssh_config sets CertificateFile";
    const agentKey = inAgent.find(({ type }) => needsOpenSsh(type));
    if (agentKey !== undefined) {
      return `the agent has a ${isCertificate(agentKey.type) ? "certificate" : "security key"}`;
    }
    if (isSet(options.pkcs11provider)) return "ssh_config sets PKCS11Provider";
    return isOn(options.gssapiauthentication) && this.#hasTicket() ? "there is a Kerberos ticket" : undefined;
  }

  /** The type of a key file's certificate, or else of its key. Empty if the file does not exist. */
  #typeOf(path: string): string {
    const known = this.#types.get(path);
    if (known !== undefined) return known;
    const type = firstWord(`${path}-cert.pub`) ?? firstWord(`${path}.pub`) ?? (exists(path) ? "key" : "");
    this.#types.set(path, type);
    return type;
  }

  #keysOf(agent: string): Promise<readonly AgentKey[]> {
    const keys = this.#agents.get(agent) ?? agentKeys(agent).then((found) => found ?? []);
    this.#agents.set(agent, keys);
    return keys;
  }

  /** Finds a Kerberos ticket cache by its variable, or at MIT's default path. Other caches are not detected. */
  #hasTicket(): boolean {
    return this.#ticket ??= Boolean(variable("KRB5CCNAME")) || exists(`/tmp/krb5cc_${Deno.uid()}`);
  }

  #isInstalled(): Promise<boolean> {
    return this.#installed ??= new Deno.Command("ssh", { args: ["-V"], stdout: "null", stderr: "null" })
      .output()
      .then(({ success }) => success, () => false);
  }
}

interface LoginKeys {
  readonly files: readonly { readonly path: string; readonly type: string }[];
  readonly inAgent: readonly AgentKey[];
}

/** Whether there is a key that the built-in client can log in with. */
function hasPlainKey({ files, inAgent }: LoginKeys): boolean {
  if (files.some(({ type }) => type !== "" && !needsOpenSsh(type))) return true;
  // An agent also lists the key of each certificate separately.
  const certificates = inAgent.filter(({ type }) => isCertificate(type)).length;
  return inAgent.filter(({ type }) => !needsOpenSsh(type)).length > certificates;
}

/** The reason why the built-in client must not be tried at all. */
function onlyOpenSsh({ options }: SshEndpoint): string | undefined {
  if (passesConnection(options)) return "ssh_config sets ProxyUseFdpass";
  // The built-in client would accept a revoked key.
  return isSet(options.revokedhostkeys) ? "ssh_config sets RevokedHostKeys" : undefined;
}

const isCertificate = (type: string): boolean => type.includes("-cert-");
const needsOpenSsh = (type: string): boolean => type.startsWith("sk-") || isCertificate(type);

function firstWord(path: string): string | undefined {
  try {
    return Deno.readTextFileSync(path).trimStart().split(/\s/)[0];
  } catch {
    return undefined; // the file is missing or unreadable
  }
}

function exists(path: string): boolean {
  try {
    Deno.statSync(path);
    return true;
  } catch {
    return false;
  }
}
