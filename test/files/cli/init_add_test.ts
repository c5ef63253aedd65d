/** `init --add` extends a config, or leaves it as it was. */
import assert from "node:assert/strict";
import { withService } from "../../../src/features/adopt/add_service.ts";
import { inFolder, unreachable } from "./run.ts";

const service = (name: string): string => `  ${name}:\n    plugin: etcd # kept\n    members: [n1]\n`;
const config = (name: string, node = "host: 10.0.0.11"): string =>
  `version: 1\nnodes:\n  n1: { ${node} }\nservices:\n${service(name)}`;

Deno.test("withService() appends the service, and keeps the rest of the text", () => {
  assert.deepEqual(withService(config("main"), config("events", "host: n1, address: 10.0.0.11")), {
    text: config("main") + service("events"),
  });
});

Deno.test("withService() keeps `# end` as the last line, wherever it was", () => {
  const text = `${config("main")}${service("events")}\n# end\n`;
  for (const existing of [`${config("main")}\n# end\n`, config("main").replace("    members", "# end\n$&")]) {
    assert.deepEqual(withService(existing, `${config("events")}\n# end\n`), { text });
  }
});

Deno.test("init --add does not extend a config that looks cut off", () =>
  inFolder(async ({ run, write }) => {
    await write("quorate.yaml", `${unreachable}# end\n`);
    await run("apply");
    await write("quorate.yaml", unreachable);
    const { code, err } = await run("init", "--add", "--from", "nobody@127.0.0.1:1");
    assert.deepEqual([code, /truncated/.test(err)], [78, true]);
  }));

Deno.test("withService() replaces neither a service nor a node", () => {
  assert.ok("conflict" in withService(config("main"), config("main")));
  assert.ok("conflict" in withService(config("main"), config("events", "host: 10.0.9.11")));
});

Deno.test("init --add rejects an invalid config before it connects", () =>
  inFolder(async ({ run, write }) => {
    await write("quorate.yaml", "mine");
    const { code, err } = await run("init", "--add", "--from", "nobody@127.0.0.1:1");
    assert.deepEqual([code, /needs a valid config/.test(err)], [78, true]);
  }));
