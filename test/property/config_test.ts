import assert from "node:assert/strict";
import fc from "../fast_check.ts";
import { parseConfig } from "../../src/config/read.ts";
import { renderProblem } from "../../src/config/error_text.ts";
import { forAll } from "./for_all.ts";
import { configFormat } from "../files/config/plugins.ts";
import { release } from "../lab/scope.ts";

const examples = new URL("../../examples/", import.meta.url);
const valid = ["quorate.yaml", "tls.yaml", "fleet.yaml"].map((name) =>
  Deno.readTextFileSync(new URL(name, examples))
);

/** Parses a config and renders its problems. Every reported position must be inside the text. */
function problemsOf(text: string): readonly string[] {
  const { config, problems } = parseConfig(text, "q.yaml", configFormat);
  const lines = text.split("\n");
  assert.equal(config === undefined, problems.some((p) => p.severity === "error"));
  return problems.map((problem) => {
    assert.ok(problem.line >= 1 && problem.line <= lines.length, `line ${problem.line} of ${lines.length}`);
    assert.ok(
      problem.column >= 1 && problem.column <= (lines[problem.line - 1] ?? "").length + 1,
      `column ${problem.column}`,
    );
    assert.ok(problem.endColumn === undefined || problem.endColumn > problem.column);
    renderProblem(problem, text, { colour: true });
    return problem.severity;
  });
}

Deno.test("any text yields either a config or errors with positions inside that text", () => {
  const words = ["version: 1\n", "nodes:", "services:", "n1", "host", "é", "~"];
  const syntax = [..."{}[]\"'|>#", "- ", ": ", ", ", "&a ", "*a", "<<: ", "!!x ", "---\n"];
  const invisible = ["\n", "  ", "\t", "\r\n", "\u0000", "\uFEFF"];
  const pieces = fc.array(fc.constantFrom(...words, ...syntax, ...invisible)).map((all) => all.join(""));
  forAll(1000, [fc.oneof(fc.string({ unit: "binary" }), pieces)], (text) => void problemsOf(text));
});

Deno.test("the config reader never crashes if a piece is deleted, inserted or moved", () => {
  forAll(
    release ? 1000 : 250,
    [fc.constantFrom(...valid), fc.nat(), fc.nat(60), fc.string({ maxLength: 4 })],
    (text, at, length, put) => {
      const from = at % text.length;
      problemsOf(text.slice(0, from) + put + text.slice(from + length));
    },
  );
});

Deno.test("a valid config with one key misspelt is an error with a place in the file", () => {
  const keys = valid.flatMap((text) =>
    // Match only the schema's own keys, because the names of nodes, services, labels and variables are
    // arbitrary.
    [...text.matchAll(
      /\b(version|ssh|nodes|services|host|address|labels|plugin|members|options|policy|user|become|jump|identityFiles|knownHosts|connectTimeout|ctlEnv|tls|ca|cert|key|peerCa|peerCert|peerKey|env|unit|dataDir|envFile|clientPort|peerPort|stabilize|deadAfter|backup|dir|keep|port): ?/g,
    )]
      .map((found) => ({ text, at: found.index, key: found[1] ?? "" }))
  );
  assert.ok(keys.length > 60);
  forAll(
    release ? 1000 : 250,
    [fc.constantFrom(...keys), fc.nat(), fc.constantFrom("x", "_", "Q")],
    ({ text, at, key }, where, letter) => {
      if (text.slice(text.lastIndexOf("\n", at) + 1, at).includes("#")) return;
      const cut = at + where % (key.length + 1);
      const severities = problemsOf(text.slice(0, cut) + letter + text.slice(cut));
      assert.ok(severities.includes("error"), `${key} misspelt was not seen`);
    },
  );
});
