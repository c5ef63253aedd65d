/**
 * The changes of combined nodes that the plugin refuses (S22).
 *
 * @module
 */
import { type Change, type HostNode, memberOn, type Objection, type Observation } from "quorate";
import type { KafkaKraftOptions } from "../options.ts";
import { combinedOn, isBroker, isCombined } from "./broker.ts";

const objection = ({ name }: Pick<HostNode, "name">, evidence: string, unblock: string): Objection => ({
  rule: "S22",
  evidence,
  unblock,
  reason: { kind: "unsupported", what: "broker", node: name },
  preconditions: [{ kind: "changedByHand", what: "broker", node: name }],
});

export function forbidsWithBrokers(
  change: Change,
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  const lapsed = Object.values(seen.nodes).find(({ node, settings }) =>
    isBroker(settings) && !isCombined(settings) && memberOn(seen, node)?.role === "voter"
  )?.node;
  if (lapsed !== undefined) {
    return objection(
      { name: lapsed },
      `${lapsed} is a voter, but ${options.config} there has process.roles=broker`,
      "set process.roles=broker,controller again; change it only after the node has lost its vote",
    );
  }
  if (change.case !== "rebuild" || !combinedOn(change.node, seen)) return undefined;
  const { name } = change.node;
  const data = seen.nodes[name]?.data;
  const isMissing = data?.state === "unknown" && data.identity === "none" && !data.unreadable;
  return objection(
    change.node,
    `${name} is also a broker, so Quorate neither fences it nor sets its data aside`,
    isMissing
      ? `mount the right disk on ${name}; if the data is gone for good, remove ${name} from \`members:\`, apply, and add it again`
      : `run \`quorate maintain ${name}\`, move only ${options.dataDir}/__cluster_metadata-0 out of Kafka's directories, ` +
        "and end the maintenance with `--done`",
  );
}

export function forbidsJoin(
  n: HostNode,
  wanted: string | undefined,
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  const { settings, data, process, unit } = seen.nodes[n.name] ?? {};
  if (!combinedOn(n, seen)) {
    // A reinstalled combined node must not return as a dedicated controller, with the id of its broker.
    const other = seen.members.find(({ node }) =>
      node !== undefined && combinedOn({ ...n, name: node }, seen)
    );
    return other === undefined || settings?.["process.roles"] !== undefined ? undefined : objection(
      n,
      `${options.config} on ${n.name} has no process.roles, and ${other.node} is also a broker`,
      "write that file first, with the settings of a broker or with process.roles=controller",
    );
  }
  if (!isCombined(settings) && data?.state !== "present") {
    return objection(
      n,
      `${n.name} has process.roles=broker, and no data of this cluster`,
      `set process.roles=broker,controller in ${options.config} there, and add the controller's listener`,
    );
  }
  const own = settings?.["node.id"];
  if (own !== undefined && own !== wanted) {
    return objection(
      n,
      `the broker on ${n.name} has node.id ${own}, but needs ${wanted}`,
      `correct node.id in ${options.config} there, or \`ids\` under \`options:\``,
    );
  }
  // A former voter that has crashed is started like a member. Any other stopped broker is the operator's.
  const mayStart = isCombined(settings) && unit?.enabled !== "disabled";
  return data?.state === "present" && process !== "yes" && !mayStart && memberOn(seen, n.name) === undefined
    ? objection(
      n,
      `the broker on ${n.name} is stopped`,
      `start ${options.unit} on ${n.name}; it then gets its vote`,
    )
    : undefined;
}
