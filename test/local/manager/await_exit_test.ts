import assert from "node:assert/strict";
import awaitExit from "../../../src/manager/watch/await_exit.sh" with { type: "text" };

/** Waits up to `waitS` for a process that runs for `livesS`, and returns what the wait has printed. */
async function printed(prelude: string, livesS: number, waitS: number): Promise<string> {
  const script = `${awaitExit}
sleep ${livesS} >/dev/null &
member=$!
quorate_pids() { echo "$member"; }
sv_state() { if kill -0 "$member"; then echo active; else echo failed; fi; }
${prelude}
(await_exit unit process dir ${waitS}) | cat
kill "$member" && echo running`;
  const { stdout } = await new Deno.Command("sh", { args: ["-c", script] }).output();
  return new TextDecoder().decode(stdout);
}

const nodes = {
  "with a pidfd": "timeout() { return 127; }",
  "without perl": "perl() { return 127; }",
};

for (const [node, prelude] of Object.entries(nodes)) {
  Deno.test(`await_exit reports an exit on a node ${node}`, async () => {
    assert.equal(await printed(prelude, 0.3, 60), "exited\n");
  });

  Deno.test(`await_exit prints nothing after its time on a node ${node}`, async () => {
    assert.equal(await printed(prelude, 60, 0.3), "running\n");
  });
}
