/**
 * The commands behind the phases of `playbook.ts`.
 *
 * @module
 */
import * as q from "quorate";
import { derived, given, memberId, sh, text } from "quorate";
import { type Bound, type Context, contextOf, layout } from "./context.ts";
import { endpoints, etcdctl } from "./etcdctl.ts";
import { NAMED } from "./late_values.ts";
import { startLearner } from "./learner_start.ts";
import { memberName, peerUrl } from "./options.ts";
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
 * etcd refuses member changes with these words for about five seconds after a start, and while a member is dead. Since 3.5.30,
 * 3.6.11 and 3.7 a dead member only matters if the connected members are no quorum of one more voter.
 */
const retry = { forMs: 30_000, everyMs: 300, when: "unhealthy cluster" };

/** etcdctl for the healthy voters. With `json`, a member change prints the new member list. */
const ctl = (context: Context, format?: "json", leaving?: q.Member) =>
  etcdctl(context.options, endpoints(context, leaving), format);
const setKeys = ({ options: o }: Context) => sh`etcd_set_keys ${o.unit} ${o.envFile}`;
/** A node without etcd gets this version in a bootstrap. */
const firstVersion = (n: q.HostNode, context: Context) =>
  versionForBootstrap({ etcd: context.options, version: context.version }, n, context.seen);

export const operations = {
  context: contextOf,
  layout,
  parallel: true,
  snapshot,
  transfer,
  reconfigure,

  preflight: (n, context, change) => [
    ...cancelDowngrade(context),
    ...checkDataForJoin(n, context),
    ...install(n, context),
    ...preflight(n, context, change),
  ],
  stage: (n, context, change) => {
    const { unit, dataDir, binary } = context.options;
    const isNew = change.case === "bootstrap";
    return [
      ...isNew
        ? install(n, context, firstVersion(n, context))
        : q.clearLatch(n, context.seen, layout(context)),
      ...q.discardPackageData(n, context.seen, layout(context)),
      // In a join the preflight has written the unit.
      ...isNew ? writeUnit(n, context) : [],
      q.stageNode(n, layout(context), sh`etcd_stage ${context.service} ${unit} ${dataDir} ${binary}`),
    ];
  },
  register: (n, context) => {
    const [name, url] = [nameToJoin(n, context), peerUrlsToJoin(n, context).join(",")];
    const add = sh`${ctl(context, "json")} member add ${name} --learner --peer-urls=${url}`;
    const undo = sh`${ctl(context)} member remove ${memberId({ node: n.name })}`;
    return [q.registerStep(n, add, { retry, undo })];
  },
  configure: (n, context) => {
    const name = nameToJoin(n, context);
    const cluster = derived(
      name === memberName(n.name, context.options) ? "initialCluster" : `${NAMED}${n.name}=${name}`,
    );
    return [
      q.configureStep(n, layout(context), joinCommand(n, context, cluster, versionToStart(n, context))),
    ];
  },
  start: (n, context, change) => [startLearner(n, context, change)],
  catchUp: (
    n,
    context,
  ) => [q.waitInSync(n, context.joinTimeoutMs), ...restartWithoutWrapper(n, context), sealStep(n, context)],
  promote: (n, context) => {
    // With passwords, a follower before 3.5.28 or of 3.6.0 to 3.6.5 cannot forward a promotion, and each attempt hangs.
    const to = context.options.ctlEnv === undefined
      ? ctl(context)
      : etcdctl(context.options, derived("leaderUrl"));
    return [q.promoteStep(n, sh`${to} member promote ${memberId({ node: n.name })}`)];
  },
  remove: (m, context) => [q.removeStep(m, sh`${ctl(context, "json", m)} member remove ${m.id}`, { retry })],
  resume: (
    n,
    context,
    change,
  ) => [change.case === "restart" ? startTogetherOrRollBack(n, context) : startTogether(n, context)],

  configureNew: (n, context, { token }) => {
    // A resumed bootstrap has the members of its intent as `desired`, so the list stays the same.
    const cluster = context.desired.map((m) =>
      `${memberName(m.name, context.options)}=${peerUrl(m, context.options)}`
    );
    const version = firstVersion(n, context) ?? context.seen.nodes[n.name]?.installed;
    const settings = initialSettings(
      n,
      { ...context, seen: { ...context.seen, members: [] } },
      "new",
      cluster.join(","),
      version,
    );
    const command = sh`${setKeys(context)} ${settings} ${text`ETCD_INITIAL_CLUSTER_TOKEN=${token}`}`;
    return [q.configureNewStep(n, layout(context), command)];
  },
  startNew: (n, context) => {
    const command = sh`etcd_start_new ${context.service} ${context.options.unit} ${context.options.dataDir}`;
    return [q.startNew(n, layout(context), command)];
  },
  enable: (n, context) => {
    const command = sh`${sealCommand(n, context)} && quorate_enable ${context.options.unit}`;
    return [q.enableFormed(n, layout(context), command, ", but never on an empty disk")];
  },
} satisfies q.Operations<Bound, Context>;

type RepairConfig = q.ChangeOf<"repairConfig">;

/** The phases of etcd under systemd. */
export const etcdPhases = {
  ...q.standardPhases(operations),
  ...upgradePhases,
  ...recoveryPhases,
  repairSettings: (f: q.PhaseFacts<"restart" | "repairCrashed", Bound>, context: Context) =>
    f.case === "repairCrashed" ? repairSettings(f, context) : [
      ...f.nodes.flatMap((n) => clearForceNewCluster(n, context.seen, f.options.etcd)),
      ...f.nodes.flatMap((n) => updateOwnAddress(n, context.seen, f.options.etcd)),
    ],
  startOrRollBack: (
    f: q.ChangeOf<"repairCrashed">,
    context: Context,
  ) => [...startOrRollBack(f.node, context)],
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
    fits: (f) => f.options.etcd.manifest === undefined,
    otherwise:
      "this playbook is for etcd under systemd, but the service has `options.manifest`: start from `quorate playbook etcd-kubeadm`",
  },
});
