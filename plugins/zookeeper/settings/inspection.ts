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

/** The list of servers is compared through the member list, and the client port through the sockets. Scripts add flags for logs. */
const IGNORED =
  /^((server|group|weight)\.\d+|dynamicConfigFile|peerType|clientPort(Address)?|-Dzookeeper\.(log|root\.logger).*|-D(?!zookeeper\.|jute\.|java\.security\.|javax\.).*)$/;

export const zookeeperEffective = (options: ZooKeeperOptions): EffectiveSettingsReader => ({
  ask: () => askSettings("running", `${propertiesOf(options.config)} && echo && ${JAVA_FLAGS}`),
  read: ({ running }) => settingsOf(running, IGNORED),
});

/** The keys of `QuorumPeerConfig.parseProperties` in 3.8 and 3.9 that a config may set. */
export const READ_DIRECTLY: readonly string[] =
  `tickTime initLimit syncLimit connectToLearnerMasterLimit electionAlg
  maxClientCnxns minSessionTimeout maxSessionTimeout clientPortListenBacklog secureClientPort secureClientPortAddress
  observerMasterPort localSessionsEnabled localSessionsUpgradingEnabled quorumListenOnAllIPs syncEnabled sslQuorum
  portUnification sslQuorumReloadCertFiles oraclePath autopurge.snapRetainCount autopurge.purgeInterval
  quorum.auth.enableSasl quorum.auth.serverRequireSasl quorum.auth.learnerRequireSasl quorum.auth.learner.saslLoginContext
  quorum.auth.server.saslLoginContext quorum.auth.kerberos.servicePrincipal quorum.cnxn.threads.size
  metricsProvider.className jvm.pause.monitor jvm.pause.info-threshold.ms jvm.pause.warn-threshold.ms jvm.pause.sleep.time.ms
  multiAddress.enabled multiAddress.reachabilityCheckEnabled multiAddress.reachabilityCheckTimeoutMs`.split(
    /\s+/,
  );

/** The rest of these names is the operator's, or a provider's. */
const OPEN_ENDED = /^(authProvider|metricsProvider|superUser)\./;

export const zookeeperSettingsTest = (options: ZooKeeperOptions): SettingsTest => ({
  option: "options.settings",
  keys: Object.keys(options.settings),
  ask: (_, settings) =>
    options.container || Object.keys(settings).every((key) => READ_DIRECTLY.includes(key))
      ? ""
      : `${text}\nask keys 0 zk_known_keys ${quote(options.classPath)}\n`,
  read({ keys }, settings) {
    const others = Object.keys(settings).filter((key) =>
      !READ_DIRECTLY.includes(key) && !OPEN_ENDED.test(key)
    );
    const found: readonly string[] = outputOf(keys)?.match(/.+/g) ?? [];
    if (others.length > 0 && !found.includes("snapCount")) {
      return {
        untested: keys ? lastErrorOf(keys) ?? "its jars could not be read" : "it runs in a container",
      };
    }
    const known = [...new Set([...READ_DIRECTLY, ...found])];
    return { ignored: others.filter((key) => !known.includes(key)), known };
  },
});
