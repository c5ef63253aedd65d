/**
 * Finds secrets that an author has passed to `JSON.stringify`. The command would send their description in place of their value.
 *
 * @module
 */
import { SECRET_REFERENCE } from "../../playbook/dsl/secret.ts";
import type { AuthoringFinding } from "./finding.ts";
import type { Script } from "./scripts.ts";

/** How a reference to a secret looks after `quote` has found it in a string, and has split it with empty quotes. */
const SPLIT_REFERENCE = `${SECRET_REFERENCE}'`;

/** Reports only the first script, because a step repeats for each node. */
export function serializedSecrets(scripts: readonly Script[]): readonly AuthoringFinding[] {
  const script = scripts.find(({ text }) => text.includes(SPLIT_REFERENCE));
  if (script === undefined) return [];
  return [{
    severity: "error",
    message: `${script.name} has a secret that was converted to a string, so it would not get the value`,
    hint: "let the command build the JSON, as in TOKEN=${token} jq -n '{token: env.TOKEN}'",
    near: ["JSON.stringify("],
  }];
}
