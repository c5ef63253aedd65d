/** Runs Quorate from source, with the Deno permissions of the compiled executable. */
import assert from "node:assert/strict";
import { permissions } from "../../../scripts/compile/permissions.ts";
import { emptyFolder, program, unreachable } from "../../files/cli/run.ts";
import { monitor } from "../alerts/monitor.ts";

async function applyAsExecutable(dir: string): Promise<string> {
  const [deno, , , , main] = program;
  const { stderr } = await new Deno.Command(deno, {
    args: ["run", "--no-check", "--no-prompt", ...permissions, main, "apply", "--state", "state"],
    cwd: dir,
  }).output();
  return new TextDecoder().decode(stderr);
}

emptyFolder.test("a denied path is reported once, although its reader takes any error for a missing file", async ({ dir, write }) => {
  await write("quorate.yaml", unreachable.replace("user: nobody", "identityFiles: [/dev/shm/key]"));
  const reports = (await applyAsExecutable(dir)).match(/^quorate: Deno .*\/key: .*/gm);
  assert.deepEqual(reports, [
    "quorate: Deno does not let this executable open /dev/shm/key: use a path outside /dev, /proc and /sys, such as one in /run",
  ]);
});

emptyFolder.test("without --allow-all, an unwritable state directory still sends one alert and its end", async ({ dir, write }) => {
  await using server = monitor();
  const valid = `${unreachable}alerts: { webhook: "${server.url}" }\n`;
  await write("quorate.yaml", `${valid}typo: 1\n`);
  // The tests run as root, which ignores permissions. So a file takes the place of the folder.
  Deno.mkdirSync(`${dir}/state`);
  await write("state/configs", "");
  const output = [await applyAsExecutable(dir), await applyAsExecutable(dir)];
  Deno.removeSync(`${dir}/state/configs`);
  await write("quorate.yaml", valid);
  output.push(await applyAsExecutable(dir));
  assert.deepEqual(server.kinds(), ["refusal", "recovery"]);
  assert.doesNotMatch(output.join(), /Deno/);
});
