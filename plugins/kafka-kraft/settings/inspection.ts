/**
 * Reads the properties that a controller runs with, and asks the installed Kafka about those of the config.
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
import type { KafkaKraftOptions } from "../options.ts";

/**
 * Matches the keys that are not compared. The voters are compared through the member list, and the
 * directories by the node check (S3). Start scripts add flags for logging.
 */
const UNCOMPARED_KEYS =
  /^(controller\.quorum\.(voters|bootstrap\.servers)|(node|broker)\.id|(metadata\.)?log\.dirs?|advertised\.listeners|-D(?!java\.security\.|javax\.).*)$/;

/** Prints the `KEY=VALUE` after each `--override` of the process, a line each. Values with a line break are left out. */
const PRINT_OVERRIDES = `quorate_filter_words "$pid" sed -znE '/^--override$/{n;/\\n/!p}' | tr '\\000' '\\n'`;

export const controllerEffective = (options: KafkaKraftOptions): EffectiveSettingsReader => ({
  ask: () =>
    askSettings("running", `${propertiesOf(options.config)} && echo && ${JAVA_FLAGS} && ${PRINT_OVERRIDES}`),
  read: ({ running }) => settingsOf(running, UNCOMPARED_KEYS),
});

/** Kafka's own list lacks the keys of its authorizer, its internal keys, and the prefixes that it passes on to plugins. */
const VALID_UNLISTED_KEYS =
  /^(super\.users|allow\.everyone\.if\.no\.acl\.found|server\.max\.startup\.time\.ms|(unstable|config\.providers|rsm\.config|rlmm\.config|confluent)\..*)$/;

export const controllerSettingsTest = (options: KafkaKraftOptions): SettingsTest => ({
  option: "options.settings",
  keys: Object.keys(options.settings),
  ask(_, settings) {
    const pairs = Object.entries(settings).map(([key, value]) => `${key}=${value}`);
    const testArguments = [options.home, options.config, ...pairs].map(quote).join(" ");
    return `ask keys 0 kafka_known_keys "$unit" ${quote(options.home)}\n` +
      `ask rejected 0 kafka_rejects "$unit" ${testArguments}\n`;
  },
  read({ keys, rejected }, settings) {
    const known: readonly string[] = outputOf(keys)?.match(/.+/g) ?? [];
    // Every release has this key, so output without it is not the list.
    if (!known.includes("node.id")) {
      return { untested: lastErrorOf(keys) ?? "Kafka does not list its properties" };
    }
    const isRead = (key: string): boolean =>
      known.includes(key) || VALID_UNLISTED_KEYS.test(key) ||
      (key.startsWith("listener.name.") && known.some((knownKey) => key.endsWith(`.${knownKey}`)));
    return {
      ignored: Object.keys(settings).filter((key) => !isRead(key)),
      known,
      rejected: outputOf(rejected)?.trim() || undefined,
    };
  },
});
