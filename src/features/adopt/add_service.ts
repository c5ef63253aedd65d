/**
 * Adds an adopted service to the text of an existing config, and keeps its comments.
 *
 * @module
 */
import { documentOf, documentText } from "./yaml.ts";

/** The parts of a valid config that the merge reads. */
interface Written {
  readonly nodes: Readonly<Record<string, { host?: string; address?: string } | null>>;
  readonly services: Readonly<Record<string, unknown>>;
}

const addressOf = ({ nodes }: Written, name: string): string =>
  nodes[name]?.address ?? nodes[name]?.host ?? name;

/**
 * Merges the adopted config into the existing one. Both texts must be valid configs. Existing entries are never
 * changed: if one would have to be, the result is a conflict.
 */
export function withService(
  existingText: string,
  adoptedText: string,
): { readonly text: string } | { readonly conflict: string } {
  const target = documentOf(existingText);
  const source = documentOf(adoptedText);
  const existing: Written = target.toJS();
  const adopted: Written = source.toJS();
  // Each service checks all nodes of its file, so an additional node would affect the existing services.
  const strangers = Object.keys(adopted.nodes).filter((name) =>
    !Object.hasOwn(existing.nodes, name) || addressOf(existing, name) !== addressOf(adopted, name)
  );
  if (strangers.length > 0) {
    const nodes = strangers.map((name) => `${name} at ${addressOf(adopted, name)}`);
    return { conflict: `its \`nodes:\` lack ${nodes.join(", ")}` };
  }
  for (const name of Object.keys(adopted.services)) {
    if (Object.hasOwn(existing.services, name)) return { conflict: `it already has a service ${name}` };
    target.setIn(["services", name], source.getIn(["services", name], true));
  }
  return { text: documentText(target, existingText) };
}
