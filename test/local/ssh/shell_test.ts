import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { AnswerReader } from "../../../src/ssh/session/reply_frames.ts";
import {
  agentInput,
  fetchInput,
  newTag,
  pingFrame,
  runFrame,
  runInput,
  type ShellInput,
} from "../../../src/ssh/session/login_shell_and_sudo.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

/** Runs the input's command as a login shell would, with `bytes` on standard input. */
async function run(input: ShellInput, bytes: Uint8Array = input.bytes, env: Record<string, string> = {}) {
  const shell = new Deno.Command("sh", {
    args: ["-c", input.command(false)],
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
    env,
  }).spawn();
  const writer = shell.stdin.getWriter();
  await writer.write(bytes).catch(() => {});
  await writer.close().catch(() => {});
  return await shell.output();
}

Deno.test("the command line is one that sh, fish and csh read in the same way", () => {
  for (
    const input of [
      runInput(newTag(), "x'\n!\\", 1_500),
      fetchInput(newTag(), "/a'b", 5),
      agentInput(newTag(), "/l", "h"),
    ]
  ) {
    for (const become of [true, false]) {
      assert.match(input.command(become), /^(sudo -n )?sh -c '[\w &$"=()[\]-]+'$/);
    }
  }
});

Deno.test("a script that was cut short anywhere does not run", async () => {
  using directory = tempFolder();
  const input = runInput(newTag(), `touch ${directory.path}/ran\necho done\n# ${"x".repeat(50)}`, 5_000);
  const cuts = Array.from({ length: 40 }, (_, i) => Math.floor(input.bytes.length * i / 40));
  for (const cut of [...cuts, input.bytes.length - 1, input.bytes.length - 5]) {
    await run(input, input.bytes.subarray(0, cut));
    assert.deepEqual([...Deno.readDirSync(directory.path)], [], `cut at ${cut}`);
  }
  await run(input);
  assert.equal([...Deno.readDirSync(directory.path)].length, 1);
});

Deno.test("a script does not run if the node's head reads further than it should, as that of busybox does", async () => {
  using directory = tempFolder();
  const blocks = "dd bs=4096 iflag=fullblock count=$(($2 / 4096 + 1)) 2>/dev/null";
  await Deno.writeTextFile(`${directory.path}/head`, `#!/bin/sh\n${blocks} | /usr/bin/head -c $2\n`, {
    mode: 0o755,
  });
  const input = runInput(newTag(), `echo first\n${"# and so on\n".repeat(500)}echo last`, 5_000);
  const { code, stdout } = await run(input, input.bytes, { PATH: `${directory.path}:/usr/bin:/bin` });
  assert.deepEqual([code, stdout.length], [1, 0]);
});

Deno.test("a script does not run if the login shell's start files have read lines of it", async () => {
  using directory = tempFolder();
  await Deno.symlink("/usr/bin/timeout", `${directory.path}/gnutimeout`);
  const { command, bytes } = runInput(newTag(), `${"\n".repeat(30)}touch ${directory.path}/ran`, 5_000);
  const env = { PATH: `${directory.path}:/usr/bin:/bin` };
  for (let from = 0; from < bytes.length; from = bytes.indexOf("\n", from) + 1 || bytes.length) {
    await run({ command, bytes }, bytes.subarray(from), env);
    assert.equal([...Deno.readDirSync(directory.path)].length, from === 0 ? 2 : 1, `from byte ${from}`);
    if (from === 0) await Deno.remove(`${directory.path}/ran`);
  }
});

Deno.test("a node without the program `timeout` reports that with an exit code and a message", async () => {
  using directory = tempFolder();
  for (const name of ["sh", "head"]) await Deno.symlink(`/usr/bin/${name}`, `${directory.path}/${name}`);
  const tag = newTag();
  const { stdout, stderr } = await run(runInput(tag, "true", 1_000), undefined, { PATH: directory.path });
  const reader = new AnswerReader(tag, 10_000);
  reader.stdout(stdout);
  reader.stderr(stderr);
  const answer = await reader.answer;
  assert.equal(answer.code, 127);
  assert.match(new TextDecoder().decode(answer.stderr), /timeout: not found/);
});

Deno.test("scripts, files and agents have GNU's time limit where Ubuntu keeps it beside that of uutils", async () => {
  using directory = tempFolder();
  const program = (name: string, text: string) =>
    Deno.writeTextFile(`${directory.path}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  await program("timeout", "exit 9");
  await program("gnutimeout", `echo x >>${directory.path}/gnu\nexec /usr/bin/timeout "$@"`);
  const tag = newTag();
  const agent = agentInput(tag, `${directory.path}/lock`, "me");
  const env = { PATH: `${directory.path}:/usr/bin:/bin` };
  for (
    const [input, bytes, expected] of [
      [runInput(tag, "echo done", 5_000), undefined, /^done$/m],
      [fetchInput(tag, "/proc/version", 5_000), undefined, /^Linux/m],
      [agent, Buffer.concat([agent.bytes, runFrame(tag, "echo done", 5_000, 0)]), /^done$/m],
    ] as const
  ) assert.match(new TextDecoder().decode((await run(input, bytes, env)).stdout), expected);
  // The lock agent also uses `timeout` to wait for its next frame.
  assert.equal((await Deno.readTextFile(`${directory.path}/gnu`)).length, "x\n".length * 5);
});

Deno.test("the lock agent releases its lock if the manager stays silent for too long", async () => {
  using directory = tempFolder();
  const lock = `${directory.path}/lock`;
  const tag = newTag();
  const input = agentInput(tag, lock, "me", 0.5);
  const shell = new Deno.Command("sh", {
    args: ["-c", input.command(false)],
    stdin: "piped",
    stdout: "piped",
    stderr: "null",
  }).spawn();
  const writer = shell.stdin.getWriter();
  await writer.write(input.bytes);
  await writer.write(pingFrame(tag));
  const [status, output] = [shell.status, new Response(shell.stdout).text()];
  assert.equal((await status).success, true, "it ends, although its input stays open");
  assert.equal((await output).match(/end 0/g)?.length, 2);
  assert.ok((await new Deno.Command("flock", { args: ["-n", lock, "true"] }).output()).success);
  await writer.close().catch(() => {});
});

Deno.test("the lock agent starts no script after its deadline, measured by the node's uptime", async () => {
  using directory = tempFolder();
  const input = agentInput(newTag(), `${directory.path}/lock`, "me");
  const uptime = Math.floor(Number(Deno.readTextFileSync("/proc/uptime").split(" ")[0]) * 100);
  const frames = [
    runFrame(newTag(), `touch ${directory.path}/late`, 1_000, uptime),
    runFrame(newTag(), `touch ${directory.path}/soon`, 1_000, uptime + 3_000),
    runFrame(newTag(), `touch ${directory.path}/any`, 1_000, 0),
  ];
  const all = new Uint8Array(
    await new Blob([input.bytes, ...frames].map((bytes) => new Uint8Array(bytes))).arrayBuffer(),
  );
  const { code, stdout } = await run(input, all);
  assert.equal(code, 0);
  assert.equal(new TextDecoder().decode(stdout).match(/ late$/gm)?.length, 1);
  assert.deepEqual([...Deno.readDirSync(directory.path)].map(({ name }) => name).sort(), [
    "any",
    "lock",
    "soon",
  ]);
});

Deno.test("every script gets the standard PATH, an English locale and a fixed umask, whatever the login sets", async () => {
  const script = 'umask; echo "$LC_ALL"; echo "$PATH"';
  const expected =
    "0022\nC\n/usr/sbin:/usr/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\n";
  const env = { PATH: "/usr/sbin:/usr/bin", LC_ALL: "de_DE.UTF-8" };
  using directory = tempFolder();
  const [once, agent, own] = [newTag(), newTag(), newTag()];
  const alone = runInput(once, script, 5_000);
  const locked = agentInput(agent, `${directory.path}/lock`, "me");
  const frame = runFrame(own, script, 5_000, 0);
  for (
    const [tag, input, bytes] of [[once, alone, alone.bytes], [
      own,
      locked,
      Buffer.concat([locked.bytes, frame]),
    ]] as const
  ) {
    const hardened = { bytes, command: () => `umask 077; ${input.command(false)}` };
    const { stdout, stderr } = await run(hardened, bytes, env);
    const reader = new AnswerReader(tag, 10_000);
    reader.stdout(stdout);
    reader.stderr(stderr);
    assert.equal(new TextDecoder().decode((await reader.answer).stdout), expected);
  }
});
