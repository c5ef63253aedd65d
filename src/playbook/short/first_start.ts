/**
 * The operations of the short form that start a node for the first time, in a new cluster or in a running one.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn } from "../../model/facts/observation.ts";
import { type Arg, type Command, derived, memberId, sh } from "../dsl/command.ts";
import type { Probe } from "../dsl/probe.ts";
import { run, type Step, step, wait } from "../dsl/step.ts";
import { node as stepOn } from "../dsl/where.ts";
import { holdsItsData } from "../standard/fence_latch_steps.ts";
import { startNew } from "../standard/start_steps.ts";
import { configureNewStep, configureStep } from "../standard/membership_steps.ts";
import type { AllOperations, ChangeOf, JoinCase } from "../standard/operations.ts";
import { enableFormed, type PlanContext } from "../standard/steps.ts";
import { attributesOn } from "./attributes.ts";
import { endpointOf, endpointOfMember, onNode } from "./endpoints.ts";
import { DISK_ID, layoutOf, PENDING, recordsIds } from "./identity.ts";
import { firstStartOf, inTurn, script, writeSettings } from "./scripts.ts";
import type { BaseOptions, FirstStart, Spec } from "./spec.ts";
import { secondsFor } from "./timeouts.ts";

type Context = PlanContext<BaseOptions>;
type Operations = AllOperations<Context>;

/**
 * The node that creates a new cluster. The choice does not depend on the order in the config, so a resumed bootstrap cannot
 * create a second cluster.
 */
export const founderOf = ({ desired }: Context): HostNode | undefined =>
  desired.toSorted((a, b) => a.name < b.name ? -1 : 1)[0];

/** A service may try a join only once, so the other members start when the founder can accept them. */
export function waitForFounder(spec: Spec, founder: HostNode, { options }: Context): Step {
  const name = spec.quorumRead ? "quorumRead" : "status";
  const question = script(name, spec[name]?.(onNode(spec, founder, options)));
  const answers: Probe = {
    ask: "command",
    command: sh`raft_exec ${secondsFor("status", spec, options)} / ${question}`,
    on: stepOn(founder),
    text: `${founder.name} answers \`${name}\` of the plugin within options.statusTimeout`,
  };
  return step("wait-founder", wait(answers), {
    title: `wait until ${founder.name} answers, before the others join it`,
    timeoutMs: 120_000,
  });
}

function joinOfNewCluster(
  spec: Spec,
  node: HostNode,
  context: Context,
  peers: readonly HostNode[],
): FirstStart {
  const { options, desired } = context;
  const start = spec.join({
    ...onNode(spec, node, options),
    members: desired.map((member) => endpointOf(spec, member, options)),
    peers: peers.map((peer) => endpointOf(spec, peer, options).url),
    clusterId: undefined,
    attributes: {},
  });
  return firstStartOf(spec, "join", start);
}

function inNewCluster(spec: Spec, node: HostNode, context: Context, token: string): FirstStart {
  const { options, desired } = context;
  const founder = founderOf(context) ?? node;
  if (!spec.createsTogether && founder.name !== node.name) {
    return joinOfNewCluster(spec, node, context, [founder]);
  }
  const members = (spec.createsTogether ? desired : [node]).map((member) =>
    endpointOf(spec, member, options)
  );
  return firstStartOf(spec, "create", spec.create({ ...onNode(spec, node, options), members, token }));
}

function inRunningCluster(spec: Spec, { options, seen }: Context, change: ChangeOf<JoinCase>): FirstStart {
  // A dead or wiped member has been removed by the time that the node starts.
  const replacesDeadMember = change.case === "replace" && change.dead;
  const removed = change.case === "repairWiped" || replacesDeadMember ? change.member : undefined;
  const others = seen.members.filter(({ id, node }) => id !== removed?.id && node !== change.node.name);
  const start = spec.join({
    ...onNode(spec, change.node, options),
    members: [...others.map(endpointOfMember), endpointOf(spec, change.node, options)],
    peers: others.filter(({ health }) => health === "healthy").map((member) => endpointOfMember(member).url),
    clusterId: seen.clusterId,
    attributes: attributesOn(seen, change.node.name) ?? {},
  });
  return firstStartOf(spec, "join", start);
}

const beforeStart = (start: FirstStart, { options }: Context): Command | undefined =>
  start.beforeStart && sh`raft_exec 600 ${options.dataDir} ${script("beforeStart", start.beforeStart)}`;

const afterStart = (start: FirstStart): Command | undefined =>
  start.afterStart && sh`raft_retry ${script("afterStart", start.afterStart)}`;

/**
 * Runs the command only on an empty disk. Undefined if the node is a learner of an interrupted join, and has its data
 * already.
 */
function onEmptyDisk(
  node: HostNode,
  { seen, options }: Context,
  command: Command | undefined,
): Command | undefined {
  const member = memberOn(seen, node.name);
  if (command === undefined || (member !== undefined && holdsItsData(seen, member))) return undefined;
  return sh`raft_must_be_empty ${options.dataDir} && ${command}`;
}

/** `standard` has the default operations. */
export function firstStartOperations(
  spec: Spec,
  standard: Pick<Operations, "start">,
): Pick<Operations, "configureNew" | "startNew" | "enable" | "configure" | "start"> {
  function recordIds(
    node: HostNode,
    { options }: Context,
    cluster: Arg,
    generatedId: Arg,
  ): Command | undefined {
    if (!recordsIds(spec)) return undefined;
    const member = spec.idOf?.(endpointOf(spec, node, options)) ?? generatedId;
    return sh`raft_record_ids ${options.dataDir} ${cluster} ${member}`;
  }
  return {
    configureNew(node, context, { token }) {
      const settings = writeSettings(spec, inNewCluster(spec, node, context, token));
      const configure = configureNewStep(node, layoutOf(spec, context), inTurn(...settings));
      return [
        settings.length > 0 ? configure : { ...configure, title: `keep ${node.name} from starting at boot` },
      ];
    },
    startNew(node, context, { token }) {
      const layout = layoutOf(spec, context);
      const { service, unit, dataDir, process } = layout;
      const start = inNewCluster(spec, node, context, token);
      const cluster = spec.hasClusterId === false ? token.replaceAll(/[^A-Za-z0-9]/g, "") : PENDING;
      const prepare = inTurn(recordIds(node, context, cluster, PENDING), beforeStart(start, context));
      const command = inTurn(
        sh`quorate_first ${service} ${unit} ${dataDir} ${DISK_ID} ${process}`,
        // No process has run yet, so no write can have been lost, and the bootstrap may be repeated (S1).
        sh`{ ${prepare} || { quorate_unmark ${service} started; false; }; }`,
        sh`sv_launch ${unit}`,
        afterStart(start),
      );
      return [startNew(node, layout, command)];
    },
    /** The settings of `join` replace those of `create`, with which a later start could create another cluster. */
    enable(node, context) {
      const peers = context.desired.filter(({ name }) => name !== node.name);
      const settings = peers.length === 0
        ? []
        : writeSettings(spec, joinOfNewCluster(spec, node, context, peers));
      const command = inTurn(...settings, sh`quorate_enable ${context.options.unit}`);
      return [enableFormed(node, layoutOf(spec, context), command)];
    },
    configure(node, context, change) {
      const { unit, dataDir } = context.options;
      const member = spec.register ? memberId({ node: node.name }) : PENDING;
      const command = inTurn(
        ...writeSettings(spec, inRunningCluster(spec, context, change)),
        onEmptyDisk(node, context, recordIds(node, context, derived("clusterId"), member)),
        // This step enables the unit. After a reboot, it must not start on an empty disk before the next step has run.
        sh`sv_guard ${unit} ${dataDir} ${spec.data.file}`,
      );
      return [
        configureStep(node, layoutOf(spec, context), command, { title: `configure ${node.name} to join` }),
      ];
    },
    start(node, context, change) {
      const start = inRunningCluster(spec, context, change);
      const prepare = onEmptyDisk(node, context, beforeStart(start, context));
      const command = inTurn(
        prepare && sh`{ raft_is_starting || { ${prepare}; }; }`,
        sh`quorate_start ${context.options.unit}`,
        afterStart(start),
      );
      return standard.start(node, context, change).map((step) => ({ ...step, action: run(command) }));
    },
  };
}
