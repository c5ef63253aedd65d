/**
 * Restarts a running broker that is to vote, if it lacks the role of a controller or has lost the leader. It is an observer before
 * and after that.
 *
 * @module
 */
import * as q from "quorate";
import { type HostNode, run, sh, step } from "quorate";
import { withoutAutoJoin } from "../auto_join/setting.ts";
import { type Context, layout } from "../context.ts";
import { detailsOf } from "../details.ts";
import { endpointOf } from "../options.ts";
import { brokerCorrections } from "../settings/joiner.ts";
import { toLines } from "../settings/lines.ts";
import { isCombined, listIn } from "./broker.ts";
import { dropOwnVote, hasBrokerData } from "./steps.ts";

/**
 * Whether a broker needs a restart with the role of a controller, or with its peers' settings. After an interrupted change, the file
 * has them and the process may not.
 */
export function lacksRole(node: HostNode, context: Context): boolean {
  if (!hasBrokerData(node, context)) return false;
  const facts = context.seen.nodes[node.name];
  const runsUnlikePeers = facts?.process === "yes" &&
    Object.keys(brokerCorrections(node, context.seen, context.options)).length > 0;
  return !isCombined(facts?.settings) || detailsOf(facts).restartDue === true || runsUnlikePeers;
}

function roleProperties(node: HostNode, { seen, options }: Context): readonly string[] {
  const settings = seen.nodes[node.name]?.settings ?? {};
  const { listeners = "PLAINTEXT://:9092", "advertised.listeners": advertised } = settings;
  const withController = (list: string): string =>
    [
      ...listIn(list).filter((entry) => !entry.toUpperCase().startsWith(`${options.listener}:`)),
      `${options.listener}://${endpointOf(node, options)}`,
    ].join();
  const lines = ["process.roles=broker,controller", `listeners=${withController(listeners)}`];
  if (advertised !== undefined) lines.push(`advertised.listeners=${withController(advertised)}`);
  // A controller does not start with a list of voters that lacks it, so the list is emptied.
  if ("controller.quorum.voters" in settings) lines.push("controller.quorum.voters=");
  return [
    ...lines,
    ...toLines({ ...withoutAutoJoin(seen.nodes[node.name]), ...brokerCorrections(node, seen, options) }),
  ];
}

/** A process younger than this may still be reading the log. */
const STARTING_MS = 60_000;

/**
 * After one fetch has timed out, an observer of Kafka 3.9 asks only the bootstrap servers that it has started with (KAFKA-19354). If
 * the leader is not among them, it gets no more records until it is restarted.
 */
function hasLostLeader(node: HostNode, context: Context): boolean {
  const { view, activity } = context.seen.nodes[node.name] ?? {};
  return hasBrokerData(node, context) && view?.linearizable === "no" && (activity?.ageMs ?? 0) > STARTING_MS;
}

export const restartBroker = (node: HostNode, context: Context) => [
  ...gainRole(node, context),
  ...q.given(lacksRole(node, context) || hasLostLeader(node, context), () => [{
    ...q.restartStep(node, layout(context), { elects: true }),
    action: run(sh`${dropOwnVote(context)} && quorate_restart ${context.options.unit}`),
  }]),
];

/**
 * Restarts a broker with the controller role. If Kafka does not run with the new properties, the broker is
 * started again with its former properties.
 */
const gainRole = (node: HostNode, context: Context) =>
  q.given(lacksRole(node, context) && context.options, ({ config, unit }) => [
    step(
      `role:${node.name}`,
      run(sh`kafka_set_settings ${context.service} ${config} ${roleProperties(node, context)}`),
      {
        title: `give the controller's role, listener and settings to the broker on ${node.name}`,
        on: q.node(node),
        effect: q.configures(node, "unchanged"),
        idempotent: true,
        undo: {
          command: sh`kafka_take_back ${context.service} ${config} && quorate_start_own ${unit}`,
          if: q.not(q.running(node)),
          effect: q.starts(node, "itself"),
        },
      },
    ),
  ]);

/** Makes the new role final: deletes the mark from which the former properties would be restored. */
export const keepRole = (node: HostNode, context: Context) =>
  q.given(lacksRole(node, context), () => [
    step(`configured:${node.name}`, run(sh`quorate_unmark ${context.service} former-settings`), {
      title: `record that ${node.name} runs with these properties`,
      on: q.node(node),
      effect: q.configures(node, "unchanged"),
      idempotent: true,
    }),
  ]);
