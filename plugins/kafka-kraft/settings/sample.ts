/**
 * Kafka's sample properties, such as `config/controller.properties` of the archive. A node with an unused sample is treated
 * like a node without a file. The lines that place a controller are replaced, and all other lines stay.
 *
 * @module
 */
import { type Asks, askUnusedSample, type HostNode, isUnusedSample, type Observation, quote } from "quorate";
import { hostIn } from "../adopt/discovery.ts";
import { isBroker, listIn } from "../broker/broker.ts";
import { settingsIn, unsupportedOn } from "../check/settings.ts";
import { detailsOf, type UnusedSample } from "../details.ts";
import type { KafkaKraftOptions } from "../options.ts";
import { protocolIn } from "../security/security.ts";
import { namesWith } from "./table.ts";

const ADDRESS_KEYS = namesWith("address");
const PLACING_KEYS = namesWith("placing");
const PROTOCOL_MAP = "listener.security.protocol.map";
/** An address without a host, such as `CONTROLLER://:9093`. */
const WITHOUT_HOST = /:\/\/:\d+$/;
/** The key of a line of properties. */
const KEY_OF_LINE = /^\s*([\w.-]*)/;

/** The part of the node check that tests whether the properties were ever used. It follows `kafka_check`. */
export const sampleCheck = ({ config }: KafkaKraftOptions): string =>
  askUnusedSample(quote(config), "$(kafka_named_directories settings.out)");

/**
 * The node's unused sample. A file that already fits the config is none, even if it names only localhost, because an
 * operator has chosen its id and its roles. Nor is a file that names no host at all, with which Kafka could not start.
 */
export function sampleIn(asks: Asks, node: HostNode, options: KafkaKraftOptions): UnusedSample | undefined {
  const settings = settingsIn(asks) ?? {};
  const hosts = ADDRESS_KEYS.flatMap((key) => listIn(settings[key]))
    .filter((address) => !WITHOUT_HOST.test(address)).map((address) => hostIn(address) ?? address);
  if (hosts.length === 0 || !isUnusedSample(asks, hosts)) return undefined;
  const misfit = unsupportedOn(node, asks, options)?.what;
  if (misfit !== "directories" && misfit !== "listener" && misfit !== "broker") return undefined;
  // Kafka adds the controller's listener only to its default map. A map with TLS or SASL is the operator's.
  const keys = protocolIn(settings, options) === "PLAINTEXT" ? [...PLACING_KEYS, PROTOCOL_MAP] : PLACING_KEYS;
  const isOfBroker = isBroker(settings) || settings["process.roles"] === undefined;
  return { keys: keys.filter((key) => key in settings), isOfBroker };
}

/** The answers of the node check, as if the lines that a join replaces were not in the file. */
export function withoutSample(asks: Asks, sample: UnusedSample | undefined): Asks {
  if (sample === undefined || asks.settings === undefined) return asks;
  const lines = asks.settings.out.split("\n")
    .filter((line) => !sample.keys.includes(KEY_OF_LINE.exec(line)?.[1] ?? ""));
  return { ...asks, settings: { ...asks.settings, out: lines.join("\n") } };
}

/** The arguments of `kafka_configure` that delete those lines. They come first, so a later `KEY=VALUE` wins. */
export const sampleDeletions = ({ name }: HostNode, seen: Observation): readonly string[] =>
  detailsOf(seen.nodes[name]).sample?.keys ?? [];
