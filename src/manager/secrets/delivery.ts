/**
 * Gives each script the secrets that it refers to. Scripts travel on standard input, so no secret appears on a command
 * line. The variables are not exported, because a script may also run the binaries of other users.
 *
 * @module
 */
import { readSecret } from "../../config/secret_sources.ts";
import type { Outside } from "../../engine/outside.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Fleet, Reply, Session } from "../../model/io/fleet.ts";
import { FROM_CURRENT_STATE } from "../../model/advice/usual_advice.ts";
import { DOCUMENT_START, withEditedErrors } from "../../node/document.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { secretsIn } from "../../playbook/dsl/secret.ts";
import { secretValuesIn } from "../../playbook/dsl/secret_settings.ts";
import { here } from "../local_exec.ts";
import { maskOf } from "./mask.ts";

/** The exit code if a secret cannot be read: EX_CONFIG. It must not be 1, which a probe would take for the answer "no". */
const UNREADABLE = 78;

/** What a script prints: text that is shown, data that Quorate reads, or the answers of a node check. */
type Output = "shown" | "data" | "answers";
type Send = (script: string) => Promise<Reply>;

/** Runs scripts on the management node, with their secrets. `folder` is the folder of the config. */
export const hereWithSecrets = (folder: string): Outside["here"] => (script, options) =>
  deliver(script, folder, "shown", (fullScript) => here(fullScript, options));

/** Wraps a fleet, so that scripts on the nodes get their secrets. */
export function fleetWithSecrets(fleet: Fleet, folder: string): Fleet {
  return {
    run(node, script, options) {
      const output = options.about === undefined ? outputOfQuestion(script) : "shown";
      return deliver(script, folder, output, (fullScript) => fleet.run(node, fullScript, options));
    },
    async lock(node, path) {
      const reply = await fleet.lock(node, path);
      return reply.kind === "held" ? { ...reply, session: sessionWithSecrets(reply.session, folder) } : reply;
    },
    fetch: fleet.fetch.bind(fleet),
    close: fleet.close.bind(fleet),
    ...fleet.converse && { converse: fleet.converse.bind(fleet) },
    ...fleet.sizeOf && { sizeOf: fleet.sizeOf.bind(fleet) },
    ...fleet.upload && { upload: fleet.upload.bind(fleet) },
    ...fleet.renew && { renew: fleet.renew.bind(fleet) },
  };
}

const outputOfQuestion = (script: string): Output => script.includes(DOCUMENT_START) ? "answers" : "data";

const sessionWithSecrets = (session: Session, folder: string): Session => ({
  node: session.node,
  found: session.found,
  get held() {
    return session.held;
  },
  run(script, options) {
    const { notAfterMs } = options;
    const calledAt = performance.now();
    return deliver(script, folder, "shown", (fullScript) => {
      if (notAfterMs === undefined || fullScript === script) return session.run(fullScript, options);
      // Subtract the time spent reading the secrets, because the facts that permitted the command have aged meanwhile
      // (S16).
      const leftMs = Math.floor(notAfterMs - (performance.now() - calledAt));
      return session.run(fullScript, { ...options, notAfterMs: Math.max(0, leftMs) });
    });
  },
  alive: (withinMs) => session.alive(withinMs),
  close: () => session.close(),
});

async function deliver(script: string, folder: string, output: Output, send: Send): Promise<Reply> {
  const reply = await sendWithSecrets(script, folder, output, send);
  if (reply.kind === "exited" && reply.code === 0) return reply;
  // A service that rejects a setting may quote its value.
  const values = secretValuesIn(script);
  return values.length === 0 ? reply : masked(reply, output, maskOf(values));
}

async function sendWithSecrets(script: string, folder: string, output: Output, send: Send): Promise<Reply> {
  const secrets = secretsIn(script);
  if (secrets.size === 0) return await send(script);
  const lines = [`quorate_secret_variables=${quote([...secrets.keys()].join(" "))}`];
  const values: string[] = [];
  for (const [variable, source] of secrets) {
    const { value, error } = await readSecret(source, folder);
    if (value !== undefined) {
      values.push(value);
      lines.push(`${variable}=${quote(value)}`);
      continue;
    }
    const reason = `on the management node, ${error}`;
    // A node check covers all services, so it is still sent, and only the queries that need this secret fail.
    if (output !== "answers") return notSent(reason);
    lines.push(`${variable}_error=${quote(reason)}`);
  }
  return masked(await send([...lines, script].join("\n")), output, maskOf(values));
}

const notSent = (reason: string): Reply => ({
  kind: "exited",
  code: UNREADABLE,
  stdout: new Uint8Array(),
  stderr: new TextEncoder().encode(reason),
  here: advise({ give: ["Quorate", "that secret"] }, FROM_CURRENT_STATE),
});

/**
 * Masks the secrets in a reply. Data that Quorate parses is not masked, because a weak password may also be part of a
 * member's name.
 */
function masked(reply: Reply, output: Output, mask: (text: string) => string): Reply {
  if (reply.kind === "unreachable") return reply;
  if (reply.kind === "lost") return { ...reply, detail: mask(reply.detail) };
  const maskBytes = (bytes: Uint8Array): Uint8Array =>
    new TextEncoder().encode(mask(new TextDecoder().decode(bytes)));
  const stderr = maskBytes(reply.stderr);
  if (output === "answers") return { ...reply, stderr, stdout: withEditedErrors(reply.stdout, mask) };
  const isData = output === "data" && reply.kind === "exited" && reply.code === 0;
  return { ...reply, stderr, stdout: isData ? reply.stdout : maskBytes(reply.stdout) };
}
