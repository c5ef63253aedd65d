/**
 * Delivers an alert to a webhook or a command. Each has a timeout, and neither throws.
 *
 * @module
 */
import type { Receivers } from "../config/alerts.ts";
import { reasonOf } from "../state/state_error.ts";
import { type Request, requestsOf } from "./slack_pagerduty_alertmanager.ts";
import type { Channel } from "./incident.ts";
import type { Message } from "./message.ts";

/**
 * Sends a message, and returns why it did not arrive, without the secrets of a URL. The output of a command is kept in `dir`
 * while it runs.
 */
export function deliver(
  channel: Channel,
  alerts: Receivers,
  message: Message,
  dir: string,
  launch: Launch = (words) => words,
): Promise<string | undefined> {
  const { webhook, command, timeoutMs } = alerts;
  if (channel === "webhook" && webhook !== undefined) return postAll(webhook, alerts, message);
  if (channel === "command" && command !== undefined) return start(command, message, timeoutMs, dir, launch);
  return Promise.resolve(undefined);
}

/** Turns the words of a command into those that are started. */
export type Launch = (words: readonly string[]) => readonly string[];

async function postAll(url: string, alerts: Receivers, message: Message): Promise<string | undefined> {
  const { format = "json", routingKeyFile, timeoutMs } = alerts;
  let key = "";
  if (format === "pagerduty") {
    if (routingKeyFile === undefined) return "the format pagerduty needs alerts.routingKeyFile";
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

async function post({ url, body }: Request, timeoutMs: number): Promise<string | undefined> {
  const to = `the webhook at ${hostOf(url)}`;
  try {
    const response = await fetch(url, {
      method: "POST",
      headers: { "content-type": "application/json", "user-agent": "quorate" },
      body: JSON.stringify(body) + "\n",
      // An alert must not go to an address that the config does not name.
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
    if (error instanceof DOMException && error.name === "TimeoutError") {
      return `${to} did not answer within ${timeoutMs / 1000} s`;
    }
    // The runtime's message is "… for url (URL): why". Only the last part is shown, because the URL may hold a secret.
    const cause = error instanceof Error && error.cause instanceof Error ? error.cause.message : "";
    const why = cause.startsWith(SENDING) ? cause.split("): ").slice(1).join("): ") : "";
    return `${to} was not reached${why === "" || why.includes(url) ? "" : `: ${why}`}`;
  }
}

/** Where a message goes, as far as that may be shown. */
export const placeOf = (channel: Channel, { webhook = "", command = [] }: Receivers): string =>
  channel === "webhook" ? `the webhook at ${hostOf(webhook)}` : `the command ${command[0]}`;

const hostOf = (url: string): string => URL.parse(url)?.host ?? "an invalid URL";

/** The command gets the same environment from cron and systemd, and never the passphrase of a key file. */
const ENVIRONMENT = { PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" };
const GRACE_S = 2;

async function start(
  [program = "", ...args]: readonly string[],
  message: Message,
  timeoutMs: number,
  dir: string,
  launch: Launch,
): Promise<string | undefined> {
  // A file instead of a pipe, because a process that the command leaves running may continue to print.
  const output = await Deno.makeTempFile({ dir, prefix: ".alert-" }).catch(() => "/dev/null");
  try {
    const child = new Deno.Command("timeout", {
      args: [
        ...["-k", String(GRACE_S), String(timeoutMs / 1000)],
        ...[
          "sh",
          "-c",
          'output=$1; shift; exec "$@" >"$output" 2>&1',
          "sh",
          output,
          ...launch([program, ...args]),
        ],
      ],
      clearEnv: true,
      env: ENVIRONMENT,
      stdin: "piped",
      stdout: "null",
      stderr: "null",
    }).spawn();
    const stdin = child.stdin.getWriter();
    // A command need not read all its input, so a broken pipe is no error.
    const fed = stdin.write(new TextEncoder().encode(JSON.stringify(message) + "\n")).then(() =>
      stdin.close()
    );
    const [{ code }] = await Promise.all([child.status, fed.catch(() => {})]);
    if (code === 0) return undefined;
    const what = code === 124 || code === 137
      ? `${program} did not end within ${timeoutMs / 1000} s`
      : code === 126 || code === 127
      ? `${program} could not be started`
      : `${program} exited with code ${code}`;
    const last = await tailOf(output);
    return last === "" ? what : `${what}: ${last}`;
  } catch (error) {
    return `${program} could not be started: ${error instanceof Error ? error.message : error}`;
  } finally {
    if (output !== "/dev/null") await Deno.remove(output).catch(() => {});
  }
}

const MAX_OUTPUT_BYTES = 1_000;

/** The end of what was printed, in one line. */
async function tailOf(path: string): Promise<string> {
  if (path === "/dev/null") return "";
  using file = await Deno.open(path);
  const { size } = await file.stat();
  await file.seek(Math.max(0, size - MAX_OUTPUT_BYTES), Deno.SeekMode.Start);
  const bytes = new Uint8Array(MAX_OUTPUT_BYTES);
  const read = await file.read(bytes) ?? 0;
  const lines = new TextDecoder().decode(bytes.subarray(0, read)).split("\n").map((line) => line.trim());
  return lines.filter((line) => line !== "").join(" / ");
}
