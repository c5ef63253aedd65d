/** The lines that a node writes to its system log around a script. A stand-in for `logger` receives them. */
import assert from "node:assert/strict";
import type { Fleet, Session, SystemLogEntry } from "../../src/model/io/fleet.ts";
import { builtIn, exists, exited, lockIn, type Sshd, timeoutMs, until } from "./sshd.ts";

const log: SystemLogEntry = { text: "step=start:n1" };
const PROGRAMS = ["sh", "head", "cat", "timeout", "sleep", "flock", "mkdir"];

function test(name: string, body: (node: LoggingNode) => Promise<void>): void {
  const config = (directory: string) => [`SetEnv HOME=${directory} PATH=${directory}/bin`];
  builtIn.test(name, async ({ sshd }) => {
    Deno.mkdirSync(`${sshd.directory}/bin`);
    for (const name of PROGRAMS) Deno.symlinkSync(`/usr/bin/${name}`, `${sshd.directory}/bin/${name}`);
    await using fleet = sshd.fleet();
    const taken = await fleet.lock("n", lockIn(sshd));
    assert.ok(taken.kind === "held");
    const node = new LoggingNode(sshd, fleet, taken.session);
    node.setLogger(`printf '%s\\n' "$*" >>"$HOME/syslog"`);
    await body(node);
  }, { config });
}

class LoggingNode {
  constructor(readonly sshd: Sshd, readonly fleet: Fleet, readonly session: Session) {}

  path(name: string): string {
    return `${this.sshd.directory}/${name}`;
  }

  /** Renames the file, because an earlier logger may still be starting, and a write would then fail with ETXTBSY. */
  setLogger(script: string): void {
    Deno.writeTextFileSync(this.path("bin/logger.new"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    Deno.renameSync(this.path("bin/logger.new"), this.path("bin/logger"));
  }

  /** Waits for so many lines, and returns all that have arrived. */
  async lines(count: number): Promise<readonly string[]> {
    const read = (): string[] =>
      exists(this.path("syslog")) ? Deno.readTextFileSync(this.path("syslog")).split("\n").slice(0, -1) : [];
    await until(`${count} lines are logged`, () => read().length >= count);
    return read().map((line) => line.replace("-t quorate -p authpriv.notice -- ", ""));
  }
}

test("a script is logged with its result, with or without a lock, and only if it has an entry", async (node) => {
  await node.session.run("true", { timeoutMs });
  await node.fleet.run("n", "true", { timeoutMs });
  await node.session.run("true", { timeoutMs, log });
  await node.lines(2);
  await node.fleet.run("n", "exit 3", { timeoutMs, log });
  assert.deepEqual(await node.lines(4), [
    "started step=start:n1",
    "succeeded step=start:n1",
    "started step=start:n1",
    "failed step=start:n1 exit=3",
  ]);
});

test("a logged script has the same reply as without the log", async (node) => {
  const scripts = [
    `printf 'a\\0b'; echo "it's" >&2; exit 7`,
    "trap 'echo bye' EXIT; set -e; false",
    "exec cat",
    `echo "$# $0 $TMPDIR $(umask) \${entry-}\${code-}\${limit-}"; cd /proc/$$/fd && [ -e 3 ] || echo closed`,
    "cat <<'END'\n$HOME \\n %s\nEND",
  ];
  for (const script of scripts) {
    const plain = await node.session.run(script, { timeoutMs });
    assert.deepEqual(await node.session.run(script, { timeoutMs, log }), plain, script);
  }
});

test("the text of an entry is not run, and the script is neither logged nor on a command line", async (node) => {
  const text = `step='; : >$HOME/ran; $(: >$HOME/ran) \`: >$HOME/ran\` %s \\n"`;
  const script = "password=hunter2; cat /proc/$$/cmdline /proc/$PPID/cmdline";
  assert.doesNotMatch(exited(await node.session.run(script, { timeoutMs, log: { text } })).stdout, /hunter2/);
  assert.deepEqual(await node.lines(2), [`started ${text}`, `succeeded ${text}`]);
  assert.ok(!exists(node.path("ran")));
});

test("a step of several scripts has one line at its start, and one at its end", async (node) => {
  const unfinished = { ...log, unfinishedCode: 75 };
  await node.session.run("exit 75", { timeoutMs, log: unfinished });
  await node.lines(1);
  await node.session.run("exit 75", { timeoutMs, log: { ...unfinished, isContinued: true } });
  await node.session.run("true", { timeoutMs, log: { ...unfinished, isContinued: true } });
  assert.deepEqual(await node.lines(2), ["started step=start:n1", "succeeded step=start:n1"]);
});

test("a script that passes its deadline is logged as interrupted", async (node) => {
  const reply = await node.session.run("sleep 600", { timeoutMs: 3_000, log });
  assert.equal(reply.kind, "timedOut");
  assert.deepEqual(await node.lines(2), ["started step=start:n1", "interrupted step=start:n1 exit=143"]);
});

test("the result is logged although the connection is lost during the script", async (node) => {
  const reply = node.session.run(`until [ -e "$HOME/go" ]; do sleep 0.05; done`, { timeoutMs, log });
  await node.lines(1);
  node.sshd.signalSessions();
  assert.equal((await reply).kind, "lost");
  Deno.writeTextFileSync(node.path("go"), "");
  assert.deepEqual(await node.lines(2), ["started step=start:n1", "succeeded step=start:n1"]);
});

test("a logger that is missing or fails does not affect the reply", async (node) => {
  for (const logger of ["echo no socket >&2; echo noise; exit 1", "exec no-such-program"]) {
    node.setLogger(logger);
    const reply = await node.session.run("echo done", { timeoutMs, log });
    assert.deepEqual(exited(reply), { code: 0, stdout: "done\n", stderr: "" });
  }
});

test("a blocked logger delays neither the reply nor the release of the lock, and its lines keep their order", async (node) => {
  node.setLogger(
    `case $* in *started*) until [ -e "$HOME/go" ]; do sleep 0.05; done ;; esac; echo "$*" >>"$HOME/syslog"`,
  );
  assert.equal(exited(await node.session.run("echo done", { timeoutMs, log })).stdout, "done\n");
  await node.session.close();
  assert.equal((await node.fleet.lock("n", lockIn(node.sshd))).kind, "held");
  assert.ok(!exists(node.path("syslog")));
  Deno.writeTextFileSync(node.path("go"), "");
  assert.deepEqual(await node.lines(2), ["started step=start:n1", "succeeded step=start:n1"]);
});
