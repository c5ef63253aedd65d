/**
 * Steps on the management node, each in one line. They change no member, and must be safe to run twice.
 *
 * @module
 */
import { type Command, type Secret, sh } from "./command.ts";
import { nothing } from "./effect.ts";
import { Malformed } from "./malformed.ts";
import { run, type Step, step } from "./step.ts";
import { management } from "./where.ts";

type LocalOptions = Partial<Pick<Step, "title" | "timeoutMs" | "lane" | "optional" | "retry">>;

/**
 * Makes a step that runs a command on the management node.
 *
 * @example
 * ```ts
 * import { local, sh } from "quorate";
 *
 * local("log", sh`logger -t quorate ${"n4 has joined"}`);
 * ```
 */
export const local = <const Id extends string>(
  id: Id,
  command: Command,
  options: LocalOptions = {},
): Step<Id> => step(id, run(command), { on: management, effect: nothing, idempotent: true, ...options });

/**
 * Makes a step that sends `body` as JSON by POST, with `curl` on the management node. `token` is sent as a bearer token.
 * The step fails unless the answer has a status of 2xx within `timeoutMs`, by default 10 s.
 *
 * @example
 * ```ts
 * import { secret, webhook } from "quorate";
 *
 * webhook("chat", secret({ env: "CHAT_URL" }), { text: "n4 has joined" }, { optional: true });
 * ```
 */
export function webhook<const Id extends string>(
  id: Id,
  url: Secret | string,
  body: object,
  { token, ...options }: LocalOptions & { readonly token?: Secret } = {},
): Step<Id> {
  const json = JSON.stringify(body, (_, value) => {
    if (value?.sh === undefined || value.secret === undefined) return value;
    throw new Malformed(id, "its body has a secret, which only the URL and the option token can have");
  });
  if (json === undefined) throw new Malformed(id, 'it has no body: add one, such as { text: "…" }');
  // Other users of the host can see curl's arguments, so it reads the secrets from its standard input.
  const settings = token === undefined
    ? sh`printf 'url = %s\\n' ${url}`
    : sh`printf 'url = %s\\noauth2-bearer = %s\\n' ${url} ${token}`;
  const request =
    sh`curl -q -K - -gsS -o /dev/null -w '%{http_code}' -H 'Content-Type: application/json' --data-raw ${json}`;
  const isAccepted = sh`case $code in 2??) ;; *) echo "the webhook answered $code" >&2; false ;; esac`;
  return local(id, sh`code=$(${settings} | ${request}) && ${isAccepted}`, { timeoutMs: 10_000, ...options });
}
