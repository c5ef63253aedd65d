/**
 * The changes of combined nodes that the plugin refuses (S22).
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  type Change,
  type HostNode,
  memberOn,
  type Objection,
  type Observation,
} from "quorate";
import { detailsOf } from "../details.ts";
import type { KafkaKraftOptions } from "../options.ts";
import { combinedOn, isBroker, isCombined } from "./broker.ts";

const objection = ({ name }: Pick<HostNode, "name">, evidence: string, unblock: AdviceText): Objection => ({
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
  // The start of a crashed member does not depend on the roles of the others.
  const concerned = Object.values(seen.nodes).filter(({ node }) =>
    change.case !== "repairCrashed" || node === change.node.name
  );
  const voterWithoutRole = concerned.find(({ node, settings }) =>
    isBroker(settings) && !isCombined(settings) && memberOn(seen, node)?.role === "voter"
  )?.node;
  if (voterWithoutRole !== undefined) {
    return objection(
      { name: voterWithoutRole },
      `${voterWithoutRole} is a voter, but ${options.config} there has process.roles=broker`,
      advise(
        { set: "process.roles=broker,controller again" },
        { note: "it may change only after the node has lost its vote" },
      ),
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
      ? advise({ mount: "the right disk", on: name }, ";", { if: "the data is gone for good", rejoin: name })
      : advise(
        { run: `quorate maintain ${name}` },
        ",",
        { procedure: ["move-file-aside", `for ${options.dataDir}/__cluster_metadata-0 there`] },
        "and",
        { run: `quorate maintain ${name} --done` },
      ),
  );
}

/** `wantedId`: the `node.id` with which the node has to join. */
export function forbidsJoin(
  node: HostNode,
  wantedId: string | undefined,
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  if (!combinedOn(node, seen)) return unknownRole(node, seen, options);
  const { name } = node;
  const { settings, data, process, unit } = seen.nodes[name] ?? {};
  if (!isCombined(settings) && data?.state !== "present") {
    return objection(
      node,
      `${name} has process.roles=broker, and no data of this cluster`,
      advise(
        { set: "process.roles=broker,controller", in: `${options.config} there` },
        "and",
        { add: ["the controller's listener", "it"] },
      ),
    );
  }
  const ownId = settings?.["node.id"];
  if (ownId !== undefined && ownId !== wantedId) {
    return objection(
      node,
      `the broker on ${name} has node.id ${ownId}, but needs ${wantedId}`,
      advise({ correct: `node.id in ${options.config} there, or \`ids\` under \`options:\`` }),
    );
  }
  const isStopped = data?.state === "present" && process !== "yes";
  // Quorate starts a former voter that has crashed. Only the operator starts any other broker.
  const mayStart = isCombined(settings) && unit?.enabled !== "disabled";
  if (!isStopped || mayStart || memberOn(seen, name) !== undefined) return undefined;
  return objection(
    node,
    `the broker on ${name} is stopped`,
    advise({ start: options.unit, on: name }, { note: "it then gets its vote" }),
  );
}

/**
 * A reinstalled combined node must not return as a dedicated controller, with the id of its broker. Nor may it use a sample,
 * whose retention and replication factors would then apply to its topics.
 */
function unknownRole(node: HostNode, seen: Observation, options: KafkaKraftOptions): Objection | undefined {
  const facts = seen.nodes[node.name];
  if (facts?.settings?.["process.roles"] !== undefined) return undefined;
  const { sample } = detailsOf(facts);
  const file = `${options.config} on ${node.name}`;
  const unblock = advise(
    "first",
    { give: ["that file", "the settings of a broker, or process.roles=controller"] },
  );
  const combined = seen.members.find((member) => isBroker(seen.nodes[member.node ?? ""]?.settings));
  if (combined !== undefined) {
    const finding = sample === undefined ? "has no process.roles" : "is still Kafka's sample";
    return objection(node, `${file} ${finding}, and ${combined.node} is also a broker`, unblock);
  }
  // In a new cluster, no member shows that the controllers are meant to be dedicated.
  if (!sample?.isOfBroker || seen.members.length > 0) return undefined;
  return objection(node, `${file} is still Kafka's sample for a broker`, unblock);
}
