/**
 * Whether a service survives the loss of each zone, by the label `zone` of its nodes. This only warns.
 *
 * @module
 */
import type { HostNode, Notice } from "../../model/node.ts";
import { type Observation, type Target, voters } from "../../model/observation.ts";
import { quorumOf } from "../../model/quorum.ts";

/** The zones without which these voters are no majority. */
function fatalZones(nodes: readonly (HostNode | undefined)[]): readonly string[] {
  const zones = nodes.flatMap((n) => n?.labels["zone"] ?? []);
  return [...new Set(zones)].sort().filter((zone) =>
    quorumOf(nodes.length, nodes.length - zones.filter((one) => one === zone).length).margin < 0
  );
}

export function zoneNotices({ nodes, desired }: Target, seen: Observation): readonly Notice[] {
  const current = voters(seen).map((m) => nodes.find((n) => n.name === m.node));
  const now = current.length > 0 ? current : desired;
  if ([...now, ...desired].every((n) => n?.labels["zone"] === undefined)) return [];
  const [fatal, later] = [fatalZones(now), fatalZones(desired)];
  const unlabelled = now.flatMap((n) => n?.labels["zone"] === undefined ? n?.name ?? "a member" : []);
  const worse = later.filter((zone) => !fatal.includes(zone));
  const texts = [
    fatal.length > 0
      ? `the quorum does not survive the loss of zone ${fatal.join(" or ")}`
      : unlabelled.length > 0
      ? `it is unknown whether the quorum survives the loss of a zone: no \`zone\` label on ${
        unlabelled.join(", ")
      }`
      : `the quorum survives the loss of any one zone`,
    ...(worse.length === 0 ? [] : [
      `after the pending change, the quorum no longer survives the loss of zone ${worse.join(" or ")}`,
    ]),
  ];
  const isSafe = fatal.length + unlabelled.length === 0;
  return texts.map((text, at) => ({ code: isSafe && at === 0 ? "zonesSurvived" : "zone", text }));
}
