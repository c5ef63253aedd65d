/**
 * The commands behind the phases of `playbook.ts`.
 *
 * @module
 */
import * as q from "quorate";
import { derived, given, memberId, sh, text } from "quorate";
import { checkAccepts } from "./certs/peer_trust.ts";
import { type Bound, type Context, contextOf, layout } from "./context.ts";
import { endpoints, etcdctl } from "./etcdctl.ts";
import { NAMED } from "./late_values.ts";
import { startLearner } from "./learner_start.ts";
import { memberName, peerUrl } from "./options.ts";
import { createLogFolders } from "./preflight/log_files.ts";
import { preflight } from "./preflight/preflight.ts";
import { recoveryPhases } from "./recovery/steps.ts";
import { updateOwnAddress } from "./settings/address_change.ts";
import { initialSettings, sealCommand } from "./settings/first_start.ts";
import { clearForceNewCluster } from "./settings/force_new_cluster.ts";
import { restartWithoutWrapper } from "./settings/join_wrapper.ts";
import { nameToJoin, peerUrlsToJoin } from "./settings/member_settings.ts";
import { joinCommand, sealStep } from "./settings/own_files.ts";
import { reconfigure, repairSettings, setForNextStart } from "./settings/steps.ts";
import { preflightTls } from "./settings/tls_transition.ts";
import { snapshot, startTogether, transfer, writeUnit } from "./shared_steps.ts";
import { cancelDowngrade } from "./upgrade/cancel.ts";
import { upgradePhases } from "./upgrade/phases.ts";
import { install, startOrRollBack, startTogetherOrRollBack } from "./upgrade/steps.ts";
import { checkDataForJoin, checkDataForRestart } from "./upgrade/v2_store_and_learners.ts";
import { versionForBootstrap, versionToStart } from "./upgrade/version_to_install.ts";

/**
 * etcd refuses member changes with "unhealthy cluster" for about five seconds after a start, and while a
 * member is dead. Since 3.5.30, 3.6.11 and 3.7, a dead member matters only if the connected members would not
 * be a quorum of the enlarged cluster.
 */
const retry = { forMs: 30_000, everyMs: 300, when: "unhealthy cluster" };

/** etcdctl for the healthy voters. With `json`, a member change prints the new member list. */
const ctl = (context: Context, format?: "json", leaving?: q.Member) =>
  etcdctl(context.options, endpoints(context, leaving), format);
const setKeys = ({ options }: Context) => sh`etcd_set_keys ${options.unit} ${options.envFile}`;
/** A node without etcd gets this version in a bootstrap. */
const firstVersion = (node: q.HostNode, context: Context) =>
  versionForBootstrap({ etcd: context.options, version: context.version }, node, context.seen);

export const operations = {
  context: contextOf,
  layout,
  parallel: true,
  snapshot,
  transfer,
  reconfigure,

  preflight: (node, context, change) => [
    ...cancelDowngrade(context),
    ...checkDataForJoin(node, context),
    ...install(node, context),
    ...preflight(node, context, change),
  ],
  stage: (node, context, change) => {
    const { unit, dataDir, binary } = context.options;
    const isNew = change.case === "bootstrap";
    return [
      ...isNew
        ? install(node, context, firstVersion(node, context))
        : q.clearLatch(node, context.seen, layout(context)),
      ...q.discardPackageData(node, context.seen, layout(context)),
      // In a join, the preflight has already written the unit.
      ...isNew ? [...writeUnit(node, context), ...createLogFolders(node, context)] : [],
      q.stageNode(node, layout(context), sh`etcd_stage ${context.service} ${unit} ${dataDir} ${binary}`),
    ];
  },
  register: (node, context) => {
    const name = nameToJoin(node, context);
    const url = peerUrlsToJoin(node, context).join(",");
    const add = sh`${ctl(context, "json")} member add ${name} --learner --peer-urls=${url}`;
    const undo = sh`${ctl(context)} member remove ${memberId({ node: node.name })}`;
    return [q.registerStep(node, add, { retry, undo })];
  },
  configure: (node, context) => {
    const name = nameToJoin(node, context);
    const cluster = derived(
      name === memberName(node.name, context.options) ? "initialCluster" : `${NAMED}${node.name}=${name}`,
    );
    const command = joinCommand(node, context, cluster, versionToStart(node, context));
    return [q.configureStep(node, layout(context), command)];
  },
  start: (node, context, change) => [startLearner(node, context, change)],
  catchUp: (node, context) => [
    q.waitInSync(node, context.joinTimeoutMs),
    ...restartWithoutWrapper(node, context),
    sealStep(node, context),
    ...checkAccepts(node, context),
  ],
  promote: (node, context) => {
    // With passwords, a follower before 3.5.28 or of 3.6.0 to 3.6.5 cannot forward a promotion, and each attempt hangs.
    const client = context.options.ctlEnv === undefined
      ? ctl(context)
      : etcdctl(context.options, derived("leaderUrl"));
    return [q.promoteStep(node, sh`${client} member promote ${memberId({ node: node.name })}`)];
  },
  remove: (member, context) => {
    const command = sh`${ctl(context, "json", member)} member remove ${member.id}`;
    return [q.removeStep(member, command, { retry })];
  },
  resume: (node, context, change) => {
    const start = change.case === "restart" ? startTogetherOrRollBack : startTogether;
    return [start(node, context)];
  },

  configureNew: (node, context, { token }) => {
    // A resumed bootstrap has the members of its intent as `desired`, so the list stays the same.
    const cluster = context.desired.map((member) =>
      `${memberName(member.name, context.options)}=${peerUrl(member, context.options)}`
    );
    const version = firstVersion(node, context) ?? context.seen.nodes[node.name]?.installed;
    const settings = initialSettings(
      node,
      { ...context, seen: { ...context.seen, members: [] } },
      "new",
      cluster.join(","),
      version,
    );
    const command = sh`${setKeys(context)} ${settings} ${text`ETCD_INITIAL_CLUSTER_TOKEN=${token}`}`;
    return [q.configureNewStep(node, layout(context), command)];
  },
  startNew: (node, context) => {
    const command = sh`etcd_start_new ${context.service} ${context.options.unit} ${context.options.dataDir}`;
    return [q.startNew(node, layout(context), command)];
  },
  enable: (node, context) => {
    const command = sh`${sealCommand(node, context)} && quorate_enable ${context.options.unit}`;
    return [q.enableFormed(node, layout(context), command, ", but never on an empty disk")];
  },
} satisfies q.Operations<Bound, Context>;

type RepairConfig = q.ChangeOf<"repairConfig">;

/** The phases of etcd under systemd. */
export const etcdPhases = {
  ...q.standardPhases(operations),
  ...upgradePhases,
  ...recoveryPhases,
  repairSettings: (change: q.PhaseFacts<"restart" | "repairCrashed", Bound>, context: Context) =>
    change.case === "repairCrashed" ? repairSettings(change, context) : [
      ...change.nodes.flatMap((node) => clearForceNewCluster(node, context.seen, change.options.etcd)),
      ...change.nodes.flatMap((node) => updateOwnAddress(node, context.seen, change.options.etcd)),
    ],
  startOrRollBack: (
    change: q.ChangeOf<"repairCrashed">,
    context: Context,
  ) => [...startOrRollBack(change.node, context)],
  checkRestart: (change: RepairConfig, context: Context) => [
    ...preflightTls(change, context.options, context.seen),
    ...checkDataForRestart(change.node, change.member.version, context),
    ...given(change.peerUrl, () => snapshot(context)),
  ],
  setForNextStart,
};

/** Makes a playbook for etcd under systemd from a table of `etcdPhases`. */
export const etcdTable = q.defineTable({
  operations,
  setUp: {
    fits: (facts) => facts.options.etcd.manifest === undefined,
    otherwise:
      "this playbook is for etcd under systemd, but the service has `options.manifest`: start from `quorate playbook etcd-kubeadm`",
  },
});
