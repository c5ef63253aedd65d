/**
 * Delivers an alert to a webhook or a command. Each has a timeout, and neither throws.
 *
 * @module
 */
import { HTTP_URL } from "../config/alerts.ts";
import { unexpandedIn } from "../config/misread_values.ts";
import type { Receiver } from "../config/receivers.ts";
import { readSecret } from "../config/secret_sources.ts";
import { secretBehind } from "../config/secret_url.ts";
import { reasonOf } from "../state/state_error.ts";
import { type PostRequest, requestsOf } from "./slack_pagerduty_alertmanager.ts";
import { type CommandWrapper, runCommand } from "./command_delivery.ts";
import type { Message } from "./message.ts";
import { fetchWithSystemTrust, isCertificateError } from "./system_trust.ts";

/**
 * Sends a message, and returns why it did not arrive, without the secrets of a URL. The output of a command is kept in `dir`
 * while it runs.
 */
export function deliver(
  receiver: Receiver,
  message: Message,
  dir: string,
  launch: CommandWrapper = (words) => words,
): Promise<string | undefined> {
  const { webhook = "", command, timeoutMs } = receiver;
  if (command !== undefined) return runCommand(command, message, timeoutMs, dir, launch);
  return withUrl(webhook, (url) => postAll(url, receiver, message));
}

/** Makes a request to a URL of the config, which may be a secret. Returns why it has failed. */
export async function withUrl(
  configured: string,
  request: (url: string) => Promise<string | undefined>,
): Promise<string | undefined> {
  const secret = secretBehind(configured);
  const { value, error } = secret === undefined
    ? { value: configured }
    : await readSecret(secret.source, secret.folder);
  if (value === undefined) return error;
  const url = value.trim();
  const mistake = unexpandedIn(url);
  if (mistake !== undefined) return `nothing was sent to ${hostOf(configured)}, because the URL ${mistake}`;
  return HTTP_URL.test(url) ? await request(url) : `${hostOf(configured)} is not an http or https URL`;
}

export type { CommandWrapper };

async function postAll(url: string, receiver: Receiver, message: Message): Promise<string | undefined> {
  const { format = "json", routingKeyFile, timeoutMs } = receiver;
  let key = "";
  if (format === "pagerduty") {
    if (routingKeyFile === undefined) return "the format pagerduty needs routingKeyFile";
    try {
      key = (await Deno.readTextFile(routingKeyFile)).trim();
    } catch (error) {
      return `the integration key in ${routingKeyFile} cannot be read: ${reasonOf(error, "read")}`;
    }
    if (!/^\S+$/.test(key)) return `${routingKeyFile} must contain the integration key and nothing else`;
  }
  for (const request of requestsOf(format, url, message, key)) {
    const error = await post(request, timeoutMs);
    if (error !== undefined) return error;
  }
  return undefined;
}

const SENDING = "error sending request for url (";

async function post({ url, body }: PostRequest, timeoutMs: number): Promise<string | undefined> {
  const to = `the webhook at ${hostOf(url)}`;
  try {
    const response = await fetchWithSystemTrust(url, {
      method: "POST",
      headers: { "content-type": "application/json", "user-agent": "quorate" },
      body: JSON.stringify(body) + "\n",
      // Do not follow redirects, because an alert must not go to an address that the config does not name.
      redirect: "manual",
      signal: AbortSignal.timeout(timeoutMs),
    });
    await response.body?.cancel();
    if (response.ok) return undefined;
    const moved = response.headers.has("location")
      ? ", a redirect: put the address that it leads to into the config"
      : "";
    return `${to} answered ${response.status}${moved}`;
  } catch (error) {
    return `${to} ${unreachedText(error, url, timeoutMs)}`;
  }
}

/** Why `fetch` has thrown, as the rest of a sentence about the receiver. */
export function unreachedText(error: unknown, url: string, timeoutMs: number): string {
  if (error instanceof DOMException && error.name === "TimeoutError") {
    return `did not answer within ${timeoutMs / 1000} s`;
  }
  // The runtime's message is "… for url (URL): why". Only the last part is shown, because the URL may hold a secret.
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause.message : "";
  const why = cause.startsWith(SENDING) ? cause.split("): ").slice(1).join("): ") : "";
  const hint = isCertificateError(error)
    ? ". If you have your own CA, add it to this system's certificate store"
    : "";
  return `was not reached${why === "" || why.includes(url) ? "" : `: ${why}`}${hint}`;
}

/** Names the receiver of a message, without the secret parts of its URL or command. */
export const placeOf = ({ webhook = "", command }: Receiver): string =>
  command === undefined ? `the webhook at ${hostOf(webhook)}` : `the command ${command[0]}`;

export function hostOf(url: string): string {
  const { env, file } = secretBehind(url)?.source ?? {};
  const name = env ?? file;
  return name === undefined ? URL.parse(url)?.host ?? "an invalid URL" : `the address in ${name}`;
}
