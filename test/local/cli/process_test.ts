/**
 * Tests that need a real child process: permissions, exit codes, and streams that are redirected to files.
 */
import assert from "node:assert/strict";
import { program, withConfig } from "../../files/cli/run.ts";

withConfig.test("commands that write nothing work without the right to write, and end with their exit code", async ({ execute }) => {
  const codes = await Promise.all(
    ["validate", "explain add", "simulate --seed 1", "journal", "snapshots", "schema", "paln"].map(
      async (line) => {
        const { code, err } = await execute(...line.split(" "));
        return [
          line,
          code,
          err.replace(/^quorate: (the journal in|there is no command) .*\n$/, ""),
        ];
      },
    ),
  );
  assert.deepEqual(codes.filter(([, code, err]) => code !== 0 || err !== ""), [["paln", 64, ""]]);
});

withConfig.test("commands that write files get the write permission", async ({ execute, dir }) => {
  const codes: number[] = [];
  for (const line of ["init sample.yaml", "apply"]) {
    const { code, err } = await execute(...line.split(" "));
    assert.doesNotMatch(err, /could not be written|cannot write|NotCapable/);
    codes.push(code);
  }
  assert.deepEqual(codes, [0, 3]);
  assert.ok(Deno.statSync(`${dir}/state/journal.jsonl`).size > 0);
});

Deno.test("a full disk under standard output is named, and ends a command with 1", async () => {
  const args = ["-c", 'exec "$@" >/dev/full', "sh", ...program, "schema"];
  const { code, stderr } = await new Deno.Command("sh", { args }).output();
  assert.equal(code, 1);
  assert.match(new TextDecoder().decode(stderr), /^quorate: standard output could not be written: .*space/);
});
