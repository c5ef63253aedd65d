/**
 * Adds the expiry of a service's certificates, and of the CAs that signed them, to its node check.
 *
 * @module
 */
import { type Expiry, EXPIRY_WARNING_MS, type NodeFacts, type Notice } from "../../model/facts/node.ts";
import type { Certificates, Leaf } from "../contract/capabilities/certificates.ts";
import { type Fields, fieldsIn, namesIssuer } from "../formats/certificate.ts";
import { bundlesOf, CERTIFICATES, leavesOf } from "../certificates.ts";
import type { Asks, Service } from "../contract/plugin.ts";
import { quote, renderCommand } from "../dsl/render.ts";
import { askNearby, nearbyNotices } from "./nearby_certificates.ts";

/** A sed script that prints each file's name and its certificates. It skips a private key in the same file. */
const PRINT = "1F;/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p";

type Checking = Pick<Service, "check" | "read">;

const pathsOf = (certificates: Certificates): readonly string[] => [
  ...new Set([...leavesOf(certificates).map(({ cert }) => cert), ...bundlesOf(certificates)]),
];

function askOwnFiles(certificates: Certificates): string {
  // With a signer, the check of the task `certificates` already prints these files.
  if (certificates.issue !== undefined || certificates.leaves.length === 0) return "";
  return `ask expiry 0 sed -n -s -e ${quote(PRINT)} -- ${pathsOf(certificates).map(quote).join(" ")}\n`;
}

function askOtherClient(certificates: Certificates): string {
  if (certificates.otherClient === undefined) return "";
  const printPath = renderCommand(certificates.otherClient, () => "''");
  const ownPaths = pathsOf(certificates).map(quote).join(" | ");
  return `other=$(${printPath})
case $other in '' | ${ownPaths}) ;; *) ask client-expiry 0 sed -n -e ${quote(PRINT)} -- "$other" ;; esac
`;
}

export function withExpiry(own: Checking, certificates: Certificates): Checking {
  const ask = askOwnFiles(certificates);
  const askOther = askOtherClient(certificates);
  return {
    check: (node, reads) => `${ask}${askOther}${askNearby(pathsOf(certificates))}${own.check(node, reads)}`,
    read(asks, node) {
      const reading = own.read(asks, node);
      const notices = [...reading.notices, ...expiryNotices(asks, certificates)];
      const ids = certificateIds(asks, certificates);
      const details = { ...reading.details, certificateIds: Object.fromEntries(ids) };
      return { ...reading, notices, ...ids.length > 0 && { details } };
    },
  };
}

/** An id for each certificate of a node. Two members have the same id if they share a certificate. */
function certificateIds(asks: Asks, certificates: Certificates): readonly (readonly [string, string])[] {
  const files = filesIn((asks.expiry ?? asks[`task.${CERTIFICATES}`])?.out ?? "", pathsOf(certificates));
  return leavesOf(certificates).filter(({ use }) => use !== "client").flatMap(({ cert }) =>
    (files.get(cert) ?? []).slice(0, 1).map(({ id }) => [cert, id] as const)
  );
}

function expiryNotices(asks: Asks, certificates: Certificates): readonly Notice[] {
  const output = (asks.expiry ?? asks[`task.${CERTIFICATES}`])?.out;
  if (output === undefined || asks.time === undefined) return [];
  const nowMs = Number(asks.time.out);
  const files = filesIn(output, pathsOf(certificates));
  const other = otherClientIn(asks);
  const all = [...leavesOf(certificates).flatMap((leaf) => expiriesOf(leaf, files)), ...other];
  const distinct = new Map(all.map((file) => [`${file.use} ${file.path} ${file.untilMs}`, file]));
  const isManaged = (file: Dated): boolean => certificates.issue !== undefined && !other.includes(file);
  const named = [...distinct.values()].map((file) => expiryNotice(file, isManaged(file), nowMs));
  const cas = [...files.values()].flat();
  return [
    ...named,
    ...nearbyNotices(asks["nearby-expiry"]?.out ?? "", cas, nowMs, other.map(({ path }) => path)),
  ];
}

function stateOf({ untilMs, use }: Dated, managed: boolean, nowMs: number): Expiry["state"] {
  if (untilMs < nowMs) return "expired";
  // A certificate that Quorate renews needs no warning, and its whole lifetime may be shorter than the 30 days of the
  // warning.
  if (managed && use !== "ca") return "valid";
  return untilMs - nowMs <= EXPIRY_WARNING_MS ? "expiring" : "valid";
}

function expiryNotice(file: Dated, managed: boolean, nowMs: number): Notice {
  const state = stateOf(file, managed, nowMs);
  const subject = file.use === "ca" ? `the CA in ${file.path}` : file.path;
  const verb = state === "expired" ? "expired on" : "is valid until";
  return {
    code: "certificate",
    certainty: "proven",
    text: `${subject} ${verb} ${new Date(file.untilMs).toUTCString()}`,
    ...state === "valid" && { minor: true },
    expiry: { ...file, state, managed },
  };
}

/**
 * The path of an expired certificate that the member on this node presents, verifies with, or still has loaded. Its client
 * certificate is ignored.
 */
export function expiredFileOn(
  facts: NodeFacts,
  certificates: Certificates,
  nowMs: number,
): string | undefined {
  const output = facts.tasks?.[CERTIFICATES];
  if (output === undefined) {
    return facts.notices.find(({ expiry }) => expiry?.state === "expired" && expiry.use !== "client")?.expiry
      ?.path;
  }
  const files = filesIn(output, pathsOf(certificates));
  const expiries = leavesOf(certificates).flatMap((leaf) => expiriesOf(leaf, files));
  const expired = expiries.find(({ use, untilMs }) => use !== "client" && untilMs <= nowMs);
  if (expired !== undefined) return expired.path;
  if (/^restarted=/m.test(output)) return undefined;
  // The mark of a pending restart says when the files that the process has loaded expire.
  const loadedUntilMs = Number(/^restart=(.+)$/m.exec(output)?.[1] ?? Infinity);
  return loadedUntilMs <= nowMs ? "loaded before its files were replaced" : undefined;
}

function filesIn(output: string, paths: readonly string[]): ReadonlyMap<string, readonly Fields[]> {
  const lines = output.split("\n");
  const starts = lines.flatMap((line, index) => paths.includes(line) ? index : []);
  return new Map(
    starts.map((
      start,
      index,
    ) => [lines[start] ?? "", fieldsIn(lines.slice(start, starts[index + 1]).join("\n"))]),
  );
}

type Dated = Pick<Expiry, "path" | "use" | "untilMs">;

function otherClientIn(asks: Asks): readonly Dated[] {
  const output = asks["client-expiry"]?.out ?? "";
  const [path = ""] = output.split("\n");
  return fieldsIn(output).slice(0, 1).map(({ until }) => ({ path, use: "client", untilMs: until }));
}

/**
 * A CA file may contain CAs that are no longer used, so only the issuers of the node's own certificate count. If the file
 * has none of those issuers, it counts as expired when its last CA expires.
 */
function expiriesOf(
  { use, cert, ca }: Leaf,
  files: ReadonlyMap<string, readonly Fields[]>,
): readonly Dated[] {
  const [own, ...more] = files.get(cert) ?? [];
  const chain = own === undefined ? [] : [own];
  for (const link of chain) {
    const next = more.find((other) => !chain.includes(other) && namesIssuer(link, other));
    if (next !== undefined) chain.push(next);
  }
  const bundle = cert === ca ? more : files.get(ca) ?? [];
  const issuers = bundle.filter((candidate) => chain.some((link) => namesIssuer(link, candidate)));
  const ends = (issuers.length > 0 ? issuers : bundle).map(({ until }) => until);
  return [
    ...chain.map(({ until }, index): Dated => ({
      path: cert,
      use: index === 0 ? use : "ca",
      untilMs: until,
    })),
    ...ends.length === 0 ? [] : [{ path: ca, use: "ca", untilMs: Math.max(...ends) } as const],
  ];
}
