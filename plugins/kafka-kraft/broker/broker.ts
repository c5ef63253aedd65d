/**
 * Reads the broker role and the broker listeners from a node's properties.
 *
 * @module
 */
import type { HostNode, Observation } from "quorate";
import { endpoint } from "../options.ts";

/** `NAME://HOST:PORT`, such as `CONTROLLER://[fd00::1]:9093` or `PLAINTEXT://:9092`. */
const LISTENER = /^(.+):\/\/\[?(.*?)\]?:(\d+)$/;
/** `0.0.0.0`, `::`, or no host. */
const WILDCARD_HOST = /^[0.:]*$/;
/** A host that other nodes cannot reach. */
const LOOPBACK_HOST = /^(localhost$|127\.|::1$)/;
/** The slash at the end of any path but `/`. */
const TRAILING_SLASH = /(?<=.)\/$/;

type Settings = Readonly<Record<string, string>> | undefined;

export const listIn = (value = ""): readonly string[] =>
  value.split(",").map((item) => item.trim()).filter((item) => item !== "");

const hasRole = (settings: Settings, role: string): boolean =>
  listIn(settings?.["process.roles"]).includes(role);
export const isBroker = (settings: Settings): boolean => hasRole(settings, "broker");
export const isCombined = (settings: Settings): boolean =>
  isBroker(settings) && hasRole(settings, "controller");
/** Whether the node is both broker and controller, or is a broker that would become both if it joined. */
export const combinedOn = ({ name }: HostNode, seen: Observation): boolean =>
  isBroker(seen.nodes[name]?.settings);

export const logDirsIn = (settings: Settings): readonly string[] =>
  listIn(settings?.["log.dirs"] ?? settings?.["log.dir"]).map((dir) => dir.replace(TRAILING_SLASH, ""));

export const metadataDirIn = (settings: Settings): string | undefined =>
  settings?.["metadata.log.dir"] ?? logDirsIn(settings)[0];

/** An entry of `listeners` or `advertised.listeners`. `host` is undefined for a wildcard. */
interface Listener {
  readonly name: string;
  readonly host: string | undefined;
  readonly port: number;
}

export const listenersIn = (value: string | undefined): readonly Listener[] =>
  listIn(value).flatMap((entry) => {
    const [, name, host = "", port] = LISTENER.exec(entry) ?? [];
    return name === undefined
      ? []
      : [{ name: name.toUpperCase(), host: WILDCARD_HOST.test(host) ? undefined : host, port: Number(port) }];
  });

/** A listener of a broker, with its bound and its advertised `HOST:PORT`. */
interface BrokerListener {
  readonly name: string;
  readonly bound: string;
  /** The address that other nodes use. The broker's certificate has its host name. */
  readonly advertised: string;
}

/**
 * The broker's listeners that other nodes can connect to. The inter-broker listener comes first, because the
 * node has credentials for it.
 */
export function brokerListeners(node: HostNode, settings: Settings): readonly BrokerListener[] {
  const controllerNames = listIn(settings?.["controller.listener.names"]?.toUpperCase());
  const interBroker = settings?.["inter.broker.listener.name"] ??
    settings?.["security.inter.broker.protocol"];
  const rank = ({ name }: Listener): number => name === (interBroker?.toUpperCase() ?? "PLAINTEXT") ? 0 : 1;
  const isLocal = ({ host = "" }: Listener): boolean => LOOPBACK_HOST.test(host) && host !== node.address;
  // A host from a config provider or a variable is unknown.
  const hasKnownHost = ({ host = "" }: Listener): boolean => /^[\w.:-]+$/.test(host);
  const addressOf = ({ host = node.address, port }: Listener): string => endpoint(host, port);

  const advertised = listenersIn(settings?.["advertised.listeners"])
    .filter((listener) => hasKnownHost(listener) && !isLocal(listener));
  return listenersIn(settings?.listeners ?? "PLAINTEXT://:9092")
    .filter((bound) => !controllerNames.includes(bound.name) && !isLocal(bound))
    .toSorted((first, second) => rank(first) - rank(second))
    .map((bound) => ({
      name: bound.name,
      bound: addressOf(bound),
      advertised: addressOf(advertised.find(({ name }) => name === bound.name) ?? bound),
    }));
}
