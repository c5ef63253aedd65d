/**
 * The steps that upgrade one monitor. Its release converts the store at its first start, and the former one cannot read that. So the
 * new release first serves a copy of the store on the node, while the monitor goes on: until then the former packages can return.
 *
 * @module
 */
import {
  bringPackages,
  type Facts,
  given,
  type HostNode,
  howToInstall,
  installs,
  node,
  nothing,
  programId,
  type Programmed,
  restarts,
  roomFor,
  run,
  sh,
  step,
  waitSettled,
} from "quorate";
import { monitorOn } from "../options.ts";
import { election, kept, monitors, type Scene, snapshot } from "../shared_steps.ts";
import { detailsOf } from "../details.ts";

const releaseOf = (version: string): string => version.split(".")[0] ?? "";

export function upgradeSteps(f: Facts<"upgrade", unknown>, s: Scene) {
  const { node: n, member, from, to, seen } = f;
  const programs: Programmed = { service: s.service, program: "ceph", sources: s.options };
  const isFirst = seen.members.every((m) => m.id === member.id || m.version !== to);
  const [how, back] = [howToInstall(programs, to) ?? "", howToInstall(programs, from) ?? ""];
  const ends = releaseOf(from) === releaseOf(to)
    ? ""
    : `. Ceph ${releaseOf(from)} cannot read the monitor's store after this` +
      (f.last ? ", and no monitor can join with that release" : "");
  return [
    ...given(isFirst && s, (scene) => [
      ...roomFor(s.nodes.filter(({ name }) => seen.members.some((m) => m.node === name)), "/usr"),
      ...snapshot(scene),
    ]),
    ...bringPackages(n, programs, to),
    ...bringPackages(n, programs, from, ":former"),
    step(
      `install:${n.name}`,
      run(
        sh`ceph_install ${s.service} ${monitorOn(n, s.options)} ${to} ${how} ${from} ${back} ${
          programId(s.options, to)
        }`,
      ),
      {
        title:
          `install Ceph ${to} on ${n.name} (also for its OSDs) without a restart, and test the new version on a copy of the store`,
        on: node(n),
        effect: installs(n, to),
        idempotent: true,
        timeoutMs: 1_800_000,
      },
    ),
    step(
      `restart:${n.name}`,
      run(
        sh`ceph_is_spare ${monitorOn(n, s.options)} ${monitors} ${election} && quorate_restart ${
          kept(n, s).unit
        }`,
      ),
      {
        title: `restart the monitor on ${n.name}: ${from} becomes ${to}; writes pause for up to 5 s${ends}`,
        on: node(n),
        effect: restarts(n, { elects: true }),
        timeoutMs: 90_000,
        idempotent: true,
        // The others may have lost one some seconds ago, and elect a leader.
        retry: { forMs: 60_000, everyMs: 1_000, unserved: true, when: "cannot spare" },
      },
    ),
    waitSettled("wait-all", [n], seen),
    over(n, s),
  ];
}

const over = (n: HostNode, s: Scene) =>
  step(`works:${n.name}`, run(sh`ceph_upgraded ${s.service}`), {
    title: `delete the leftover files of the upgrade on ${n.name}`,
    on: node(n),
    effect: nothing,
    idempotent: true,
  });

/** Ends the upgrade of a monitor that runs what is installed, after a run that was broken off. */
export function settle(n: HostNode, s: Scene) {
  const facts = s.seen.nodes[n.name];
  const isOver = detailsOf(facts).former !== undefined && facts?.view?.version === facts?.installed;
  return given(isOver && n, (at) => [over(at, s)]);
}
