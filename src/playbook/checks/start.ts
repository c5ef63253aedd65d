/**
 * Parses what src/supervisors/start reports about the start of a member.
 *
 * @module
 */

/** The variables and the command of a process, or of the process that a stopped unit would start. */
export interface MemberStart {
  readonly variables: Readonly<Record<string, string>>;
  /** The binary, and then its arguments. */
  readonly words: readonly string[];
}

/**
 * Parses the output of the shell function `quorate_process_start`. Text without a line `--` has neither part.
 *
 * ```ts
 * parseMemberStart("A=1\n--\netcd\n--name\nn1\n"); // { variables: { A: "1" }, words: ["etcd", "--name", "n1"] }
 * ```
 */
export function parseMemberStart(text: string): MemberStart {
  const lines = text.replace(/\n$/, "").split("\n");
  const separator = lines.indexOf("--");
  if (separator < 0) return { variables: {}, words: [] };
  const assignments = lines.slice(0, separator).flatMap((line) => {
    const [, name, value = ""] = /^(\w+)=(.*)$/.exec(line) ?? [];
    return name === undefined ? [] : [[name, value] as const];
  });
  return { variables: Object.fromEntries(assignments), words: lines.slice(separator + 1) };
}

/** The environment files in the output of `systemctl show`. A later one overrides an earlier one. */
export const environmentFilesOf = (properties: string): readonly string[] =>
  properties.match(/(?<=^EnvironmentFiles?=).*(?= \(ignore_errors=(?:yes|no)\)$)/gm) ?? [];
