/**
 * The facts of the certificates that a service names: validity, issuer, usage and names.
 *
 * @module
 */
import { type Fields, fieldsIn } from "../../playbook/formats/certificate_fields.ts";
import { type Fact, isoTime } from "./fact.ts";
import { statsOf } from "./file_facts.ts";
import { type Gathered, sectionsOf } from "./gather.ts";

const asPem = (hex: string): string =>
  `-----BEGIN CERTIFICATE-----${Uint8Array.fromHex(hex).toBase64()}-----END CERTIFICATE-----`;

/**
 * The certificates in each PEM file and Java key store. The list is empty for a store that no password in the settings
 * opens.
 */
export const certificatesOf = ({ asks }: Gathered): ReadonlyMap<string, readonly Fields[]> =>
  new Map([...sectionsOf(asks, "certificates")].map(([path, lines]) => [
    path,
    fieldsIn(lines.map((line) => /^hex ([\da-f]{2})+$/.test(line) ? asPem(line.slice(4)) : line).join("\n")),
  ]));

/**
 * When a file's certificates stop being valid. A bundle of CAs is valid as long as one of them is, but a chain needs
 * all its certificates.
 */
export function validUntil(all: readonly Fields[]): number {
  const isBundle = all.every(({ subject, issuer }) => subject === issuer);
  return (isBundle ? Math.max : Math.min)(...all.map(({ until }) => until));
}

/** The common name in a DER name, which is the attribute 2.5.4.3. */
function commonName(hex: string): string {
  const [, size = "0", rest = ""] = /0603550403..(..)(.*)/.exec(hex) ?? [];
  const digits = rest.slice(0, 2 * parseInt(size, 16));
  return digits.length % 2 === 0 ? new TextDecoder().decode(Uint8Array.fromHex(digits)) : "";
}

type Value = Omit<Fact, "topic" | "name">;

export function certificateFacts(host: Gathered): readonly Fact[] {
  const stats = statsOf(host, "named");
  return [...certificatesOf(host)].flatMap(([path, chain]): readonly Fact[] => {
    const [leaf] = chain;
    const changedMs = stats.find((stat) => stat.path === path)?.writtenMs;
    const common = { topic: "certificate", isOptional: true, ...changedMs && { changedMs } } as const;
    if (leaf === undefined) {
      return [{ ...common, name: path, value: "unreadable with the configured passwords" }];
    }
    return [
      { ...common, name: path, ...validityOf(leaf.from, validUntil(chain), host.nowMs) },
      { ...common, name: `issuer of ${path}`, ...issuerOf(leaf) },
      { ...common, name: `usage of ${path}`, ...usageOf(leaf) },
      { ...common, name: `subject of ${path}`, ...subjectOf(leaf, host) },
    ];
  });
}

function validityOf(fromMs: number, untilMs: number, nowMs: number): Value {
  if (untilMs < nowMs) return { value: `expired since ${isoTime(untilMs)}`, isAbnormal: true };
  if (fromMs > nowMs) return { value: `not valid before ${isoTime(fromMs)}`, isAbnormal: true };
  return { value: "valid" };
}

function issuerOf({ issuer, issuerKeyId, keyId }: Fields): Value {
  const key = issuerKeyId ?? keyId ?? "unknown";
  return { value: `"${commonName(issuer)}" (key ${key.slice(0, 8)})` };
}

function usageOf({ lacks }: Fields): Value {
  if (lacks.length === 0) return { value: "unlimited in TLS" };
  return {
    value: `limited: its extended key usage lacks ${lacks.join(" and ")}`,
    abnormalIf: /key ?usage|unsupported.certificate/i,
  };
}

function subjectOf({ hosts }: Fields, { node, others }: Gathered): Value {
  const covers = (address: string): boolean => hosts.includes(address.toLowerCase());
  if (covers(node.address)) return { value: "this host" };
  const belongsToPeer = others?.some(covers);
  return {
    value: "not this host",
    ...belongsToPeer && { isAbnormal: true },
    shown: `${hosts.join(", ") || "without host names"}, not ${node.address}`,
  };
}
