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
  installForJoin,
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

const programOf = ({ service, options }: Pick<Context, "service" | "options">): Programmed => ({
  service,
  program: "zookeeper",
  sources: options,
});

/**
 * How to reinstall a former version. The config may no longer name that version, but its packages are still
 * on the node.
 */
const howToReinstall = (context: Context, version: string): string =>
  howToInstall(programOf(context), version) ?? programFolder(programOf(context), version);

/** The service's own steps of an upgrade. */
export function serverUpgrade(change: Changes["upgrade" | "downgrade"], context: Context) {
  const { node, member, from, to } = change;
  const { unit, classPath, config, java } = context.options;
  const impact = member.leader ? "the leader: writes stall for one election" : "a follower: writes go on";
  const warning = change.last ? ` (the last server: Quorate does not go back to ${from} after this)` : "";
  return {
    program: programOf(context),
    snapshot: snapshot(context),
    install: (how: string, howFormer: string) => ({
      title: `install ZooKeeper ${to} on ${node.name}, without a restart`,
      command:
        sh`zk_install ${context.service} ${unit} ${classPath} ${to} ${config} ${how} ${from} ${howFormer} ${java}`,
      timeoutMs: 900_000,
    }),
    restart: {
      ...restart(node, context),
      title: `restart ZooKeeper on ${node.name}: ${from} becomes ${to} (${impact})${warning}`,
      ...rollback(node, context, from, to),
    },
    end: endUpgrade(node, to, context),
  };
}

/** Installs a version on a node whose server does not run. Servers accept a peer of the previous version. */
export function installBeforeJoin(
  host: HostNode,
  version: string,
  context: Pick<Context, "service" | "options">,
) {
  const { unit, classPath, config } = context.options;
  return installForJoin(
    host,
    programOf(context),
    version,
    (how) => sh`zk_install_for_join ${context.service} ${unit} ${classPath} ${version} ${config} ${how}`,
  );
}

const endUpgrade = (node: HostNode, version: string, context: Context) =>
  endUpgradeStep(
    node,
    settleCommand(node, version, context),
    `record that ZooKeeper ${version} works on ${node.name}, and delete the previous packages`,
  );

function settleCommand(node: HostNode, version: string, context: Context): Command {
  const { unit, classPath, config } = context.options;
  const address = clientAddress(node, context.options);
  const how = howToReinstall(context, version);
  return sh`zk_settle ${context.service} ${unit} ${address} ${classPath} ${version} ${config} ${how}`;
}

/**
 * Ends the interrupted upgrade of a healthy server that runs `version`. If another version is installed, it
 * has never run, and the next crash would start it with no rollback. So `version` is installed again, and the
 * upgrade starts over if the config still asks for it.
 */
export function endInterruptedUpgrade(host: HostNode, version: string, context: Context) {
  const { installed = "another version" } = context.seen.nodes[host.name] ?? {};
  // Declare an effect, because this is the only step, and without an effect the node would not be checked
  // again.
  if (installed === version) {
    return [{ ...endUpgrade(host, version, context), effect: configures(host, "unchanged") }];
  }
  return [
    ...bringPackages(host, programOf(context), version),
    step(`take-back:${host.name}`, run(settleCommand(host, version, context)), {
      title:
        `install ZooKeeper ${version} again on ${host.name}: that version is still running, and ${installed} never ran there`,
      on: node(host),
      effect: installs(host, version),
      idempotent: true,
      timeoutMs: 900_000,
    }),
  ];
}

/** Starts a server on its own data. If it stopped during its upgrade and does not start, the former version is installed again. */
export function startOrRollBack(host: HostNode, context: Context) {
  const { installed } = context.seen.nodes[host.name] ?? {};
  const { former, back: program, age } = detailsOf(context.seen.nodes[host.name]);
  if (former !== undefined && program !== undefined) {
    const [failed] = program.split(" ");
    return [
      ...bringPackages(host, programOf(context), former),
      step(`start:${host.name}`, run(rollbackCommand(context, former, program)), {
        title: `install ZooKeeper ${former} again on ${host.name} and restart it: ${failed} did not work`,
        on: node(host),
        effect: starts(host, "itself"),
        timeoutMs: 900_000,
        // The rollback restarts the server, so skip it if the server has become healthy meanwhile. Another
        // server may have failed since.
        onlyIf: not(healthy(host)),
      }),
      waitSettled("wait-all", [host], context.seen),
    ];
  }
  const wasUpgraded = former !== undefined && former !== installed;
  return [
    { ...startOwn(host, context), ...rollback(host, context, former, installed) },
    waitServed(host, context.seen, context.joinTimeoutMs, age),
    ...given(wasUpgraded && installed, (version) => [endUpgrade(host, version, context)]),
  ];
}

const rollbackCommand = (context: Context, former: string, program: string): Command =>
  sh`zk_put_back ${context.service} ${context.options.unit} ${context.options.config} ${
    howToReinstall(context, former)
  } ${program}`;

function rollback(
  node: HostNode,
  context: Context,
  from: string | undefined,
  to: string | undefined,
): Pick<Step, "undo"> {
  if (from === undefined || to === undefined || from === to) return {};
  const command = rollbackCommand(context, from, programId(context.options, to));
  return { undo: { command, if: not(healthy(node)), effect: effect("restarts", node) } };
}
