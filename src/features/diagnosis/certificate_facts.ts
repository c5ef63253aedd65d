/**
 * The facts of the certificates that a service names: validity, issuer, usage and names.
 *
 * @module
 */
import { type Fields, hostsOf } from "../../playbook/formats/certificate.ts";
import { x509 } from "../certs/library.ts";
import { certificatesOf, validUntil } from "./certificate_files.ts";
import { type Fact, isoTime } from "./fact.ts";
import { statsOf } from "./file_facts.ts";
import type { Gathered } from "./gather.ts";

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
    const details = detailsOf(leaf);
    return [
      { ...common, name: path, ...validityOf(leaf.from, validUntil(chain), host.nowMs) },
      ...details === undefined ? [] : [
        { ...common, name: `issuer of ${path}`, ...details.issuer },
        { ...common, name: `usage of ${path}`, ...details.usage },
      ],
      { ...common, name: `subject of ${path}`, ...subjectOf(leaf, host) },
    ];
  });
}

function validityOf(fromMs: number, untilMs: number, nowMs: number): Value {
  if (untilMs < nowMs) return { value: `expired since ${isoTime(untilMs)}`, isAbnormal: true };
  if (fromMs > nowMs) return { value: `not valid before ${isoTime(fromMs)}`, isAbnormal: true };
  return { value: "valid" };
}

/** The runtime's parser shows neither key identifiers nor the extended key usage. Undefined if they are malformed. */
function detailsOf(leaf: Fields): { readonly issuer: Value; readonly usage: Value } | undefined {
  try {
    const certificate = new x509.X509Certificate(Uint8Array.from(leaf.x509.raw));
    return { issuer: issuerOf(certificate), usage: usageOf(certificate) };
  } catch {
    return undefined;
  }
}

function issuerOf(certificate: x509.X509Certificate): Value {
  const [commonName = ""] = certificate.issuerName.getField("CN");
  const key = certificate.getExtension(x509.AuthorityKeyIdentifierExtension)?.keyId ??
    certificate.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId ?? "unknown";
  return { value: `"${commonName}" (key ${key.slice(0, 8)})` };
}

const ANY_USAGE = "2.5.29.37.0";

function usageOf(certificate: x509.X509Certificate): Value {
  // Without this extension, all usages are permitted.
  const usages = certificate.getExtension(x509.ExtendedKeyUsageExtension)?.usages ?? [];
  const isLimited = usages.length > 0 && !usages.includes(ANY_USAGE);
  const lacks = (["serverAuth", "clientAuth"] as const)
    .filter((usage) => isLimited && !usages.includes(x509.ExtendedKeyUsage[usage]));
  if (lacks.length === 0) return { value: "unlimited in TLS" };
  return {
    value: `limited: its extended key usage lacks ${lacks.join(" and ")}`,
    abnormalIf: /key ?usage|unsupported.certificate/i,
  };
}

function subjectOf(leaf: Fields, { node, others }: Gathered): Value {
  const hosts = hostsOf(leaf);
  const covers = (address: string): boolean => hosts.includes(address.toLowerCase());
  if (covers(node.address)) return { value: "this host" };
  const belongsToPeer = others?.some(covers);
  return {
    value: "not this host",
    ...belongsToPeer && { isAbnormal: true },
    shown: `${hosts.join(", ") || "without host names"}, not ${node.address}`,
  };
}
