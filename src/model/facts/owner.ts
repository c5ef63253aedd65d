/**
 * Files on a node that another tool owns, such as the installer that built the cluster.
 *
 * @module
 */
import type { NodeFacts } from "./node.ts";
import { memberOn, type Observation } from "./observation.ts";

/**
 * A settings file that another tool generates. That tool's next run would undo an edit by Quorate, and may restart the
 * member.
 */
export interface Generated {
  readonly file: string;
  /** The name of the tool: "Ansible". Omitted if the file's comment names none, and so may mean people. */
  readonly by?: string;
  /** True if the file is marked as generated. False if the tool is only known to have run on the host. */
  readonly isMarked: boolean;
  /** A change of the members has to edit the file on every member. */
  readonly listsMembers: boolean;
}

/** The optional fields that the node details of all plugins share. */
export interface OwnerDetails {
  readonly generated: Generated;
  /** An identifier of each of the member's own certificates, keyed by its path. */
  readonly certificateIds: Readonly<Record<string, string>>;
}

const ownerDetailsOf = (facts: Pick<NodeFacts, "details"> | undefined): Partial<OwnerDetails> =>
  facts?.details ?? {};

/** Describes a generated file, for example "Ansible generates /etc/zoo.cfg on n1, n2". */
export function generatedText({ file, by, isMarked }: Generated, nodes: readonly string[]): string {
  const hosts = nodes.join(", ");
  if (by === undefined) return `a comment in ${file} on ${hosts} says that the file is managed elsewhere`;
  return isMarked
    ? `${by} generates ${file} on ${hosts}`
    : `${by} has run on ${hosts}, and may generate ${file}`;
}

export const toolOf = ({ by }: Generated): string => by ?? "any tool that writes that file";

/** The generated files among the facts of these nodes, each with the nodes that have it. */
export function generatedOn(all: readonly NodeFacts[]): readonly (readonly [Generated, readonly string[]])[] {
  const found = all.flatMap((facts) => {
    const { generated } = ownerDetailsOf(facts);
    return generated === undefined ? [] : [{ generated, node: facts.node }];
  });
  return [...Map.groupBy(found, ({ generated }) => JSON.stringify(generated)).values()].flatMap((group) =>
    group.slice(0, 1).map(({ generated }) => [generated, group.map(({ node }) => node)] as const)
  );
}

/** The facts of the nodes that have a member, or its data. */
export const memberFacts = (seen: Observation): readonly NodeFacts[] =>
  Object.values(seen.nodes).filter(({ node, data }) =>
    memberOn(seen, node) !== undefined || data.state === "present"
  );

/** The certificates that several members share, each with its path on the first of those members. */
export function sharedCertificates(
  seen: Observation,
): readonly { readonly path: string; readonly nodes: readonly string[] }[] {
  const all = memberFacts(seen).flatMap((facts) =>
    Object.entries(ownerDetailsOf(facts).certificateIds ?? {}).map(([path, id]) => ({
      path,
      id,
      node: facts.node,
    }))
  );
  return [...Map.groupBy(all, ({ id }) => id).values()]
    .map((group) => ({ path: group[0]?.path ?? "", nodes: [...new Set(group.map(({ node }) => node))] }))
    .filter(({ nodes }) => nodes.length > 1);
}
