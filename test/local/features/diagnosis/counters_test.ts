/** counters.sh reads a real process. */
import assert from "node:assert/strict";
import { ratesScript } from "../../../../src/features/diagnosis/rates/measure.ts";
import { type RateReading, readingOf } from "../../../../src/features/diagnosis/rates/reading.ts";
import { Host } from "../../../unit/node/host.ts";

async function read(pid: number, setUp = ":"): Promise<RateReading | undefined> {
  await using node = new Host();
  const file = node.write("answers", "");
  const { out } = await node.sh(`cd "$(dirname ${file})" || exit; ${setUp}
ask() { printf '%s|' "$1"; "$3"; printf '|%s#' $?; }
${ratesScript({ pid: `${pid}`, logDir: "/", peers: [], ports: [], seconds: 0.1 })}`);
  const answers = out.split("#").map((answer) => answer.split("|"));
  return readingOf(
    "n1",
    Object.fromEntries(answers.map(([name, out, code]) => [name, { out, code: Number(code), err: "" }])),
  );
}

Deno.test("a sleeping, a stopped and an exited process give different readings", async () => {
  const child = new Deno.Command("sleep", { args: ["600"] }).spawn();
  const { pid } = child;
  try {
    assert.equal((await read(pid))?.rates.stopped, 0);
    const stop = `kill -s STOP ${pid}; until grep -q ') T ' /proc/${pid}/stat; do sleep 0.05; done`;
    const { stopped, stalled, jvmPaused } = (await read(pid, stop))?.rates ?? {};
    assert.deepEqual({ stopped, stalled, jvmPaused }, { stopped: 1, stalled: 0, jvmPaused: undefined });
  } finally {
    child.kill("SIGKILL");
    await child.status;
  }
  assert.equal(await read(pid), undefined);
});

Deno.test("a reading of the counters takes five samples, even if its time is up after the first", async () => {
  await using node = new Host();
  const { out } = await node.sh(`ask() { [ "$1" != samples ] || "$3"; }
cd "$(dirname ${node.write("answers", "")})" || exit
${ratesScript({ pid: `${Deno.pid}`, logDir: "/", peers: [], ports: [], seconds: 0 })}`);
  assert.equal(out.trim().split("\n").length, 5);
});
