/**
 * The cases that differ if etcd runs in kubeadm's static pods. The kubelet restarts a pod whose manifest changes, so no step
 * edits the manifest of a running member unless it declares a restart.
 *
 * @module
 */
import {
  all,
  any,
  type Cases,
  caughtUp,
  configures,
  derived,
  effect,
  type Facts,
  fence,
  given,
  healthy,
  holdsItsData,
  type HostNode,
  inLane,
  leaveLatch,
  mustBeEmpty,
  node,
  nothing,
  putAway,
  recorded,
  refuse,
  run,
  sceneOf,
  setAside,
  sh,
  stageNode,
  started,
  startOwn,
  type Step,
  step,
  type Surroundings,
  tries,
  voter,
  wait,
  waitQuorum,
  waitSettled,
} from "quorate";
import { clientUrl, peerUrl } from "../options.ts";
import type { Bound } from "../playbook.ts";
import { beginFromDisk, beginFromSnapshot } from "../recovery/steps.ts";
import {
  enter,
  handOver,
  kept,
  latchOn,
  leavesLater,
  promote,
  removeMember,
  type Scene,
  settle,
  snapshot,
  startTogether,
} from "../shared_steps.ts";
import { cannotStart, NO_BOOTSTRAP, NO_UPGRADE } from "./forbids.ts";
import { isSealed } from "./manifest.ts";
import { podOf } from "./reading.ts";

/** A stop of the pod, and a start by the kubelet. */
const RESTART_MS = 180_000;
/** A pod counts as started before etcd listens, so a join whose time is nearly over still waits this long. */
const LISTEN_MS = 30_000;

/** The same playbook, which uses the cases below for a service with `options.manifest`. */
export function withStaticPods<C extends Cases<Bound>>(systemd: C): C {
  const either = <F extends Surroundings<Bound>>(
    usual: ((f: F) => readonly Step[]) | undefined,
    inPod: (f: F, s: Scene) => readonly Step[],
  ) =>
  (f: F) => f.options.etcd.manifest === undefined ? usual?.(f) ?? [] : inPod(f, sceneOf(f, f.options.etcd));
  return Object.freeze({
    ...systemd,
    bootstrap: either(systemd.bootstrap, () => [step("refuse", refuse(NO_BOOTSTRAP))]),
    upgrade: either(systemd.upgrade, () => [step("refuse", refuse(NO_UPGRADE))]),
    downgrade: either(systemd.downgrade, () => [step("refuse", refuse(NO_UPGRADE))]),
    restart: either(systemd.restart, restart),
    add: either(systemd.add, add),
    replace: either(systemd.replace, replace),
    repairCrashed: either(systemd.repairCrashed, repairCrashed),
    repairWiped: either(systemd.repairWiped, repairWiped),
    repairConfig: either(systemd.repairConfig, repairConfig),
    recover: either(systemd.recover, (f, s) => [canBump(f.node), ...beginFromDisk(f, s)]),
    restore: either(systemd.restore, restore),
  });
}

const restart = (f: Facts<"restart", Bound>, s: Scene) => [
  ...f.nodes.filter((n) => !cannotStart(n, s.seen, s.options)).map((n) => ({
    ...startTogether(n, s),
    timeoutMs: RESTART_MS,
  })),
  waitQuorum(),
];

const add = (f: Facts<"add", Bound>, s: Scene) => [
  ...preflight(f.node, s),
  ...inLane("backup", snapshot(s)),
  ...inLane(f.node.name, prepare(f.node, s)),
  ...join(f.node, s),
  ...settle(s, [f.node]),
];

function replace(f: Facts<"replace", Bound>, s: Scene) {
  const stays = !f.dead && leavesLater(s);
  const leave = stays ? [] : [
    ...handOver(f.member, s),
    removeMember(f.member, s),
    ...putAway(f.oldNode, f.member, f.seen, kept(s)),
  ];
  return [
    ...preflight(f.node, s),
    ...inLane("backup", snapshot(s, f.member)),
    ...inLane(f.node.name, prepare(f.node, s)),
    ...f.dead
      ? [...leave, ...join(f.node, s)]
      : [...join(f.node, s), waitSettled("wait-joined", [f.node], f.seen), ...leave],
    ...settle(s, [f.node], stays ? undefined : f.member),
  ];
}

/** A member that is down anyway is sealed without a further restart. */
function repairCrashed(f: Facts<"repairCrashed", Bound>, s: Scene) {
  const manifest = podOf(f.seen.nodes[f.node.name])?.manifest;
  const seals = s.options.configureMembers && manifest !== undefined && !isSealed(manifest);
  const command = seals ? sh`quorate_enable ${s.options.unit} && etcd_pod_seal ${s.options.unit}` : undefined;
  return [
    { ...startOwn(f.node, f.seen, kept(s), command), timeoutMs: RESTART_MS },
    waitSettled("wait-all", [f.node], f.seen),
  ];
}

/** The kubelet keeps starting etcd on the empty disk. So the fence comes first, and the data is set aside whatever was seen. */
function repairWiped(f: Facts<"repairWiped", Bound>, s: Scene) {
  const blank = f.seen.nodes[f.node.name]?.data.state === "blank";
  return [
    ...preflight(f.node, s, { again: true }),
    fence(f.node, kept(s)),
    ...snapshot(s, f.member),
    mustBeEmpty(f.node, blank),
    removeMember(f.member, s),
    ...given(blank && f.node, (n) => [setAside(n, f.member.id, kept(s))]),
    ...prepare(f.node, s),
    ...join(f.node, s),
    ...settle(s, [f.node], f.member),
  ];
}

/** The seal is the only setting that Quorate keeps in a manifest. */
function repairConfig(f: Facts<"repairConfig", Bound>, s: Scene) {
  const latches = given(holdsItsData(f.seen, f.member) && f.node, (n) => [latchOn(n, s)]);
  return f.latchOnly ? latches : [
    ...handOver(f.member, s),
    seal(`restart:${f.node.name}`, f.node, s),
    waitSettled("wait-all", [f.node], f.seen),
    ...latches,
  ];
}

/** The manifest stays as it is: with data, etcd ignores its initial cluster. */
function restore(f: Facts<"restore", Bound>, s: Scene) {
  // The data of an impostor is set aside after the latch names the new cluster, and then has its own id again.
  const memberId = podOf(f.seen.nodes[f.node.name])?.impostorId;
  const steps = beginFromSnapshot(memberId === undefined ? f : { ...f, memberId }, s);
  return [canBump(f.node), ...steps.filter(({ id }) => id !== `configure:${f.node.name}`)];
}

const canBump = (n: HostNode) =>
  step(`tools:${n.name}`, run(sh`etcd_pod_can_bump`), {
    title:
      `copy etcd's binaries out of its image on ${n.name}, and check that they can raise the revision of restored data`,
    on: node(n),
    effect: nothing,
    idempotent: true,
    timeoutMs: RESTART_MS,
  });

/** `again`: the node's former member is still recorded. */
function preflight(n: HostNode, { seen, options: o }: Scene, { again = false } = {}) {
  const peers = seen.members.flatMap((m) =>
    m.role === "voter" && m.health === "healthy" && m.node !== n.name ? m.peerUrls : []
  );
  const { tls } = o;
  const files = tls === undefined
    ? []
    : [tls.cert, tls.peerCert ?? tls.cert, tls.peerKey ?? tls.key, tls.peerCa ?? tls.ca];
  const words = [o.unit, o.dataDir, n.name, peerUrl(n, o), clientUrl(n, o), peers.join(","), ...files];
  return given(peers.length > 0 && n, (at) => [
    step(`try:${at.name}`, run(sh`etcd_pod_try ${words}`), {
      title: `check the kubelet, the certificates and the network of ${at.name}`,
      on: node(at),
      effect: tries(at),
      ...(again ? { idempotent: true } : { unless: recorded(at) }),
    }),
  ]);
}

const prepare = (n: HostNode, s: Scene) => [
  ...leaveLatch(n, s.seen, kept(s)),
  {
    ...stageNode(n, kept(s)),
    title: `prepare ${n.name}: remove the fence, and create an empty data directory`,
  },
];

/** The seal restarts the member, so it is written before the member gets its vote. */
function join(n: HostNode, s: Scene) {
  const inSync = (id: string, title: string) =>
    step(`${id}:${n.name}`, wait(any(caughtUp(n), all(voter(n), healthy(n)))), {
      title,
      timeoutMs: Math.max(s.joinTimeoutMs, LISTEN_MS),
    });
  const configure = step(
    `configure:${n.name}`,
    run(sh`etcd_pod_configure ${derived("initialCluster")} && quorate_enable ${s.options.unit}`),
    {
      title: `write the live member list into the manifest on ${n.name}`,
      on: node(n),
      effect: configures(n, "existing"),
      unless: started(n),
      timeoutMs: RESTART_MS,
    },
  );
  return [
    ...enter(n, s).map((one): Step => one.id === configure.id ? configure : one),
    inSync("wait-in-sync", `wait until ${n.name} is in sync`),
    seal(`seal:${n.name}`, n, s),
    inSync("wait-itself", `wait until ${n.name} is in sync again`),
    ...promote(n, s),
  ];
}

const seal = (id: string, n: HostNode, { options }: Scene) =>
  step(id, run(sh`etcd_pod_seal ${options.unit}`), {
    title: `seal the manifest on ${n.name} so that etcd exits on an empty disk; this restarts etcd`,
    on: node(n),
    effect: effect("restarts", n),
    idempotent: true,
    timeoutMs: RESTART_MS,
  });
