/**
 * The steps that upgrade one monitor. A new release converts the store at its first start, and the former release cannot read
 * the result. So the new release first serves a copy of the store, while the monitor keeps running. Until the restart, the
 * former packages can be installed again.
 *
 * @module
 */
import {
  type Changes,
  endUpgradeStep,
  given,
  type HostNode,
  installForJoin,
  node,
  programId,
  restarts,
  run,
  type Service,
  sh,
  step,
} from "quorate";
import { type Context, layout } from "../context.ts";
import { detailsOf } from "../details.ts";
import { type CephMonOptions, monitorOn } from "../options.ts";
import { isSpare, snapshot, untilSpare } from "../shared_steps.ts";

const releaseOf = (version: string): string => version.split(".")[0] ?? "";

/** The service's own steps of an upgrade. */
export function monitorUpgrade(change: Changes["upgrade"], context: Context) {
  const { node: host, from, to } = change;
  const id = monitorOn(host, context.options);
  const program = programId(context.options, to);
  const warning = noWayBackWarning(change);
  return {
    program: { service: context.service, program: "ceph", sources: context.options },
    snapshot: snapshot(context),
    install: (how: string, howFormer: string) => ({
      title:
        `install Ceph ${to} on ${host.name} (also for its OSDs) without a restart, and test the new version on a copy of the store`,
      command: sh`ceph_install ${context.service} ${id} ${to} ${how} ${from} ${howFormer} ${program}`,
      timeoutMs: 1_800_000,
    }),
    restart: step(
      `restart:${host.name}`,
      run(sh`${isSpare(host, context)} && quorate_restart ${layout(context, host).unit}`),
      {
        title:
          `restart the monitor on ${host.name}: ${from} becomes ${to}; writes pause for up to 5 s${warning}`,
        on: node(host),
        effect: restarts(host, { elects: true }),
        timeoutMs: 90_000,
        idempotent: true,
        retry: untilSpare,
      },
    ),
    end: endUpgrade(host, context),
  };
}

const isEarlierRelease = (version: string, other = ""): boolean =>
  Number(releaseOf(version)) < Number(releaseOf(other));

export const joinerVersionOf = (
  service: string,
  options: CephMonOptions,
): NonNullable<Service["joinerVersion"]> => ({
  install(host, version, { nodes }) {
    // The OSDs of this host share the packages, and cannot read their data with an earlier release.
    if (isEarlierRelease(version, nodes[host.name]?.installed)) return [];
    const id = monitorOn(host, options);
    const program = { service, program: "ceph", sources: options };
    return installForJoin(
      host,
      program,
      version,
      (how) => sh`ceph_install_for_join ${service} ${id} ${version} ${how}`,
    );
  },
  // The monitors raise `min_mon_release` once all in the map have the later release. A wiped monitor stays in the map.
  isRejected: (version, others, join) =>
    join.case !== "repairWiped" && others.every((other) => isEarlierRelease(version, other)),
});

function noWayBackWarning({ from, to, last }: Changes["upgrade"]): string {
  if (releaseOf(from) === releaseOf(to)) return "";
  const warning = `. Ceph ${releaseOf(from)} cannot read the monitor's store after this`;
  return last ? `${warning}, and no monitor can join with that release` : warning;
}

const endUpgrade = (node: HostNode, context: Context) =>
  endUpgradeStep(
    node,
    sh`ceph_upgraded ${context.service}`,
    `delete the leftover files of the upgrade on ${node.name}`,
  );

/** Ends the interrupted upgrade of a monitor that runs the installed version. */
export function endInterruptedUpgrade(node: HostNode, context: Context) {
  const facts = context.seen.nodes[node.name];
  const isOver = detailsOf(facts).former !== undefined && facts?.view?.version === facts?.installed;
  return given(isOver, () => [endUpgrade(node, context)]);
}
