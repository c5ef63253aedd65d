import assert from "node:assert/strict";
import { maskOf } from "../../../src/manager/secrets/mask.ts";

const escapedSecrets = [
  { tool: "Python's JSON", secret: "café-42", printed: String.raw`caf\u00e9-42` },
  { tool: "Python's JSON, outside the BMP", secret: "key🔑42", printed: String.raw`key\ud83d\udd1142` },
  { tool: "Go's JSON", secret: 'a&b<"é', printed: String.raw`a\u0026b\u003c\"é` },
  { tool: "Jackson", secret: "café-42", printed: String.raw`caf\u00E9-42` },
  { tool: "ls", secret: "café-42", printed: String.raw`caf'$'\303\251''-42` },
  { tool: "ls, with quotes", secret: "it's$é9", printed: String.raw`it'\''s$'$'\303\251''9` },
  { tool: "a trace of bash", secret: "café\t42", printed: String.raw`caf\303\251\t42` },
  { tool: "systemd", secret: "café-42", printed: String.raw`caf\xc3\xa9-42` },
];

for (const { tool, secret, printed } of escapedSecrets) {
  Deno.test(`maskOf() hides a secret as it is escaped by ${tool}`, () => {
    assert.equal(maskOf([secret])(`no ${printed}, nor ${printed}.`), "no (secret), nor (secret).");
  });
}

Deno.test("maskOf() leaves other escapes as they are", () => {
  const text = String.raw`caf\u00e8-42 'a'$'\303\251' \\n`;
  assert.equal(maskOf(["café-42", "'$a"])(text), text);
});

Deno.test("maskOf() hides all of two escaped secrets that overlap", () => {
  assert.equal(maskOf(["café-1", "é-1234"])(String.raw`<caf\u00e9-1234>`), "<(secret)>");
});
