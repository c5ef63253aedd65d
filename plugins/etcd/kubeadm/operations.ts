/**
 * The operations that differ if etcd runs in kubeadm's static pods. The kubelet restarts a pod whose manifest changes, so no
 * step edits the manifest of a running member unless it declares a restart.
 *
 * To "seal" a manifest is to set its flags so that etcd exits on an empty disk, instead of starting without its data.
 *
 * @module
 */
import * as q from "quorate";
import {
  type ChangeOf,
  clearLatch,
  configures,
  derived,
  effect,
  given,
  type HostNode,
  type JoinCase,
  joinedWithData,
  node,
  nothing,
  type Operations,
  preflightOn,
  refuse,
  run,
  sh,
  stageNode,
  started,
  startOwn,
  step,
  waitInSync,
} from "quorate";
import { peerUrlsBeside } from "../certs/peer_trust.ts";
import { type Bound, type Context, layout } from "../context.ts";
import { clientUrl, peerUrl } from "../options.ts";
import { operations as underSystemd } from "../operations.ts";
import { newCluster, recoveryPhases } from "../recovery/steps.ts";
import { waitInSyncAgain } from "../settings/join_wrapper.ts";
import { startTogether } from "../shared_steps.ts";
import { cannotStart, NO_BOOTSTRAP, NO_UPGRADE } from "./forbids.ts";
import { isSealed } from "./manifest.ts";
import { podOf } from "./reading.ts";

/** The time allowed for stopping the pod, and for the kubelet to start it again. */
const RESTART_MS = 180_000;
/** A pod counts as started before etcd listens, so a join whose time is nearly over still waits this long. */
const LISTEN_MS = 30_000;

function preflight(host: HostNode, { seen, options }: Context, change: ChangeOf<JoinCase>) {
  const peers = peerUrlsBeside(host, seen);
  const { tls } = options;
  const files = tls === undefined
    ? []
    : [tls.cert, tls.peerCert ?? tls.cert, tls.peerKey ?? tls.key, tls.peerCa ?? tls.ca];
  const words = [
    options.unit,
    options.dataDir,
    host.name,
    peerUrl(host, options),
    clientUrl(host, options),
    peers,
    ...files,
  ];
  return given(peers !== "", () => [
    step(`try:${host.name}`, run(sh`etcd_pod_try ${words}`), {
      title: `check the kubelet, the certificates and the network of ${host.name}`,
      on: node(host),
      effect: preflightOn(host),
      // The former member of a wiped node is still recorded, and may have left files.
      ...(change.case === "repairWiped" ? { idempotent: true } : { unless: joinedWithData(host) }),
    }),
  ]);
}

const stage = (node: HostNode, context: Context) => [
  ...clearLatch(node, context.seen, layout(context)),
  {
    ...stageNode(
      node,
      layout(context),
      sh`quorate_clear_remains ${context.options.dataDir} etcd_pod_disk_id ${context.options.unit} etcd 'member/*' && quorate_stage ${context.service} ${context.options.unit} ${context.options.dataDir}`,
    ),
    title: `prepare ${node.name}: remove the fence, and create an empty data directory`,
  },
];

const configure = (host: HostNode, context: Context) => [
  step(
    `configure:${host.name}`,
    run(sh`etcd_pod_configure ${derived("initialCluster")} && quorate_enable ${context.options.unit}`),
    {
      title: `write the live member list into the manifest on ${host.name}`,
      on: node(host),
      effect: configures(host, "existing"),
      unless: started(host),
      timeoutMs: RESTART_MS,
    },
  ),
];

/** The seal restarts the member, so it is written before the member gets its vote. */
function catchUp(node: HostNode, context: Context) {
  const timeoutMs = Math.max(context.joinTimeoutMs, LISTEN_MS);
  return [
    waitInSync(node, timeoutMs),
    seal(`seal:${node.name}`, node, context),
    waitInSyncAgain(node, timeoutMs),
  ];
}

function resume(
  node: HostNode,
  context: Context,
  change: ChangeOf<"bootstrap" | "restart" | "repairCrashed">,
) {
  if (change.case !== "repairCrashed") {
    return cannotStart(node, context.seen, context.options)
      ? []
      : [{ ...startTogether(node, context), timeoutMs: RESTART_MS }];
  }
  // A member that is down anyway is sealed without a further restart.
  const manifest = podOf(context.seen.nodes[node.name])?.manifest;
  const needsSeal = context.options.configureMembers && manifest !== undefined && !isSealed(manifest);
  const command = needsSeal
    ? sh`quorate_enable ${context.options.unit} && etcd_pod_seal ${context.options.unit}`
    : undefined;
  return [{ ...startOwn(node, context.seen, layout(context), command), timeoutMs: RESTART_MS }];
}

/** The seal is the only setting that Quorate keeps in a manifest. */
const reconfigure = (node: HostNode, context: Context) => [seal(`restart:${node.name}`, node, context)];

const seal = (id: string, host: HostNode, { options }: Context) =>
  step(id, run(sh`etcd_pod_seal ${options.unit}`), {
    title: `edit the manifest on ${host.name} so that etcd exits on an empty disk; this restarts etcd`,
    on: node(host),
    effect: effect("restarts", host),
    idempotent: true,
    timeoutMs: RESTART_MS,
  });

const checkRevisionBump = (host: HostNode) =>
  step(`tools:${host.name}`, run(sh`etcd_pod_can_bump`), {
    title:
      `copy etcd's binaries out of its image on ${host.name}, and check that they can raise the revision of restored data`,
    on: node(host),
    effect: nothing,
    idempotent: true,
    timeoutMs: RESTART_MS,
  });

const operations = {
  ...underSystemd,
  preflight,
  stage,
  configure,
  catchUp,
  resume,
  reconfigure,
} satisfies Operations<Bound, Context>;

type Recovery = ChangeOf<"recover" | "restore">;

/**
 * An impostor is an empty cluster that etcd has started on a wiped disk (reading.ts). The check reports it under the
 * latch's member id, but only until the latch names the new cluster. Its data is set aside later, so that needs its own id.
 */
const { fenceAll, activate } = q.recoveryPhases(layout, (recovery: Recovery, context: Context) => {
  const whose = recovery.case === "restore"
    ? podOf(context.seen.nodes[recovery.node.name])?.impostorId
    : undefined;
  return { ...newCluster(recovery, context), ...whose === undefined ? {} : { whose } };
});

/** The phases of etcd in kubeadm's static pods. */
export const kubeadmPhases = {
  ...q.standardPhases(operations),
  ...recoveryPhases,
  fenceAll,
  activate,
  checkTools: (recovery: Recovery) => [checkRevisionBump(recovery.node)],
  referToKubeadm: (change: ChangeOf<"bootstrap" | "upgrade" | "downgrade">) => [
    step("refuse", refuse(change.case === "bootstrap" ? NO_BOOTSTRAP : NO_UPGRADE)),
  ],
};

/** Makes a playbook for etcd in kubeadm's static pods from a table of `kubeadmPhases`. */
export const kubeadmTable = q.defineTable({
  operations,
  setUp: {
    fits: (facts) => facts.options.etcd.manifest !== undefined,
    otherwise:
      "this playbook is for etcd in static pods, but the service has no `options.manifest`: start from `quorate playbook etcd`",
    sampleOptions: { manifest: "/etc/kubernetes/manifests/etcd.yaml" },
  },
});
