/**
 * Checks how an author's files get their secrets.
 *
 * @module
 */
import type { ConfigProblem } from "../../config/config.ts";
import { readStoredSecret } from "../../config/secret_sources.ts";
import { isSecretName } from "../../model/text/secret.ts";
import { secretsIn } from "../../playbook/dsl/secret.ts";
import { environmentProblem } from "../load/environment_access.ts";
import type { Modules } from "../load/modules.ts";
import { spotAt, withoutText } from "../load/source_positions.ts";
import type { AuthoringFinding } from "./finding.ts";
import type { Script } from "./scripts.ts";

const READS_VARIABLE = /\b(?:process|Deno)\.env\b(?:(?:\.get\(|\[)["'`](\w+)["'`][\])]|\.(\w+)\b(?!\())?/g;

/**
 * Searches the source text for `process.env`, because a run from source may read any variable without an error. Reading a
 * secret that way is an error, because `check` itself would print the value.
 */
export function environmentProblems(modules: Modules, path: string): readonly ConfigProblem[] {
  return [...modules.reach(path)].flatMap((file) => {
    const text = modules.textOf(file);
    const code = withoutText(text);
    const reads = [...text.matchAll(READS_VARIABLE)].filter(({ index }) => code[index] === text[index]);
    return reads.flatMap((read): readonly ConfigProblem[] => {
      const name = read[1] ?? read[2];
      const isSecret = isSecretName(name ?? "");
      if (!isSecret && name?.startsWith("QUORATE_")) return [];
      const problem = modules.problem(
        file,
        spotAt(text, read.index, read[0].length),
        environmentProblem(name),
      );
      return [{ ...problem, severity: isSecret ? "error" : "warning" }];
    });
  });
}

/** Only warnings, because the check may run on another machine than the steps. `folder` is that of the config. */
export async function missingSecrets(
  scripts: readonly Script[],
  folder: string,
): Promise<readonly AuthoringFinding[]> {
  const findings: AuthoringFinding[] = [];
  for (const source of secretsIn(scripts.map(({ text }) => text).join("\n")).values()) {
    const { error } = await readStoredSecret(source, folder);
    if (error === undefined) continue;
    findings.push({
      severity: "warning",
      message: source.env === undefined
        ? error
        : `a scheduler does not inherit your variables, so in its runs ${error}`,
      hint: `write ${
        source.env === undefined ? "the secret" : `${source.env}=VALUE`
      } into that file on the management node, with mode 600`,
      near: [source.env ?? source.file],
    });
  }
  return findings;
}
