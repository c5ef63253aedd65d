/**
 * Installs another version of etcd on a node. A running etcd is not restarted by this.
 *
 * The former programs stay beside the new ones, so a member can go back without a download. After that, the package manager would
 * still have the new version on record, and its next update could install yet another one. So the former package is installed
 * again afterwards. Its files are copied to the node before anything is replaced.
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
import { later, wantedOf } from "./next_version.ts";
import { brought } from "./path.ts";
import { detailsOf } from "../details.ts";

const programsOf = ({ service, options }: Context): Programmed => ({
  service,
  program: "etcd",
  sources: options,
});

const archiveOf = (version: string, context: Context): string =>
  `${programFolder(programsOf(context), version)}.tar.gz`;

/** `from`: the version that may have to be put back. No steps if the config does not say where `version` comes from. */
export const copyVersion = (node: HostNode, version: string, context: Context, from?: string) =>
  given(
    sourceOf(context.options, version),
    (source) =>
      source.by === "archive"
        ? [bringFile(`bring:${node.name}`, node, source.file, archiveOf(version, context), `etcd ${version}`)]
        : [
          ...bringPackages(node, programsOf(context), version),
          ...given(from, (old) => bringPackages(node, programsOf(context), old, ":former")),
        ],
  );

/** Installs what `copyVersion` has copied. */
export const installVersion = (n: HostNode, version: string, context: Context, from?: string) =>
  given(sourceOf(context.options, version), () => {
    const { unit, dataDir, binary, envFile } = context.options;
    const how = howToInstall(programsOf(context), version);
    const former = from === undefined ? undefined : howToInstall(programsOf(context), from);
    return [
      step(
        `install:${n.name}`,
        run(
          how === undefined
            ? sh`etcd_install ${unit} ${dataDir} ${binary} ${version} ${archiveOf(version, context)}`
            : sh`etcd_install_by ${unit} ${dataDir} ${binary} ${version} ${envFile} ${how} ${former ?? []}`,
        ),
        {
          title: `install etcd ${version} on ${n.name}, without a restart`,
          on: node(n),
          effect: installs(n, version),
          idempotent: true,
          timeoutMs: how === undefined ? 180_000 : 900_000,
        },
      ),
    ];
  });

/** For a version that other hands have installed: a restart of a unit that starts another program would change nothing. */
export const startsIt = (n: HostNode, version: string, { seen, options }: Context) => {
  const facts = seen.nodes[n.name];
  return given(facts?.installed === version && detailsOf(facts).former === undefined && options, (o) => [
    step(`starts-it:${n.name}`, run(sh`etcd_install ${o.unit} ${o.dataDir} ${o.binary} ${version}`), {
      title: `check that ${o.unit} on ${n.name} starts ${o.binary}, which is already etcd ${version}`,
      on: node(n),
      effect: nothing,
      idempotent: true,
    }),
  ]);
};

/** The last arguments of `etcd_put_back`: the file with etcd's settings, and how to install the former version again. */
export function again(context: Context, version: string): readonly string[] {
  const how = howToInstall(programsOf(context), version);
  return how === undefined ? [] : [context.options.envFile, how];
}

/**
 * Checks the files of the versions after `next`, on the way to `wanted`, before the first member changes. Otherwise a damaged one
 * would be found when the members have come as far as the version before it. Those of `next` are checked when they are copied.
 */
export function wholeWay(next: string, wanted: string | undefined, { options }: Context) {
  const [from, to] = [parseVersion(next), wantedOf(wanted ?? "")];
  if (from === undefined || to === undefined) return [];
  const versions = later({ minor: minorOf(from) }, to).map((one) => brought(options, one))
    .filter((v) => v !== undefined);
  const files = versions.flatMap((v) => programFiles(options, versionText(v)));
  return given(files.length > 0 && files, (all) => [
    step(
      "archives",
      run(sh`printf '%s\\n' ${all.map((f) => `${f.sha256}  ${f.path}`)} | sha256sum --check --quiet`),
      {
        title: `verify the checksums of the archives for ${
          versions.map(versionText).join(" and ")
        } on this machine`,
        on: management,
        effect: nothing,
        idempotent: true,
        timeoutMs: 600_000,
      },
    ),
  ]);
}
