/**
 * Reads the settings that a server runs with, and finds the keys of the config that ZooKeeper does not read.
 *
 * ZooKeeper cannot be asked for its keys. It reads some from zoo.cfg itself, and turns every other one into the system property
 * `zookeeper.KEY`. Code that reads such a property has its name as a constant, so the installed jars are searched for those.
 *
 * @module
 */
import {
  askSettings,
  type EffectiveSettingsReader,
  JAVA_FLAGS,
  lastErrorOf,
  outputOf,
  propertiesOf,
  quote,
  settingsOf,
  type SettingsTest,
} from "quorate";
import type { ZooKeeperOptions } from "../options.ts";
import text from "./known_keys.sh" with { type: "text" };
import { namesWith, patternOf, zookeeperSettings } from "./table.ts";

/** Patterns for the Java flags that are not compared. */
const IGNORED_FLAGS = [
  // Start scripts add flags for logging, such as -Dzookeeper.log.dir.
  /-Dzookeeper\.(log|root\.logger).*/,
  // Properties that concern neither ZooKeeper nor security, such as -Dfile.encoding.
  /-D(?!zookeeper\.|jute\.|java\.security\.|javax\.).*/,
];
const IGNORED = new RegExp(
  `^(${[...namesWith("listed").map(patternOf), ...IGNORED_FLAGS.map((flag) => flag.source)].join("|")})$`,
);

export const zookeeperEffective = (options: ZooKeeperOptions): EffectiveSettingsReader => ({
  ask: () => askSettings("running", `${propertiesOf(options.config)} && echo && ${JAVA_FLAGS}`),
  read: ({ running }) => settingsOf(running, IGNORED),
});

/** The keys of `QuorumPeerConfig.parseProperties` that a config may set. */
const READ_DIRECTLY = namesWith("onlyInFile").filter((key) =>
  !key.includes("*") && !zookeeperSettings.hasTrait(key, "derived")
);

/** If the search does not find this key, it has not read ZooKeeper's jar. */
const KEY_OF_EVERY_RELEASE = "snapCount";

export const zookeeperSettingsTest = (options: ZooKeeperOptions): SettingsTest => ({
  option: "options.settings",
  keys: Object.keys(options.settings),
  ask: (_, settings) =>
    options.container || Object.keys(settings).every((key) => READ_DIRECTLY.includes(key))
      ? ""
      : `${text}\nask keys 0 zk_known_keys ${quote(options.classPath)}\n`,
  read({ keys }, settings) {
    const others = Object.keys(settings).filter((key) =>
      !READ_DIRECTLY.includes(key) && !zookeeperSettings.hasTrait(key, "openEnded")
    );
    const found: readonly string[] = outputOf(keys)?.match(/.+/g) ?? [];
    if (others.length > 0 && !found.includes(KEY_OF_EVERY_RELEASE)) {
      return {
        untested: keys ? lastErrorOf(keys) ?? "its jars could not be read" : "it runs in a container",
      };
    }
    const known = [...new Set([...READ_DIRECTLY, ...namesWith("beforeUpgrade"), ...found])];
    return { ignored: others.filter((key) => !known.includes(key)), known };
  },
});
