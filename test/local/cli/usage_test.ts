import assert from "node:assert/strict";
import { isName } from "../../../src/cli/app.ts";
import { groups } from "../../../src/cli/help/groups.ts";
import { manual } from "../../../src/cli/help/texts.ts";
import { emptyFolder } from "../../files/cli/run.ts";

const version = /^quorate \d+\.\d+\.\d+(-dev)? \(Deno \d+\.\d+\.\d+, from source\)\n$/;

Deno.test("--version needs no access to the system", async () => {
  const main = new URL("../../../src/main.ts", import.meta.url).pathname;
  const args = ["run", "--no-prompt", "--no-check", main, "--version"];
  const { code, stdout } = await new Deno.Command(Deno.execPath(), { args }).output();
  assert.equal(code, 0);
  assert.match(new TextDecoder().decode(stdout), version);
});

emptyFolder.test("help begins with a dozen commands, and names each other command once", async ({ run }) => {
  const { code, out, err } = await run("--help");
  assert.deepEqual([code, err], [0, ""]);
  const [, common = "", others = ""] = out.split("\n\n");
  const described = [...common.matchAll(/^ {2}(\S+) +[A-Z]/gm)].map(([, name]) => name);
  assert.equal(described.length, 12);
  assert.deepEqual(described.slice(0, 4), ["audit", "init", "plan", "apply"]);
  const named = [...others.matchAll(/\S {2,}(.*)$|^ {3,}(.*)$/gm)].flatMap(([, first, further]) =>
    (first ?? further ?? "").match(/[a-z-]+/g) ?? []
  );
  assert.deepEqual([...described, ...named].sort(), Object.keys(manual).sort());
});

emptyFolder.test("every command has its own help with examples, in 80 columns", async ({ run }) => {
  const { out } = await run("--help");
  // The formats of `endpoints` are one word, which cannot be wrapped.
  const isTooLong = (line: string): boolean => line.length > 80 && !line.includes("|etcdctl|");
  for (const name of Object.keys(manual)) {
    const own = await run(name, "--help");
    assert.equal(own.code, 0);
    assert.match(own.out, new RegExp(`EXAMPLES\n {2}quorate ${name}`), name);
    assert.deepEqual(`${out}${own.out}`.split("\n").filter(isTooLong), [], name);
  }
});

Deno.test("help lists each command in exactly one group", () =>
  assert.deepEqual(groups.flatMap(([, names]) => names).filter(isName).sort(), Object.keys(manual).sort()));

const mistakes = [
  ["paln", /there is no command paln, did you mean `plan`\?/],
  ["frobnicate", /there is no command frobnicate; see --help/],
  ["remove n3", /there is no command remove: change `members:` in the config/],
  ["repair", /there is no command repair: `quorate apply` starts and repairs members/],
  ["history", /there is no command history: `quorate journal`/],
  ["logs", /there is no command logs: `quorate journal`/],
  ["pause", /there is no command pause: `quorate maintain SERVICE --pause/],
  ["snapshot", /there is no command snapshot: `quorate backup` takes .* `quorate snapshots` lists/],
  ["-c quorate.yaml", /there is no command after -c; see --help/],
  ["plan --ouput json", /--ouput.*did you mean --output/],
  ["plan -o xml", /text\|json\|yaml\|sh/],
  ["apply -o yaml", /text\|json/],
  ["validate extra", /Too many arguments/],
  ["explain", /explain takes a node, as in `quorate explain n3`/],
  [
    "explain nothing",
    /there is no rule, key, case or term named nothing; the cases are bootstrap, restart, add/,
  ],
  [
    "explain joinTimout",
    /there is no rule, key, case or term named joinTimout, did you mean joinTimeout\?/,
  ],
  ["apply --dry-run", /there is no flag --dry-run: `quorate plan` shows what apply would do/],
  ["status -w", /there is no flag -w: `watch quorate status` repeats it/],
  ["apply --force", /no flag overrules a safety rule/],
  ["journal -n 0", /at least 1/],
  ["schedule", /ACTION is missing; see --help/],
  ["schedule instal", /install\|show\|remove/],
  ["schedule install --every soon", /--every cannot be soon; it is a duration such as 30s/],
  ["schedule install --with anacron", /systemd\|cron/],
  ["recover", /SERVICE is missing; see --help/],
  [
    "recover metadata --gone n2",
    /this command asks for confirmation on a terminal; without a terminal, add --yes-lose-writes/,
  ],
  ["restore metadata", /add --yes-lose-writes/],
  ["completion tcsh", /bash\|zsh\|fish/],
  ["plan --config", /Expected input for flag --config/],
  ["plan --color sometimes", /auto\|always\|never/],
  ["plan --config=", /--config cannot be "": it must name a file or a folder/],
  ["plan --state=", /--state cannot be "": it must name a file or a folder/],
] as const;
for (const [typed, said] of mistakes) {
  emptyFolder.test(`"quorate ${typed}" is a usage error`, async ({ run }) => {
    const { code, out, err } = await run(...typed.split(" "));
    assert.deepEqual([code, out], [64, ""]);
    assert.match(err, said);
    assert.match(err, /^quorate: [^\n]*\n$/);
  });
}
