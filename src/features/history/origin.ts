/**
 * The user who started this process, and the command.
 *
 * @module
 */
import { withoutSecrets } from "../../config/secrets.ts";
import { HIDDEN_VALUE, isSecret } from "../../model/settings/settings.ts";

export interface Origin {
  readonly user: string;
  readonly command: string;
}

/** The user and host, such as "ops@mgmt". Under sudo, it is the user who ran sudo. */
export function operator(variable: (name: string) => string | undefined): string {
  const named = ["SUDO_USER", "USER", "LOGNAME"].map((name) => variable(name)).find(Boolean);
  return `${named ?? (Deno.uid() === 0 ? "root" : `uid${Deno.uid()}`)}@${Deno.hostname()}`;
}

/** The command line to record. It omits what follows `--`, because the operator's own command may contain secrets. */
export function commandLine(args: readonly string[]): string {
  const end = args.indexOf("--");
  const own = end < 0 ? args : [...args.slice(0, end), "--", "…"];
  return ["quorate", ...own.map((one) => isSecret("", one) ? HIDDEN_VALUE : withoutSecrets(one))].join(" ");
}

export const origin = (): Origin => ({
  user: operator((name) => Deno.env.get(name)),
  command: commandLine(Deno.args),
});

/**
 * Formats the origin of a run, such as "`quorate watch` (ops@mgmt)". It omits the flags that only name files and
 * formats.
 */
export const originText = ({ user, command }: Origin): string =>
  `\`${command.replaceAll(/ (?:-c|--config|--state|-o|--output|--listen)[ =]\S+/g, "")}\` (${user})`;
