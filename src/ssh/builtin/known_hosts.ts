/**
 * Parses the known_hosts format of OpenSSH (sshd(8), "SSH_KNOWN_HOSTS FILE FORMAT") without I/O: plain and hashed names,
 * `[host]:port`, wildcards, negation, `@revoked` and `@cert-authority`.
 *
 * @module
 */
import { createHmac } from "node:crypto";
import { Buffer } from "node:buffer";

/** One usable line of a known_hosts file. */
interface KnownHostLine {
  readonly file: string;
  /** Counted from 1. */
  readonly line: number;
  readonly marker: "none" | "revoked" | "certAuthority";
  /** The first field as written: patterns joined by commas, or one hashed name. */
  readonly hosts: string;
  /** The key's type, such as `ssh-ed25519`. */
  readonly type: string;
  /** The key in base64, as written. */
  readonly key: string;
}

/** The result of looking up the key that a host has presented. */
export type HostVerdict =
  | { readonly kind: "known"; readonly line: KnownHostLine }
  | { readonly kind: "revoked"; readonly line: KnownHostLine }
  /** A different key of the same type is known for the host. */
  | { readonly kind: "changed"; readonly line: KnownHostLine }
  /** No key of this type is known. `otherTypes`: the types of the known keys, in the order of the files. */
  | { readonly kind: "unknown"; readonly otherTypes: readonly string[]; readonly certAuthority: boolean };

/** The name under which a host is looked up. */
export interface HostName {
  readonly host: string;
  readonly port: number;
  /** `HostKeyAlias`, which is looked up without a port. */
  readonly alias?: string;
}

/** An index of the keys of several files. */
export interface KnownHosts {
  /** Looks up a host key in wire format. */
  verdict(name: HostName, key: Uint8Array): HostVerdict;
  /**
   * The key types of a host in the lines that are not hashed. A hashed line costs one HMAC for each host, so hashed lines are
   * searched only if the first key that the host presents is unknown.
   */
  plainTypes(name: HostName): readonly string[];
  /** The first `@cert-authority` line that matches a host. */
  authority(name: HostName): KnownHostLine | undefined;
  /** Whether a key of the host itself is known, of any type. */
  knows(name: HostName): boolean;
}

/**
 * Parses one file's text. Lines that cannot be read are left out, as OpenSSH does: they can only make a host unknown.
 *
 * @example
 * ```ts
 * import { parseKnownHosts } from "./known_hosts.ts";
 *
 * const key = "AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB";
 * const [line] = parseKnownHosts(`[db1]:2222 ssh-ed25519 ${key}\n`, "~/.ssh/known_hosts");
 * if (line?.hosts !== "[db1]:2222") throw new Error("not read");
 * ```
 */
export function parseKnownHosts(text: string, file: string): readonly KnownHostLine[] {
  const lines: KnownHostLine[] = [];
  text.split("\n").forEach((raw, index) => {
    const fields = raw.trim().split(/[ \t]+/);
    let marker: KnownHostLine["marker"] = "none";
    if (fields[0]?.startsWith("@")) {
      const word = fields.shift();
      if (word === "@revoked") marker = "revoked";
      else if (word === "@cert-authority") marker = "certAuthority";
      else return;
    }
    const [hosts, type, key] = fields;
    if (!hosts || hosts.startsWith("#") || !type || !key) return;
    if (keyTypeOf(Buffer.from(key, "base64")) !== type) return;
    lines.push({ file, line: index + 1, marker, hosts, type, key: key.replace(/=+$/, "") });
  });
  return lines;
}

/** The type of a key in wire format. Undefined if the bytes are not a key. */
export function keyTypeOf(key: Uint8Array): string | undefined {
  if (key.length < 4) return undefined;
  const length = new DataView(key.buffer, key.byteOffset).getUint32(0);
  if (length === 0 || length > 64 || key.length < 4 + length) return undefined;
  return new TextDecoder().decode(key.subarray(4, 4 + length));
}

/** Indexes the lines of several files. */
export function knownHosts(lines: readonly KnownHostLine[]): KnownHosts {
  const byKey = new Map<string, KnownHostLine[]>();
  for (const line of lines) {
    const same = byKey.get(line.key);
    if (same) same.push(line);
    else byKey.set(line.key, [line]);
  }
  const plain = plainIndex(lines);
  const authorities = lines.filter((line) => line.marker === "certAuthority");
  const findMatching = (name: HostName, among: readonly KnownHostLine[]) => {
    const names = lookupNames(name);
    return among.find((line) => names.some((n) => matchesHost(line.hosts, n)));
  };
  return {
    authority: (name) => findMatching(name, authorities),
    knows: (name) => findMatching(name, lines.filter((line) => line.marker === "none")) !== undefined,
    verdict(name, key) {
      const type = keyTypeOf(key) ?? "";
      const text = Buffer.from(key).toString("base64").replace(/=+$/, "");
      const names = lookupNames(name);
      // Lines with this exact key come first. That verifies most hosts without an HMAC for every line of the file.
      const same = (byKey.get(text) ?? []).filter((line) => names.some((n) => matchesHost(line.hosts, n)));
      const revoked = same.find((line) => line.marker === "revoked");
      if (revoked) return { kind: "revoked", line: revoked };
      const known = same.find((line) => line.marker === "none");
      if (known) return { kind: "known", line: known };
      // OpenSSH uses the name without its port only to accept a key. A different key under that name is not evidence of a change.
      const first = names[0] ?? "";
      const others = lines.filter((line) => line.marker !== "revoked" && matchesHost(line.hosts, first));
      const changed = others.find((line) => line.marker === "none" && line.type === type);
      if (changed) return { kind: "changed", line: changed };
      const otherTypes = [
        ...new Set(others.filter((line) => line.marker === "none").map((line) => line.type)),
      ];
      return { kind: "unknown", otherTypes, certAuthority: others.some((l) => l.marker === "certAuthority") };
    },
    plainTypes(name) {
      const types = new Set<string>();
      for (const n of lookupNames(name)) {
        for (const line of plain(n)) types.add(line.type);
        if (types.size > 0) break;
      }
      return [...types];
    },
  };
}

/** The names under which a host's keys may be listed, the most specific one first. */
export function lookupNames({ host, port, alias }: HostName): readonly string[] {
  if (alias !== undefined) return [alias.toLowerCase()];
  const plain = host.toLowerCase();
  return port === 22 ? [plain] : [`[${plain}]:${port}`, plain];
}

/** Whether the first field of a line matches a host. `name` is in lower case, as `lookupNames` returns it. */
function matchesHost(hosts: string, name: string): boolean {
  if (hosts.startsWith("|")) return matchesHashed(hosts, name);
  let found = false;
  for (const pattern of hosts.split(",")) {
    const negated = pattern.startsWith("!");
    if (!matchesPattern(name, (negated ? pattern.slice(1) : pattern).toLowerCase())) continue;
    if (negated) return false;
    found = true;
  }
  return found;
}

/**
 * Whether a text matches a pattern in which `*` matches any characters and `?` matches one. It backtracks only to the last star.
 * That is sufficient, and avoids exponential time for a pattern with many stars.
 */
export function matchesPattern(text: string, pattern: string): boolean {
  let textAt = 0;
  let patternAt = 0;
  let lastStar = -1;
  /** Where the text that the last star matches ends. */
  let starEnd = 0;
  while (textAt < text.length) {
    const wanted = pattern[patternAt];
    if (wanted === "*") {
      lastStar = patternAt++;
      starEnd = textAt;
    } else if (wanted === "?" || wanted === text[textAt]) {
      textAt++;
      patternAt++;
    } else if (lastStar >= 0) {
      textAt = ++starEnd;
      patternAt = lastStar + 1;
    } else return false;
  }
  while (pattern[patternAt] === "*") patternAt++;
  return patternAt === pattern.length;
}

/** `|1|salt|hash`: the hash is HMAC-SHA1 of the name, keyed with the salt, both in base64. */
function matchesHashed(hosts: string, name: string): boolean {
  const [, kind, salt, hash] = hosts.split("|");
  if (kind !== "1" || !salt || !hash) return false;
  return createHmac("sha1", Buffer.from(salt, "base64")).update(name).digest("base64") === hash;
}

/** Finds lines by a plain name. Only lines with wildcards or negations are scanned. */
function plainIndex(lines: readonly KnownHostLine[]): (name: string) => readonly KnownHostLine[] {
  const literal = new Map<string, KnownHostLine[]>();
  const patterns: KnownHostLine[] = [];
  for (const line of lines) {
    if (line.marker !== "none" || line.hosts.startsWith("|")) continue;
    if (/[*?!]/.test(line.hosts)) {
      patterns.push(line);
      continue;
    }
    for (const host of line.hosts.toLowerCase().split(",")) {
      const found = literal.get(host);
      if (found) found.push(line);
      else literal.set(host, [line]);
    }
  }
  return (
    name,
  ) => [...(literal.get(name) ?? []), ...patterns.filter((line) => matchesHost(line.hosts, name))];
}
