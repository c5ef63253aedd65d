/**
 * The certificates of a service, as a document and as text.
 *
 * @module
 */
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { bundlesOf, leavesOf } from "../../playbook/certificates.ts";
import type { Certificates } from "../../playbook/contract/capabilities/certificates.ts";
import { columns, type Line, type Span } from "../../report/lines.ts";
import { type Certificate, timeText } from "./certificate.ts";
import { dueOn, dueText } from "./due.ts";
import { hasSigner } from "./job.ts";
import { inventoriesIn, type Inventory, pathOn } from "./inventory.ts";
import { progressOf, type RotationProgress } from "./rotation.ts";
import type { CertificateRun } from "./situation.ts";
import { renewalTime } from "./due_files.ts";
import { warningsOf } from "./work_refusals.ts";

const DAY_MS = 86_400_000;

interface Listed {
  readonly node: string;
  readonly path: string;
  readonly use: "ca" | "server" | "peer" | "client";
  /** `unreadable`: the file exists, and holds no certificate in PEM format. */
  readonly state: "valid" | "expired" | "missing" | "unreadable";
  readonly subject?: string;
  readonly names?: readonly string[];
  readonly sha256?: string;
  readonly notBefore?: string;
  readonly notAfter?: string;
  /** When the certificate will be renewed. Only set if the service has a signer. */
  readonly renewAt?: string;
}

export interface CertificateListing {
  readonly name: string;
  /** True if the service has a signer. */
  readonly managed: boolean;
  readonly certificates: readonly Listed[];
  /** Members and spares whose files could not be read. */
  readonly unread: readonly string[];
  /** The files that the next run will write, and the members that it will restart because of expired certificates. */
  readonly due: readonly string[];
  readonly refusals: readonly Refusal[];
  readonly warnings: readonly Refusal[];
  readonly rotation?: RotationProgress | undefined;
  /** The certificates of `certs client` whose expiry is tracked, and where they were written. Omitted if there are none. */
  readonly clients?: readonly { readonly name: string; readonly notAfter: string; readonly folder: string }[];
}

export function listingOf(run: CertificateRun, seen: Observation): CertificateListing {
  const { service: { name, certificates }, target } = run;
  const inventories = inventoriesIn(run, seen);
  const nowMs = run.outside.clock.wall();
  const due = hasSigner(run) ? dueOn(run, seen) : undefined;
  return {
    name,
    managed: certificates?.issue !== undefined,
    certificates: certificates === undefined ? [] : inventories.flatMap((inventory) => {
      const configured = configuredFiles(certificates, inventory, nowMs);
      return [...configured, ...otherFiles(seen.nodes[inventory.node.name], configured, nowMs)];
    }),
    unread: [...target.desired, ...target.spares ?? []].map((n) => n.name).filter((one) =>
      !inventories.some(({ node }) => node.name === one)
    ),
    due: due ? dueText(due) : [],
    refusals: due?.refusals ?? [],
    warnings: due?.situation ? warningsOf(due.situation) : [],
    rotation: due?.situation && progressOf({ ...due.situation, inventories }),
  };
}

function configuredFiles(certificates: Certificates, inventory: Inventory, nowMs: number): readonly Listed[] {
  const { issue } = certificates;
  const { node, files, present } = inventory;
  const listed = (path: string, use: Listed["use"], certificate: Certificate | undefined): Listed => {
    const file = { node: node.name, path: pathOn(inventory, path), use };
    if (certificate === undefined) return { ...file, state: present.has(path) ? "unreadable" : "missing" };
    return {
      ...file,
      state: certificate.until > nowMs ? "valid" : "expired",
      subject: certificate.subject,
      names: certificate.names,
      sha256: certificate.id,
      notBefore: timeText(certificate.from),
      notAfter: timeText(certificate.until),
      ...issue && use !== "ca" && { renewAt: timeText(renewalTime(certificate, issue)) },
    };
  };
  return [
    ...bundlesOf(certificates).flatMap((path) =>
      (files.get(path) ?? [undefined]).map((ca) => listed(path, "ca", ca))
    ),
    ...leavesOf(certificates).map(({ cert, use }) => listed(cert, use, files.get(cert)?.[0])),
  ];
}

/** Lists the certificates that the options do not name. The check reads only their expiry. */
function otherFiles(
  facts: NodeFacts | undefined,
  configured: readonly Listed[],
  nowMs: number,
): readonly Listed[] {
  if (facts === undefined) return [];
  const listed = (path: string, untilMs: number, isExpired: boolean): Listed => ({
    node: facts.node,
    path,
    use: "client",
    state: isExpired ? "expired" : "valid",
    notAfter: timeText(untilMs),
  });
  const clients = facts.notices.flatMap(({ expiry }) => expiry ?? [])
    .filter(({ use, path }) => use === "client" && !configured.some((file) => file.path === path));
  const nearby = facts.notices.flatMap((notice) => notice.nearby ?? []);
  return [
    ...clients.map(({ path, untilMs, state }) => listed(path, untilMs, state === "expired")),
    ...nearby.map(({ path, untilMs }) => listed(path, untilMs, untilMs <= nowMs)),
  ];
}

export function listingText(listing: CertificateListing, nowMs: number): readonly Line[] {
  const { name, managed, certificates, unread, rotation, clients = [] } = listing;
  const daysLeft = ({ state, notAfter = "" }: Pick<Listed, "state" | "notAfter">): Span => {
    const days = Math.floor((Date.parse(notAfter) - nowMs) / DAY_MS);
    if (state !== "valid") return ["red", state];
    return days < 30 ? ["yellow", `${days}d`] : `${days}d`;
  };
  const rows = certificates.map((
    one,
  ) => [one.node, one.use, one.notAfter ?? "", daysLeft(one), one.path, one.subject ?? ""]);
  const issued = clients.map(({ name, notAfter, folder }) => {
    const state = Date.parse(notAfter) > nowMs ? "valid" : "expired";
    return ["-", "client", notAfter, daysLeft({ state, notAfter }), `${folder}/client.crt`, name];
  });
  return [
    [["bold", name], managed ? "" : ": not renewed by Quorate (no options.tls.issue)"],
    ...columns([["NODE", "USE", "EXPIRES", "LEFT", "FILE", "SUBJECT"], ...rows, ...issued], "  "),
    ...unread.map((
      node,
    ): Line => [["yellow", "  ! "], `the files of ${node} could not be read: see \`quorate hosts\``]),
    ...pendingText(listing),
    ...rotation === undefined ? [] : [[`  ${rotation.text}`]],
  ];
}

/** The files that the next run will write, and the refusals that block it. */
export const pendingText = ({ due, refusals, warnings }: CertificateListing): readonly Line[] => [
  ...due.map((text): Line => [["green", "  + "], text]),
  ...[...refusals, ...warnings].flatMap(({ evidence, unblock }): readonly Line[] => [
    [["yellow", "  ! "], evidence],
    [`    ${unblock}`],
  ]),
];
