/**
 * The steps that change the properties of a member.
 *
 * @module
 */
import * as q from "quorate";
import { type Command, type HostNode, node, run, type Settings, sh, step } from "quorate";
import { isBroker } from "../broker/broker.ts";
import { waitBroker } from "../broker/steps.ts";
import { type Context, layout } from "../context.ts";
import { detailsOf } from "../details.ts";
import { propertiesToJoin } from "../first_start.ts";
import { nodeIdIn } from "../options.ts";
import { cannotJoin } from "../security/security.ts";
import { keepsList } from "./bootstrap_servers.ts";
import { identityDrift, NODE_ID } from "./drift.ts";
import type { Cluster } from "./like_peers.ts";
import { isStatic } from "../static/ids.ts";
import { propertiesToRejoin } from "../static/rejoin.ts";
import { VOTERS } from "../static/voter_list.ts";
import { rollback } from "../upgrade/steps.ts";

const takeBack = (context: Context): Command =>
  sh`kafka_take_back ${context.service} ${context.options.config}`;

const managed = (settings: Settings, { options }: Cluster): Settings =>
  Object.fromEntries(
    Object.entries(settings).filter(([key]) => key === VOTERS || Object.hasOwn(options.settings, key)),
  );

/** Quorate manages only the keys that the config lists. A wrong one is taken back, or it would stay after the operator has deleted it. */
export function reconfigure(n: HostNode, context: Context, { settings }: q.ChangeOf<"repairConfig">) {
  const changed = Object.entries(managed(settings, context));
  const pairs = changed.map(([key, value]) => `${key}=${value}`);
  const effect = q.configures(n, "unchanged");
  return [
    step(
      `configure:${n.name}`,
      run(sh`kafka_set_settings ${context.service} ${context.options.config} ${pairs}`),
      {
        title: `set ${changed.map(([key]) => key).join(", ") || "the former properties"} on ${n.name}`,
        on: node(n),
        effect,
        idempotent: true,
        undo: { command: takeBack(context), if: q.not(q.running(n)), effect },
      },
    ),
    q.restartStep(n, layout(context), { elects: true }),
    q.waitSettled("wait-restarted", [n], context.seen),
    ...waitBroker(n, context),
    step(`configured:${n.name}`, run(sh`quorate_unmark ${context.service} former-settings`), {
      title: `record that ${n.name} runs with these properties`,
      on: node(n),
      effect,
      idempotent: true,
    }),
  ];
}

/** A dedicated voter of a dynamic quorum has its data, and no properties. With TLS or SASL, only an operator can write them. */
const hasLostItsFile = (node: HostNode, { seen, options }: Cluster): boolean =>
  seen.state === "held" && !isStatic(seen) && seen.nodes[node.name]?.data.state === "present" &&
  ["process.roles", "listeners"].every((key) => seen.nodes[node.name]?.settings?.[key] === undefined) &&
  // Beside brokers, it may have been one too.
  q.voters(seen).every((m) => !isBroker(seen.nodes[m.node ?? ""]?.settings)) &&
  cannotJoin([node], seen, options) === undefined;

/** The disk has the id, whatever the config says. */
function lostProperties(node: HostNode, cluster: Cluster): Settings {
  const id = nodeIdIn(q.memberOn(cluster.seen, node.name)?.id ?? "");
  return { ...propertiesToJoin(node, cluster), "node.id": id };
}

const restoreLostFile = (n: HostNode, context: Context) =>
  q.given(hasLostItsFile(n, context), () => {
    const pairs = Object.entries(lostProperties(n, context)).map(([key, value]) => `${key}=${value}`);
    const servers = q.text`controller.quorum.bootstrap.servers=${q.derived("endpoints")}`;
    return [
      step(`configure:${n.name}`, run(sh`kafka_configure ${context.options.config} ${pairs} ${servers}`), {
        title: `restore the lost properties of ${n.name}`,
        on: node(n),
        effect: q.configures(n, "unchanged"),
        unless: q.running(n),
      }),
    ];
  });

/** Kafka exits if its properties have another id than its disk. */
const restoreId = (n: HostNode, { seen, options: o }: Context) =>
  q.given(identityDrift(seen.nodes[n.name])[NODE_ID], (id) => [
    step(`identity:${n.name}`, run(sh`kafka_set_id ${o.config} ${id}`), {
      title: `set node.id on ${n.name} back to ${id}, the id of its data`,
      on: node(n),
      effect: q.configures(n, "unchanged"),
      idempotent: true,
    }),
  ]);

/** The properties that a change writes on a node, without the list of voters. */
export function controllerWrites(change: q.Change, node: HostNode, cluster: Cluster): Settings {
  if (change.case === "repairConfig") {
    const id = change.settings[NODE_ID];
    return { ...managed(change.settings, cluster), ...id !== undefined && { [NODE_ID]: id } };
  }
  if (isStatic(cluster.seen) && (change.case === "repairWiped" || change.case === "replace")) {
    return propertiesToRejoin(change, cluster);
  }
  if (change.case === "repairCrashed") {
    return hasLostItsFile(node, cluster)
      ? lostProperties(node, cluster)
      : identityDrift(cluster.seen.nodes[node.name]);
  }
  return propertiesToJoin(node, cluster);
}

/** The properties or the release of an interrupted change may be the reason why the controller has stopped. */
export const resume = (n: HostNode, context: Context) => [
  ...restoreLostFile(n, context),
  ...restoreId(n, context),
  ...q.given(detailsOf(context.seen.nodes[n.name]).restartDue, () => [
    step(`take-back:${n.name}`, run(takeBack(context)), {
      title: `take back the unfinished change of properties on ${n.name}`,
      on: node(n),
      effect: q.configures(n, "unchanged"),
      unless: q.running(n),
    }),
  ]),
  {
    ...q.startOwn(n, context.seen, layout(context)),
    ...rollback(
      n,
      context,
      detailsOf(context.seen.nodes[n.name]).former,
      context.seen.nodes[n.name]?.installed,
    ),
  },
];

/**
 * A latch is renewed whenever the voters change, so the bootstrap servers are written just before it. That needs no restart.
 */
export const withBootstrapServers = (node: HostNode, context: Context, latch: Command): Command =>
  context.seen.state === "held" && !isStatic(context.seen) && !keepsList(node, context)
    ? sh`kafka_bootstrap_servers ${context.options.config} ${q.derived("endpoints")} && ${latch}`
    : latch;

/** Writes what needs no restart: the id, and the end of a conversion. A latch causes no new check, so without this step the run would not see that the line is there. */
export const addBootstrapServers = (
  { node: n, latchOnly, settings }: Omit<q.ChangeOf<"repairConfig">, "case">,
  context: Context,
) => [
  ...restoreId(n, context),
  ...q.given(latchOnly && "controller.quorum.bootstrap.servers" in settings, () => [
    step(
      `servers:${n.name}`,
      run(sh`kafka_bootstrap_servers ${context.options.config} ${q.derived("endpoints")}`),
      {
        title: `set controller.quorum.bootstrap.servers on ${n.name}, for its next start`,
        on: node(n),
        effect: q.configures(n, "unchanged"),
        idempotent: true,
      },
    ),
  ]),
];
