/**
 * Explains why the built-in client could not connect.
 *
 * @module
 */
import type { Trouble } from "../../model/io/fleet.ts";
import type { SshEndpoint } from "../config/endpoint.ts";
import { TURNED_AWAY } from "../retry_dropped_logins.ts";
import { allowForwarding, codeOf, messageOf, NO_COMMON_ALGORITHM, SLOW } from "../trouble.ts";
import type { ProxySocket } from "./proxy_socket.ts";

export type ConnectPhase = "connecting" | "agreeing on keys" | "logging in";

/** Whether the server, rather than the network, ended the login. */
export function isRefusal(thrown: unknown): boolean {
  if (!(thrown instanceof Error)) return false;
  const level = "level" in thrown ? thrown.level : undefined;
  return level === "client-authentication" || level === "agent" ||
    /too many authentication/i.test(thrown.message);
}

export function explain(endpoint: SshEndpoint, phase: ConnectPhase, thrown: unknown): Trouble {
  const from = endpoint.jump === undefined ? "" : ` through ${endpoint.jump.name}`;
  const [said, unblock] = endpoint.jump !== undefined && isProhibited(thrown)
    ? ["forwarding is administratively prohibited there", allowForwarding(endpoint.jump.name)]
    : describeError(thrown, phase);
  const detail = `${addressText(endpoint)}${from}: ${said}, while ${phase}`;
  const hasAnswered = codeOf(thrown) === "ECONNREFUSED" || (phase !== "connecting" && unblock !== SLOW);
  return { code: "unreachable", detail, unblock, ...hasAnswered && { hasAnswered } };
}

/** SSH_OPEN_ADMINISTRATIVELY_PROHIBITED (RFC 4254, 5.1), as ssh2 reports it. */
const isProhibited = (thrown: unknown): boolean =>
  thrown instanceof Error && "reason" in thrown && thrown.reason === 1;

/** The ProxyCommand of ssh_config did not reach an SSH server. */
export function proxyTrouble(endpoint: SshEndpoint, { said }: ProxySocket, thrown: unknown): Trouble {
  const message = messageOf(thrown);
  const proxyOutput = said === "" || message.includes(said) ? "" : `; ProxyCommand says: ${said}`;
  return {
    code: "unreachable",
    detail: `${addressText(endpoint)}: ${message}${proxyOutput}`,
    unblock: /exchange_identification|Exceeded MaxStartups|Not allowed at this time/.test(said)
      ? TURNED_AWAY
      : `see that "ssh ${endpoint.name}" works here without a prompt: ssh_config sets a ProxyCommand for this host`,
  };
}

const addressText = ({ name, host, port }: SshEndpoint): string =>
  host === name ? `${host}:${port}` : `${name} (${host}:${port})`;

function describeError(thrown: unknown, phase: ConnectPhase): readonly [said: string, unblock: string] {
  const message = messageOf(thrown);
  switch (codeOf(thrown)) {
    case "ECONNREFUSED":
      return ["connection refused", "check that sshd runs on the host, and listens on ssh.port"];
    case "ENOTFOUND":
    case "EAI_AGAIN":
      return ["the name is not known", "correct the host name, or use the IP address instead"];
    case "EHOSTUNREACH":
    case "ENETUNREACH":
      return ["no route to the host", "check that the host is up and reachable over the network"];
  }
  if (/no matching/i.test(message)) {
    return [`the built-in SSH client failed: ${message}`, NO_COMMON_ALGORITHM];
  }
  if (phase === "connecting" || /^no answer within/.test(message)) return [message, SLOW];
  const wasRejected = phase === "agreeing on keys" && /ECONNRESET|lost before handshake/.test(message);
  return [message, wasRejected ? TURNED_AWAY : "see what sshd logs there (journalctl -u ssh)"];
}
