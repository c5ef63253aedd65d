/**
 * Certificate files whose paths differ between nodes. All decisions compare the nodes' files by the paths of the common options.
 * Only commands and listings use a node's own paths.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Certificates } from "../../playbook/contract/capabilities/certificates.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { Service } from "../../playbook/contract/plugin.ts";

export interface NodeCertificateFiles {
  readonly certificates: Certificates;
  /** Maps each path in the shared options to this node's own path. */
  readonly paths: ReadonlyMap<string, string>;
}

/** The node's own certificate paths. Undefined if all nodes have the same options. */
export function ownFiles(service: Service, node: HostNode): NodeCertificateFiles | undefined {
  const { certificates } = placedOn(service, node);
  if (certificates === undefined || certificates === service.certificates) return undefined;
  const paths = (service.certificates?.leaves ?? []).flatMap((common, at) =>
    (["cert", "key", "ca"] as const).map((use) =>
      [common[use], (certificates.leaves[at] ?? common)[use]] as const
    )
  );
  // If two entries name the same file, the first one counts.
  return { certificates, paths: new Map(paths.toReversed()) };
}

/**
 * Whether the node's options share files in the same pattern as the common options, such as one CA file for both peers
 * and clients. Otherwise a file would be missed.
 */
export function sharesAlike(common: Certificates, own: Certificates): boolean {
  const shapeOf = ({ leaves }: Certificates): string =>
    leaves.flatMap(({ cert, key, ca }) => [cert, key, ca]).map((path, _, all) => all.indexOf(path)).join();
  return shapeOf(common) === shapeOf(own);
}
