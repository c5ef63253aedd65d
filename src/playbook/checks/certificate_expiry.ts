/**
 * Adds the expiry of a service's certificates, and of the CAs that signed them, to its node check.
 *
 * @module
 */
import { type Expiry, EXPIRY_WARNING_MS, type NodeFacts, type Notice } from "../../model/node.ts";
import type { Certificates, Leaf } from "../contract/capabilities/certificates.ts";
import { type Fields, fieldsIn, namesIssuer } from "../formats/certificate_fields.ts";
import { bundlesOf, CERTIFICATES, leavesOf } from "../certificates.ts";
import type { Asks, Service } from "../contract/plugin.ts";
import { quote, renderCommand } from "../dsl/render.ts";
import { askNearby, nearbyNotices } from "./nearby_certificates.ts";

/** Prints each file's name and its certificates. A key may be in the same file. */
const PRINT = "1F;/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p";

type Checking = Pick<Service, "check" | "read">;

const pathsOf = (certificates: Certificates): readonly string[] => [
  ...new Set([...leavesOf(certificates).map(({ cert }) => cert), ...bundlesOf(certificates)]),
];

export function withExpiry(own: Checking, certificates: Certificates): Checking {
  // With a signer, the check of the certificate task prints the same.
  const ask = certificates.issue !== undefined || certificates.leaves.length === 0
    ? ""
    : `ask expiry 0 sed -n -s -e ${quote(PRINT)} -- ${pathsOf(certificates).map(quote).join(" ")}\n`;
  const askOther = certificates.otherClient === undefined
    ? ""
    : `other=$(${renderCommand(certificates.otherClient, () => "''")})
case $other in '' | ${pathsOf(certificates).map(quote).join(" | ")}) ;; *) ask client-expiry 0 sed -n -e ${
      quote(PRINT)
    } -- "$other" ;; esac
`;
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

/** Two members have the same id if they share one certificate. */
function certificateIds(asks: Asks, certificates: Certificates): readonly (readonly [string, string])[] {
  const files = filesIn((asks.expiry ?? asks[`task.${CERTIFICATES}`])?.out ?? "", pathsOf(certificates));
  return leavesOf(certificates).filter(({ use }) => use !== "client").flatMap(({ cert }) =>
    (files.get(cert) ?? []).slice(0, 1).map(({ subject, from, keyId, hosts }) =>
      [cert, JSON.stringify([subject, from, keyId, hosts])] as const
    )
  );
}

function expiryNotices(asks: Asks, certificates: Certificates): readonly Notice[] {
  const output = (asks.expiry ?? asks[`task.${CERTIFICATES}`])?.out;
  if (output === undefined || asks.time === undefined) return [];
  const nowMs = Number(asks.time.out);
  const files = filesIn(output, pathsOf(certificates));
  const other = otherClientIn(asks);
  const all = [...leavesOf(certificates).flatMap((leaf) => expiriesOf(leaf, files)), ...other];
  const named = [...new Map(all.map((one) => [`${one.use} ${one.path} ${one.untilMs}`, one])).values()].map(
    (one): Notice => {
      const leftMs = one.untilMs - nowMs;
      // Quorate renews a member's certificate in time, and a lifetime may be shorter than 30 days.
      const managed = certificates.issue !== undefined && !other.includes(one);
      const isRenewed = managed && one.use !== "ca";
      const state = leftMs < 0 ? "expired" : leftMs <= EXPIRY_WARNING_MS && !isRenewed ? "expiring" : "valid";
      return {
        code: "certificate",
        certainty: "proven",
        text: `${one.use === "ca" ? "the CA in " : ""}${one.path} ${
          leftMs < 0 ? "expired on" : "is valid until"
        } ${new Date(one.untilMs).toUTCString()}`,
        ...state === "valid" && { minor: true },
        expiry: { ...one, state, managed },
      };
    },
  );
  const cas = [...files.values()].flat();
  return [
    ...named,
    ...nearbyNotices(asks["nearby-expiry"]?.out ?? "", cas, nowMs, other.map(({ path }) => path)),
  ];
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
  const loadedUntil = /^restarted=/m.test(output)
    ? Infinity
    : Number(/^restart=(.+)$/m.exec(output)?.[1] ?? Infinity);
  const files = filesIn(output, pathsOf(certificates));
  return leavesOf(certificates).flatMap((leaf) => expiriesOf(leaf, files)).find(({ use, untilMs }) =>
    use !== "client" && untilMs <= nowMs
  )
    ?.path ?? (loadedUntil <= nowMs ? "loaded before its files were replaced" : undefined);
}

function filesIn(output: string, paths: readonly string[]): ReadonlyMap<string, readonly Fields[]> {
  const lines = output.split("\n");
  const starts = lines.flatMap((line, at) => paths.includes(line) ? at : []);
  return new Map(
    starts.map((at, n) => [lines[at] ?? "", fieldsIn(lines.slice(at, starts[n + 1]).join("\n"))]),
  );
}

type Dated = Pick<Expiry, "path" | "use" | "untilMs">;

function otherClientIn(asks: Asks): readonly Dated[] {
  const output = asks["client-expiry"]?.out ?? "";
  const [path = ""] = output.split("\n");
  return fieldsIn(output).slice(0, 1).map(({ until }) => ({ path, use: "client", untilMs: until }));
}

/**
 * A CA file may contain CAs that are no longer used. So only the issuers of the node's own certificate count. If the file has
 * none of them, it expires with its last CA.
 */
function expiriesOf(
  { use, cert, ca }: Leaf,
  files: ReadonlyMap<string, readonly Fields[]>,
): readonly Dated[] {
  const [own, ...more] = files.get(cert) ?? [];
  const chain = own === undefined ? [] : [own];
  for (const one of chain) {
    const next = more.find((other) => !chain.includes(other) && namesIssuer(one, other));
    if (next !== undefined) chain.push(next);
  }
  const bundle = cert === ca ? more : files.get(ca) ?? [];
  const issuers = bundle.filter((one) => chain.some((link) => namesIssuer(link, one)));
  const ends = (issuers.length > 0 ? issuers : bundle).map(({ until }) => until);
  return [
    ...chain.map(({ until }, at): Dated => ({ path: cert, use: at === 0 ? use : "ca", untilMs: until })),
    ...ends.length === 0 ? [] : [{ path: ca, use: "ca", untilMs: Math.max(...ends) } as const],
  ];
}
