/**
 * Rolling upgrades. Kafka writes its log in the format of metadata.version, which Quorate does not raise. So the former release can
 * still run on the data: a controller that does not start is rolled back, and an unfinished upgrade can be given up.
 *
 * @module
 */
import * as q from "quorate";
import { advise, afterFailedUpgrade, type HostNode, run, sh, step } from "quorate";
import { waitBroker } from "../broker/steps.ts";
import { type Context, layout } from "../context.ts";
import { detailsOf } from "../details.ts";
import type { KafkaKraftOptions } from "../options.ts";

const RELEASES = ["3.9", "4.0", "4.1", "4.2", "4.3", "4.4"];
const INSTALL_MS = 900_000;

export const upgradeOf = (service: string, options: KafkaKraftOptions, nodes: readonly HostNode[]) => ({
  exchanged: (facts: q.NodeFacts) => ![undefined, facts.view?.version].includes(detailsOf(facts).former),
  upgrades: q.upgradesBy({
    called: "Kafka",
    paths: RELEASES.flatMap((from, at) => RELEASES.slice(at + 1).map((to) => [from, to] as const)),
    // Kafka does not raise metadata.version beyond a registered controller's release.
    mayGiveUp: true,
    sources: options,
    ifSilent: advise({
      start: "it",
      with: "a class path that names each jar, as kafka-server-start.sh does",
    }),
    ifFailed: (node) => afterFailedUpgrade(`/var/lib/quorate/${service}/failed`, node),
  }, nodes),
  joinerVersion: {
    install: (node: HostNode, version: string) =>
      q.installForJoin(node, programOf({ service, options }), version, () => {
        const install = sh`kafka_end_upgrade ${installArguments({ service, options }, version)}`;
        return sh`kafka_alone ${options.unit} ${options.home} && ${install}`;
      }),
  },
});

type Installer = Pick<Context, "service" | "options">;

const programOf = ({ service, options }: Installer) => ({ service, program: "kafka", sources: options });

/** The first arguments of the functions in install.sh. */
const installArguments = (context: Installer, version: string): readonly string[] => {
  const { unit, home, config } = context.options;
  return [context.service, unit, home, config, version, q.howToInstall(programOf(context), version) ?? ""];
};

/** The undo of a step that starts the controller with another release than `from`. */
export function rollback(
  node: HostNode,
  context: Context,
  from: string | undefined,
  to = "",
): Pick<q.Step, "undo"> {
  if (from === undefined || from === to) return {};
  const command = sh`kafka_roll_back ${installArguments(context, from)} ${q.programId(context.options, to)}`;
  return { undo: { command, if: q.not(q.healthy(node)), effect: q.restarts(node, { elects: true }) } };
}

/** The service's own steps of an upgrade, without the snapshot. */
export function controllerUpgrade(change: q.Changes["upgrade" | "downgrade"], context: Context) {
  const { node, from, to } = change;
  const warning = change.last ? ` (the last controller: Quorate does not go back to ${from} after this)` : "";
  return {
    program: programOf(context),
    install: (_: string, howFormer: string) => ({
      title: `install Kafka ${to} on ${node.name}, without a restart`,
      command: sh`kafka_upgrade ${installArguments(context, to)} ${from} ${howFormer}`,
      timeoutMs: INSTALL_MS,
    }),
    restart: {
      ...q.restartStep(node, layout(context), { elects: true }),
      title: `restart Kafka on ${node.name}: ${from} becomes ${to}${warning}`,
      ...rollback(node, context, from, to),
    },
    end: q.endUpgradeStep(
      node,
      sh`kafka_end_upgrade ${installArguments(context, to)}`,
      `record that Kafka ${to} works on ${node.name}`,
    ),
  };
}

/**
 * After an interrupted upgrade, reinstalls the release that a healthy controller is running. Otherwise its
 * next start would change the release while no run is there to roll it back.
 */
export const endInterruptedUpgrade = (node: HostNode, version: string, context: Context) => [
  ...q.bringPackages(node, programOf(context), version),
  ...waitBroker(node, context),
  step(`works:${node.name}`, run(sh`kafka_end_upgrade ${installArguments(context, version)}`), {
    title: `end the unfinished upgrade on ${node.name} with Kafka ${version}, which runs there`,
    on: q.node(node),
    effect: q.installs(node, version),
    idempotent: true,
    timeoutMs: INSTALL_MS,
  }),
];
