/**
 * Refuses to start a monitor whose host has another address than the monitor map.
 *
 * @module
 */
import { advise, type HostNode, type Objection, type Observation, type Remedy } from "quorate";
import { ipOf } from "./public_network.ts";
import { type CephMonOptions, hostOf, monitorOn } from "../options.ts";

/** A monitor listens on the address that its map has for its name, and Ceph never changes that. */
export function hasMoved(node: HostNode, seen: Observation, options: CephMonOptions): Objection | undefined {
  const id = monitorOn(node, options);
  const recorded = (seen.members.find((m) => m.id === id)?.peerUrls ?? []).flatMap((url) =>
    ipOf(hostOf(url) ?? "") ?? []
  );
  const [mapAddress] = recorded;
  const configAddress = ipOf(node.address);
  const isAddressGone = seen.nodes[node.name]?.staleAddress !== undefined;
  if (mapAddress === undefined || configAddress === undefined) return undefined;
  const configMatchesMap = recorded.includes(configAddress);
  if (configMatchesMap && !isAddressGone) return undefined;
  const reason = { kind: "unsupported", what: "addressMoved", node: node.name, member: id } as const;
  const keepAddress: Remedy = { do: "set", key: `nodes.${node.name}.address`, value: mapAddress };
  const removeMember: Remedy = { do: "removeMember", node: node.name };
  if (configMatchesMap) {
    return {
      rule: "S22",
      evidence: `the monitor map has ${id} at ${mapAddress}, but ${node.name} no longer has that address`,
      unblock: advise(
        { give: [node.name, "that address again"] },
        "alternatively",
        { set: "its new one as `address:` under `nodes:`" },
        ",",
        { rejoin: node.name },
      ),
      remedies: [removeMember],
      reason,
    };
  }
  return {
    rule: "S22",
    evidence:
      `the monitor map has ${id} at ${mapAddress}, but the config has ${node.name} at ${configAddress}`,
    unblock: advise(
      {
        if: `${node.name} still has ${mapAddress}`,
        set: `\`address: ${mapAddress}\` for it under \`nodes:\``,
      },
      ";",
      { if: "it has moved", rejoin: node.name },
    ),
    remedies: isAddressGone ? [removeMember] : [keepAddress, removeMember],
    reason,
  };
}
