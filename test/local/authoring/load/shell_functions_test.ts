/** A custom plugin may write its shell functions in any layout. */
import assert from "node:assert/strict";
import { normalizedShell } from "../../../../src/authoring/load/shell_functions.ts";
import { shellFor } from "../../../../src/node/shell.ts";
import { terse } from "../../../../src/playbook/dsl/render.ts";
import { withOverrides } from "../../../../src/supervisors/overrides.ts";

function run(shell: string, script: string): readonly [number, string] {
  const { code, stdout, stderr } = new Deno.Command(shell, { args: ["-c", script] }).outputSync();
  assert.equal(new TextDecoder().decode(stderr), "");
  return [code, new TextDecoder().decode(stdout)];
}

const layouts: Readonly<Record<string, string>> = {
  "a blank before the brackets": 'f () {\n\techo "$1"\n}',
  "one line with two functions": 'g() { echo "$1"; }; f() { g "$1"; }',
  "capital letters": 'myFn() {\n\techo "$1"\n}\nf() {\n\tmyFn "$1"\n}',
  "indentation and comments": '  f( ) # it\'s here\n  {\n    echo "$1" # }\n  } # ü',
  "an indented end and beginning": 'g() {\n  echo "$1"\n  }\n  f() {\n  g "$1"\n}',
  "an indented quote": "f() {\n\techo 'a\n\tb'\n}",
  "a subshell": 'f() ( echo "$1"; exit 3 )',
  "another compound command": "f() case $1 in a*) echo yes ;; esac",
  "a redirection": "f() {\n\techo error >&2\n} 2>&1",
  "a here-document with a brace, a tab and a comment":
    "f() {\ncat <<END\n{\n\t'$1'\n# kept\n}\nEND\nreturn 3\n}",
  "a here-document after its last line": "f() { cat <<END; }\n$1\nEND",
  "an awk program": "f() {\nawk 'BEGIN {\nprint 1\n}\n'\n}",
  "quoted lines that look like comments": "f() {\n\techo 'a\n# b'\n}",
  "a nested function": 'f() {\ng() {\necho "$1"\n}\ng "$1"\n}',
  "the keyword function": 'function f { echo "$1"; }',
  "an override": withOverrides('f () { echo "$1"; }', 'f () { plain_f "$1!"; }'),
};

for (const [name, text] of Object.entries(layouts)) {
  Deno.test(`a node gets a function with ${name}`, () => {
    const call = "f 'a b'";
    const sent = shellFor(call, normalizedShell(`${text}\nunused() {\n\t:\n}\n`));
    const expected = run("bash", `${text}\n${call}`);
    assert.notEqual(expected[1], "");
    assert.doesNotMatch(sent, /unused/);
    for (const shell of ["dash", "bash"]) {
      assert.deepEqual(run(shell, sent + call), expected);
      assert.deepEqual(run(shell, terse(sent) + call), expected, "in a node check");
    }
  });
}

Deno.test("a syntax error in one function leaves the others working", () => {
  const shell = normalizedShell("broken() {\n\techo '\n}\nf() {\n\techo works\n}\n");
  assert.deepEqual(run("dash", `${shellFor("f", shell)}f`), [0, "works\n"]);
});
