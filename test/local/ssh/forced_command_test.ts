/** Tests logins that succeed, but run a forced command instead of Quorate's script. */
import assert from "node:assert/strict";
import { AnswerReader } from "../../../src/ssh/session/reply_frames.ts";
import { newTag, runInput } from "../../../src/ssh/session/login_shell_and_sudo.ts";
import { withoutAnswer } from "../../../src/ssh/session/exec.ts";
import { isTrouble } from "../../../src/ssh/trouble.ts";

const manner = { become: false, maxOutput: 10_000 };

/**
 * Runs `command` in place of Quorate's script, as sshd does for `command=` in authorized_keys, and returns
 * the reply.
 */
async function forced(command: string) {
  const tag = newTag();
  const { bytes } = runInput(tag, "echo ran", 5_000);
  const shell = new Deno.Command("sh", {
    args: ["-c", command],
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  })
    .spawn();
  const writer = shell.stdin.getWriter();
  await writer.write(bytes).then(() => writer.close()).catch(() => {});
  const { code, stdout, stderr } = await shell.output();
  const reader = new AnswerReader(tag, manner.maxOutput);
  reader.stdout(stdout);
  reader.stderr(stderr);
  return withoutAnswer({ kind: "exited", code }, reader.heard(), manner);
}

Deno.test("withoutAnswer() quotes the message of a cloud image that rejects root", async () => {
  const said = 'Please login as the user "ubuntu" rather than the user "root".';
  const reply = await forced(`echo Welcome >&2; echo '${said}'; echo; exit 142`);
  assert.ok(isTrouble(reply));
  assert.equal(reply.code, "authRefused");
  assert.ok(reply.detail.endsWith(said), reply.detail);
  assert.match(reply.unblock, /`ssh\.user`/);
});

Deno.test("a script whose shell was killed is not reported as a refused login", () => {
  const tag = newTag();
  const reader = new AnswerReader(tag, manner.maxOutput);
  reader.stdout(new TextEncoder().encode(`Welcome\n${tag} begin\nhalf`));
  const reply = withoutAnswer({ kind: "exited", code: 137 }, reader.heard(), manner);
  assert.ok(!isTrouble(reply) && reply.kind === "lost"); // the script may still be running
});

Deno.test("withoutAnswer() reports an SSH failure if a forced command exits before the script", async () => {
  for (
    const [command, said] of [["exit 1", "exit code 1"], ["cat >&2", "#end"], [
      "cat >/dev/null",
      "exit code 0",
    ]]
  ) {
    const reply = await forced(command ?? "");
    assert.ok(isTrouble(reply), command);
    assert.ok(reply.detail.endsWith(said ?? ""), reply.detail);
  }
});
