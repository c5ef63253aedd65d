/**
 * Computes the next stage from the versions that the members run to the version in the config. Each stage
 * moves up or down by one minor version. Before each stage, all members need the patch release that the next
 * minor version requires.
 *
 * @module
 */
import { below, compareVersions, minorOf, parseVersion, type Version, versionText } from "quorate";
import { patchBefore } from "../versions/rules.ts";

/** The version in the config. `3.6` means any 3.6.x; `exact` is undefined then. */
export interface WantedVersion {
  readonly text: string;
  readonly minor: number;
  readonly exact: Version | undefined;
}

export function wantedOf(text: string): WantedVersion | undefined {
  const [, minor, patch] = /^3\.(\d+)(?:\.(\d+))?$/.exec(text) ?? [];
  return minor === undefined ? undefined : {
    text,
    minor: 300 + Number(minor),
    exact: patch === undefined ? undefined : [3, Number(minor), Number(patch)],
  };
}

/** The versions that are acceptable: of minor version `minor`, and exactly `exact` or at least `least` if that is set. */
export interface VersionRange {
  readonly minor: number;
  readonly exact?: Version | undefined;
  readonly least?: Version | undefined;
}

/** The next versions that all members need. `due`: whether a member with this version still has to be changed. */
export interface UpgradeStage extends VersionRange {
  readonly due: (version: Version) => boolean;
  /** A downgrade: the members that are due run later versions. */
  readonly down?: true;
}

/**
 * The patch that all members need before a downgrade from this minor version. 3.6 before 3.6.5 may never convert its data to the
 * earlier format (etcd-io/etcd#20496). 3.7 before 3.7.2 may call its log readable for 3.6 although it is not (#22201).
 */
const PATCH_BEFORE_DOWNGRADE: Readonly<Record<number, Version>> = { 306: [3, 6, 5], 307: [3, 7, 2] };

export function stageOf(running: readonly Version[], wanted: WantedVersion): UpgradeStage {
  const minors = [...running.map(minorOf), wanted.minor];
  const lowest = Math.min(...minors);
  const highest = Math.max(...minors);
  const { minor, exact } = wanted;
  if (highest > minor) {
    // If another member runs an earlier minor version, no data was converted to the later format yet.
    const isConverted = running.every((v) => minorOf(v) === highest);
    const patchFirst = isConverted
      ? patchStage(running, highest, PATCH_BEFORE_DOWNGRADE[highest])
      : undefined;
    return patchFirst ??
      { ...rangeFor(highest - 1, wanted), due: (version) => minorOf(version) === highest, down: true };
  }
  if (lowest < minor) {
    const next = lowest + 1;
    return patchStage(running, lowest, patchBefore[next]) ??
      { ...rangeFor(next, wanted), due: (version) => minorOf(version) === lowest };
  }
  const isTooNew = (version: Version): boolean => exact !== undefined && below(exact, version);
  return running.some(isTooNew)
    ? { minor, exact, due: isTooNew, down: true }
    : { minor, exact, due: (version) => exact !== undefined && below(version, exact) };
}

/** The stage that brings members of this minor version to the required patch. Undefined if all have it. */
function patchStage(
  running: readonly Version[],
  minor: number,
  least: Version | undefined,
): UpgradeStage | undefined {
  const lacksPatch = (version: Version): boolean =>
    minorOf(version) === minor && least !== undefined && below(version, least);
  return running.some(lacksPatch) ? { minor, least, due: lacksPatch } : undefined;
}

/**
 * The acceptable versions within one minor version. For an intermediate minor version, the patch must be
 * recent enough for the next stage.
 */
function rangeFor(minor: number, { minor: last, exact }: WantedVersion): VersionRange {
  if (minor === last) return { minor, exact };
  return { minor, least: minor < last ? patchBefore[minor + 1] : PATCH_BEFORE_DOWNGRADE[minor] };
}

/**
 * The stages after this stage. A node has only one version installed, so the config must have a source for
 * each later version.
 */
export function laterStages(
  { minor }: Pick<UpgradeStage, "minor">,
  wanted: WantedVersion,
): readonly VersionRange[] {
  const direction = Math.sign(wanted.minor - minor);
  return Array.from(
    { length: Math.abs(wanted.minor - minor) },
    (_, i) => rangeFor(minor + direction * (i + 1), wanted),
  );
}

export const fits = (version: Version, { minor, exact, least }: VersionRange): boolean =>
  minorOf(version) === minor && (exact === undefined || compareVersions(version, exact) === 0) &&
  (least === undefined || !below(version, least));

export const minorIn = (version: string | undefined): number | undefined => {
  const parsed = parseVersion(version);
  return parsed && minorOf(parsed);
};

/** Minor versions are numbers such as 306, which is written "3.6". */
export const minorText = (minor: number): string => `3.${minor - 300}`;

export function rangeText({ minor, exact, least }: VersionRange): string {
  if (exact !== undefined) return versionText(exact);
  if (least !== undefined) return `${versionText(least)} or a later ${minorText(minor)}`;
  return minorText(minor);
}
