/**
 * Keeps the voters' endpoints through the conversion of a static quorum, and through the deletion of controller.quorum.voters.
 *
 * @module
 */
import * as q from "quorate";
import { oneAtATime, run, sh, step } from "quorate";
import { advertisedWith, advertising } from "../advertised.ts";
import type { Bound } from "../context.ts";
import { detailsOf } from "../details.ts";
import { type KafkaKraftOptions, nodeIdIn } from "../options.ts";

const NAME = "advertise-controller";

function linesFor({ node, peerUrls: [recorded] }: q.Member, seen: q.Observation, options: KafkaKraftOptions) {
  return recorded === undefined ? [] : advertising(recorded, seen.nodes[node ?? ""], options);
}

/** It is also due in a quorum that is dynamic already, as long as the file has the voters. */
export const advertise: q.Task<Bound> = {
  name: NAME,
  every: "1s",
  due: ({ options: { kafka }, seen, member, host }) =>
    kafka.convertStaticQuorum && member.role === "voter" && host.settings?.["controller.quorum.voters"] &&
      linesFor(member, seen, kafka).length > 0
      ? `without controller.quorum.voters, this voter would not keep its endpoint ${member.peerUrls[0]}`
      : undefined,
  steps({ node, member, seen, options: { kafka } }) {
    const lines = linesFor(member, seen, kafka);
    return [step(`advertise:${node.name}`, run(sh`kafka_configure ${kafka.config} ${lines}`), {
      title: `set ${lines[0] ?? "advertised.listeners"} on ${node.name}, for its next start`,
      on: q.node(node),
      effect: q.configures(node, "unchanged"),
      idempotent: true,
    })];
  },
};

/** A voter that would lose its endpoint with controller.quorum.voters. */
export function unadvertised(
  seen: q.Observation,
  options: KafkaKraftOptions,
  isPlanned: (task: string) => boolean,
): q.Problem & { readonly unblock: string } | undefined {
  for (const { node = "", peerUrls: [recorded] } of q.voters(seen)) {
    const facts = seen.nodes[node];
    const { overridesAdvertised } = detailsOf(facts);
    const value = recorded === undefined ? undefined : advertisedWith(recorded, facts?.settings, options);
    if (value === undefined || (isPlanned(NAME) && !overridesAdvertised)) continue;
    return {
      evidence: `${node} does not advertise ${recorded}, so Kafka would replace that endpoint`,
      unblock: overridesAdvertised
        ? `use \`--override advertised.listeners=${value}\` in ${options.unit} on ${node}, and restart that controller: ${oneAtATime()}`
        : `set advertised.listeners=${value} in ${options.config} on ${node}`,
      ...overridesAdvertised && { effect: { does: "restarts", nodes: [node] } },
    };
  }
  return undefined;
}

/** After the conversion, each voter has the endpoint that its process advertises. If that is another one, the others must reach it. */
export function endpointChecks(
  { node: leader, seen, service, options }: q.Facts<"task", Bound>,
): readonly q.Step[] {
  const { registered = {} } = detailsOf(seen.nodes[leader.name]);
  const voters = q.voters(seen);
  return voters.flatMap((to) => {
    const next = registered[nodeIdIn(to.id)];
    const name = q.memberText(to);
    if (next === undefined || to.peerUrls.includes(next)) return [];
    const others = options.nodes.filter((node) =>
      node.name !== to.node && voters.some((member) => member.node === node.name)
    );
    const fix =
      `check that advertised.listeners on ${name} has ${to.peerUrls[0]} for the controller, and run ` +
      `\`quorate restart ${service}\`; or make ${next} reachable`;
    return others.map((from) => {
      const why = `in a dynamic quorum, ${name} would be at ${next}, which ${from.name} cannot reach`;
      return step(`reach-${name}:${from.name}`, run(sh`kafka_reaches ${next} ${why} ${fix}`), {
        title: `check that ${from.name} reaches ${name} at ${next}, which it advertises`,
        on: q.node(from),
        effect: q.preflightOn(from),
        idempotent: true,
      });
    });
  });
}
