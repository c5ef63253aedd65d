import assert from "node:assert/strict";
import { MAX_MIB, MAX_TOKENS } from "../../../src/config/size_limit.ts";
import { loadConfigs } from "../../../src/config/folder.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { long } from "../../lab/scope.ts";
import { inFolder, unreachable } from "../../files/cli/run.ts";
import { shapes } from "./shapes.ts";
import { configFormat } from "../../files/config/plugins.ts";

Deno.test("the work of reading a config grows linearly with its size, whatever its shape", async () => {
  const args = ["run", "-A", "--no-check", new URL("work.ts", import.meta.url).pathname, "200", "600"];
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
  assert.ok(stdout.length > 0, new TextDecoder().decode(stderr));
  const counted: readonly (readonly [string, number, number])[] = JSON.parse(
    new TextDecoder().decode(stdout),
  );
  assert.equal(counted.length, Object.keys(shapes).length);
  assert.deepEqual(counted.filter(([, small, large]) => !(small > 0 && large < 3.5 * small)), []);
});

Deno.test("a file over the limit, and a device without end, are refused", () =>
  inFolder(async ({ run, write, dir }) => {
    await write("large.yaml", unreachable);
    await Deno.truncate(`${dir}/large.yaml`, MAX_MIB * 2 ** 20 + 1);
    for (const path of ["large.yaml", "/dev/zero"]) {
      const { code, err } = await run("validate", "-c", path);
      assert.equal(code, 78);
      assert.match(err, /larger than the limit of 4 MiB/);
    }
    await write("full.yaml", unreachable.padEnd(MAX_MIB * 2 ** 20, "#"));
    assert.equal((await run("validate", "-c", "full.yaml")).code, 0);
  }));

Deno.test("a named pipe is read as a config, and in a folder neither it nor a large file blocks others", () =>
  inFolder(async ({ run, write, dir }) => {
    await new Deno.Command("mkfifo", { args: [`${dir}/b.yaml`] }).output();
    const [{ code }] = await Promise.all([run("validate", "-c", "b.yaml"), write("b.yaml", unreachable)]);
    assert.equal(code, 0);
    await write("a.yaml", unreachable);
    await write("c.yaml", "");
    await Deno.truncate(`${dir}/c.yaml`, 2 ** 40);
    const { files } = await loadConfigs({ path: dir, env: {}, cwd: "/" }, configFormat);
    assert.deepEqual(
      files.map(({ config, problems }) => config === undefined ? problems[0]?.message : "read"),
      [
        "read",
        "cannot read the config: it is not a regular file",
        "cannot read the config: it is larger than the limit of 4 MiB",
      ],
    );
  }));

Deno.test("of very many errors the first hundred are shown, and all are counted", () => {
  const count = long ? 150_000 : 1_500;
  const keys = Array.from({ length: count }, (_, i) => `k${i}:\n`).join("");
  const { problems } = parseConfig(unreachable + keys, "q.yaml", configFormat);
  assert.deepEqual([problems.length, problems[0]?.message], [101, `only 100 of ${count} errors are shown`]);
});

Deno.test("a large map that many services merge is refused before it is copied for each", () => {
  const map = Array.from({ length: 2_000 }, (_, i) => `k${i}: v`).join(", ");
  const { problems } = parseConfig(
    `x-a: &a { ${map} }\nx-b:\n${"- <<: *a\n".repeat(2_000)}`,
    "q.yaml",
    configFormat,
  );
  assert.match(problems.map((p) => p.message).join(), /^the aliases of this file .* expand too far/);
});

const manyTokens = {
  "list items": `x-a: [${"a,".repeat(MAX_TOKENS / 2)}]`,
  "blank lines": "\n".repeat(MAX_TOKENS),
};

for (const [name, text] of Object.entries(manyTokens)) {
  Deno.test(`parseConfig() refuses a file whose ${name} exceed the limit of tokens`, () => {
    const { problems } = parseConfig(unreachable + text, "q.yaml", configFormat);
    assert.match(
      problems.map((p) => p.message).join(),
      /^the file has more than the limit of 500000 YAML tokens/,
    );
  });
}
