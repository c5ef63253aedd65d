/**
 * What a node holds: its PEM files and the marks of unfinished work. The check of the certificate task prints it.
 *
 * @module
 */
import type { HostNode } from "../model/node.ts";
import type { Observation, Target } from "../model/observation.ts";
import { CERTIFICATES } from "../playbook/certificates.ts";
import { type Certificate, certificatesIn } from "./certificate.ts";

export const PHASES = ["trust", "reissue", "drop"] as const;
export type Phase = typeof PHASES[number];

/** The phase of a CA rotation that an operator has allowed. The files show how far it has come. */
export interface Rotation {
  readonly phase: Phase;
  /** Fingerprints of the new CA, and of those that it replaces. */
  readonly to: string;
  readonly from: readonly string[];
}

export interface Inventory {
  readonly node: HostNode;
  /** A process runs, and it is not a package's default that belongs to no cluster. */
  readonly running: boolean;
  /** By path. */
  readonly files: ReadonlyMap<string, readonly Certificate[]>;
  /** The paths that hold a private key. */
  readonly keys: ReadonlySet<string>;
  /** The process has loaded files that were replaced since. They expire at this time, in milliseconds since 1970. */
  readonly restart: number | undefined;
  /** When new files were last taken back. */
  readonly failedMs: number | undefined;
  readonly rotation: Rotation | undefined;
}

export function readInventory(node: HostNode, output: string): Inventory {
  // A line of base64 may begin with a slash too, so certificates are matched as a whole.
  const parts = output.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----|^\/.*|^key$/gm) ?? [];
  const files = new Map<string, readonly Certificate[]>(), keys = new Set<string>();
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
    keys,
    restart: restart === undefined ? undefined : Number(restart),
    failedMs: failed === undefined ? undefined : Number(failed) * 1000,
    rotation: phase && { phase, to, from },
  };
}

export const runsExpired = ({ running, restart = Infinity }: Inventory, nowMs: number): boolean =>
  running && restart <= nowMs;

export const rotationLine = ({ phase, to, from }: Rotation): string =>
  `rotation=${[phase, to, ...from].join(" ")}`;

/** The inventories of the nodes that run the service or may have to, those that run it first. */
export function inventoriesOf(
  { nodes, desired, spares = [] }: Target,
  outputOn: (node: string) => string | undefined,
  isPristine: (node: string) => boolean = () => false,
): readonly Inventory[] {
  const wanted = new Set([...desired, ...spares].map(({ name }) => name));
  return nodes.flatMap((node) => {
    const output = outputOn(node.name);
    if (output === undefined) return [];
    const one = { ...readInventory(node, output), ...isPristine(node.name) && { running: false } };
    // A node that is to be removed may still be needed for the quorum.
    return (wanted.has(node.name) || (one.running && one.keys.size > 0)) ? [one] : [];
  }).toSorted((a, b) => Number(b.running) - Number(a.running));
}

/** Without root rights, a key would seem to be missing. */
export const inventoriesIn = (target: Target, { nodes }: Observation): readonly Inventory[] =>
  inventoriesOf(
    target,
    (name) => nodes[name]?.notRoot ? undefined : nodes[name]?.tasks?.[CERTIFICATES],
    (name) => nodes[name]?.data.state === "pristine",
  );
