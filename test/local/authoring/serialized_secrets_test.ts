import assert from "node:assert/strict";
import { serializedSecrets } from "../../../src/authoring/check/serialized_secrets.ts";
import { type Command, sh, text } from "../../../src/playbook/dsl/command.ts";
import { quoteScript, renderCommand } from "../../../src/playbook/dsl/render.ts";
import { secret } from "../../../src/playbook/dsl/secret.ts";

const token = secret({ file: "token" });

/**
 * Returns how many secrets are found when the command is a step, and when it is a script for another shell.
 */
function countsIn(command: Command): readonly number[] {
  const rendered = renderCommand(command, () => "");
  return [rendered, quoteScript(rendered)].map((script) =>
    serializedSecrets([{ name: "notify", kind: "command", text: script }]).length
  );
}

Deno.test("serializedSecrets() rejects a secret in JSON.stringify", () => {
  assert.deepEqual(countsIn(sh`notify ${JSON.stringify({ token })}`), [1, 1]);
});

Deno.test("serializedSecrets() accepts a secret in sh and in text", () => {
  assert.deepEqual(countsIn(sh`TOKEN=${token} notify ${text`Bearer ${token}`}`), [0, 0]);
});
