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

Deno.test("SIGTERM ends a process that waits at a prompt", async () => {
  const folder = new URL("../../../src/cli/process/", import.meta.url);
  // Like a prompt, this read blocks the event loop.
  const program = `
    import { aroundProcess } from "${folder}process_env.ts";
    import { stopSignals } from "${folder}signals.ts";
    stopSignals(aroundProcess().signals, () => {}).whilePrompting(() => {
      console.log("asks");
      Deno.stdin.readSync(new Uint8Array(1));
    });`;
  const child = new Deno.Command(Deno.execPath(), {
    args: ["eval", program],
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  const reader = child.stdout.getReader();
  await reader.read();
  child.kill("SIGTERM");
  assert.equal((await child.status).signal, "SIGTERM");
  await Promise.all([reader.cancel(), child.stdin.close()]);
});
