/**
 * Writes the advice to remove what keeps members from voting.
 *
 * @module
 */
import { causesIn, isCause } from "../../model/problems/causes.ts";
import { commandText } from "../../model/advice/command_line.ts";
import { findCause } from "../../model/problems/diagnosis.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { preconditionsOf } from "../../model/problems/refusal.ts";
import { systemctl } from "../../model/advice/unit_command.ts";
import { toReach } from "../../model/advice/usual_advice.ts";
import { firstStepOf, type Obstacle } from "./candidate.ts";
import { fitted } from "./host_state.ts";

/**
 * The steps that remove these obstacles. If the plugin knows the cause on a node, its fix replaces the general advice
 * for that node.
 */
export function stepsWithCures(seen: Observation, obstacles: readonly Obstacle[]): readonly string[] {
  const hasCure = ({ kind, node }: Obstacle): boolean =>
    (kind === "failed" || kind === "wrongData") &&
    seen.nodes[node]?.notices.some(isCause) === true;
  const steps = obstacleSteps(seen, obstacles.filter((obstacle) => !hasCure(obstacle)));
  const cure = causesIn(seen)?.cure;
  return cure === undefined ? steps : [cure, ...steps];
}

/** One step of advice for each obstacle. Nodes with the same obstacle share a step. */
export function obstacleSteps(seen: Observation, obstacles: readonly Obstacle[]): readonly string[] {
  const groups = Map.groupBy(
    obstacles,
    ({ node, preconditions: _preconditions, remedies: _remedies, ...obstacle }) =>
      JSON.stringify([obstacle, seen.nodes[node]?.unit.name]),
  );
  const steps = [...groups.values()].flatMap((group) =>
    group[0] === undefined ? [] : obstacleStep(seen, group[0], [...new Set(group.map(({ node }) => node))])
  );
  return [...new Set(steps)];
}

export function obstacleStep(seen: Observation, obstacle: Obstacle, nodes: readonly string[]): string {
  const names = nodes.join(", ");
  const units = nodes.flatMap((node) => seen.nodes[node]?.unit ?? []);
  switch (obstacle.kind) {
    case "hostDown":
      return `bring ${names} back`;
    case "notInConfig":
      return `put ${names} under \`nodes:\` again`;
    case "maintenance":
      return `end the maintenance with ${
        nodes.map((node) => commandText(["maintain", node, "--done"])).join(" and ")
      }`;
    case "unit":
      return `${obstacle.verb} the unit on ${names} with ${systemctl(obstacle.verb, ...units)}`;
    case "wrongData":
      return `give ${names} the data of member ${obstacle.member} again`;
    case "unreadable":
      return `make the data on ${names} readable`;
    case "unmounted":
      return `mount the data disk of ${names}`;
    case "moved":
      return `give ${names} its former address ${obstacle.address}`;
    case "expired":
      return `renew the certificates that have expired on ${names}: ${obstacle.paths.join(", ")}`;
    case "frozen":
      return `restart the frozen process on ${names} with ${systemctl("restart", ...units)}`;
    case "mute":
      return `find out why the service on ${names} does not answer (\`quorate explain ${obstacle.node}\`), and restart it`;
    case "failed":
      return `${findCause(obstacle.node)}, and fix it${nodes.length === 1 ? "" : ` on ${names}`}`;
    case "noAccess":
      return toReach(names, obstacle.trouble);
    case "refused":
      return fitted(seen, firstStepOf(obstacle.refusal), preconditionsOf(obstacle.refusal));
  }
}
