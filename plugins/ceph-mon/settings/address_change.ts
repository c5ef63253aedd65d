/**
 * Refuses to start a monitor whose host has another address than the monitor map.
 *
 * @module
 */
import type { HostNode, Objection, Observation, Remedy } from "quorate";
import { ipOf } from "./public_network.ts";
import { type CephMonOptions, hostOf, monitorOn } from "../options.ts";

/** A monitor listens on the address that its map has for its name, and Ceph never changes that. */
export function hasMoved(node: HostNode, seen: Observation, options: CephMonOptions): Objection | undefined {
  const id = monitorOn(node, options);
  const recorded = (seen.members.find((m) => m.id === id)?.peerUrls ?? []).flatMap((url) =>
    ipOf(hostOf(url) ?? "") ?? []
  );
  const [at] = recorded;
  const said = ipOf(node.address);
  const isGone = seen.nodes[node.name]?.staleAddress !== undefined;
  if (at === undefined || said === undefined || (recorded.includes(said) && !isGone)) return undefined;
  const reason = { kind: "unsupported", what: "addressMoved", node: node.name, member: id } as const;
  const keep: Remedy = { do: "set", key: `nodes.${node.name}.address`, value: at };
  const leave: Remedy = { do: "removeMember", node: node.name };
  if (recorded.includes(said)) {
    return {
      rule: "S22",
      evidence: `the monitor map has ${id} at ${at}, but ${node.name} no longer has that address`,
      unblock:
        `give ${node.name} that address again. Or write its new one as \`address:\` under \`nodes:\`, remove ` +
        `${node.name} from \`members:\`, apply, and add it again`,
      remedies: [leave],
      reason,
    };
  }
  return {
    rule: "S22",
    evidence: `the monitor map has ${id} at ${at}, but the config has ${node.name} at ${said}`,
    unblock:
      `if ${node.name} still has ${at}, write \`address: ${at}\` for it under \`nodes:\`; if it has moved, remove ` +
      `${node.name} from \`members:\`, apply, and add it again`,
    remedies: isGone ? [leave] : [keep, leave],
    reason,
  };
}
