/**
 * The certificates of a service, as a document and as text.
 *
 * @module
 */
import type { Observation } from "../../model/observation.ts";
import type { Refusal } from "../../model/refusal.ts";
import { bundlesOf, leavesOf } from "../../playbook/certificates.ts";
import { columns, type Line, type Span } from "../../report/lines.ts";
import { type Certificate, timeText } from "./certificate.ts";
import { dueOn, dueText } from "./due.ts";
import { hasSigner } from "./job.ts";
import { inventoriesIn, pathOn } from "./inventory.ts";
import { type Progress, progressOf } from "./rotation.ts";
import type { CertificateRun } from "./situation.ts";
import { renewalTime, warningsOf } from "./due_files.ts";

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
  /** Only with a signer. */
  readonly renewAt?: string;
}

export interface Listing {
  readonly name: string;
  /** It has a signer. */
  readonly managed: boolean;
  readonly certificates: readonly Listed[];
  /** Members and spares whose files could not be read. */
  readonly unread: readonly string[];
  /** The files that the next run writes, and its restarts of members with expired files. */
  readonly due: readonly string[];
  readonly refusals: readonly Refusal[];
  readonly warnings: readonly Refusal[];
  readonly rotation?: Progress | undefined;
  /** The certificates of `certs client` whose expiry is tracked, and where they were written. Left out: none. */
  readonly clients?: readonly { readonly name: string; readonly notAfter: string; readonly folder: string }[];
}

export function listingOf(run: CertificateRun, seen: Observation): Listing {
  const { service: { name, certificates: c }, target } = run;
  const inventories = inventoriesIn(run, seen);
  const nowMs = run.outside.clock.wall();
  const managed = c?.issue;
  const due = hasSigner(run) ? dueOn(run, seen) : undefined;
  const about = (one: Certificate | undefined, isLeaf: boolean, exists: boolean) =>
    one === undefined ? { state: exists ? "unreadable" as const : "missing" as const } : {
      state: one.until > nowMs ? "valid" as const : "expired" as const,
      subject: one.subject,
      names: one.names,
      sha256: one.id,
      notBefore: timeText(one.from),
      notAfter: timeText(one.until),
      ...managed && isLeaf && { renewAt: timeText(renewalTime(one, managed)) },
    };
  return {
    name,
    managed: managed !== undefined,
    certificates: c === undefined ? [] : inventories.flatMap((on) => {
      const { node: { name: node }, files } = on;
      const own = [
        ...bundlesOf(c).flatMap((path) =>
          (files.get(path) ?? [undefined]).map((ca): Listed => ({
            node,
            path,
            use: "ca",
            ...about(ca, false, on.present.has(path)),
          }))
        ),
        ...leavesOf(c).map(({ cert, use }) => ({
          node,
          path: cert,
          use,
          ...about(files.get(cert)?.[0], true, on.present.has(cert)),
        })),
      ].map((one) => ({ ...one, path: pathOn(on, one.path) }));
      // Of a certificate that the options do not name, the check reads only the expiry.
      const others = (seen.nodes[node]?.notices ?? []).flatMap(({ expiry }): readonly Listed[] =>
        expiry?.use !== "client" || own.some(({ path }) => path === expiry.path) ? [] : [{
          node,
          path: expiry.path,
          use: "client",
          state: expiry.state === "expired" ? "expired" : "valid",
          notAfter: timeText(expiry.untilMs),
        }]
      );
      const nearby = (seen.nodes[node]?.notices ?? []).flatMap((one) => one.nearby ?? []).map((
        { path, untilMs },
      ): Listed => ({
        node,
        path,
        use: "client",
        state: untilMs > nowMs ? "valid" : "expired",
        notAfter: timeText(untilMs),
      }));
      return [...own, ...others, ...nearby];
    }),
    unread: [...target.desired, ...target.spares ?? []].map((n) => n.name).filter((one) =>
      !inventories.some(({ node }) => node.name === one)
    ),
    due: due ? dueText(due) : [],
    refusals: due?.refusals ?? [],
    warnings: due?.s ? warningsOf(due.s) : [],
    rotation: due?.s && progressOf({ ...due.s, inventories }),
  };
}

export function listingText(listing: Listing, nowMs: number): readonly Line[] {
  const { name, managed, certificates, unread, rotation, clients = [] } = listing;
  const left = ({ state, notAfter = "" }: Pick<Listed, "state" | "notAfter">): Span => {
    const days = Math.floor((Date.parse(notAfter) - nowMs) / DAY_MS);
    return state !== "valid" ? ["red", state] : days < 30 ? ["yellow", `${days}d`] : `${days}d`;
  };
  const rows = certificates.map((
    one,
  ) => [one.node, one.use, one.notAfter ?? "", left(one), one.path, one.subject ?? ""]);
  const issued = clients.map(({ name, notAfter, folder }) => {
    const state = Date.parse(notAfter) > nowMs ? "valid" : "expired";
    return ["-", "client", notAfter, left({ state, notAfter }), `${folder}/client.crt`, name];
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

/** What the next run writes, and what is in its way. */
export const pendingText = ({ due, refusals, warnings }: Listing): readonly Line[] => [
  ...due.map((text): Line => [["green", "  + "], text]),
  ...[...refusals, ...warnings].flatMap(({ evidence, unblock }): readonly Line[] => [
    [["yellow", "  ! "], evidence],
    [`    ${unblock}`],
  ]),
];
