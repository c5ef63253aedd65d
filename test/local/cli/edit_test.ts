/** Tests `quorate edit`, with a script as the editor and scripted answers to its prompts. */
import assert from "node:assert/strict";
import { runLine } from "../../../src/cli/main.ts";
import { aroundNobody, piped } from "../../unit/cli/around.ts";
import { emptyFolder, type Folder, type Ran, unreachable, withConfig } from "../../files/cli/run.ts";

/** A config whose hosts refuse connections immediately. */
const config = unreachable;

/**
 * Runs `edit`. `editors` has one shell script for each time that the editor opens, and `$1` is the temporary
 * copy of the config.
 */
async function edit(
  { dir, write }: Folder,
  editors: readonly string[],
  answers: readonly (string | null)[],
  ...args: readonly string[]
): Promise<Ran & { readonly asked: readonly string[] }> {
  const turns = editors.map((text, i) => `${i}) ${text} ;;\n`).join("");
  const count = "n=$(cat turn 2>/dev/null || echo 0); echo $((n + 1)) >turn";
  await write("editor.sh", `${count}\ncd ${dir}\ncase $n in\n${turns}esac\n`);
  let out = "";
  let err = "";
  const asked: string[] = [];
  const env = { HOME: dir, QUORATE_STATE: `${dir}/state`, VISUAL: `cd ${dir}; sh editor.sh` };
  const around = aroundNobody(piped((text) => out += text), piped((text) => err += text), dir, env);
  const ask = (question: string): string | null => {
    asked.push(question);
    const answer = answers[asked.length - 1];
    if (answer === undefined) throw new Error(`nobody expected the question: ${question}\n${out}${err}`);
    return answer;
  };
  const code = await runLine(["edit", ...args], { ...around, ask });
  return { code, out, err, asked };
}
const copies = (dir: string): readonly string[] =>
  [...Deno.readDirSync(dir)].map((entry) => entry.name).filter((name) => name.startsWith("."));
const append = (text: string): string => `echo '${text}' >>"$1"`;

withConfig.test("edit refuses to run without a terminal, and changes nothing", async ({ run, dir }) => {
  const { code, err } = await run("edit");
  assert.deepEqual([code, copies(dir)], [64, []]);
  assert.match(err, /edit needs a terminal/);
});

emptyFolder.test("edit shows the plan, replaces the config atomically, and keeps its links and mode", async (folder) => {
  const { dir, write } = folder;
  await Deno.mkdir(`${dir}/real`);
  await write("real/kept.yaml", config);
  await Deno.chmod(`${dir}/real/kept.yaml`, 0o640);
  await Deno.symlink("real/kept.yaml", `${dir}/quorate.yaml`);
  const { code, out, err, asked } = await edit(folder, [append("# more")], ["s"]);
  assert.deepEqual([code, asked.length], [0, 1], err);
  assert.match(out, /^metadata \(etcd\): no host can be reached/);
  assert.match(
    out,
    /\n\+# more\n\nPlan: no changes\. 1 service needs attention\.\n$/,
    "right above the prompt",
  );
  assert.match(err, /quorate\.yaml is saved/);
  assert.equal(await Deno.readLink(`${dir}/quorate.yaml`), "real/kept.yaml");
  assert.equal(await Deno.readTextFile(`${dir}/real/kept.yaml`), `${config}# more\n`);
  assert.equal(((await Deno.stat(`${dir}/real/kept.yaml`)).mode ?? 0) & 0o777, 0o640);
  assert.deepEqual([copies(dir), copies(`${dir}/real`)], [[], []]);
});

emptyFolder.test("an edit that swaps a member and a spare names the command that makes the swap", async (folder) => {
  await folder.write("quorate.yaml", config.replace("n3],", "n3], spares: [n4],"));
  const editors = [`sed -i 's/n3], spares: .n4/n4], spares: [n3/' "$1"`, append("# more")];
  assert.match(
    (await edit(folder, editors, ["s"])).err,
    /does not replace n3 with n4.*`quorate failback metadata`/,
  );
  assert.doesNotMatch((await edit(folder, editors, ["s"])).err, /failback/);
});

withConfig.test("errors are reported with line and column, and the edit goes on or is kept", async (folder) => {
  const { dir } = folder;
  const editors = [append("wrong: 1"), 'sed -i /wrong/d "$1"; echo "# right" >>"$1"', append("wrong: 2")];
  const first = await edit(folder, editors, ["", "s"]);
  assert.equal(first.code, 0, first.err);
  const lines = config.split("\n").length;
  assert.match(first.err, new RegExp(`^quorate\\.yaml:${lines}:1: error: `));
  assert.equal(await Deno.readTextFile(`${dir}/quorate.yaml`), `${config}# right\n`);

  const second = await edit(folder, editors, ["q"]);
  assert.equal(second.code, 78);
  assert.equal(await Deno.readTextFile(`${dir}/quorate.yaml`), `${config}# right\n`);
  const [copy] = copies(dir);
  assert.ok(second.err.includes(`your text is kept in ${dir}/${copy}`), second.err);
  assert.match(await Deno.readTextFile(`${dir}/${copy}`), /wrong: 2\n$/);
  // The saved draft must not be read as one of the folder's configs.
  assert.equal((await folder.run("validate", "-c", ".")).code, 0);
});

withConfig.test("a config that somebody else changed meanwhile is not overwritten", async (folder) => {
  const { dir } = folder;
  const { code, err } = await edit(folder, [`${append("# mine")}; echo "# theirs" >>quorate.yaml`], ["s"]);
  assert.equal(code, 1);
  assert.match(err, /quorate\.yaml was changed by somebody else meanwhile; .*your text is kept in /);
  assert.equal(await Deno.readTextFile(`${dir}/quorate.yaml`), `${config}# theirs\n`);
  assert.equal(copies(dir).length, 1);
});

withConfig.test("without an edit, or an editor, nothing is left behind", async (folder) => {
  const { dir } = folder;
  const idle = await edit(folder, ["true", "exit 3"], []);
  assert.deepEqual([idle.code, copies(dir)], [0, []]);
  assert.match(idle.err, /nothing was edited/);
  const broken = await edit(folder, [], []);
  assert.deepEqual([broken.code, copies(dir)], [0, []]);
});

emptyFolder.test("a folder of configs needs a file's name, and the edit is checked with the other files", async (folder) => {
  const { dir, write } = folder;
  await Deno.mkdir(`${dir}/conf`);
  await write("conf/a.yaml", config);
  await write("conf/b.yaml", config.replace("metadata", "other").replaceAll("127.0.0", "127.0.1"));
  const none = await edit(folder, [], [], "-c", "conf");
  assert.deepEqual([none.code, /specify which file to edit: a\.yaml, b\.yaml/.test(none.err)], [64, true]);
  const typo = await edit(folder, [], [], "-c", "conf", "c.yaml");
  assert.deepEqual([typo.code, /there is no file c\.yaml in conf/.test(typo.err)], [64, true]);
  const twice = await edit(folder, ['sed -i s/other/metadata/ "$1"'], [null], "-c", "conf", "b.yaml");
  assert.equal(twice.code, 78);
  assert.match(
    twice.err,
    /^conf\/b\.yaml:\d+:\d+: error: the service metadata is also defined in conf\/a\.yaml/,
  );
  assert.equal((await folder.run("validate", "-c", "conf")).code, 0);
});

withConfig.test("a config or a copy over the size limit is refused, and the config stays", async (folder) => {
  const { dir } = folder;
  const grown = await edit(folder, ['truncate -s 1G "$1"'], []);
  assert.equal(await Deno.readTextFile(`${dir}/quorate.yaml`), config);
  await Deno.truncate(`${dir}/quorate.yaml`, 2 ** 30);
  for (const { code, err } of [grown, await edit(folder, [], [])]) {
    assert.equal(code, 78);
    assert.match(err, /larger than the limit/);
  }
});
