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

/** The voters are compared through the member list, and the directories by the check (S3). Scripts add flags for logs. */
const IGNORED =
  /^(controller\.quorum\.(voters|bootstrap\.servers)|(node|broker)\.id|(metadata\.)?log\.dirs?|advertised\.listeners|-D(?!java\.security\.|javax\.).*)$/;

const OVERRIDES = `quorate_filter_words "$pid" sed -znE '/^--override$/{n;/\\n/!p}' | tr '\\000' '\\n'`;

export const controllerEffective = (options: KafkaKraftOptions): EffectiveSettingsReader => ({
  ask: () =>
    askSettings("running", `${propertiesOf(options.config)} && echo && ${JAVA_FLAGS} && ${OVERRIDES}`),
  read: ({ running }) => settingsOf(running, IGNORED),
});

/** Kafka's own list lacks the keys of its authorizer, its internal keys, and the prefixes that it passes on to plugins. */
const UNLISTED =
  /^(super\.users|allow\.everyone\.if\.no\.acl\.found|server\.max\.startup\.time\.ms|(unstable|config\.providers|rsm\.config|rlmm\.config|confluent)\..*)$/;

export const controllerSettingsTest = (options: KafkaKraftOptions): SettingsTest => ({
  option: "options.settings",
  keys: Object.keys(options.settings),
  ask(_, settings) {
    const pairs = Object.entries(settings).map(([key, value]) => `${key}=${value}`);
    return `ask keys 0 kafka_known_keys "$unit" ${quote(options.home)}\n` +
      `ask rejected 0 kafka_rejects "$unit" ${
        [options.home, options.config, ...pairs].map(quote).join(" ")
      }\n`;
  },
  read({ keys, rejected }, settings) {
    const known: readonly string[] = outputOf(keys)?.match(/.+/g) ?? [];
    if (!known.includes("node.id")) {
      return { untested: lastErrorOf(keys) ?? "Kafka does not list its properties" };
    }
    const isRead = (key: string): boolean =>
      known.includes(key) || UNLISTED.test(key) ||
      (key.startsWith("listener.name.") && known.some((one) => key.endsWith(`.${one}`)));
    return {
      ignored: Object.keys(settings).filter((key) => !isRead(key)),
      known,
      rejected: outputOf(rejected)?.trim() || undefined,
    };
  },
});
