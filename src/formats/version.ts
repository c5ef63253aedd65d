/**
 * Versions of a service's program, `MAJOR.MINOR.PATCH`.
 *
 * @module
 */

/** A released version. */
export type Version = readonly [major: number, minor: number, patch: number];

/** Reads `3.5.30`, whatever follows it; undefined where it is no version. */
export function parseVersion(text: string | undefined): Version | undefined {
  const [, major, minor, patch] = /^(\d+)\.(\d+)(?:\.(\d+))?/.exec(text ?? "") ?? [];
  return major === undefined ? undefined : [Number(major), Number(minor), Number(patch ?? 0)];
}

export const compareVersions = (a: Version, b: Version): number => a[0] - b[0] || a[1] - b[1] || a[2] - b[2];
export const below = (a: Version, b: Version): boolean => compareVersions(a, b) < 0;
/** 3.6 as 306, so that neighbours differ by one. */
export const minorOf = (v: Version): number => v[0] * 100 + v[1];
export const versionText = (v: Version): string => v.join(".");

/** Those of these texts that are versions. */
export const versionsIn = (texts: readonly (string | undefined)[]): readonly Version[] =>
  texts.map(parseVersion).filter((v) => v !== undefined);
