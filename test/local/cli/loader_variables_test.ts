import assert from "node:assert/strict";
import { permissions } from "../../../scripts/compile/permissions.ts";

const module = new URL("../../../src/cli/process/loader_variables.ts", import.meta.url);
const PROGRAM = `import { dropLoaderVariables } from "${module}";
dropLoaderVariables();
await new Deno.Command("timeout", { args: ["60", "sh", "-c", "echo $OTHER:$LD_LIBRARY_PATH"] }).spawn().status;`;

async function childSees(flags: readonly string[]): Promise<string> {
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      "-q",
      "--no-config",
      "--no-prompt",
      ...flags,
      `data:text/javascript,${encodeURIComponent(PROGRAM)}`,
    ],
    env: { LD_LIBRARY_PATH: "/opt/lib", LD_RUN_PATH: "/opt/lib", OTHER: "kept" },
  }).output();
  return new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
}

Deno.test("with the executable's permissions, a child starts although LD_LIBRARY_PATH is set", async () => {
  assert.equal(await childSees(permissions), "kept:\n");
  assert.equal(await childSees(["-A"]), "kept:/opt/lib\n");
});
