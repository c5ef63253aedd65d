/**
 * Settings that are given as flags of Java. ZooKeeper turns each key of zoo.cfg that it does not parse itself into the system
 * property `zookeeper.KEY`. So such a setting can be given either way, and zoo.cfg wins.
 *
 * @module
 */

/** The value that these flags give a setting. Of two flags for one setting, Java uses the last. */
export function flagValue(flags: readonly string[], key: string): string | undefined {
  const prefix = `-Dzookeeper.${key}=`;
  return flags.findLast((flag) => flag.startsWith(prefix))?.slice(prefix.length);
}
