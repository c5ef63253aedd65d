import assert from "node:assert/strict";
import { emptyFolder, unreachable, withConfig } from "../../files/cli/run.ts";

emptyFolder.test("the first interrupt asks a run to stop, and the second exits at once with 130", async ({ start, write }) => {
  // The hosts accept connections but never answer, so the run waits for them.
  using host = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const ssh = `port: ${host.addr.port}, connectTimeout: 60s`;
  await write(
    "quorate.yaml",
    unreachable.replace("port: 1, connectTimeout: 2s", ssh).replaceAll(/ {2}n[234]: .*\n/g, "")
      .replace("[n1, n2, n3]", "[n1]"),
  );
  const child = start("apply");
  const ended = child.status.then(({ code }) => assert.fail(`it ended with ${code} before it connected`));
  ended.catch(() => {});
  using _connected = await Promise.race([host.accept(), ended]);
  child.kill("SIGINT");
  const reader = child.stderr.pipeThrough(new TextDecoderStream()).getReader();
  let said = "";
  while (!said.includes("interrupt again")) {
    const { value, done } = await reader.read();
    assert.ok(!done, `it ended with: ${said}`);
    said += value;
  }
  child.kill("SIGINT");
  const { code } = await child.status;
  assert.equal(code, 130);
  await reader.cancel();
  await child.stdout.cancel();
});

withConfig.test("a run that is asked to stop while it waits for its turn leaves with 0: nothing was begun", async ({ start }) => {
  const child = start("apply", "--jitter", "1h", "-v");
  // Quorate prints this message after it has installed its signal handlers.
  const reader = child.stderr.pipeThrough(new TextDecoderStream()).getReader();
  let said = "";
  while (!said.includes("as --jitter asks")) {
    const { value, done } = await reader.read();
    assert.ok(!done, `it ended with: ${said}`);
    said += value;
  }
  child.kill("SIGTERM");
  const [{ code }, stdout] = await Promise.all([child.status, new Response(child.stdout).text()]);
  assert.deepEqual([code, stdout], [0, ""]);
  await reader.cancel();
  assert.ok(!await Deno.stat("state").then(() => true, () => false));
});

/** Sends SIGTERM to a run at a terminal, during its prompt or after the answer. Returns the exit code. */
async function terminated(when: "asks" | "answered"): Promise<number> {
  const folder = new URL("../../../src/cli/process/", import.meta.url);
  const program = `
    import { aroundProcess } from "${folder}process_env.ts";
    import { stopSignals } from "${folder}signals.ts";
    const { signals, ask } = aroundProcess();
    stopSignals(signals, () => Deno.exit(5));
    ask("pid " + Deno.pid + " asks");
    console.log("pid " + Deno.pid + " answered");
    setTimeout(() => {}, 60_000);`;
  await using child = new Deno.Command("script", {
    args: ["-qec", 'exec timeout --foreground -s KILL 60 "$RUNTIME" eval "$PROGRAM"', "/dev/null"],
    env: { RUNTIME: Deno.execPath(), PROGRAM: program },
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  const keyboard = child.stdin.getWriter();
  let screen = "";
  for await (const text of child.stdout.pipeThrough(new TextDecoderStream())) {
    screen += text;
    const [, pid, state] = /.*pid (\d+) (asks|answered)/s.exec(screen) ?? [];
    if (state === undefined) continue;
    screen = "";
    if (state === when) Deno.kill(Number(pid), "SIGTERM");
    else await keyboard.write(new TextEncoder().encode("\n"));
  }
  await keyboard.close();
  return (await child.status).code;
}

Deno.test("SIGTERM terminates a run at any prompt, and asks it to stop after the answer", async () => {
  assert.equal(await terminated("asks"), 128 + 15);
  assert.equal(await terminated("answered"), 5);
});
