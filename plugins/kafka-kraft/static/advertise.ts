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

const TASK_NAME = "advertise-controller";

function missingLines(
  { node, peerUrls: [recorded] }: q.Member,
  seen: q.Observation,
  options: KafkaKraftOptions,
) {
  return recorded === undefined ? [] : advertising(recorded, seen.nodes[node ?? ""], options);
}

/**
 * Writes a voter's recorded endpoint into its advertised.listeners. This is also due in a quorum that is dynamic already,
 * as long as the file has controller.quorum.voters.
 */
export const advertise: q.Task<Bound> = {
  name: TASK_NAME,
  every: "1s",
  due({ options: { kafka }, seen, member, host }) {
    if (!kafka.convertStaticQuorum || member.role !== "voter") return undefined;
    const hasVoterList = Boolean(host.settings?.["controller.quorum.voters"]);
    if (!hasVoterList || missingLines(member, seen, kafka).length === 0) return undefined;
    return `without controller.quorum.voters, this voter would not keep its endpoint ${member.peerUrls[0]}`;
  },
  steps({ node, member, seen, options: { kafka } }) {
    const lines = missingLines(member, seen, kafka);
    return [step(`advertise:${node.name}`, run(sh`kafka_configure ${kafka.config} ${lines}`), {
      title: `set ${lines[0] ?? "advertised.listeners"} on ${node.name}, for its next start`,
      on: q.node(node),
      effect: q.configures(node, "unchanged"),
      idempotent: true,
    })];
  },
};

/** A voter that would lose its endpoint if controller.quorum.voters were deleted. */
export function unadvertised(
  seen: q.Observation,
  options: KafkaKraftOptions,
  isPlanned: (task: string) => boolean,
): q.Problem & { readonly unblock: q.AdviceText } | undefined {
  for (const { node = "", peerUrls: [recorded] } of q.voters(seen)) {
    const facts = seen.nodes[node];
    const { overridesAdvertised } = detailsOf(facts);
    const value = recorded === undefined ? undefined : advertisedWith(recorded, facts?.settings, options);
    if (value === undefined) continue;
    const isFixedByTask = isPlanned(TASK_NAME) && !overridesAdvertised;
    if (isFixedByTask) continue;
    return {
      evidence: `${node} does not advertise ${recorded}, so Kafka would replace that endpoint`,
      unblock: overridesAdvertised
        ? q.advise(
          { set: `\`--override advertised.listeners=${value}\``, in: options.unit, on: node },
          "and",
          { restart: `that controller: ${oneAtATime()}` },
        )
        : q.advise({ set: `advertised.listeners=${value}`, in: options.config, on: node }),
      ...overridesAdvertised && { effect: { does: "restarts", nodes: [node] } },
    };
  }
  return undefined;
}

/**
 * After the conversion, each voter has the endpoint that its process advertises. If that differs from the
 * listed endpoint, these steps check that the others can reach it.
 */
export function endpointChecks(
  { node: leader, seen, service, options }: q.Facts<"task", Bound>,
): readonly q.Step[] {
  const { registered = {} } = detailsOf(seen.nodes[leader.name]);
  const voters = q.voters(seen);
  return voters.flatMap((to) => {
    const newEndpoint = registered[nodeIdIn(to.id)];
    const name = q.memberText(to);
    if (newEndpoint === undefined || to.peerUrls.includes(newEndpoint)) return [];
    const others = options.nodes.filter((node) =>
      node.name !== to.node && voters.some((member) => member.node === node.name)
    );
    const fix =
      `check that advertised.listeners on ${name} has ${to.peerUrls[0]} for the controller, and run ` +
      `\`quorate restart ${service}\`; or make ${newEndpoint} reachable`;
    return others.map((from) => {
      const why = `in a dynamic quorum, ${name} would be at ${newEndpoint}, which ${from.name} cannot reach`;
      return step(`reach-${name}:${from.name}`, run(sh`kafka_reaches ${newEndpoint} ${why} ${fix}`), {
        title: `check that ${from.name} reaches ${name} at ${newEndpoint}, which it advertises`,
        on: q.node(from),
        effect: q.preflightOn(from),
        idempotent: true,
      });
    });
  });
}
