import assert from "node:assert/strict";
import {
  bothClients,
  builtIn,
  descendants,
  exists,
  kill,
  lockIn,
  type Sshd,
  startManager,
  text,
  timeoutMs,
  until,
} from "./sshd.ts";
import type { Fleet, Session } from "../../src/model/io/fleet.ts";

async function take(fleet: Fleet, sshd: Sshd): Promise<Session> {
  const taken = await fleet.lock("n", lockIn(sshd));
  assert.ok(taken.kind === "held", JSON.stringify(taken));
  return taken.session;
}

/** Whether the lock is free, according to `flock`. */
async function isFree(sshd: Sshd): Promise<boolean> {
  const { success } = await new Deno.Command("flock", { args: ["-n", lockIn(sshd), "true"] }).output();
  return success;
}

bothClients.test("a lock is held by one session at a time, and the other one gets the name of the holder", async ({ sshd }) => {
  await using one = sshd.fleet({}, { holder: 'alpha:1 since noon, it\'s "me"' });
  await using two = sshd.fleet({}, { holder: "beta:2" });
  const session = await take(one, sshd);
  assert.deepEqual([session.node, session.held], ["n", true]);
  assert.deepEqual(await two.lock("n", lockIn(sshd)), {
    kind: "busy",
    holder: 'alpha:1 since noon, it\'s "me"',
  });
  await session.close();
  assert.equal(session.held, false);
  const next = await take(two, sshd);
  assert.equal(await Deno.readTextFile(lockIn(sshd)), "beta:2\n");
  await next.close();
  assert.ok(await isFree(sshd));
});

builtIn.test("a script in a session can raise the limit of its output", async ({ sshd }) => {
  await using fleet = sshd.fleet({}, { maxOutput: 1_000 });
  const session = await take(fleet, sshd);
  const script = "head -c 2000 /dev/zero";
  assert.equal((await session.run(script, { timeoutMs })).kind, "lost");
  const reply = await session.run(script, { timeoutMs, maxOutput: 3_000 });
  assert.equal(reply.kind === "exited" && reply.stdout.length, 2_000);
  await session.close();
});

builtIn.test("only root can read a lock's file, and scripts have a umask of 022", async ({ sshd, fleet }) => {
  const plain = await fleet.run("n", "umask", { timeoutMs });
  const session = await take(fleet, sshd);
  const { mode } = await Deno.stat(lockIn(sshd));
  assert.equal((mode ?? 0) & 0o777, 0o600);
  const inside = await session.run("umask", { timeoutMs });
  assert.ok(plain.kind === "exited" && inside.kind === "exited");
  assert.deepEqual([text(plain.stdout), text(inside.stdout)], ["0022\n", "0022\n"]);
});

bothClients.test("scripts of a session answer byte-exactly, one after the other", async ({ sshd, fleet }) => {
  const session = await take(fleet, sshd);
  const replies = await Promise.all([
    session.run("printf 'größer\\n\\n'; printf e >&2; exit 3", { timeoutMs }),
    session.run("cat; echo second", { timeoutMs }),
    session.run("head -c 300000 /dev/zero", { timeoutMs }),
    session.run("kill -KILL $$", { timeoutMs }),
    session.run('echo "$#${line-}${s-}"', { timeoutMs }),
  ]);
  const [first, second, third, fourth, fifth] = replies.map((reply) => {
    assert.ok(reply.kind === "exited", JSON.stringify(reply));
    return { ...reply, stdout: text(reply.stdout), stderr: text(reply.stderr) };
  });
  assert.deepEqual(first, { kind: "exited", code: 3, stdout: "größer\n\n", stderr: "e" });
  assert.deepEqual([second?.code, second?.stdout], [0, "second\n"]);
  assert.equal(third?.stdout.length, 300_000);
  assert.equal(fourth?.code, 137);
  assert.match(fifth?.stdout ?? "", /^0/);
});

bothClients.test(
  "a lock session survives a script that times out or exceeds the output limit",
  async ({ sshd, fleet }) => {
    const session = await take(fleet, sshd);
    const slow = await session.run("echo said; sleep 60", { timeoutMs: 2_000 });
    assert.ok(slow.kind === "timedOut");
    assert.equal(text(slow.stdout), "said\n");
    assert.equal((await session.run("head -c 5000 /dev/zero", { timeoutMs })).kind, "lost");
    const after = await session.run("echo fine", { timeoutMs });
    assert.ok(after.kind === "exited" && session.held);
    assert.equal(text(after.stdout), "fine\n");
  },
  { fleet: { maxOutput: 1_000 } },
);

builtIn.test("what a script leaves running does not write into the answer of the next", async ({ sshd, fleet }) => {
  const session = await take(fleet, sshd);
  const noise = `${sshd.directory}/noise`;
  await session.run(`mkfifo ${noise}; (read x <${noise}; echo stray; echo done >${noise}.done) & :`, {
    timeoutMs,
  });
  await Deno.writeTextFile(noise, "go\n");
  await until("the stray line was written", () => exists(`${noise}.done`));
  const reply = await session.run("echo clean", { timeoutMs });
  assert.ok(reply.kind === "exited");
  assert.equal(text(reply.stdout), "clean\n");
});

bothClients.test("the lock is free again when the connection is lost", async ({ sshd, fleet }) => {
  const session = await take(fleet, sshd);
  assert.equal(await isFree(sshd), false);
  sshd.signalSessions();
  await until("the session knows", () => !session.held);
  await until("the lock is free", () => isFree(sshd));
  const reply = await session.run(`touch ${sshd.directory}/ran`, { timeoutMs });
  assert.equal(reply.kind, "unreachable");
  assert.ok(!exists(`${sshd.directory}/ran`));
});

bothClients.test("a script that runs when the connection is lost keeps the lock till its end; no other one starts", async ({ sshd, fleet }) => {
  const session = await take(fleet, sshd);
  const { directory } = sshd;
  const first = session.run(`touch ${directory}/one; until [ -e ${directory}/go ]; do sleep 0.02; done`, {
    timeoutMs: 60_000,
  });
  const second = session.run(`touch ${directory}/two`, { timeoutMs });
  await until("the first script runs", () => exists(`${directory}/one`));
  sshd.signalSessions();
  assert.equal((await first).kind, "lost");
  assert.equal((await second).kind, "unreachable");
  assert.equal(session.held, false);
  assert.equal(await isFree(sshd), false);
  await Deno.writeTextFile(`${directory}/go`, "");
  await until("the lock is free", () => isFree(sshd));
  assert.ok(!exists(`${directory}/two`));
});

bothClients.test("a daemon that a script started does not keep the lock", async ({ sshd, fleet }) => {
  const session = await take(fleet, sshd);
  const pidFile = `${sshd.directory}/daemon`;
  const reply = await session.run(`setsid sleep 300 & echo $! >${pidFile}`, { timeoutMs });
  assert.equal(reply.kind, "exited");
  await session.close();
  assert.ok(await isFree(sshd));
  const pid = Number(await Deno.readTextFile(pidFile));
  assert.ok(exists(`/proc/${pid}`), "the daemon lives on");
  kill(pid, "SIGKILL");
});

bothClients.test("the lock is free again when the manager is killed", async ({ sshd }) => {
  const manager = await startManager(sshd);
  assert.equal(await isFree(sshd), false);
  manager.kill("SIGKILL");
  await manager.status;
  await until("the lock is free", () => isFree(sshd));
});

builtIn.test("a script is not started after its start deadline", async ({ sshd, fleet }) => {
  const session = await take(fleet, sshd);
  const agents = sshd.sessions().flatMap((pid) => descendants(pid));
  assert.ok(agents.length > 0);
  agents.forEach((pid) => kill(pid, "SIGSTOP"));
  const late = session.run(`touch ${sshd.directory}/ran`, { timeoutMs, notAfterMs: 200 });
  await until("the time is over", timePassed(400));
  agents.forEach((pid) => kill(pid, "SIGCONT"));
  const reply = await late;
  assert.ok(reply.kind === "timedOut", JSON.stringify(reply));
  assert.ok(!exists(`${sshd.directory}/ran`));
  const next = await session.run("echo next", { timeoutMs, notAfterMs: timeoutMs });
  assert.ok(next.kind === "exited");
});

builtIn.test("a queued script is not started after its start deadline", async ({ sshd, fleet }) => {
  const session = await take(fleet, sshd);
  const [slow, late, next] = await Promise.all([
    session.run("sleep 0.5", { timeoutMs }),
    session.run(`touch ${sshd.directory}/ran`, { timeoutMs, notAfterMs: 300 }),
    session.run("true", { timeoutMs, notAfterMs: timeoutMs }),
  ]);
  assert.deepEqual([slow.kind, late.kind, next.kind], ["exited", "timedOut", "exited"]);
  assert.ok(!exists(`${sshd.directory}/ran`));
});

bothClients.test("a script that the manager has given up does not start, and its session ends", async ({ sshd, fleet }) => {
  const session = await take(fleet, sshd);
  const agents = sshd.sessions().flatMap((pid) => descendants(pid));
  agents.forEach((pid) => kill(pid, "SIGSTOP"));
  const reply = await session.run(`touch ${sshd.directory}/ran`, { timeoutMs: 100, notAfterMs: 100 });
  assert.ok(reply.kind === "lost", JSON.stringify(reply));
  assert.equal(session.held, false);
  agents.forEach((pid) => kill(pid, "SIGCONT"));
  await until("the lock is free", () => isFree(sshd));
  assert.ok(!exists(`${sshd.directory}/ran`));
});

/** Runs a repeatable script, and returns the id of the shell that read it: the parent of `timeout`. */
async function shellOfCheck(fleet: Fleet): Promise<number> {
  const reply = await fleet.run("n", "cut -d ' ' -f 4 /proc/$PPID/stat", { timeoutMs, isRepeatable: true });
  assert.ok(reply.kind === "exited" && reply.code === 0, JSON.stringify(reply));
  return Number(text(reply.stdout));
}

bothClients.test("under a lock, a check gets a shell that was started in advance, or a new one if that is gone", async ({ sshd, fleet }) => {
  const shells = () =>
    sshd.sessions().flatMap((pid) => descendants(pid)).filter((pid) => {
      try {
        return Deno.readTextFileSync(`/proc/${pid}/comm`) === "sh\n";
      } catch {
        return false; // the process has exited
      }
    });
  const usesWaitingShell = async () => shells().includes(await shellOfCheck(fleet));
  await shellOfCheck(fleet);
  await until("no shell waits without a lock", () => shells().length === 0);
  const session = await take(fleet, sshd);
  await until("a check uses a waiting shell", usesWaitingShell);
  await session.close();
  await until("no shell is left", () => shells().length === 0);

  for (
    const end of [
      () => sshd.sessions().flatMap((pid) => descendants(pid)).forEach((pid) => kill(pid, "SIGKILL")),
      () => sshd.signalSessions(),
    ]
  ) {
    await until("the lock is free", () => isFree(sshd));
    await take(fleet, sshd);
    await until("a check uses a waiting shell", usesWaitingShell);
    await fleet.run("n", "true", { timeoutMs });
    end();
    await shellOfCheck(fleet);
  }
});

for (const sessions of [10, 1]) {
  const name =
    `many locks on one node get connections enough, and so do scripts beside them: MaxSessions ${sessions}`;
  bothClients.test(name, async ({ sshd, fleet }) => {
    const each = Array.from({ length: 2 * sessions + 3 }, (_, i) => i);
    const [taken, ran] = await Promise.all([
      Promise.all(each.map((i) => fleet.lock("n", `${sshd.directory}/locks/${i}`))),
      Promise.all(each.map(() => fleet.run("n", "true", { timeoutMs }))),
    ]);
    assert.deepEqual(new Set([...taken, ...ran].map(({ kind }) => kind)), new Set(["held", "exited"]));
  }, { config: () => [`MaxSessions ${sessions}`] });
}

for (const sessions of [1, 2]) {
  bothClients.test(`checks run beside a lock: MaxSessions ${sessions}`, async ({ sshd, fleet }) => {
    await shellOfCheck(fleet);
    const session = await take(fleet, sshd);
    for (let i = 0; i < 3; i++) await Promise.all([shellOfCheck(fleet), shellOfCheck(fleet)]);
    assert.ok(await session.alive(0));
  }, { config: () => [`MaxSessions ${sessions}`] });
}

bothClients.test(
  "a node without flock is reported, and so is a lock that cannot be made",
  async ({ sshd }) => {
    await Deno.mkdir(`${sshd.directory}/bin`);
    for (const name of ["sh", "head", "cat", "timeout", "mkdir"]) {
      await Deno.symlink(`/usr/bin/${name}`, `${sshd.directory}/bin/${name}`);
    }
    await using fleet = sshd.fleet();
    const without = await fleet.lock("n", lockIn(sshd));
    assert.ok(without.kind === "failed" && without.reply.kind === "exited");
    assert.equal(without.reply.code, 127);
    assert.match(text(without.reply.stderr), /flock is not on this node: install util-linux/);
    await Deno.symlink("/usr/bin/flock", `${sshd.directory}/bin/flock`);
    const blocked = await fleet.lock("n", `${sshd.knownHosts}/lock`);
    assert.ok(blocked.kind === "failed" && blocked.reply.kind === "exited", JSON.stringify(blocked));
    assert.match(text(blocked.reply.stderr), /mkdir/);
    const directory = await fleet.lock("n", sshd.directory);
    assert.ok(directory.kind === "failed" && directory.reply.kind === "exited", JSON.stringify(directory));
  },
  { config: (directory) => [`SetEnv PATH=${directory}/bin`] },
);

function timePassed(ms: number): () => boolean {
  const end = performance.now() + ms;
  return () => performance.now() > end;
}

builtIn.test("a released lock records the time, which the next session reports", async ({ sshd }) => {
  await using one = sshd.fleet({}, { holder: "alpha:1" });
  await using two = sshd.fleet({}, { holder: "beta:2" });
  const first = await take(one, sshd);
  assert.equal(first.found, "");
  await first.close();
  const line = await Deno.readTextFile(lockIn(sshd));
  assert.match(line, /^free \d+ alpha:1\n$/);
  const second = await take(two, sshd);
  assert.equal(second.found, line.trimEnd());
  sshd.signalSessions();
  await until("the lock is free", () => isFree(sshd));
  assert.match(
    await Deno.readTextFile(lockIn(sshd)),
    /^free \d+ beta:2\n$/,
    "a lost connection lets it go, too",
  );
});

bothClients.test("a busy lock agent counts as alive, and a disconnected one does not", async ({ sshd, fleet }) => {
  const session = await take(fleet, sshd);
  assert.ok(await session.alive(0), "it answers");
  const { directory } = sshd;
  const work = session.run(`touch ${directory}/one; until [ -e ${directory}/go ]; do sleep 0.02; done`, {
    timeoutMs: 60_000,
  });
  await until("the script runs", () => exists(`${directory}/one`));
  assert.ok(await session.alive(0), "it is not waited for");
  await Deno.writeTextFile(`${directory}/go`, "");
  assert.equal((await work).kind, "exited");
  sshd.signalSessions();
  await until("the session knows", () => !session.held);
  assert.equal(await session.alive(60_000), false);
});
