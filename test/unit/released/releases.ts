/**
 * The earlier releases, the oldest first. Each one has a journal in this folder.
 *
 * @module
 */
const releases = [
  { version: "0.1.0", commit: "200c7f0" },
  { version: "0.1.0", commit: "1dabca14" },
  { version: "0.2.0", commit: "f6d9f70e" },
  { version: "0.3.0", commit: "45282dd3" },
  { version: "0.4.0", commit: "168404fd" },
  { version: "0.5.0", commit: "db2bc051" },
  { version: "0.6.0", commit: "5fc607d4" },
  { version: "0.7.0", commit: "4275f640" },
  { version: "0.8.0", commit: "5ea7f840" },
  { version: "0.9.0", commit: "4ae1aad78" },
] as const;

export const RELEASES: readonly string[] = releases.map(({ commit }) => commit);
export const LAST_RELEASE = releases.reduce((_, later) => later);
