/**
 * Whether a service survives the loss of each zone, by the label `zone` of its nodes. This only warns.
 *
 * @module
 */
import type { HostNode, Notice } from "../../model/facts/node.ts";
import { type Observation, type Target, voters } from "../../model/facts/observation.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";

/** The zones whose loss would leave these voters without a majority. */
function fatalZones(nodes: readonly (HostNode | undefined)[]): readonly string[] {
  const zones = nodes.flatMap((node) => node?.labels["zone"] ?? []);
  return [...new Set(zones)].sort().filter((zone) =>
    quorumOf(nodes.length, nodes.length - zones.filter((other) => other === zone).length).margin < 0
  );
}

export function zoneNotices({ nodes, desired }: Target, seen: Observation): readonly Notice[] {
  const current = voters(seen).map((member) => nodes.find((node) => node.name === member.node));
  const voterNodes = current.length > 0 ? current : desired;
  if ([...voterNodes, ...desired].every((node) => node?.labels["zone"] === undefined)) return [];
  const fatal = fatalZones(voterNodes);
  const notices = [currentState(voterNodes, fatal)];
  const newlyFatal = fatalZones(desired).filter((zone) => !fatal.includes(zone));
  if (newlyFatal.length > 0) {
    const zones = newlyFatal.join(" or ");
    notices.push({
      code: "zone",
      certainty: "proven",
      text: `after the pending change, the quorum no longer survives the loss of zone ${zones}`,
    });
  }
  return notices;
}

function currentState(nodes: readonly (HostNode | undefined)[], fatal: readonly string[]): Notice {
  if (fatal.length > 0) {
    return {
      code: "zone",
      certainty: "proven",
      text: `the quorum does not survive the loss of zone ${fatal.join(" or ")}`,
    };
  }
  const unlabelled = nodes.filter((node) => node?.labels["zone"] === undefined);
  if (unlabelled.length === 0) {
    return {
      code: "zonesSurvived",
      certainty: "proven",
      text: "the quorum survives the loss of any one zone",
    };
  }
  const names = unlabelled.map((node) => node?.name ?? "a member").join(", ");
  return {
    code: "zone",
    certainty: "proven",
    text: `it is unknown whether the quorum survives the loss of a zone: no \`zone\` label on ${names}`,
  };
}
