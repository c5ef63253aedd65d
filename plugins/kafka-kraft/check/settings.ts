/**
 * Reads a controller's properties, and finds the set-ups that the plugin does not support.
 *
 * @module
 */
import { advise, type Asks, type HostNode, lastErrorOf, oneAtATime, outputOf } from "quorate";
import { otherCommand, overridesIn, VARIABLE } from "../adopt/start.ts";
import { isBroker, isCombined, listIn, metadataDirIn } from "../broker/broker.ts";
import type { Unsupported } from "../details.ts";
import type { KafkaKraftOptions } from "../options.ts";
import { withoutLogin } from "../security/security.ts";

/** A line of Java properties: `node.id=1`, `node.id: 1`, `node.id 1`, or a key alone. */
const PROPERTY_LINE = /^[ \t\f]*([\w.-]+)[ \t\f]*(?:[=: \t\f](.*))?$/gm;
/** An escape that stands for the character after the backslash, as in `CONTROLLER\://`. */
const PLAIN_ESCAPE = /\\([^\\tnrfu])/g;
/** A listener after its name and the colon, such as `//localhost:9093`. */
const LOOPBACK_ADDRESS = /^\/\/(localhost|127\.|\[::1\])/;

type Settings = Readonly<Record<string, string>>;

/** The exit code of `grep` if the file has none of the keys. */
const NO_MATCHING_LINE = 1;
const IDLE_INTERVAL = "metadata.max.idle.interval.ms";
const DEFAULT_IDLE_INTERVAL_MS = 500;
const MAX_IDLE_INTERVAL_MS = 1_000;

/** The properties that the node check has read. Empty if there is no file; undefined if the file cannot be read. */
export function settingsIn(asks: Asks): Settings | undefined {
  // `settings` has the keys that every check reads, and `managed` those that the config lists.
  const { settings, managed } = asks;
  if (settings === undefined) return {};
  const wasRead = [settings, managed ?? settings].every(({ code }) =>
    code === 0 || code === NO_MATCHING_LINE
  );
  if (!wasRead) return undefined;

  const inFile = parseProperties(`${settings.out}\n${managed?.out ?? ""}`);
  // broker.id is the older name of node.id, and counts only if that is missing.
  const brokerId = inFile["broker.id"];
  const withNodeId = brokerId ? { "node.id": brokerId, ...inFile } : inFile;
  // This key is often set on the command line. Quorate never changes an existing value, so it can accept that.
  const advertised = overridesIn(asks).get("advertised.listeners");
  return advertised ? { ...withNodeId, "advertised.listeners": advertised } : withNodeId;
}

/** Parses a properties file. If a key appears twice, the last value wins. */
function parseProperties(text: string): Settings {
  const pairs = [...text.matchAll(PROPERTY_LINE)]
    .map(([, key = "", value = ""]) => [key, value.replaceAll(PLAIN_ESCAPE, "$1").trim()] as const);
  return Object.fromEntries(pairs);
}

const NOT_YET = "Quorate does not support that yet, and changes nothing";

/**
 * The first reason why Quorate must not change this node. There is no such reason if the node has neither a
 * unit nor a properties file.
 */
export function unsupportedOn(
  node: HostNode,
  asks: Asks,
  options: KafkaKraftOptions,
): Unsupported | undefined {
  const settings = settingsIn(asks);
  const file = `${options.config} on ${node.name}`;
  if (settings === undefined) {
    const evidence = `${file} cannot be read: ${lastErrorOf(asks.settings) ?? "no answer"}`;
    return { what: "unreadable", evidence, unblock: advise({ make: ["the file", "readable"] }) };
  }
  const escaped = Object.keys(settings).find((key) => settings[key]?.includes("\\"));
  if (escaped !== undefined) {
    const evidence = `Quorate cannot read ${escaped} in ${file}, because its value has a backslash`;
    return {
      what: "unreadable",
      evidence,
      unblock: advise({ set: "the value on one line, without escapes" }),
    };
  }
  return hiddenBroker(node, asks, settings) ?? otherCommand(node, asks, settings, options) ??
    longIdleInterval(node, asks, settings, options) ??
    otherListener(node, file, settings, options) ?? otherDirectories(file, settings, options) ??
    withoutLogin(node, asks, options);
}

/** The node may have topics, although its properties do not give it the role of a broker. */
function hiddenBroker(node: HostNode, asks: Asks, settings: Settings): Unsupported | undefined {
  if (isBroker(settings)) return undefined;
  const sign = signOfBroker(asks, settings);
  if (sign === undefined) return undefined;
  return {
    what: "broker",
    evidence: `${node.name} is not a dedicated controller (${sign}). ${NOT_YET}`,
    unblock: advise(
      { use: "Kafka's own tools for this cluster" },
      "or",
      {
        if: `the controller on ${node.name} is a separate process`,
        correct: "`unit`, `config` and `dataDir`",
      },
    ),
  };
}

function signOfBroker(asks: Asks, settings: Settings): string | undefined {
  const roles = settings["process.roles"];
  if (roles !== undefined && roles !== "controller") return `process.roles=${roles}`;
  if (roles === undefined && settings["log.dirs"] !== undefined) {
    return "its properties have no process.roles";
  }
  const brokerFile = outputOf(asks.broker)?.trim();
  return brokerFile ? `it holds ${brokerFile}` : undefined;
}

/** An idle leader appends a record at this interval, or never if it is 0. The node check waits for that record. */
function longIdleInterval(
  { name }: HostNode,
  asks: Asks,
  settings: Settings,
  options: KafkaKraftOptions,
): Unsupported | undefined {
  const override = overridesIn(asks).get(IDLE_INTERVAL);
  const isOverridden = override !== undefined && !VARIABLE.test(override);
  const source = isOverridden ? options.unit : options.config;
  const idle = Number(isOverridden ? override : settings[IDLE_INTERVAL] ?? DEFAULT_IDLE_INTERVAL_MS);
  if (idle > 0 && idle <= MAX_IDLE_INTERVAL_MS) return undefined;
  return {
    what: "idleInterval",
    evidence:
      `${source} on ${name} sets ${IDLE_INTERVAL}=${idle}, but Quorate needs a record each second to prove the quorum`,
    unblock: advise(
      { unset: isOverridden ? ["that --override", "the unit"] : ["that line", "the file"] },
      "and",
      { restart: `that controller: ${oneAtATime()}` },
    ),
    effect: { does: "restarts" },
  };
}

/** The key whose value contradicts the listener's name, address or port in the config. */
function wrongListenerKey(
  node: HostNode,
  settings: Settings,
  { listener, port }: KafkaKraftOptions,
): string | undefined {
  const [name = listener] = listIn(settings["controller.listener.names"]?.toUpperCase());
  const isWrong = (key: string): boolean => {
    const entry = listIn(settings[key]).find((entry) => entry.toUpperCase().startsWith(`${name}:`));
    // Only advertised.listeners may leave the controller out.
    if (entry === undefined) return key === "listeners" && key in settings;
    const address = entry.slice(name.length + 1);
    const isLocal = LOOPBACK_ADDRESS.test(address) && !address.includes(node.address);
    return isLocal || !address.endsWith(`:${port}`);
  };
  // A broker gets the listener when it joins.
  const isOnlyBroker = isBroker(settings) && !isCombined(settings);
  const wrongKey = isOnlyBroker ? undefined : ["listeners", "advertised.listeners"].find(isWrong);
  if (wrongKey !== undefined) return wrongKey;
  return name === listener ? undefined : "controller.listener.names";
}

function otherListener(
  node: HostNode,
  file: string,
  settings: Settings,
  options: KafkaKraftOptions,
): Unsupported | undefined {
  const key = wrongListenerKey(node, settings, options);
  if (key === undefined) return undefined;
  const expected = `${options.listener} at ${node.address}, port ${options.port}`;
  return {
    what: "listener",
    evidence: `${file} sets ${key}=${settings[key]}, but the config expects ${expected}`,
    unblock: advise(
      { correct: "`listener` and `port` under `options:`" },
      "or",
      { correct: "that line", which: "needs a restart" },
    ),
    effect: {
      does: "restarts",
      otherwise: advise({ if: "that line is right", correct: "`listener` and `port` under `options:`" }),
    },
  };
}

function otherDirectories(
  file: string,
  settings: Settings,
  { dataDir }: KafkaKraftOptions,
): Unsupported | undefined {
  const isDataDir = (path: string | undefined): boolean =>
    path?.replace(/\/$/, "") === dataDir.replace(/\/$/, "");
  // A broker may have more directories for topics.
  if (isBroker(settings) && isDataDir(metadataDirIn(settings))) return undefined;
  const keys = ["log.dirs" in settings ? "log.dirs" : "log.dir", "metadata.log.dir"];
  const wrongKey = keys.find((key) => key in settings && !isDataDir(settings[key]));
  if (wrongKey === undefined) return undefined;
  return {
    what: "directories",
    evidence: `${file} sets ${wrongKey}=${settings[wrongKey]}, but Quorate expects ${dataDir}`,
    unblock: advise(
      { correct: "`dataDir` under `options:`" },
      ".",
      { note: "it names the directory of the metadata log, and a dedicated controller may have no other" },
    ),
  };
}
