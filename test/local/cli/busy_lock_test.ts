/** `apply` and `recover` while another process holds the local lock. */
import assert from "node:assert/strict";
import { type ApplyWait, applyWaits, whyBusy } from "../../../src/cli/wait_for_other_run.ts";
import { fileStore } from "../../../src/state/store.ts";
import { CHECK_MS } from "../../../src/engine/locks/lock_wait.ts";
import { emptyFolder, unreachable, withConfig } from "../../files/cli/run.ts";

/** This process holds the lock of the service, in the middle of a change. */
async function changing(dir: string): Promise<AsyncDisposable> {
  const store = fileStore(`${dir}/state`, "metadata");
  const lock = await store.lock();
  assert.ok(lock);
  store.announce?.("add n4");
  return lock;
}

/** Reads the standard error of a process until the process reports that it is waiting for the lock. */
async function waiting(child: Deno.ChildProcess): Promise<() => Promise<{ code: number; err: string }>> {
  const reader = child.stderr.pipeThrough(new TextDecoderStream()).getReader();
  let err = "";
  const more = async (): Promise<boolean> => {
    const { value = "", done } = await reader.read();
    err += value;
    return !done;
  };
  while (!err.includes("waiting for another run")) assert.ok(await more(), `it exited with: ${err}`);
  return async () => {
    while (await more());
    await child.stdout.cancel();
    return { code: (await child.status).code, err };
  };
}

const LINE = new RegExp(
  `^metadata: another run is changing the service \\(add n4, by \\S+:${Deno.pid} since \\S+\\); .* apply --wait\\n$`,
);
/** The exit code of a run that has got the lock: no host answers, so the run is refused. */
const HAD_ITS_TURN = 3;

withConfig.test("apply prints one line and exits with 5 while another process changes the service", async ({ execute, run, dir }) => {
  await using _lock = await changing(dir);
  for (const { code, out, err } of [await execute("apply"), await run("apply", "-q")]) {
    assert.deepEqual([code, out], [5, ""]);
    assert.match(err, LINE);
  }
  const verbose = await run("apply", "-v");
  assert.match(verbose.err.replace(/^.*\n/, ""), LINE);
  const json = await run("apply", "-o", "json");
  const events = json.out.trim().split("\n").map((line) => JSON.parse(line));
  assert.deepEqual(events.map((e) => e.event), ["runStarted", "yielded", "runEnded"]);
  assert.deepEqual([json.code, events[2].outcome], [5, "yielded"]);
  assert.throws(() => Deno.statSync(`${dir}/state/journal.jsonl`), Deno.errors.NotFound);
});

emptyFolder.test("exit code 5 for a busy lock neither opens nor resolves an incident", async ({ run, write, dir }) => {
  const signals =
    `alerts: { command: [/bin/sh, -c, "cat >>${dir}/sent"] }\nmetrics: { textfile: ${dir}/q.prom }\n`;
  await write("quorate.yaml", unreachable.replace("stabilize:", "alertAfter: 0s, stabilize:") + signals);
  await write("sent", "");
  const signalled = (): readonly unknown[] => [
    Deno.readTextFileSync(`${dir}/sent`),
    Deno.readTextFileSync(`${dir}/q.prom`).match(/^quorate_(refused|quorum_held|run_success).*/gm),
  ];
  const busyRun = async (): Promise<void> => {
    await using _lock = await changing(dir);
    assert.equal((await run("apply")).code, 5);
  };
  await busyRun();
  assert.deepEqual(signalled(), ["", null]);
  assert.equal((await run("apply")).code, HAD_ITS_TURN);
  const open = signalled();
  assert.match(String(open), /"kind":"quorumLost".*quorate_refused/s);
  await busyRun();
  assert.deepEqual(signalled(), open);
  await run("apply");
  assert.deepEqual(signalled(), open, "the incident is still open, so it is not sent again");
});

emptyFolder.test("apply waits for another apply that only checks, and then does its work", async ({ start, write }) => {
  // A host that accepts the connection and sends nothing keeps the first run in its check.
  using host = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const stalls = `port: ${host.addr.port}, connectTimeout: 60s`;
  await write("stalls.yaml", unreachable.replace("port: 1, connectTimeout: 2s", stalls));
  await write("quorate.yaml", unreachable);
  await using first = start("apply", "-c", "stalls.yaml");
  using _connection = await host.accept();
  await using second = start("apply", "-v");
  const end = await waiting(second);
  first.kill("SIGKILL");
  await first.output();
  const { code, err } = await end();
  assert.equal(code, HAD_ITS_TURN);
  assert.match(err, new RegExp(`waiting for another run \\(\\S+:${first.pid} since`));
});

withConfig.test("apply --wait and recover wait for a change to end", async ({ start, dir }) => {
  for (const line of ["apply --wait", "recover metadata --yes-lose-writes"]) {
    const lock = await changing(dir);
    await using child = start(...line.split(" "));
    const end = await waiting(child);
    await lock[Symbol.asyncDispose]();
    assert.equal((await end()).code, HAD_ITS_TURN, line);
  }
});

withConfig.test("SIGTERM, --deadline and an edit of the config end --wait with 5", async ({ start, run, write, dir }) => {
  await using _lock = await changing(dir);
  const ends: readonly (readonly [(child: Deno.ChildProcess) => unknown, RegExp])[] = [
    [(child) => child.kill("SIGTERM"), /stopped waiting .*: asked to stop\n$/],
    [
      () => write("quorate.yaml", `${unreachable}# edited\n`),
      /the config changed while this command was waiting/,
    ],
  ];
  for (const [interrupt, reason] of ends) {
    await using child = start("apply", "--wait");
    const end = await waiting(child);
    await interrupt(child);
    const { code, err } = await end();
    assert.equal(code, 5);
    assert.match(err, reason);
  }
  const { code, err } = await run("apply", "--wait", "--deadline", "500ms");
  assert.equal(code, 5);
  assert.match(err, /--deadline has passed/);
});

Deno.test("apply waits only for a run of this machine, and exits with 0 only if it leaves no difference", async () => {
  const wait: ApplyWait = {
    toTheEnd: false,
    host: "mgmt1",
    stop: new AbortController().signal,
    configChanged: () => false,
    hasNothingToDo: () => Promise.resolve(true),
  };
  const judged = async (
    holder: string,
    waitedMs: number,
    more: Partial<ApplyWait> = {},
    changing?: string,
  ) => {
    const args = [{ ...wait, ...more }, { holder, local: false, changing }, waitedMs] as const;
    return [applyWaits(...args), await whyBusy(...args) !== undefined];
  };
  const differs = { hasNothingToDo: () => Promise.resolve(false) };
  assert.deepEqual(await judged("mgmt1:7 since noon", 0), [true, true]);
  assert.deepEqual(await judged("mgmt1:7 since noon", CHECK_MS), [false, true]);
  assert.deepEqual(await judged("mgmt1:7 since noon", 0, { host: undefined }), [false, false]);
  assert.deepEqual(await judged("mgmt10:7 since noon", 0), [false, false]);
  assert.deepEqual(await judged("mgmt10:7 since noon", 0, differs), [false, true]);
  assert.deepEqual(await judged("mgmt10:7 since noon", 0, {}, "members"), [false, true]);
  assert.deepEqual(await judged("mgmt10:7 since noon", 100 * CHECK_MS, { toTheEnd: true }), [true, true]);
});
