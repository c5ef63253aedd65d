/**
 * Explains why an author's file should not read environment variables.
 *
 * @module
 */
import type { ConfigProblem } from "../../config/config.ts";

export function environmentProblem(name: string | undefined): Pick<ConfigProblem, "message" | "hint"> {
  return {
    message:
      `the file reads ${
        name === undefined ? "the environment" : `the variable ${name}`
      }, but the executable ` +
      "can read only Quorate's own variables, and a value in a command appears in plans and in the journal",
    hint: `import secret from "quorate", and write \${secret({ env: "${
      name ?? "NAME"
    }" })} in the command: it is read when the step runs`,
  };
}

/** Explains a denied access to an environment variable. Deno's own message advises a flag that the executable does not have. */
export function deniedVariable(error: unknown): Pick<ConfigProblem, "message"> | undefined {
  const denied = error instanceof Error ? /^Requires env access(?: to "(.*?)")?/.exec(error.message) : null;
  if (denied === null) return undefined;
  // The advice goes into the message, because the loader replaces the hint with the name of the case.
  const { message, hint } = environmentProblem(denied[1]);
  return { message: `${message}. Instead, ${hint}` };
}
