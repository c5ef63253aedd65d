/**
 * Installs a version of a service's binary on a node, from files of the management node or by a command of the config. For
 * plugins that upgrade their members.
 *
 * @module
 */
import { createHash } from "node:crypto";
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { sh } from "../dsl/command.ts";
import { nothing, preflightOn } from "../dsl/effect.ts";
import { eachInLane, waitSettled } from "./fence_latch_steps.ts";
import { healthy } from "../dsl/probe.ts";
import { put, run, step, wait } from "../dsl/step.ts";
import { type Version, versionsIn } from "../formats/version.ts";
import { node as onNode } from "../dsl/where.ts";

/** `HASH  PATH`, or `HASH *PATH` in binary mode. */
const CHECKSUM_LINE = /^(\S+) +\*?(\S.*)$/s;
const PACKAGE_FILE = /\.(?:deb|rpm)$/;

/** The shortest wait for a started member, even if its time to join has run out. */
const MIN_WAIT_MS = 5_000;

/** The options that say where each version comes from. The keys are versions. */
export interface ProgramSources {
  /** Files on the management node: lines of `SHA256  PATH`, as sha256sum prints them. */
  readonly archives?: Readonly<Record<string, string>>;
  /** Commands that install a version on a node. */
  readonly installCommands?: Readonly<Record<string, string>>;
}

/** A file of the management node. */
export interface ProgramFile {
  readonly path: string;
  /** Lower-case hex. */
  readonly sha256: string;
}

export type ProgramSource =
  /** A release archive: its programs replace the installed ones. */
  | { readonly by: "archive"; readonly file: ProgramFile }
  /** Packages: the node's package manager installs them. */
  | { readonly by: "packages"; readonly files: readonly ProgramFile[] }
  /** A command of the config, which runs on the node. */
  | { readonly by: "command"; readonly command: string };

/** The versions for which the config has a source. */
export const broughtVersions = (
  { archives = {}, installCommands = {} }: ProgramSources,
): readonly Version[] =>
  versionsIn([...new Set([...Object.keys(archives), ...Object.keys(installCommands)])]);

/** Reads one line of `sha256sum`. */
export function checksumLine(line: string): ProgramFile | undefined {
  const [, sha256, path] = CHECKSUM_LINE.exec(line) ?? [];
  return sha256 === undefined || path === undefined ? undefined : { sha256, path };
}

/** Where a version comes from. If the config has both a command and an archive, the command is used. */
export function sourceOf(
  { archives = {}, installCommands = {} }: ProgramSources,
  version: string,
): ProgramSource | undefined {
  const command = installCommands[version];
  if (command !== undefined) return { by: "command", command };
  const files = (archives[version] ?? "").split("\n").flatMap((line) => checksumLine(line) ?? []);
  const [file] = files;
  if (file === undefined) return undefined;
  return PACKAGE_FILE.test(file.path) ? { by: "packages", files } : { by: "archive", file };
}

/** The files that a version comes from; none if a command installs it. */
export function programFiles(sources: ProgramSources, version: string): readonly ProgramFile[] {
  const source = sourceOf(sources, version);
  if (source?.by === "archive") return [source.file];
  return source?.by === "packages" ? source.files : [];
}

/**
 * Identifies a program by its version and its source, because two builds can have the same version. Nodes store this id, so
 * it has only a hash of a command, which may contain a secret.
 */
export function programId(sources: ProgramSources, version: string): string {
  const source = sourceOf(sources, version);
  const hashes = source?.by === "command"
    ? [createHash("sha256").update(source.command).digest("hex")]
    : programFiles(sources, version).map((file) => file.sha256);
  return `${version} ${hashes.map((hash) => hash.slice(0, 12)).join("-")}`.trim();
}

/** Whether an id that a node has stored is that of this program. Up to 0.9.0, an id had the command itself. */
export function isProgram(stored: string | undefined, sources: ProgramSources, version: string): boolean {
  const source = sourceOf(sources, version);
  return stored === programId(sources, version) ||
    (source?.by === "command" && stored === `${version} ${source.command}`.trim());
}

/** The service whose program is installed. */
export interface Programmed {
  readonly service: string;
  /** The name of its folder on a node, e.g. "etcd". */
  readonly program: string;
  readonly sources: ProgramSources;
}

/** The folder on a node for the files of a version. */
export const programFolder = ({ service, program }: Programmed, version: string): string =>
  `/var/lib/quorate/${service}/${program}-${version}`;

/** The argument HOW of `quorate_install`: a folder with packages, or a command. Undefined for a release archive. */
export function howToInstall(program: Programmed, version: string): string | undefined {
  const source = sourceOf(program.sources, version);
  if (source?.by === "packages") return programFolder(program, version);
  return source?.by === "command" ? source.command : undefined;
}

/** Checks, before the first member changes, that each node has room in `folder` for a new version beside the present one. */
export const roomFor = (nodes: readonly HostNode[], folder: string) =>
  eachInLane(nodes, (node) => [
    step(`room:${node.name}`, run(sh`quorate_room ${node.name} ${folder}`), {
      title: `check that ${node.name} has room for another version`,
      on: onNode(node),
      effect: preflightOn(node),
      idempotent: true,
    }),
  ]);

/** Copies the packages of a version to a node. `idSuffix` is part of the step ids, so that one change can copy two versions. */
export function bringPackages(node: HostNode, program: Programmed, version: string, idSuffix = "") {
  const source = sourceOf(program.sources, version);
  return (source?.by === "packages" ? source.files : []).map((file, index) => {
    const name = file.path.slice(file.path.lastIndexOf("/") + 1);
    const id = `bring:${node.name}${idSuffix}${index === 0 ? "" : `:${index + 1}`}` as const;
    return bringFile(id, node, file, `${programFolder(program, version)}/${name}`, name);
  });
}

export const bringFile = <const Id extends string>(
  id: Id,
  node: HostNode,
  file: ProgramFile,
  to: string,
  label: string,
) =>
  step(id, put(file.path, to, file.sha256), {
    title: `copy ${label} to ${node.name} and verify its hash there`,
    on: onNode(node),
    effect: nothing,
    idempotent: true,
    timeoutMs: 600_000,
  });

/**
 * Waits until a started member is healthy. If its new binary hangs, systemd may still report the unit as active, and each run
 * would begin the wait again. So the wait counts from the start of the process. A check reads that `ageSeconds` with `quorate_age`
 * while a rollback is possible. If it is undefined, the wait counts from now.
 */
export function waitServed(
  node: HostNode,
  seen: Observation,
  joinTimeoutMs: number,
  ageSeconds: string | undefined,
) {
  const age = Number(ageSeconds ?? NaN);
  const isActive = seen.nodes[node.name]?.unit.active === "active";
  if (!isActive || Number.isNaN(age)) return waitSettled("wait-all", [node], seen);
  return step("wait-all", wait(healthy(node)), {
    title: `wait until ${node.name} serves with its current binary`,
    timeoutMs: Math.max(MIN_WAIT_MS, joinTimeoutMs - 1000 * age),
  });
}
