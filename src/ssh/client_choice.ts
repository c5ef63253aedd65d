/**
 * Chooses the SSH client for a host. The built-in client needs a seventh of the CPU; the system's `ssh` supports
 * certificates, security keys, other sources of host keys, and more algorithms. Where possible, files and the agent decide before any
 * connection.
 *
 * @module
 */
import { isIP } from "node:net";
import { type AgentKey, agentKeys } from "./builtin/agent.ts";
import { type Endpoint, passesConnection, variable } from "./config/endpoint.ts";
import type { HostKeys } from "./builtin/host_keys.ts";
import { isSet } from "./config/ssh_config.ts";
import { NO_COMMON_ALGORITHM } from "./trouble.ts";
import type { Trouble } from "../model/fleet.ts";

/** A client, and why it is not simply the built-in one. */
export type Choice =
  | { readonly client: "openssh"; readonly why: string }
  | { readonly client: "built-in"; readonly second: readonly Second[] };

/** A reason to try `ssh` after the built-in client has failed in one of these ways. */
interface Second {
  readonly why: string;
  readonly after: readonly Trouble["code"][];
}

/** What the choices of one fleet have in common: each file is looked at once, and each agent asked once. */
export class Chooser {
  readonly #hosts: HostKeys;
  readonly #types = new Map<string, string>();
  readonly #agents = new Map<string, Promise<readonly AgentKey[]>>();
  #installed: Promise<boolean> | undefined;
  #ticket: boolean | undefined;

  constructor(hosts: HostKeys) {
    this.#hosts = hosts;
  }

  /** Chooses for an endpoint and the hosts before it, which share one client. */
  async choose(endpoint: Endpoint): Promise<Choice> {
    const { client = "auto" } = endpoint.given;
    if (client === "openssh") return { client, why: "ssh.client is openssh" };
    if (client === "built-in") return { client, second: [] };
    const second: Second[] = [];
    for (let one: Endpoint | undefined = endpoint; one !== undefined; one = one.jump) {
      const of = one === endpoint ? "" : ` (${one.name}, which it goes through)`;
      const must = onlyOpenSsh(one);
      if (must !== undefined) return { client: "openssh", why: must + of };
      const host = this.#aboutHostKeys(one);
      const login = await this.#aboutLogin(one);
      const needed = [host, login].find((need) => need?.plain === false);
      if (needed !== undefined && await this.#isInstalled()) {
        return { client: "openssh", why: needed.why + of };
      }
      if (host !== undefined) {
        second.push({ why: host.why + of, after: ["hostKeyUnknown", "hostKeyChanged"] });
      }
      if (login !== undefined) second.push({ why: login.why + of, after: ["authRefused", "keyUnusable"] });
    }
    return { client: "built-in", second };
  }

  /** Why to try `ssh` after the built-in client has failed with this trouble; undefined if that cannot help. */
  async fallback(
    endpoint: Endpoint,
    second: readonly Second[],
    trouble: Trouble,
  ): Promise<string | undefined> {
    const why = trouble.unblock === NO_COMMON_ALGORITHM && endpoint.given.client !== "built-in"
      ? "sshd offers none of the built-in client's algorithms"
      : second.find(({ after }) => after.includes(trouble.code))?.why;
    return why !== undefined && await this.#isInstalled() ? why : undefined;
  }

  /** `plain`: whether a plain key of the host is known as well. */
  #aboutHostKeys(endpoint: Endpoint): Need | undefined {
    const { canonicalizehostname, knownhostscommand, verifyhostkeydns } = endpoint.options;
    const authority = this.#hosts.authority(endpoint);
    const why = authority !== undefined
      ? `${authority} has a @cert-authority line for this host`
      : isSet(knownhostscommand)
      ? "ssh_config sets KnownHostsCommand"
      : isOn(canonicalizehostname) && isIP(endpoint.host) === 0
      ? "ssh_config sets CanonicalizeHostname"
      : isOn(verifyhostkeydns)
      ? "ssh_config sets VerifyHostKeyDNS"
      : undefined;
    return why === undefined ? undefined : { why, plain: this.#hosts.knows(endpoint) };
  }

  /** `plain`: whether there is also a key that the built-in client can log in with. */
  async #aboutLogin(endpoint: Endpoint): Promise<Need | undefined> {
    const { certificatefile, gssapiauthentication, pkcs11provider } = endpoint.options;
    const files = endpoint.identities.map(({ path }) => ({ path, type: this.#typeOf(path) }));
    const keys = endpoint.agent === undefined || endpoint.identitiesOnly
      ? []
      : await this.#keysOf(endpoint.agent);
    const special = files.find(({ type }) => isSpecial(type));
    const held = keys.find(({ type }) => isSpecial(type));
    const why = special !== undefined
      ? `${special.path} ${special.type.includes("-cert-") ? "has a certificate" : "is a security key"}`
      : isSet(certificatefile)
      ? "ssh_config sets CertificateFile"
      : held !== undefined
      ? `the agent has a ${held.type.includes("-cert-") ? "certificate" : "security key"}`
      : isSet(pkcs11provider)
      ? "ssh_config sets PKCS11Provider"
      : isOn(gssapiauthentication) && this.#hasTicket()
      ? "there is a Kerberos ticket"
      : undefined;
    if (why === undefined) return undefined;
    // An agent shows the key of a certificate as well, as a key of its own.
    const certified = keys.filter(({ type }) => type.includes("-cert-")).length;
    const plainKeys = keys.filter(({ type }) => !isSpecial(type)).length;
    const plain = files.some(({ type }) => type !== "" && !isSpecial(type)) || plainKeys > certified;
    return { why, plain };
  }

  /** The type of what a key file logs in with: of its certificate if there is one; empty if there is no file. */
  #typeOf(path: string): string {
    const known = this.#types.get(path);
    if (known !== undefined) return known;
    const type = firstWord(`${path}-cert.pub`) ?? firstWord(`${path}.pub`) ?? (isThere(path) ? "key" : "");
    this.#types.set(path, type);
    return type;
  }

  #keysOf(agent: string): Promise<readonly AgentKey[]> {
    const keys = this.#agents.get(agent) ?? agentKeys(agent).then((found) => found ?? []);
    this.#agents.set(agent, keys);
    return keys;
  }

  /** Where MIT's library keeps tickets by default; other stores that no variable names cannot be seen from here. */
  #hasTicket(): boolean {
    return this.#ticket ??= Boolean(variable("KRB5CCNAME")) || isThere(`/tmp/krb5cc_${Deno.uid()}`);
  }

  #isInstalled(): Promise<boolean> {
    return this.#installed ??= new Deno.Command("ssh", { args: ["-V"], stdout: "null", stderr: "null" })
      .output()
      .then(({ success }) => success, () => false);
  }
}

interface Need {
  readonly why: string;
  readonly plain: boolean;
}

/** What the built-in client must not even try. */
function onlyOpenSsh({ options }: Endpoint): string | undefined {
  if (passesConnection(options)) return "ssh_config sets ProxyUseFdpass";
  // It would accept a revoked key.
  return isSet(options.revokedhostkeys) ? "ssh_config sets RevokedHostKeys" : undefined;
}

const isOn = (args: readonly string[] | undefined): boolean =>
  isSet(args) && !["no", "false"].includes(args[0]?.toLowerCase() ?? "");

const isSpecial = (type: string): boolean => type.startsWith("sk-") || type.includes("-cert-");

function firstWord(path: string): string | undefined {
  try {
    return Deno.readTextFileSync(path).trimStart().split(/\s/)[0];
  } catch {
    return undefined; // not there, or not ours to read
  }
}

function isThere(path: string): boolean {
  try {
    Deno.statSync(path);
    return true;
  } catch {
    return false;
  }
}
