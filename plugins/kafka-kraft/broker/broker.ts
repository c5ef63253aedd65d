/**
 * What the properties of a node say about its broker.
 *
 * @module
 */
import type { HostNode, Observation } from "quorate";
import { endpoint } from "../options.ts";

type Settings = Readonly<Record<string, string>> | undefined;

export const listIn = (value = ""): readonly string[] =>
  value.split(",").map((one) => one.trim()).filter((one) => one !== "");

const hasRole = (settings: Settings, role: string): boolean =>
  listIn(settings?.["process.roles"]).includes(role);
export const isBroker = (settings: Settings): boolean => hasRole(settings, "broker");
export const isCombined = (settings: Settings): boolean =>
  isBroker(settings) && hasRole(settings, "controller");
/** The node is a combined one, or a broker that becomes one if it joins. */
export const combinedOn = ({ name }: HostNode, seen: Observation): boolean =>
  isBroker(seen.nodes[name]?.settings);

export const logDirsIn = (settings: Settings): readonly string[] =>
  listIn(settings?.["log.dirs"] ?? settings?.["log.dir"]).map((dir) => dir.replace(/(?<=.)\/$/, ""));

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
    const [, name, host = "", port] = /^(.+):\/\/\[?(.*?)\]?:(\d+)$/.exec(entry) ?? [];
    return name === undefined
      ? []
      : [{ name: name.toUpperCase(), host: /^[0.:]*$/.test(host) ? undefined : host, port: Number(port) }];
  });

/** A listener of a broker, with two `HOST:PORT`. */
interface BrokerListener {
  readonly name: string;
  readonly bound: string;
  /** Other nodes use this one, and the broker's certificate has its name. */
  readonly advertised: string;
}

/** The broker's listeners that other nodes can connect to. The inter-broker one comes first, because the node has credentials for it. */
export function brokerListeners(node: HostNode, settings: Settings): readonly BrokerListener[] {
  const controllers = listIn(settings?.["controller.listener.names"]?.toUpperCase());
  const inner = settings?.["inter.broker.listener.name"] ?? settings?.["security.inter.broker.protocol"];
  const isInner = (name: string): boolean => name === (inner?.toUpperCase() ?? "PLAINTEXT");
  const advertised = listenersIn(settings?.["advertised.listeners"]);
  const isLocal = ({ host = "" }: Listener): boolean =>
    /^(localhost$|127\.|::1$)/.test(host) && host !== node.address;
  return listenersIn(settings?.listeners ?? "PLAINTEXT://:9092").flatMap((bound) => {
    const { name } = bound;
    if (controllers.includes(name) || isLocal(bound)) return [];
    // A host from a config provider or a variable is unknown.
    const named = advertised.find((one) =>
      one.name === name && /^[\w.:-]+$/.test(one.host ?? "") && !isLocal(one)
    );
    const address = ({ host = node.address, port }: Listener): string => endpoint(host, port);
    return [{ name, bound: address(bound), advertised: address(named ?? bound) }];
  }).toSorted((a, b) => Number(isInner(b.name)) - Number(isInner(a.name)));
}
