import assert from "node:assert/strict";

const module = new URL("../../../src/cli/process/open_files.ts", import.meta.url).href;

/** The limits of a process that had a soft limit of 200, after it has read a config with so many nodes. */
async function limitsWith(nodes: number): Promise<{ readonly soft: string; readonly hard: string }> {
  const code = `import { raiseOpenFilesFor } from "${module}";
    new Deno.Command("prlimit", { args: ["--pid", String(Deno.pid), "--nofile=200:"] }).outputSync();
    await raiseOpenFilesFor([{ nodes: Array(${nodes}), services: [] }]);
    console.log(Deno.readTextFileSync("/proc/self/limits"));`;
  const { stdout } = await new Deno.Command(Deno.execPath(), { args: ["eval", code] }).output();
  const [, soft, hard] = /^Max open files +(\S+) +(\S+)/m.exec(new TextDecoder().decode(stdout)) ?? [];
  assert.ok(soft !== undefined && hard !== undefined);
  return { soft, hard };
}

Deno.test("raiseOpenFilesFor() raises the soft limit to the hard limit, but only for a large config", async () => {
  assert.equal((await limitsWith(5)).soft, "200");
  const { soft, hard } = await limitsWith(500);
  assert.equal(soft, hard);
});
