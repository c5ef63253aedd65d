/**
 * The steps that change the properties of a member.
 *
 * @module
 */
import * as q from "quorate";
import { type Command, type HostNode, run, type Settings, sh, step } from "quorate";
import { autoJoinAtLatch, verifyDisabled } from "../auto_join/steps.ts";
import { isBroker } from "../broker/broker.ts";
import { waitBroker } from "../broker/steps.ts";
import { type Context, layout } from "../context.ts";
import { detailsOf } from "../details.ts";
import { propertiesToJoin, writeUnit } from "../first_start.ts";
import { nodeIdIn } from "../options.ts";
import { cannotJoin } from "../security/security.ts";
import { keepsList } from "./bootstrap_servers.ts";
import { identityDrift, NODE_ID } from "./drift.ts";
import type { PeersContext } from "./like_peers.ts";
import { toLines } from "./lines.ts";
import { sampleDeletions } from "./sample.ts";
import { isStatic } from "../static/ids.ts";
import { propertiesToRejoin } from "../static/rejoin.ts";
import { VOTERS } from "../static/voter_list.ts";
import { rollback } from "../upgrade/steps.ts";
import { AUTO_JOIN } from "../wire/requests.ts";

const restoreFormerSettings = (context: Context): Command =>
  sh`kafka_take_back ${context.service} ${context.options.config}`;

const managedSettings = (settings: Settings, { options }: PeersContext): Settings =>
  Object.fromEntries(
    Object.entries(settings).filter(([key]) =>
      key === VOTERS || key === AUTO_JOIN || Object.hasOwn(options.settings, key)
    ),
  );

/**
 * Writes the changed properties, and restarts the controller. Quorate manages only the keys that the config
 * lists. So a wrong key is rolled back, or it would stay after the operator has deleted it from the config.
 */
export function reconfigure(node: HostNode, context: Context, change: q.ChangeOf<"repairConfig">) {
  const changed = Object.entries(managedSettings(change.settings, context));
  const pairs = changed.map(([key, value]) => `${key}=${value}`);
  const effect = q.configures(node, "unchanged");
  return [
    step(
      `configure:${node.name}`,
      run(sh`kafka_set_settings ${context.service} ${context.options.config} ${pairs}`),
      {
        title: `set ${changed.map(([key]) => key).join(", ") || "the former properties"} on ${node.name}`,
        on: q.node(node),
        effect,
        idempotent: true,
        undo: { command: restoreFormerSettings(context), if: q.not(q.running(node)), effect },
      },
    ),
    q.restartStep(node, layout(context), { elects: true }),
    q.waitSettled("wait-restarted", [node], context.seen),
    ...waitBroker(node, context),
    step(`configured:${node.name}`, run(sh`quorate_unmark ${context.service} former-settings`), {
      title: `record that ${node.name} runs with these properties`,
      on: q.node(node),
      effect,
      idempotent: true,
    }),
    ...verifyDisabled(change),
  ];
}

/**
 * Whether a dedicated voter of a dynamic quorum has its data, but no properties or only a sample. With TLS or SASL, only an
 * operator can write them.
 */
export function hasLostItsFile(node: HostNode, { seen, options }: PeersContext): boolean {
  const { data, settings } = seen.nodes[node.name] ?? {};
  if (seen.state !== "held" || isStatic(seen) || data?.state !== "present") return false;
  if (settings?.["process.roles"] !== undefined || settings?.listeners !== undefined) return false;
  // If other voters are brokers, this voter may have been a broker too.
  const hasBrokers = q.voters(seen).some((voter) => isBroker(seen.nodes[voter.node ?? ""]?.settings));
  return !hasBrokers && cannotJoin([node], seen, options) === undefined;
}

/**
 * The properties for a voter that has lost its file. The node id comes from the member, because that is the
 * id on the disk, whatever the config says.
 */
function lostProperties(node: HostNode, cluster: PeersContext): Settings {
  const id = nodeIdIn(q.memberOn(cluster.seen, node.name)?.id ?? "");
  return { ...propertiesToJoin(node, cluster), "node.id": id };
}

const restoreLostFile = (node: HostNode, context: Context) =>
  q.given(hasLostItsFile(node, context), () => {
    const edits = [...sampleDeletions(node, context.seen), ...toLines(lostProperties(node, context))];
    const servers = q.text`controller.quorum.bootstrap.servers=${q.derived("endpoints")}`;
    return [
      // A reinstalled host has also lost the unit that Quorate wrote.
      ...writeUnit(node, context),
      step(`configure:${node.name}`, run(sh`kafka_configure ${context.options.config} ${edits} ${servers}`), {
        title: `restore the lost properties of ${node.name}`,
        on: q.node(node),
        effect: q.configures(node, "unchanged"),
        unless: q.running(node),
      }),
    ];
  });

/** Kafka exits if its properties have another id than its disk. */
const restoreId = (node: HostNode, { seen, options }: Context) =>
  q.given(identityDrift(seen.nodes[node.name])[NODE_ID], (id) => [
    step(`identity:${node.name}`, run(sh`kafka_set_id ${options.config} ${id}`), {
      title: `set node.id on ${node.name} back to ${id}, the id of its data`,
      on: q.node(node),
      effect: q.configures(node, "unchanged"),
      idempotent: true,
    }),
  ]);

/** The properties that a change writes on a node, without the list of voters. */
export function controllerWrites(change: q.Change, node: HostNode, cluster: PeersContext): Settings {
  if (change.case === "repairConfig") {
    const id = change.settings[NODE_ID];
    return {
      ...autoJoinAtLatch(node, cluster.seen),
      ...managedSettings(change.settings, cluster),
      ...id !== undefined && { [NODE_ID]: id },
    };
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

/**
 * Repairs the properties and the release before a start, because an interrupted change may be the reason why
 * the controller has stopped.
 */
export const resume = (node: HostNode, context: Context) => [
  ...restoreLostFile(node, context),
  ...restoreId(node, context),
  ...q.given(detailsOf(context.seen.nodes[node.name]).restartDue, () => [
    step(`take-back:${node.name}`, run(restoreFormerSettings(context)), {
      title: `take back the unfinished change of properties on ${node.name}`,
      on: q.node(node),
      effect: q.configures(node, "unchanged"),
      unless: q.running(node),
    }),
  ]),
  {
    ...q.startOwn(node, context.seen, layout(context)),
    ...rollback(
      node,
      context,
      detailsOf(context.seen.nodes[node.name]).former,
      context.seen.nodes[node.name]?.installed,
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

/**
 * Writes the properties that need no restart: the node id, and the bootstrap servers after a conversion. The
 * latch step would write the servers too, but no node check follows that step, so the run would still see the
 * line as missing.
 */
export const addBootstrapServers = (
  { node, latchOnly, settings }: Omit<q.ChangeOf<"repairConfig">, "case">,
  context: Context,
) => [
  ...restoreId(node, context),
  ...q.given(latchOnly && "controller.quorum.bootstrap.servers" in settings, () => [
    step(
      `servers:${node.name}`,
      run(sh`kafka_bootstrap_servers ${context.options.config} ${q.derived("endpoints")}`),
      {
        title: `set controller.quorum.bootstrap.servers on ${node.name}, for its next start`,
        on: q.node(node),
        effect: q.configures(node, "unchanged"),
        idempotent: true,
      },
    ),
  ]),
];
