import assert from "node:assert/strict";
import { limitTime, textUntil } from "../../../scripts/test/time_limit.ts";

async function limited(script: string, seconds?: number, graceSeconds = 0.2) {
  const child = new Deno.Command("sh", { args: ["-c", script], stdin: "null", stdout: "piped" }).spawn();
  const { hasExitedInTime, outputEnd } = limitTime(child, seconds, graceSeconds);
  const output = (await Array.fromAsync(textUntil(outputEnd, child.stdout))).join("");
  return { output, isInTime: await hasExitedInTime, signal: (await child.status).signal };
}

Deno.test("a job that exits within its limit is left alone", async () => {
  assert.deepEqual(await limited("echo done", 600, 600), { output: "done\n", isInTime: true, signal: null });
});

Deno.test("a job that hangs is interrupted", async () => {
  const { isInTime, signal } = await limited("exec sleep 600", 0.2, 600);
  assert.deepEqual([isInTime, signal], [false, "SIGINT"]);
});

Deno.test("a job that makes progress may exceed the limit", async () => {
  const child = new Deno.Command("sleep", { args: ["1.5"] }).spawn();
  const { hasExitedInTime, restart } = limitTime(child, 1);
  // Timers fire in their order, however slow the machine is.
  const progress = setInterval(restart, 100);
  assert.equal(await hasExitedInTime.finally(() => clearInterval(progress)), true);
});

Deno.test("the processes of an interrupted job are killed", async () => {
  // The output stays open for as long as `sleep` runs.
  const { output } = await limited("trap exit INT; (sleep 60; echo survived) & wait", 2, 600);
  assert.equal(output, "");
});

Deno.test("a job that ignores the interruption is killed", async () => {
  const { isInTime, signal } = await limited("trap '' INT; sleep 600", 2);
  assert.deepEqual([isInTime, signal], [false, "SIGKILL"]);
});

Deno.test("a process that a job leaves behind does not hold up the job's result", async () => {
  const { output, isInTime } = await limited("sleep 600 & echo $!", undefined, 2);
  // This throws if the result has waited for the end of that process.
  Deno.kill(parseInt(output), "SIGKILL");
  assert.equal(isInTime, true);
});
