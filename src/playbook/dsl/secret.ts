/**
 * Secrets in commands. A command has only the name of a shell variable, so no plan, event or error has the value.
 * `src/manager/secrets` sets the variable when it sends a script.
 *
 * @module
 */
import type { Secret, SecretSource } from "./command.ts";

/** The start of every reference to a secret. */
export const SECRET_REFERENCE = "${QUORATE_SECRET_";

/** The declared secrets, by shell variable. A script can only get a secret that a playbook has declared. */
const declared = new Map<string, SecretSource>();

/**
 * Names a secret on the management node, for use in `sh` and `text`. It is read each time that its command runs. A relative `file`
 * is in the config's folder. If the variable `env` is not set, as under a scheduler, it is read from `secrets.env` in that folder.
 * Throws TypeError unless the source is one file or one variable.
 *
 * A file may hold 64 KiB of text, without its trailing white space. In `secrets.env`, quote a value that contains `#` or
 * has a comment after it. Give these files mode 600. If the secret is missing or empty, the step fails before its
 * command begins.
 *
 * The value is sent on standard input, also to a node. Output shows `(secret)` in its place, unless the command has
 * encoded it. The executable cannot read your variables through `process.env`.
 *
 * @example
 * ```ts
 * import { secret, sh } from "quorate";
 *
 * sh`TOKEN=${secret({ file: "inventory.token" })} update-inventory`;
 * ```
 */
export function secret(given: SecretSource): Secret {
  const source = validated(given);
  const label = sourceText(source);
  const variable = `QUORATE_SECRET_${checksum(label)}`;
  declared.set(variable, source);
  // With `${NAME:?LABEL}`, the shell fails and prints the label if the secret was not sent.
  const word = `"\${${variable}:?${label.replaceAll(/[^\w ./-]/g, "_")}}"`;
  return Object.defineProperty({ sh: [word], args: [], secret: source }, "toString", {
    value: rejectAsString,
  });
}

const sourceText = ({ file, env }: SecretSource): string =>
  file === undefined ? `variable ${env}` : `file ${file}`;

/** The secrets that a script refers to, by shell variable. */
export function secretsIn(script: string): ReadonlyMap<string, SecretSource> {
  return new Map([...declared].filter(([variable]) => script.includes(`\${${variable}:`)));
}

/** The message does not quote the argument, because an author may have passed the secret itself. */
function validated(source: SecretSource | undefined): SecretSource {
  const { file, env } = source ?? {};
  if (env === undefined && typeof file === "string" && file !== "") return { file };
  if (file === undefined && typeof env === "string" && /^[A-Za-z_]\w*$/.test(env)) return { env };
  throw new TypeError(
    'secret takes one file or one variable: secret({ file: "PATH" }) or secret({ env: "NAME" })',
  );
}

function rejectAsString(): never {
  throw new TypeError(
    "a secret is not a string, because it is read when its step runs: use it in sh`…` or text`…`",
  );
}

const FNV_PRIME = 16_777_619;

function checksum(label: string): string {
  const sum = new TextEncoder().encode(label).reduce((sum, byte) => Math.imul(sum ^ byte, FNV_PRIME), 1);
  return (sum >>> 0).toString(16).padStart(8, "0");
}
