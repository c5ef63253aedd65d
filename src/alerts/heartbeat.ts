/**
 * Requests the URL of `alerts.heartbeat`. The monitor behind it raises an alarm when these requests stop.
 *
 * Healthchecks.io and Uptime Kuma both take a GET of the URL as it is. Their ways to signal a failure differ, so Quorate withholds
 * the request instead if a config does not load, or if its alerts reach nobody.
 *
 * @module
 */
import { hostOf, unreachedText, withUrl } from "./delivery.ts";
import { fetchWithSystemTrust } from "./system_trust.ts";

/** Healthchecks.io answers a request that it ignores with status 200, and one of these bodies. */
const IGNORED = /^OK \((not found|rate limited)\)/;

/** How often the request is tried. Healthchecks.io advises retries, so that one lost request raises no alarm. */
const ATTEMPTS = 3;
const PAUSE_MS = 500;

/**
 * Sends the heartbeat. Returns why it has failed, without the secret path of the URL. All attempts share `timeoutMs`.
 * Never throws.
 */
export const sendHeartbeat = (configured: string, timeoutMs: number): Promise<string | undefined> =>
  withUrl(configured, (url) => sendTo(url, timeoutMs));

async function sendTo(url: string, timeoutMs: number): Promise<string | undefined> {
  const signal = AbortSignal.timeout(timeoutMs);
  const monitor = `the heartbeat monitor at ${hostOf(url)}`;
  for (let attempt = 1;; attempt++) {
    const failure = await request(url, signal).catch((error): Failure => ({
      text: unreachedText(error, url, timeoutMs),
      mayPass: true,
    }));
    if (failure === undefined) return undefined;
    if (!failure.mayPass || attempt === ATTEMPTS || signal.aborted) return `${monitor} ${failure.text}`;
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}

interface Failure {
  readonly text: string;
  readonly mayPass: boolean;
}

async function request(url: string, signal: AbortSignal): Promise<Failure | undefined> {
  // Do not follow redirects. A redirect may lead to a login page, whose status 200 would look like a successful
  // heartbeat.
  const response = await fetchWithSystemTrust(url, {
    headers: { "user-agent": "quorate" },
    redirect: "manual",
    signal,
  });
  const body = response.body?.getReader();
  const [, ignored] = IGNORED.exec(new TextDecoder().decode((await body?.read())?.value)) ?? [];
  await body?.cancel();
  if (!response.ok) return { text: `answered ${response.status}`, mayPass: response.status >= 500 };
  return ignored === undefined ? undefined : { text: `ignored the request: ${ignored}`, mayPass: false };
}
