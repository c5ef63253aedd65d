/**
 * Refuses `options.ids` if it gives two monitors one name, or names an unknown node.
 *
 * @module
 */
import { advise, type HostNode, type Objection } from "quorate";
import { type CephMonOptions, monitorOn } from "../options.ts";

/** Refuses one monitor name for two nodes, because each node would be matched with the other's monitor. */
export function nameTwice(options: CephMonOptions, nodes: readonly HostNode[]): Objection | undefined {
  const nodesByMonitor = Map.groupBy(nodes, (node) => monitorOn(node, options));
  const sharing = nodesByMonitor.values().find((group) => group.length > 1);
  if (sharing === undefined) return undefined;
  const names = sharing.map((node) => node.name);
  return {
    rule: "S22",
    evidence: `${names.join(" and ")} have monitors with the same name`,
    unblock: advise(
      { correct: "`ids:` under `options:`" },
      ":",
      { note: "the monitor of a node that is not listed there is named after the node" },
    ),
    reason: { kind: "unsupported", what: "nameTwice", nodes: names },
    preconditions: [{ kind: "configured", key: "options.ids" }],
  };
}

/** A misspelt node in `options.ids` would make Quorate check the real node under a wrong monitor name. */
export function noSuchNode(options: CephMonOptions, nodes: readonly HostNode[]): Objection | undefined {
  const name = Object.keys(options.ids).find((id) => nodes.every((n) => n.name !== id));
  return name === undefined ? undefined : {
    rule: "S22",
    evidence: `\`ids:\` names ${name}, but the config has no such node`,
    unblock: advise(
      { correct: `${name} in \`ids:\` under \`options:\`` },
      "or",
      { unset: ["it", "that list"] },
    ),
    reason: { kind: "unsupported", what: "noSuchNode", node: name },
    preconditions: [{ kind: "configured", key: "options.ids" }],
  };
}
