/**
 * The upgrade of a member by .deb or .rpm packages, or by an install command: its options, and the order of its steps.
 *
 * @module
 */
import type { Changes } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { OptionsSpec } from "../contract/options.ts";
import type { Command } from "../dsl/command.ts";
import { installs, nothing } from "../dsl/effect.ts";
import { given, run, type Step, step } from "../dsl/step.ts";
import { node as onNode } from "../dsl/where.ts";
import { waitSettled } from "./fence_latch_steps.ts";
import { bringPackages, howToInstall, type Programmed, roomFor } from "./install_source.ts";
import type { PlanContext } from "./steps.ts";

/** A line of sha256sum for a package: `9f2c…  /srv/etcd.deb`. */
const PACKAGE_LINE = "[0-9a-fA-F]{64} +\\*?[^\\s~*][^\\n]*\\.(?:deb|rpm)";

/** How a plugin describes the options `archives` and `installCommands`. */
interface PackageOptions {
  /** A regular expression for the service's versions, and one such version. */
  readonly versions: string;
  readonly example: string;
  /** An example of the package files on the management node. */
  readonly files: string;
  /** Ends the sentence "The command runs on the node and installs". */
  readonly installs: string;
  /** A sentence about which packages to list. */
  readonly packages?: string;
}

/** The options that say where each version comes from. Spread them into the options of a plugin. */
export const packageOptions = ({ versions, example, files, installs, packages }: PackageOptions) => {
  const byVersion = { kind: "map", keys: `^v?${versions}$`, example } as const;
  return {
    archives: {
      ...byVersion,
      doc:
        "For upgrades: .deb or .rpm packages on the management node. Each key is a version, and its value is " +
        `the output of sha256sum for the package files.${packages === undefined ? "" : ` ${packages}`}`,
      values: `^${PACKAGE_LINE}(?:\\n${PACKAGE_LINE})*\\n?$`,
      valueExample: `the output of \`sha256sum ${files}\``,
    },
    installCommands: {
      ...byVersion,
      doc: "Your own install command for each version, as an alternative to archives. " +
        `The command runs on the node and installs ${installs}`,
    },
  } as const satisfies OptionsSpec;
};

/** What a plugin supplies for the upgrade of one member. `Id`: the ids of its steps. */
export interface PackageUpgrade<Id extends string> {
  readonly program: Programmed;
  /** The snapshot before the first member (S18). */
  readonly snapshot: readonly Step<Id>[];
  /**
   * Installs the new version without a restart, after it has written the mark `former`. `how` and `howFormer` are the argument
   * HOW of `quorate_install`, for the new and for the present version.
   */
  readonly install: (how: string, howFormer: string) => {
    readonly title: string;
    readonly command: Command;
    readonly timeoutMs: number;
  };
  readonly restart: Step<Id>;
  /** Deletes the mark `former` and the packages; see `endUpgradeStep`. */
  readonly end: Step<Id>;
}

type VersionChange = Changes["upgrade" | "downgrade"];

/** The phases of `upgrade` and `downgrade`, in their usual order. `upgradeOf` supplies the service's steps. */
export function upgradePhases<C extends PlanContext<unknown>, Id extends string>(
  upgradeOf: (change: VersionChange, context: C) => PackageUpgrade<Id>,
) {
  return {
    /** These steps run only before the first member is upgraded. */
    prepareUpgrade: (change: VersionChange, context: C) => {
      const { seen, nodes } = context;
      const isFirst = seen.members.every((member) =>
        member.id === change.member.id || member.version !== change.to
      );
      const hosts = nodes.filter(({ name }) => seen.members.some((member) => member.node === name));
      return given(isFirst, () => [...roomFor(hosts, "/usr"), ...upgradeOf(change, context).snapshot]);
    },
    /** The packages of the present version are copied too, for a rollback. */
    install: (change: VersionChange, context: C) => {
      const { node, from, to } = change;
      const { program, install } = upgradeOf(change, context);
      const { command, ...options } = install(
        howToInstall(program, to) ?? "",
        howToInstall(program, from) ?? "",
      );
      return [
        ...bringPackages(node, program, to),
        ...bringPackages(node, program, from, ":former"),
        step(`install:${node.name}`, run(command), {
          ...options,
          on: onNode(node),
          effect: installs(node, to),
          idempotent: true,
        }),
      ];
    },
    switchVersion: (
      change: VersionChange,
      context: C,
    ) => [upgradeOf(change, context).restart, waitSettled("wait-all", [change.node], context.seen)],
    endUpgrade: (change: VersionChange, context: C) => [upgradeOf(change, context).end],
  };
}

/** The steps of `upgrade` and `downgrade`. */
export function packageUpgrade<Id extends string>(
  change: VersionChange,
  context: PlanContext<unknown>,
  upgrade: PackageUpgrade<Id>,
) {
  const { prepareUpgrade, install, switchVersion, endUpgrade } = upgradePhases(() => upgrade);
  return [prepareUpgrade, install, switchVersion, endUpgrade].flatMap((phase) => [...phase(change, context)]);
}

/**
 * The steps that install a version on a node whose member does not run, for `joinerVersion`. `install` gets the argument
 * HOW of `quorate_install`. There are none if the config has no source for that version.
 */
export const installForJoin = (
  node: HostNode,
  program: Programmed,
  version: string,
  install: (how: string) => Command,
): readonly Step[] =>
  given(howToInstall(program, version), (how) => [
    ...bringPackages(node, program, version),
    step(`install:${node.name}`, run(install(how)), {
      title: `install version ${version} on ${node.name}`,
      on: onNode(node),
      effect: installs(node, version),
      idempotent: true,
      timeoutMs: 900_000,
    }),
  ]);

/** Ends the upgrade of a member that is healthy with its new version. From then on there is no rollback. */
export const endUpgradeStep = (node: HostNode, command: Command, title: string): Step<`works:${string}`> =>
  step(`works:${node.name}`, run(command), { title, on: onNode(node), effect: nothing, idempotent: true });
