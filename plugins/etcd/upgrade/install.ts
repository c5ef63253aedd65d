/**
 * Installs another version of etcd on a node, without restarting a running etcd.
 *
 * The former binaries stay beside the new ones, so a member can roll back without a download. After a
 * rollback, the package manager would still have the new version on record, and its next update could install
 * yet another version. So the former package is then installed again. Its files are copied to the node before
 * anything is replaced.
 *
 * @module
 */
import {
  bringFile,
  bringPackages,
  given,
  type HostNode,
  howToInstall,
  installs,
  management,
  minorOf,
  node,
  nothing,
  parseVersion,
  programFiles,
  programFolder,
  type Programmed,
  run,
  sh,
  sourceOf,
  step,
  versionText,
} from "quorate";
import type { Context } from "../context.ts";
import { laterStages, wantedOf } from "./next_version.ts";
import { newestAvailable } from "./path.ts";
import { detailsOf } from "../details.ts";

const UNPACK_TIMEOUT_MS = 180_000;
const INSTALL_COMMAND_TIMEOUT_MS = 900_000;

export type Installer = Pick<Context, "service" | "options">;

const programsOf = ({ service, options }: Installer): Programmed => ({
  service,
  program: "etcd",
  sources: options,
});

const archiveOf = (version: string, context: Installer): string =>
  `${programFolder(programsOf(context), version)}.tar.gz`;

/**
 * Copies the files of `version` to the node, and those of `from` for a rollback. There are no steps if the
 * config has no source for `version`.
 */
export function copyVersion(node: HostNode, version: string, context: Installer, from?: string) {
  const source = sourceOf(context.options, version);
  if (source === undefined) return [];
  if (source.by === "archive") {
    return [
      bringFile(`bring:${node.name}`, node, source.file, archiveOf(version, context), `etcd ${version}`),
    ];
  }
  return [
    ...bringPackages(node, programsOf(context), version),
    ...given(from, (former) => bringPackages(node, programsOf(context), former, ":former")),
  ];
}

/** Installs what `copyVersion` has copied. */
export const installVersion = (host: HostNode, version: string, context: Installer, from?: string) =>
  given(sourceOf(context.options, version), () => {
    const { unit, dataDir, binary, envFile } = context.options;
    // The command that installs this version. An archive has none, and is unpacked.
    const how = howToInstall(programsOf(context), version);
    const former = from === undefined ? undefined : howToInstall(programsOf(context), from);
    return [
      step(
        `install:${host.name}`,
        run(
          how === undefined
            ? sh`etcd_install ${unit} ${dataDir} ${binary} ${version} ${archiveOf(version, context)}`
            : sh`etcd_install_by ${unit} ${dataDir} ${binary} ${version} ${envFile} ${how} ${former ?? []}`,
        ),
        {
          title: `install etcd ${version} on ${host.name}, without a restart`,
          on: node(host),
          effect: installs(host, version),
          idempotent: true,
          timeoutMs: how === undefined ? UNPACK_TIMEOUT_MS : INSTALL_COMMAND_TIMEOUT_MS,
        },
      ),
    ];
  });

/**
 * If an operator has installed the version, checks that the unit starts that binary. Otherwise a restart would
 * change nothing.
 */
export const checkUnitStartsBinary = (host: HostNode, version: string, { seen, options }: Context) => {
  const facts = seen.nodes[host.name];
  const { unit, dataDir, binary } = options;
  const isInstalledByOperator = facts?.installed === version && detailsOf(facts).former === undefined;
  return given(isInstalledByOperator, () => [
    step(`starts-it:${host.name}`, run(sh`etcd_install ${unit} ${dataDir} ${binary} ${version}`), {
      title: `check that ${unit} on ${host.name} starts ${binary}, which is already etcd ${version}`,
      on: node(host),
      effect: nothing,
      idempotent: true,
    }),
  ]);
};

/** The last arguments of `etcd_put_back`: the file with etcd's settings, and how to install the former version again. */
export function reinstallArguments(context: Context, version: string): readonly string[] {
  const how = howToInstall(programsOf(context), version);
  return how === undefined ? [] : [context.options.envFile, how];
}

/**
 * Verifies the archives of all versions after `next`, up to `wanted`, so that a damaged archive does not stop
 * the upgrade halfway. The files of `next` are verified when they are copied.
 */
export function verifyLaterArchives(next: string, wanted: string | undefined, { options }: Context) {
  const from = parseVersion(next);
  const to = wantedOf(wanted ?? "");
  if (from === undefined || to === undefined) return [];
  const versions = laterStages({ minor: minorOf(from) }, to).map((stage) => newestAvailable(options, stage))
    .filter((v) => v !== undefined);
  const files = versions.flatMap((v) => programFiles(options, versionText(v)));
  const versionNames = versions.map(versionText).join(" and ");
  const checksums = files.map(({ sha256, path }) => `${sha256}  ${path}`);
  return given(files.length > 0, () => [
    step(
      "archives",
      run(sh`printf '%s\\n' ${checksums} | sha256sum --check --quiet`),
      {
        title: `verify the checksums of the archives for ${versionNames} on this machine`,
        on: management,
        effect: nothing,
        idempotent: true,
        timeoutMs: 600_000,
      },
    ),
  ]);
}
