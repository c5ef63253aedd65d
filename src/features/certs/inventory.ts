/**
 * The inventory of a node: its PEM files, and the marks of unfinished certificate work. The check of the certificate
 * task prints it.
 *
 * @module
 */
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import type { Target } from "../../model/facts/observation.ts";
import type { Certificates, Leaf } from "../../playbook/contract/capabilities/certificates.ts";
import { CERTIFICATES, filesOf } from "../../playbook/certificates.ts";
import { type Certificate, certificatesIn, endOf, pathOf, rootsOf } from "./certificate.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { type Command, sh } from "../../playbook/dsl/command.ts";
import { type NodeCertificateFiles, ownFiles } from "./node_paths.ts";

export const PHASES = ["trust", "reissue", "drop"] as const;
export type RotationPhase = typeof PHASES[number];

/** The phase of a CA rotation that an operator has allowed. The files show how far it has come. */
export interface Rotation {
  readonly phase: RotationPhase;
  /** The fingerprint of the new CA. `from` has the fingerprints of the CAs that it replaces. */
  readonly to: string;
  readonly from: readonly string[];
}

export interface Inventory {
  readonly node: HostNode;
  /** True if a process runs, other than the unused default instance of a package. */
  readonly running: boolean;
  /** The certificates in each file, keyed by the path in the options that all nodes share; see `node_paths.ts`. */
  readonly files: ReadonlyMap<string, readonly Certificate[]>;
  /** The paths of all files that exist and are not empty, whatever their format. */
  readonly present: ReadonlySet<string>;
  /** The paths that hold a private key. */
  readonly keys: ReadonlySet<string>;
  /**
   * Set if the process has loaded files that were replaced since: the time at which the loaded certificates expire, in
   * milliseconds since 1970.
   */
  readonly restart: number | undefined;
  /** With `restart`: the fingerprints of the signer's CAs that the process is known to trust already. */
  readonly loaded: readonly string[];
  /** When new files were last rolled back after a failure. */
  readonly failedMs: number | undefined;
  /**
   * The fingerprints of the last certificates that Quorate has replaced on this node. A certificate that another tool
   * has put back appears several times.
   */
  readonly former: readonly string[];
  readonly rotation: Rotation | undefined;
  /** This node's own certificate paths. Only set if the options differ between nodes. */
  readonly own?: NodeCertificateFiles;
}

export function readInventory(node: HostNode, output: string): Inventory {
  // A line of base64 may begin with a slash too, so certificates are matched as a whole.
  const parts = output.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----|^\/.*|^key$/gm) ?? [];
  const files = new Map<string, readonly Certificate[]>();
  const keys = new Set<string>();
  let path = "";
  for (const part of parts) {
    if (part.startsWith("/")) path = part;
    else if (part === "key") keys.add(path);
    else files.set(path, [...files.get(path) ?? [], ...certificatesIn(part)]);
  }
  const value = (key: string) => new RegExp(`^${key}=(.+)$`, "m").exec(output)?.[1];
  const [written, to = "", ...from] = value("rotation")?.split(" ") ?? [];
  const phase = PHASES.find((one) => one === written);
  const [restart, failed] = [value("restart"), value("failed")];
  return {
    node,
    running: value("pid") !== undefined,
    files,
    present: new Set(parts.filter((part) => part.startsWith("/"))),
    keys,
    restart: restart === undefined || value("restarted") !== undefined ? undefined : Number(restart),
    loaded: value("loaded")?.split(" ") ?? [],
    failedMs: failed === undefined ? undefined : Number(failed) * 1000,
    former: value("former")?.split(" ") ?? [],
    rotation: phase && { phase, to, from },
  };
}

export const runsExpired = ({ running, restart = Infinity }: Inventory, nowMs: number): boolean =>
  running && restart <= nowMs;

/** The CAs in a node's bundle that have signed its certificate. */
export const issuersOf = ({ files }: Inventory, { cert, ca }: Leaf): readonly Certificate[] =>
  rootsOf(pathOf(files.get(cert) ?? []), files.get(ca) ?? []);

/**
 * The earliest expiry among a node's certificates and the CAs that have signed them. If `ofLeaves` is false, only the
 * CAs count.
 */
export const filesEnd = (certificates: Certificates, on: Inventory, ofLeaves = true): number =>
  Math.min(...certificates.leaves.flatMap((leaf) => {
    const ends = issuersOf(on, leaf).map(({ until }) => until);
    return [
      ofLeaves ? endOf(pathOf(on.files.get(leaf.cert) ?? [])) : Infinity,
      ends.length === 0 ? Infinity : Math.max(...ends),
    ];
  }));

/** When the certificates expire that the running process has loaded. */
export const loadedUntil = (certificates: Certificates, on: Inventory): number =>
  Math.min(on.restart ?? Number.MAX_SAFE_INTEGER, filesEnd(certificates, on, !certificates.reloads));

/** Why the service would not work if it started with these files, such as "has no /etc/ca.crt"; undefined if it would. */
export function flawOf(certificates: Certificates, on: Inventory, nowMs: number): string | undefined {
  const missing = filesOf(certificates).find((path) => !on.files.has(path) && !on.keys.has(path));
  if (missing !== undefined) {
    return on.present.has(missing) ? `has no PEM data in ${missing}` : `has no ${missing}`;
  }
  return filesEnd(certificates, on) <= nowMs ? "has an expired certificate" : undefined;
}

export const rotationLine = ({ phase, to, from }: Rotation): string =>
  `rotation=${[phase, to, ...from].join(" ")}`;

export const rotationMark = (service: string, rotation: Rotation): Command =>
  sh`quorate_mark ${service} certificates-rotation ${rotationLine(rotation)}`;

function byCommonPaths(found: Inventory, own: NodeCertificateFiles | undefined): Inventory {
  if (own === undefined) return found;
  const having = (real: { has(path: string): boolean }): readonly string[] =>
    [...own.paths].flatMap(([common, path]) => real.has(path) ? common : []);
  const files = having(found.files).map((path) =>
    [path, found.files.get(own.paths.get(path) ?? "") ?? []] as const
  );
  return {
    ...found,
    own,
    files: new Map(files),
    present: new Set(having(found.present)),
    keys: new Set(having(found.keys)),
  };
}

/** The path of a file on this node. */
export const pathOn = ({ own }: Inventory, path: string): string => own?.paths.get(path) ?? path;

/** Caches the parsed inventories, because the rules ask for them several times in each check. */
const read = new WeakMap<NodeFacts, Inventory>();

/** The inventories of the nodes that run the service or may have to, those that run it first. */
export function inventoriesIn(
  { service, target: { nodes, desired, spares = [] } }: {
    readonly service: Service;
    readonly target: Target;
  },
  seen: { readonly nodes: Readonly<Record<string, NodeFacts>> },
): readonly Inventory[] {
  const wanted = new Set([...desired, ...spares].map(({ name }) => name));
  return nodes.flatMap((node) => {
    const facts = seen.nodes[node.name];
    const output = facts?.tasks?.[CERTIFICATES];
    // Without root rights, a key would seem to be missing.
    if (facts === undefined || output === undefined || facts.notRoot) return [];
    const one = read.get(facts) ??
      {
        ...byCommonPaths(readInventory(node, output), ownFiles(service, node)),
        ...facts.data.state === "pristine" && { running: false },
      };
    read.set(facts, one);
    // A node that is to be removed may still be needed for the quorum.
    return (wanted.has(node.name) || (one.running && one.keys.size > 0)) ? [one] : [];
  }).toSorted((a, b) => Number(b.running) - Number(a.running));
}
