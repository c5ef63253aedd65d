/**
 * Settings that are given as flags of Java; see given.ts.
 *
 * @module
 */

/** The value that these flags give a setting. Of two flags for one setting, Java uses the last. */
export function flagValue(flags: readonly string[], key: string): string | undefined {
  const prefix = `-Dzookeeper.${key}=`;
  return flags.findLast((flag) => flag.startsWith(prefix))?.slice(prefix.length);
}
