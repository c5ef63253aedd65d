/**
 * The steps that upgrade one member to another version of etcd. The cluster version is the oldest minor version of all
 * members. It rises when the last member is upgraded. Until then a member can go back to its former program (upgrade guides,
 * "rollback"), so this is kept beside the new one.
 *
 * @module
 */
import {
  below,
  configures,
  eachInLane,
  effect,
  type Facts,
  given,
  type HostNode,
  type Member,
  minorOf,
  node,
  not,
  nothing,
  parseVersion,
  roomFor,
  run,
  type Service,
  sh,
  sourceOf,
  startOwn,
  starts,
  step,
  up,
  waitServed,
} from "quorate";
import { minorIn } from "./next_version.ts";
import { endpoints, etcdctl } from "../etcdctl.ts";
import { type Context, layout } from "../context.ts";
import { startTogether, transfer } from "../shared_steps.ts";
import { copyVersion, type Installer, installVersion } from "./install.ts";
import { versionForJoin } from "./version_to_install.ts";
import { detailsOf } from "../details.ts";
import { rollback, rollbackInLaterRun } from "./rollback.ts";

/** Only the leader's restart would stall writes, so it transfers leadership first. */
export const transferBeforeUpgrade = (member: Member, context: Context) =>
  transfer(member, context).map((transferStep) =>
    Object.freeze({
      ...transferStep,
      title: `${transferStep.title}: writes stall for less than one election`,
    })
  );

/**
 * Restarts a member with the newly installed binary. The former binary is restored if the member does not
 * become healthy.
 */
export function restartWithNewVersion(
  { node: host, from, to, seen }: Facts<"upgrade", unknown>,
  context: Context,
  note = "",
) {
  const facts = seen.nodes[host.name];
  return step(`restart:${host.name}`, run(sh`quorate_restart ${context.options.unit}`), {
    title: `restart etcd on ${host.name} while writes go on: ${from} becomes ${to}${note}`,
    on: node(host),
    effect: effect("restarts", host),
    idempotent: true,
    timeoutMs: 90_000,
    // If the operator's own tools installed the new binary, there may be no former binary to restore.
    ...rollback(host, context, facts?.installed === to ? detailsOf(facts).former : from, to),
  });
}

/** Checks that the nodes of all members have room for another version. */
export const checkDiskSpace = ({ nodes, seen, options }: Context) =>
  roomFor(
    nodes.filter(({ name }) => seen.members.some((m) => m.node === name)),
    options.binary.slice(0, options.binary.lastIndexOf("/")),
  );

/** Deletes the former binary on all members, after the last one is upgraded. */
export const deleteFormerBinaries = (context: Context) =>
  eachInLane(
    context.nodes.filter(({ name }) =>
      context.seen.nodes[name]?.reached && context.seen.members.some((m) => m.node === name)
    ),
    (host) => [deleteFormerBinary(host, context)],
  );

/** Whether a member runs `to` or a later version. If `to` is another minor version than `from`, any patch of it counts. */
export const hasReachedVersion = (version: string | undefined, from: string, to: string): boolean => {
  const runs = parseVersion(version);
  const former = parseVersion(from);
  const wanted = parseVersion(to);
  if (runs === undefined || wanted === undefined) return version === to;
  return former !== undefined && minorOf(former) < minorOf(wanted)
    ? minorOf(runs) >= minorOf(wanted)
    : !below(runs, wanted);
};

/** Records that the new version works. From then on, an unhealthy member is not rolled back. */
export const recordUpgradeSuccess = (host: HostNode, version: string, { options }: Context) =>
  step(`works:${host.name}`, run(sh`etcd_works ${options.binary}`), {
    title: `record that etcd ${version} works on ${host.name}`,
    on: node(host),
    effect: configures(host, "unchanged"),
    idempotent: true,
  });

export const deleteFormerBinary = (host: HostNode, { service, options }: Installer) =>
  step(`clean:${host.name}`, run(sh`etcd_clean ${service} ${options.binary}`), {
    title: `delete the previous etcd binary on ${host.name}`,
    on: node(host),
    effect: configures(host, "unchanged"),
    idempotent: true,
  });

/**
 * Installs a version that fits the members on a new node. No etcd runs there, so the former binary is deleted
 * at once.
 */
export const install = (
  node: HostNode,
  context: Context,
  version = versionForJoin(context.options, node, context.seen),
) => given(version, (toInstall) => installOnNewNode(node, toInstall, context));

const installOnNewNode = (node: HostNode, version: string, context: Installer) =>
  given(sourceOf(context.options, version), () => [
    ...copyVersion(node, version, context),
    ...installVersion(node, version, context),
    deleteFormerBinary(node, context),
  ]);

/** A join removes the former member first. If all others have the next minor version, the cluster version then rises. */
export const joinerVersionOf = (context: Installer): NonNullable<Service["joinerVersion"]> => ({
  install: (node, version) => installOnNewNode(node, version, context),
  isRejected: (version, others) =>
    others.every((other) => (minorIn(other) ?? 0) > (minorIn(version) ?? Infinity)),
});

/** The warning that is added to the step's title if this restart makes a rollback impossible. */
export function lastMemberWarning(from: string, to: string): string {
  const former = parseVersion(from);
  const next = parseVersion(to);
  return former === undefined || next === undefined || minorOf(former) === minorOf(next)
    ? ""
    : ` (the last member: ${former[0]}.${former[1]} cannot start after this)`;
}

/**
 * Waits until the cluster version has risen, which happens some seconds after the last member was upgraded. If a member of
 * the next minor version starts before that, it waits for the cluster version to rise, and the cluster version cannot rise
 * without it: neither gets any further (seen from 3.4 over 3.5 to 3.6).
 *
 * A cluster can only be downgraded to the minor version before its own. So `etcdctl downgrade validate` with that version
 * succeeds once the cluster version is the expected one. etcdctl has this command since 3.6, which is installed by then.
 */
export const waitForClusterVersion = (
  { node: host, from, to }: Facts<"upgrade", unknown>,
  context: Context,
) => {
  const next = parseVersion(to);
  // An unknown running version counts as the minor version before the next one.
  const [, minor] = parseVersion(from) ?? [3, (next?.[1] ?? 0) - 1];
  // etcd 3.4 cannot be asked for its cluster version, and 3.5 can join any 3.4 cluster, so no wait is needed
  // there.
  const mustWait = next !== undefined && minor >= 5 && next[1] > minor;
  const minorBefore = `3.${minor - 1}`;
  return given(mustWait, () => [
    step(
      `agreed:${host.name}`,
      run(sh`${etcdctl(context.options, endpoints(context))} downgrade validate ${minorBefore}`),
      {
        title: `wait until the cluster version is 3.${minor}`,
        on: node(host),
        effect: nothing,
        idempotent: true,
        retry: { forMs: 60_000, everyMs: 500, when: "target version" },
      },
    ),
  ]);
};

/**
 * Starts a member with its own data, and waits until it is healthy. If it stopped during its upgrade and does not start, its
 * former binary is put back.
 */
export function startOrRollBack(node: HostNode, context: Context) {
  const facts = context.seen.nodes[node.name];
  // The check reports `age` only while the new version is not yet recorded as working.
  const { age } = detailsOf(facts);
  return [
    Object.freeze({ ...startOwn(node, context.seen, layout(context)), ...rollbackInLaterRun(node, context) }),
    waitServed(node, context.seen, context.joinTimeoutMs, age),
    ...given(age && facts?.installed, (version) => [recordUpgradeSuccess(node, version, context)]),
  ];
}

/**
 * Starts a member while the quorum is lost. If another member failed during this member's upgrade, only the
 * former version may be able to restore the quorum. No member is healthy then, so the rollback depends on
 * whether the process is up. The node checks that again right before the rollback, because an election may
 * have restored the quorum.
 */
export function startTogetherOrRollBack(node: HostNode, context: Context) {
  const { undo } = rollbackInLaterRun(node, context, sh`etcd_put_back_unless_up`);
  const withRollback = undo && { undo: { ...undo, if: not(up(node)), effect: starts(node, "itself") } };
  return Object.freeze({ ...startTogether(node, context), ...withRollback });
}
