/** What `check` reports about secrets, with the permissions of the executable. */
import assert from "node:assert/strict";
import { builtBundle } from "../../hosts/executable.ts";
import { permissions } from "../../../scripts/compile/permissions.ts";
import { type Ran, run } from "../../exe/kit.ts";
import { Author, configOf } from "../../files/authoring/load/author.ts";

/** Runs Quorate with a playbook that has these commands, from line 4 on. */
async function quorate(line: string, ...commands: readonly string[]): Promise<Ran> {
  using author = new Author({
    "token": "hunter2",
    "quorate.yaml": configOf("./playbook.ts"),
    "playbook.ts": `import { management, nothing, run, secret, sh, step, withHooks } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";
export default withHooks(etcdPlaybook, { afterJoin: ({ node: { name } }) => [
${commands.map((command) => `sh\`${command}\``).join(",\n")}
].map((command, index) => step("s" + index, run(command), { on: management, effect: nothing, idempotent: true })) });`,
  });
  const args = [
    "run",
    "-q",
    ...permissions,
    "--no-config",
    `${builtBundle()}/main.js`,
    ...line.split(" "),
  ];
  const ran = await run(Deno.execPath(), {
    args,
    cwd: author.dir,
    env: { HOME: author.dir, API_TOKEN: "hunter2" },
  });
  assert.doesNotMatch(ran.out + ran.err, /hunter2|--allow-env/);
  return ran;
}

for (const line of ["check playbook.ts", "validate"]) {
  Deno.test(`${line} explains process.env, and names secret()`, async () => {
    const { code, err } = await quorate(line, "notify ${process.env.API_TOKEN}");
    assert.equal(code, 78);
    assert.match(
      err,
      /playbook.ts:4:\d+: error: .*reads the variable API_TOKEN[^]*secret\(\{ env: "API_TOKEN" \}\)/,
    );
  });
}

const IN_QUOTES = [
  'echo "a ${"hunter" + 2}"',
  "echo 'b ${name}'",
  'echo $(echo "${secret({ file: "token" })}")',
];

Deno.test("check rejects each value inside shell quotes, and does not print it", async () => {
  const { code, err } = await quorate("check playbook.ts", ...IN_QUOTES);
  assert.equal(code, 78);
  assert.deepEqual(err.match(/(?<=playbook.ts:)\d+(?=:.*inside shell quotes)/g), ["4", "5", "6"]);
});

Deno.test("other commands still load a playbook with a value inside shell quotes", async () => {
  assert.equal((await quorate("validate", ...IN_QUOTES)).code, 0);
});

Deno.test("check accepts values beside quotes and in a substitution, and numbers and commands in quotes", async () => {
  const { code, err } = await quorate(
    "check playbook.ts",
    'echo "Bearer "${secret({ file: "token" })} "$(echo ${name})" "port ${80}" "${sh`$HOME`}"',
    "echo \"it's\" \\\\' ${name} # it's ${name}",
    "node -p process.env.API_TOKEN",
  );
  assert.equal(code, 0, err);
  assert.doesNotMatch(err, /warning/);
});

Deno.test("check warns of a secret that a scheduler lacks, and of a value in a here-document", async () => {
  const { code, err } = await quorate("check playbook.ts", 'cat <<E\n${secret({ env: "API_TOKEN" })}\nE');
  assert.equal(code, 0, err);
  assert.match(err, /warning: .*here-document[^]*warning: a scheduler does not inherit.*secrets.env/);
});
