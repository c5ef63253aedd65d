/**
 * Reads the service's own client configuration on a host, and connects with it as a new client would.
 *
 * @module
 */
import type { ConnectResult, StartList } from "../model/network/clients.ts";
import type { HostNode } from "../model/facts/node.ts";
import { lastErrorOf } from "../playbook/checks/answers.ts";
import type { Asked, Asks, NewClient, Service } from "../playbook/contract/plugin.ts";
import { quote, terse } from "../playbook/dsl/render.ts";
import { listIn } from "./client_lists.ts";
import shell from "./new_client.sh" with { type: "text" };

/** The time that `NewClient.connect` may take. */
export const CONNECT_TIMEOUT_MS = 20_000;
const LONGEST_ERROR = 200;
/** Exit codes of `new_client_list` and `new_client_connect`. Any other failure leaves the result unknown. */
const NOT_CONFIGURED = 1;
const CANNOT_CONNECT = 1;

/** How a new client connects on this node. With only `clientConfig`, the addresses can be read but not tested. */
export function newClientOn(
  { newClient, clientConfig }: Pick<Service, "newClient" | "clientConfig">,
  node: HostNode,
): NewClient | undefined {
  if (newClient !== undefined || clientConfig === undefined) return newClient?.(node);
  const { file, key } = clientConfig;
  return { file, setting: file, addresses: `client_setting ${quote(file)} ${quote(key)} | grep .` };
}

/**
 * The `ask` lines that read the client configuration, and optionally connect with it. They need the functions of
 * `askClientUnits`.
 */
export function askNewClient(
  { file, addresses, connect }: NewClient,
  connects: boolean,
  clusterId = "",
): string {
  const lines = [
    terse(shell),
    `cluster=${quote(clusterId)}`,
    `ask new-client-list 0 new_client_list ${quote(file)} ${quote(addresses)}`,
  ];
  if (connects && connect !== undefined) {
    lines.push(`[ "$asked" != 0 ] || ask new-client 0 new_client_connect ${quote(file)} ${quote(connect)}`);
  }
  return lines.join("\n");
}

export interface ClientConfigReading extends Pick<NewClient, "file" | "setting" | "mayBeLocal"> {
  /** The addresses in the client configuration. `absent`: the file configures no client. */
  readonly list: StartList | "absent" | "unknown";
  /** The result of the connection test. Undefined if no connection was tried. */
  readonly result: ConnectResult | undefined;
}

export function readNewClient(asks: Asks, client: NewClient, node: HostNode): ClientConfigReading {
  const { file, setting, mayBeLocal = false } = client;
  const connected = asks["new-client"];
  const list = listOf(asks["new-client-list"], file, node);
  return { file, setting, mayBeLocal, list, result: connected && resultOf(connected) };
}

function listOf(asked: Asked | undefined, file: string, node: HostNode): ClientConfigReading["list"] {
  if (asked?.code === 0) return listIn(asked.out, node) ?? { origin: "read", hosts: [], files: [file] };
  return asked?.code === NOT_CONFIGURED ? "absent" : "unknown";
}

function resultOf(asked: Asked): ConnectResult {
  if (asked.code === 0) return { connects: "yes" };
  const why = lastErrorOf(asked)?.replace(/\p{Cc}/gu, "?").slice(0, LONGEST_ERROR);
  return {
    connects: asked.code === CANNOT_CONNECT ? "no" : "unknown",
    why: why ?? `exit code ${asked.code}`,
  };
}
