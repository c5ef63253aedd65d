/**
 * Verifies a host key against the known_hosts files, and explains what to do if the key is not listed.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
// @ts-types="@types/ssh2"
import type { ServerHostKeyAlgorithm } from "ssh2";
import {
  type HostName,
  type HostVerdict,
  keyTypeOf,
  type KnownHosts,
  knownHosts,
  lookupNames,
  parseKnownHosts,
} from "./known_hosts.ts";
import { shellWord } from "../trouble.ts";
import type { SshEndpoint } from "../config/endpoint.ts";
import type { Trouble } from "../../model/io/fleet.ts";

/** In the order of OpenSSH 9. SHA-1 signatures (`ssh-rsa`) are rejected, as in OpenSSH since 8.8. */
const ALGORITHMS: readonly ServerHostKeyAlgorithm[] = [
  "ssh-ed25519",
  "ecdsa-sha2-nistp256",
  "ecdsa-sha2-nistp384",
  "ecdsa-sha2-nistp521",
  "rsa-sha2-512",
  "rsa-sha2-256",
];

/** The result of a verification. `askFor`: the host has known keys of these other types, so connect again and request them. */
type Judgement = "known" | { readonly askFor: readonly string[] } | Trouble;

/** The known_hosts files of all endpoints, each read once until `forget`. */
export class HostKeys {
  readonly #known = new Map<string, KnownHosts>();

  forget(): void {
    this.#known.clear();
  }

  /** The known key types of an endpoint, from the lines that are not hashed. */
  types(endpoint: SshEndpoint): readonly string[] {
    return this.#of(endpoint).plainTypes(knownHostsName(endpoint));
  }

  /** Verifies a key in wire format. `asked`: the types that were requested first. */
  judge(endpoint: SshEndpoint, key: Uint8Array, asked: readonly string[]): Judgement {
    const verdict = this.#of(endpoint).verdict(knownHostsName(endpoint), key);
    if (verdict.kind === "known") return "known";
    if (verdict.kind === "unknown" && verdict.otherTypes.some((type) => !asked.includes(type))) {
      return { askFor: verdict.otherTypes };
    }
    return trouble(endpoint, key, verdict);
  }

  /** The file that has a `@cert-authority` line for the endpoint. */
  authority(endpoint: SshEndpoint): string | undefined {
    return this.#of(endpoint).authority(knownHostsName(endpoint))?.file;
  }

  /** Whether a key of the endpoint itself is known. */
  knows(endpoint: SshEndpoint): boolean {
    return this.#of(endpoint).knows(knownHostsName(endpoint));
  }

  #of({ knownHosts: files }: SshEndpoint): KnownHosts {
    const id = files.join("\n");
    const known = this.#known.get(id) ?? knownHosts(files.flatMap(readKnownHosts));
    this.#known.set(id, known);
    return known;
  }
}

/**
 * The algorithms to offer. Those of the known types come first, so that a host whose ed25519 key is known is not asked for its
 * ECDSA key. The others follow, as in OpenSSH. So if a host has none of the known keys, the error shows its actual fingerprint.
 */
export function hostKeyAlgorithms(types: readonly string[]): ServerHostKeyAlgorithm[] {
  const isKnown = (algorithm: string) => types.includes(algorithm.replace(/^rsa-sha2-.*/, "ssh-rsa"));
  return [...ALGORITHMS.filter(isKnown), ...ALGORITHMS.filter((algorithm) => !isKnown(algorithm))];
}

/** A key's fingerprint as OpenSSH prints it. */
export function fingerprint(key: Uint8Array): string {
  return `SHA256:${createHash("sha256").update(key).digest("base64").replace(/=+$/, "")}`;
}

function knownHostsName({ host, port, hostKeyAlias }: SshEndpoint): HostName {
  return hostKeyAlias === undefined ? { host, port } : { host, port, alias: hostKeyAlias };
}

function readKnownHosts(file: string) {
  try {
    return parseKnownHosts(Deno.readTextFileSync(file), file);
  } catch {
    return []; // the file is missing or unreadable, so its keys are unknown
  }
}

function trouble(
  endpoint: SshEndpoint,
  key: Uint8Array,
  verdict: Exclude<HostVerdict, { kind: "known" }>,
): Trouble {
  const type = keyTypeOf(key) ?? "unknown";
  const name = lookupNames(knownHostsName(endpoint))[0] ?? endpoint.host;
  // Cloud setups often configure /dev/null together with StrictHostKeyChecking no. A key that is added there is lost.
  const isDiscarded = endpoint.knownHosts[0] === "/dev/null";
  const store = endpoint.knownHosts[0];
  const shown = `${endpoint.name} (${name}) shows the ${type} key ${fingerprint(key)}`;
  const line = `${name} ${type} ${Buffer.from(key).toString("base64")}`;
  const add = `echo ${shellWord(line)} >> ${
    store === undefined || isDiscarded ? "~/.ssh/known_hosts" : shellWord(store)
  }`;
  const compare = `compare that fingerprint with the output of "ssh-keygen -lf ${
    keyFile(type)
  }" on the host itself`;
  if (verdict.kind === "unknown") {
    const others = verdict.otherTypes.length === 0
      ? ""
      : `; only the host's ${verdict.otherTypes.join(", ")} keys are known`;
    const authority = verdict.certAuthority
      ? "; only the system's `ssh` can use its @cert-authority line: install the OpenSSH client, and set ssh.client to auto"
      : "";
    const where = endpoint.knownHosts.join(", ") || "any file";
    return {
      code: "hostKeyUnknown",
      detail: `${shown}, which is not in ${where}${others}${authority}`,
      unblock: `${compare}; if they are equal: ${add}${
        isDiscarded ? "; and set ssh.knownHosts to [~/.ssh/known_hosts] in the config, not /dev/null" : ""
      }`,
    };
  }
  const { file, line: number, key: stored } = verdict.line;
  if (verdict.kind === "revoked") {
    return {
      code: "hostKeyRevoked",
      detail: `${shown}, which ${file}:${number} marks as revoked`,
      unblock: "give the host a new host key, and add the new key to known_hosts",
    };
  }
  return {
    code: "hostKeyChanged",
    detail: `${shown}, but ${file}:${number} has ${fingerprint(Buffer.from(stored, "base64"))}: ` +
      "the host was reinstalled, or the connection is being intercepted",
    unblock: `${compare}; if they are equal: ssh-keygen -R ${shellWord(name)} -f ${
      shellWord(file)
    } && ${add}`,
  };
}

/** The public host key file of a type (sshd_config(5), HostKey). */
function keyFile(type: string): string {
  const kind = type.startsWith("ecdsa") ? "ecdsa" : type.replace("ssh-", "");
  return `/etc/ssh/ssh_host_${kind}_key.pub`;
}
