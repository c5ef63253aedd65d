import assert from "node:assert/strict";
import { parseConfig } from "../../src/config/read.ts";
import { configFormat } from "../../src/manager/registry.ts";
import { ADOPTION_COMMANDS, shellOf } from "../docs.ts";

const readme = Deno.readTextFileSync(new URL("../../README.md", import.meta.url));

Deno.test("the README is short, and its first commands run the demo and the tests", () => {
  assert.ok(readme.trimEnd().split("\n").length <= 110);
  assert.deepEqual(shellOf(readme)[0]?.text.replaceAll(/ *#.*/g, "").trim().split("\n"), [
    "npx -y deno@2.9.5 task demo",
    "npx -y deno@2.9.5 task test",
  ]);
});

Deno.test("the README's config is valid", () => {
  const [, yaml = ""] = /^```yaml\n([^]*?)^```/m.exec(readme) ?? [];
  const { config, problems } = parseConfig(yaml, "quorate.yaml", configFormat);
  assert.deepEqual(problems, []);
  assert.deepEqual(config?.services[0]?.members.map(({ name }) => name), ["n1", "n2", "n4"]);
});

Deno.test("the README begins with the commands that tests on hosts type, and ends them with a crontab line", () => {
  const block = shellOf(readme).find(({ heading }) => heading === "Get started") ?? assert.fail();
  const commands = block.text.replaceAll(/ *#.*/g, "").trim().split("\n");
  assert.deepEqual(commands.slice(-ADOPTION_COMMANDS.length), ADOPTION_COMMANDS);
  assert.match(readme, /^\* \* \* \* \* \S+\/quorate apply -c \$HOME\/quorate\.yaml /m);
});
