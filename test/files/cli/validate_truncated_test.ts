/** `validate` describes a truncated config as the runs use it, so it must say that this is not the file's text. */
import assert from "node:assert/strict";
import { parseConfig } from "../../../src/config/read.ts";
import { acceptConfig } from "../../../src/manager/accepted_config.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import { emptyFolder, unreachable } from "./run.ts";

emptyFolder.test("validate warns of an accepted config that has lost its end", async ({ dir, run, write }) => {
  const [path, text] = [`${dir}/quorate.yaml`, `${unreachable}# end\n`];
  const config = parseConfig(text, path, configFormat).config ?? assert.fail();
  await acceptConfig({ path, text, config }, { dir: `${dir}/state`, cwd: dir }, []);
  await write("quorate.yaml", text);
  assert.doesNotMatch((await run("validate")).err, /truncated/);

  await write("quorate.yaml", unreachable);
  const { code, err } = await run("validate");
  assert.equal(code, 0);
  assert.match(err, /warning: .* may be truncated: [^]*--config-complete/);
});
