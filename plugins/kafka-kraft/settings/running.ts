/**
 * Reads the settings of a running controller, and those with which a node would start.
 *
 * The file may have been edited since the start, and the cluster's dynamic settings take precedence over it. So the controller itself
 * is asked about each setting that Quorate compares. For the others, and if it does not answer, the file and the command line count.
 *
 * @module
 */
import {
  type Asks,
  askSettings,
  type GivenSetting,
  type GivenSettings,
  propertiesOf,
  quote,
  type Settings,
  settingsOf,
} from "quorate";
import { overridesIn, VARIABLE } from "../adopt/start.ts";
import { listIn } from "../broker/broker.ts";
import type { KafkaKraftOptions } from "../options.ts";
import { describedIn, type DescribedSetting } from "../wire/configs.ts";
import { AUTO_JOIN, describeSettings } from "../wire/requests.ts";
import { EQUAL_NAMES, namesWith } from "./table.ts";

export const CLUSTER_WIDE = "the cluster's dynamic settings";
const OF_NODE = "the dynamic settings of its node id";
const OVERRIDE = "--override:";

/** Prints the Java properties of the process, and each `--override` as `--override:KEY=VALUE`. Values with a line break are left out. */
const PRINT_ARGUMENTS = `quorate_filter_words "$pid" sed -znE ` +
  quote(`/^--override$/{n;s/^/--override=/};/\\n/d;/^-D[^=]+=/p;s/^--override=/${OVERRIDE}/p`) +
  ` | tr '\\000' '\\n'`;

/** The part of the node check that reads the file, and the command line of a running process. Secrets stay on the node. */
export function givenCheck({ config }: KafkaKraftOptions): string {
  const question = askSettings(
    "given",
    `${propertiesOf(config)} && { [ -z "$pid" ] || ${PRINT_ARGUMENTS}; }`,
  );
  return `if [ -e ${quote(config)} ]; then\n${question}fi\n`;
}

/** The request with which a check asks the controller for its settings. */
export const settingsRequest = (options: KafkaKraftOptions): string => describeSettings(askedNames(options));

const askedNames = ({ settings }: KafkaKraftOptions): readonly string[] => [
  ...new Set([
    AUTO_JOIN,
    "controlled.shutdown.enable",
    ...EQUAL_NAMES,
    ...namesWith("required"),
    ...Object.keys(settings),
  ]),
];

/** The lines of the properties file. */
export const inFile = ({ given }: Asks): Settings => settingsOf(given, /^-/) ?? {};

/** What the next start would get from the file and the command line. Undefined if the file cannot be read. */
export function givenIn(asks: Asks, { config, unit }: KafkaKraftOptions): GivenSettings | undefined {
  const lines = settingsOf(asks.given);
  if (lines === undefined) return undefined;
  const fixed = (value: string): GivenSetting => ({
    value,
    source: `the command line of ${unit}`,
    isFixed: true,
  });
  // Only a running process shows what a variable in the unit stands for.
  const inUnit = [...overridesIn(asks)].flatMap(([name, value]) =>
    value === undefined || VARIABLE.test(value) ? [] : [[name, fixed(value)] as const]
  );
  const ofProcess = Object.entries(lines).filter(([name]) => name.startsWith("-"))
    .map(([name, value]) => [name.replace(OVERRIDE, ""), fixed(value)] as const);
  const ofFile = Object.entries(inFile(asks)).map(([name, value]) =>
    [name, { value, source: config }] as const
  );
  return Object.fromEntries([...ofFile, ...inUnit, ...ofProcess]);
}

/** The settings of the running controller. `features`: the finalized levels, which only the leader's node reads. */
export function runningIn(
  asks: Asks,
  features: Settings,
  options: KafkaKraftOptions,
): GivenSettings | undefined {
  const given = givenIn(asks, options);
  if (given === undefined || asks.arguments === undefined) return undefined;
  const running = new Map(Object.entries(given));
  const described = describedIn(asks.described);
  for (const name of described === undefined ? [] : new Set([...askedNames(options), ...described.keys()])) {
    const setting = inEffect(given[name], described?.get(name), options);
    if (setting === undefined) running.delete(name);
    else running.set(name, setting);
  }
  for (const [name, value] of Object.entries(features)) {
    running.set(`feature.${name}`, { value, source: "the cluster's features", isFixed: true });
  }
  return Object.fromEntries(running);
}

/** Corrects a setting of the file by the controller's answer. Undefined if the controller was not given that setting. */
function inEffect(
  given: GivenSetting | undefined,
  described: DescribedSetting | undefined,
  { config }: KafkaKraftOptions,
): GivenSetting | undefined {
  // Kafka lists a key that it does not define only if it was given one.
  if (described === undefined) return undefined;
  const { value, source } = described;
  if (value !== undefined && (source === "cluster" || source === "node")) {
    return { value, source: source === "node" ? OF_NODE : CLUSTER_WIDE, isFixed: true };
  }
  if (source === "default") return undefined;
  if (value === undefined || (given !== undefined && isSameValue(given.value, value))) return given;
  return { ...given, value, source: given?.isFixed ? given.source : `${config} at its last start` };
}

/** Kafka reports a value in its own spelling, such as `true` for `TRUE`, `0.5` for `.5`, and a list without spaces. */
function isSameValue(one: string, other: string): boolean {
  const canonical = (text: string): string =>
    listIn(text).map((item) => Number.isNaN(Number(item)) ? item.toLowerCase() : Number(item)).join();
  return canonical(one) === canonical(other);
}
