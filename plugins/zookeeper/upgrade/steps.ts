/**
 * The steps that upgrade one server of ZooKeeper. A running server keeps the jars that it has opened, so only its restart changes
 * its version. The former packages are on the node by then, to install them again if the server does not start.
 *
 * @module
 */
import {
  bringPackages,
  configures,
  effect,
  type Facts,
  given,
  healthy,
  type HostNode,
  howToInstall,
  installs,
  node,
  not,
  nothing,
  programFolder,
  programId,
  type Programmed,
  restarts,
  roomFor,
  run,
  sh,
  startOwn,
  starts,
  type Step,
  step,
  waitServed,
  waitSettled,
} from "quorate";
import { clientAddress, isStatic } from "../options.ts";
import { kept, type Scene, snapshot, startCommand } from "../shared_steps.ts";
import { reload } from "../static/rolling_restart.ts";
import { detailsOf } from "../details.ts";

const programsOf = ({ service, options }: Scene): Programmed => ({
  service,
  program: "zookeeper",
  sources: options,
});

export function upgradeSteps(f: Facts<"upgrade" | "downgrade", unknown>, s: Scene) {
  const { node: n, member, from, to, seen } = f;
  const { unit, classPath, config } = s.options;
  const others = seen.members.filter((m) => m.id !== member.id);
  const ahead = others.filter((m) => m.version === to).length;
  const programs = programsOf(s);
  const [how, back] = [howToInstall(programs, to) ?? "", howToInstall(programs, from) ?? ""];
  const restart = isStatic(s.options) ? reload(`restart:${n.name}`, n, s) : step(
    `restart:${n.name}`,
    run(sh`zk_restart ${s.service} ${unit} ${clientAddress(n, s.options)}`),
    { on: node(n), effect: restarts(n, { elects: true }), timeoutMs: 90_000, idempotent: true },
  );
  return [
    ...given(ahead === 0 && s, (scene) => [
      ...roomFor(s.nodes.filter(({ name }) => seen.members.some((m) => m.node === name)), "/usr"),
      ...snapshot(scene),
    ]),
    ...bringPackages(n, programs, to),
    ...bringPackages(n, programs, from, ":former"),
    step(
      `install:${n.name}`,
      run(sh`zk_install ${s.service} ${unit} ${classPath} ${to} ${config} ${how} ${from} ${back}`),
      {
        title: `install ZooKeeper ${to} on ${n.name}, without a restart`,
        on: node(n),
        effect: installs(n, to),
        idempotent: true,
        timeoutMs: 900_000,
      },
    ),
    Object.freeze({
      ...restart,
      title: `restart ZooKeeper on ${n.name}: ${from} becomes ${to}${
        member.leader ? " (the leader: writes stall for one election)" : " (a follower: writes go on)"
      }${f.last ? ` (the last server: Quorate does not go back to ${from} after this)` : ""}`,
      ...goesBack(n, s, from, to),
    }),
    waitSettled("wait-all", [n], seen),
    over(n, to, s),
  ];
}

/** From now on, an unhealthy server is no reason to put its former version back. */
const over = (n: HostNode, version: string, s: Scene) =>
  step(`works:${n.name}`, settling(n, version, s), {
    title: `record that ZooKeeper ${version} works on ${n.name}, and delete the previous packages`,
    on: node(n),
    effect: nothing,
    idempotent: true,
  });

const settling = (n: HostNode, version: string, s: Scene) => {
  const { unit, classPath, config } = s.options;
  // The config may not name it any more, and its packages still lie on the node.
  const how = howToInstall(programsOf(s), version) ?? programFolder(programsOf(s), version);
  return run(
    sh`zk_settle ${s.service} ${unit} ${
      clientAddress(n, s.options)
    } ${classPath} ${version} ${config} ${how}`,
  );
};

/**
 * Ends the upgrade of a healthy server that a run has left half done. `version`: the one that it runs. If another one is installed,
 * it never ran, and the next crash would start it unwatched: so the one that runs is installed again. The upgrade then begins anew, if
 * the config still asks for it.
 */
export function settle(n: HostNode, version: string, s: Scene) {
  const { installed = "another version" } = s.seen.nodes[n.name] ?? {};
  return [
    // It is the only step, so without an effect the node would not be checked again.
    ...given(
      installed === version && n,
      (at) => [{ ...over(at, version, s), effect: configures(at, "unchanged") }],
    ),
    ...given(installed !== version && n, (at) => [
      ...bringPackages(at, programsOf(s), version),
      step(`take-back:${at.name}`, settling(at, version, s), {
        title:
          `install ZooKeeper ${version} again on ${at.name}: that version is still running, and ${installed} never ran there`,
        on: node(at),
        effect: installs(at, version),
        idempotent: true,
        timeoutMs: 900_000,
      }),
    ]),
  ];
}

/** Starts a server with its own data. If it stopped during its upgrade and does not start, the former version is put back. */
export function startFormer(n: HostNode, s: Scene) {
  const { installed } = s.seen.nodes[n.name] ?? {};
  const { former, back: program, age } = detailsOf(s.seen.nodes[n.name]);
  if (former !== undefined && program !== undefined) {
    return [
      ...bringPackages(n, programsOf(s), former),
      step(`start:${n.name}`, run(putBack(s, former, program)), {
        title: `install ZooKeeper ${former} again on ${n.name} and restart it: ${
          program.split(" ")[0]
        } did not work`,
        on: node(n),
        effect: starts(n, "itself"),
        timeoutMs: 900_000,
        // It restarts the server, which may have become healthy since, while another one failed.
        onlyIf: not(healthy(n)),
      }),
      waitSettled("wait-all", [n], s.seen),
    ];
  }
  return [
    Object.freeze({ ...startOwn(n, s.seen, kept(s), startCommand(s)), ...goesBack(n, s, former, installed) }),
    waitServed(n, s.seen, s.joinTimeoutMs, age),
    ...given(former !== installed && former !== undefined && installed, (version) => [over(n, version, s)]),
  ];
}

const putBack = (s: Scene, former: string, program: string) =>
  sh`zk_put_back ${s.service} ${s.options.unit} ${s.options.config} ${
    howToInstall(programsOf(s), former) ?? programFolder(programsOf(s), former)
  } ${program}`;

function goesBack(
  n: HostNode,
  s: Scene,
  from: string | undefined,
  to: string | undefined,
): Pick<Step, "undo"> {
  if (from === undefined || to === undefined || from === to) return {};
  return {
    undo: {
      command: putBack(s, from, programId(s.options, to)),
      if: not(healthy(n)),
      effect: effect("restarts", n),
    },
  };
}
