/**
 * Parses and compares the versions of a service, `MAJOR.MINOR.PATCH`.
 *
 * @module
 */

/** A released version. */
export type Version = readonly [major: number, minor: number, patch: number];

/** Parses `3.5.30`, and ignores any suffix. Undefined if the text is not a version. */
export function parseVersion(text: string | undefined): Version | undefined {
  const [, major, minor, patch] = /^(\d+)\.(\d+)(?:\.(\d+))?/.exec(text ?? "") ?? [];
  return major === undefined ? undefined : [Number(major), Number(minor), Number(patch ?? 0)];
}

export const compareVersions = (first: Version, second: Version): number =>
  first[0] - second[0] || first[1] - second[1] || first[2] - second[2];
export const below = (first: Version, second: Version): boolean => compareVersions(first, second) < 0;
/** 3.6 as 306, so that consecutive minor versions differ by one. */
export const minorOf = (version: Version): number => version[0] * 100 + version[1];
export const versionText = (version: Version): string => version.join(".");

/** Parses the texts, and omits those that are not versions. */
export const versionsIn = (texts: readonly (string | undefined)[]): readonly Version[] =>
  texts.map(parseVersion).filter((v) => v !== undefined);
