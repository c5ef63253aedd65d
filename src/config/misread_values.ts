/**
 * Values that are valid, but do not mean what their author must have meant. A config with such a value still loads, so that
 * repairs go on. `validate` rejects it, and only the work that needs the value is held back.
 *
 * @module
 */
import type { Config } from "./config.ts";
import { urlsOf } from "./receivers.ts";
import { secretBehind } from "./secret_url.ts";
import type { ConfigFinding } from "./source_positions.ts";

/** Words that other tools read as false. */
const DENIAL = /^(?:no?|off|false|none|never|disabled?|0)$/i;
const DENIAL_NOTE = " (any text sets readOnly; to allow changes, remove that key)";

/** The reason to quote for `policy.readOnly`. `no` does not lift the limit, because Quorate never guesses a permission. */
export const readOnlyReason = (written: string): string =>
  DENIAL.test(written.trim()) ? `"${written}"${DENIAL_NOTE}` : written;

/** `${NAME}`, `$(…)`, `{{ name }}`, or `$NAME` as a whole part of a URL. A query such as `?$filter=` is none of these. */
const URL_VARIABLE = /\$[{(]|\{\{|[/=:@]\$[A-Z_][A-Z0-9_]+(?![^/?&#@:])/;

/** Why nothing may be sent to a URL, if it has a variable. The text quotes no part of the URL, which is a secret. */
export const unexpandedIn = (url: string): string | undefined =>
  URL_VARIABLE.test(url) ? "has a variable, which Quorate does not expand" : undefined;

export function* misreadValues({ services, alerts }: Config): Generator<ConfigFinding> {
  for (const { name, policy } of services) {
    if (!policy.readOnly?.endsWith(DENIAL_NOTE)) continue;
    const message = `readOnly takes a reason, so this value makes ${name} read-only, and nothing is repaired`;
    const hint = "to allow changes, remove this key; to forbid them, write your reason";
    yield { place: ["services", name, "policy", "readOnly"], said: { message, hint } };
  }
  for (const { url, place } of urlsOf(alerts)) {
    const mistake = secretBehind(url) === undefined ? unexpandedIn(url) : undefined;
    if (mistake === undefined) continue;
    const hint =
      "write { env: NAME } here, and NAME=URL into secrets.env; a $ that belongs to the URL is %24";
    yield { place, said: { message: `this URL ${mistake}, so nothing is sent to it`, hint } };
  }
}
