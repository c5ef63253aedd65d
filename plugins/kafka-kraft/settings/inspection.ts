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
import { kafkaKraftSettings as table } from "./table.ts";

/** Start scripts add Java properties for logging, so only those for credentials are compared. */
const isCompared = (key: string): boolean =>
  key.startsWith("-D") ? table.hasTrait(key, "credential") : !table.hasTrait(key, "uncompared");

/** Prints the `KEY=VALUE` after each `--override` of the process, a line each. Values with a line break are left out. */
const PRINT_OVERRIDES = `quorate_filter_words "$pid" sed -znE '/^--override$/{n;/\\n/!p}' | tr '\\000' '\\n'`;

export const controllerEffective = (options: KafkaKraftOptions): EffectiveSettingsReader => ({
  ask: () =>
    askSettings("running", `${propertiesOf(options.config)} && echo && ${JAVA_FLAGS} && ${PRINT_OVERRIDES}`),
  read({ running }) {
    const settings = settingsOf(running);
    return settings && Object.fromEntries(Object.entries(settings).filter(([key]) => isCompared(key)));
  },
});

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
      known.includes(key) || table.hasTrait(key, "unlisted") || key.startsWith("confluent.") ||
      (key.startsWith("listener.name.") && known.some((knownKey) => key.endsWith(`.${knownKey}`)));
    return {
      ignored: Object.keys(settings).filter((key) => !isRead(key)),
      known,
      rejected: outputOf(rejected)?.trim() || undefined,
    };
  },
});
