/** Saving in `quorate edit` confirms a short list of members, and the deletion of the last lines. */
import assert from "node:assert/strict";
import { runLine } from "../../../src/cli/main.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { comparedWithAccepted } from "../../../src/manager/accepted_config.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";
import { aroundNobody, piped } from "../../unit/cli/around.ts";

/** Replaces the config with this text in `quorate edit`, gives this answer, and returns the output. */
async function edit(dir: string, text: string, answer: string): Promise<string> {
  await Deno.writeTextFile(`${dir}/new`, text);
  let said = "";
  const stream = piped((more) => said += more);
  const env = { HOME: dir, QUORATE_STATE: `${dir}/state`, EDITOR: `cp ${dir}/new` };
  await runLine(["edit"], { ...aroundNobody(stream, stream, dir, env), ask: () => answer });
  return said;
}

/** The policy that a run uses if the file has this text. */
function policyOf(dir: string, text: string) {
  const path = `${dir}/quorate.yaml`;
  const config = parseConfig(text, path, configFormat).config ?? assert.fail(text);
  return comparedWithAccepted({ path, text, config }, `${dir}/state`, false).services[0]?.policy ??
    assert.fail();
}

emptyFolder.test("edit permits the shrink to the saved list, and to no other", async ({ dir, write }) => {
  const two = unreachable.replace("[n1, n2, n3]", "[n1, n2]");
  await write("quorate.yaml", unreachable);
  await edit(dir, two, "q");
  assert.equal(policyOf(dir, two).minMembers, undefined);

  assert.match(await edit(dir, two, "s"), /saving confirms that only n1 and n2 should vote/);
  assert.equal(policyOf(dir, two).minMembers, 2);
  assert.equal(policyOf(dir, two.replace("[n1, n2]", "[n1]")).minMembers, undefined);
});

emptyFolder.test("edit confirms that the last lines were deleted", async ({ dir, write, run }) => {
  await write("quorate.yaml", `${unreachable}metrics: { textfile: ${dir}/quorate.prom }\n`);
  await run("apply");
  assert.deepEqual(policyOf(dir, unreachable).cutOff?.lost, ["metrics"]);
  await edit(dir, unreachable, "s");
  assert.equal(policyOf(dir, unreachable).cutOff, undefined);
});
