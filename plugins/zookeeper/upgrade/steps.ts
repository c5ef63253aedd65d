/**
 * The steps that upgrade one server of ZooKeeper. A running server keeps the jars that it has opened, so only its restart changes
 * its version. The former packages are on the node by then, to install them again if the server does not start.
 *
 * @module
 */
import {
  bringPackages,
  type Changes,
  type Command,
  configures,
  effect,
  endUpgradeStep,
  given,
  healthy,
  type HostNode,
  howToInstall,
  installs,
  node,
  not,
  programFolder,
  programId,
  type Programmed,
  run,
  sh,
  starts,
  type Step,
  step,
  waitServed,
  waitSettled,
} from "quorate";
import type { Context } from "../context.ts";
import { detailsOf } from "../details.ts";
import { clientAddress } from "../options.ts";
import { restart, snapshot, startOwn } from "../shared_steps.ts";

const programOf = ({ service, options }: Context): Programmed => ({
  service,
  program: "zookeeper",
  sources: options,
});

/** The config may no longer name a former version, whose packages are still on the node. */
const howToReinstall = (c: Context, version: string): string =>
  howToInstall(programOf(c), version) ?? programFolder(programOf(c), version);

/** The service's own steps of an upgrade. */
export function serverUpgrade(f: Changes["upgrade" | "downgrade"], c: Context) {
  const { node: n, member, from, to } = f;
  const { unit, classPath, config } = c.options;
  const impact = member.leader ? "the leader: writes stall for one election" : "a follower: writes go on";
  const warning = f.last ? ` (the last server: Quorate does not go back to ${from} after this)` : "";
  return {
    program: programOf(c),
    snapshot: snapshot(c),
    install: (how: string, howFormer: string) => ({
      title: `install ZooKeeper ${to} on ${n.name}, without a restart`,
      command: sh`zk_install ${c.service} ${unit} ${classPath} ${to} ${config} ${how} ${from} ${howFormer}`,
      timeoutMs: 900_000,
    }),
    restart: {
      ...restart(n, c),
      title: `restart ZooKeeper on ${n.name}: ${from} becomes ${to} (${impact})${warning}`,
      ...rollback(n, c, from, to),
    },
    end: endUpgrade(n, to, c),
  };
}

const endUpgrade = (n: HostNode, version: string, c: Context) =>
  endUpgradeStep(
    n,
    settleCommand(n, version, c),
    `record that ZooKeeper ${version} works on ${n.name}, and delete the previous packages`,
  );

function settleCommand(n: HostNode, version: string, c: Context): Command {
  const { unit, classPath, config } = c.options;
  const [address, how] = [clientAddress(n, c.options), howToReinstall(c, version)];
  return sh`zk_settle ${c.service} ${unit} ${address} ${classPath} ${version} ${config} ${how}`;
}

/**
 * Ends the interrupted upgrade of a healthy server that runs `version`. Another installed version has never run, and the next
 * crash would start it unwatched. So `version` is installed again, and the upgrade starts over if the config still asks for it.
 */
export function endInterruptedUpgrade(n: HostNode, version: string, c: Context) {
  const { installed = "another version" } = c.seen.nodes[n.name] ?? {};
  // It is the only step, so without an effect the node would not be checked again.
  if (installed === version) return [{ ...endUpgrade(n, version, c), effect: configures(n, "unchanged") }];
  return [
    ...bringPackages(n, programOf(c), version),
    step(`take-back:${n.name}`, run(settleCommand(n, version, c)), {
      title:
        `install ZooKeeper ${version} again on ${n.name}: that version is still running, and ${installed} never ran there`,
      on: node(n),
      effect: installs(n, version),
      idempotent: true,
      timeoutMs: 900_000,
    }),
  ];
}

/** Starts a server on its own data. If it stopped during its upgrade and does not start, the former version is installed again. */
export function startOrRollBack(n: HostNode, c: Context) {
  const { installed } = c.seen.nodes[n.name] ?? {};
  const { former, back: program, age } = detailsOf(c.seen.nodes[n.name]);
  if (former !== undefined && program !== undefined) {
    const [failed] = program.split(" ");
    return [
      ...bringPackages(n, programOf(c), former),
      step(`start:${n.name}`, run(rollbackCommand(c, former, program)), {
        title: `install ZooKeeper ${former} again on ${n.name} and restart it: ${failed} did not work`,
        on: node(n),
        effect: starts(n, "itself"),
        timeoutMs: 900_000,
        // It restarts the server, which may have become healthy since, while another one failed.
        onlyIf: not(healthy(n)),
      }),
      waitSettled("wait-all", [n], c.seen),
    ];
  }
  return [
    { ...startOwn(n, c), ...rollback(n, c, former, installed) },
    waitServed(n, c.seen, c.joinTimeoutMs, age),
    ...given(
      former !== installed && former !== undefined && installed,
      (version) => [endUpgrade(n, version, c)],
    ),
  ];
}

const rollbackCommand = (c: Context, former: string, program: string): Command =>
  sh`zk_put_back ${c.service} ${c.options.unit} ${c.options.config} ${howToReinstall(c, former)} ${program}`;

function rollback(
  n: HostNode,
  c: Context,
  from: string | undefined,
  to: string | undefined,
): Pick<Step, "undo"> {
  if (from === undefined || to === undefined || from === to) return {};
  const command = rollbackCommand(c, from, programId(c.options, to));
  return { undo: { command, if: not(healthy(n)), effect: effect("restarts", n) } };
}
