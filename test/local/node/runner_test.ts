/**
 * The runner of a data copy does not mistake a lack of memory for damaged data, and does not endanger a
 * serving member.
 */
import assert from "node:assert/strict";
import { shellFor } from "../../../src/node/shell.ts";
import { onHost } from "./on_host.ts";

onHost.test("quorate_runner_wait distinguishes an exit from a kill for lack of memory", async (host) => {
  const { out } = await host.sh(`${shellFor("quorate_runner_wait", "")}
    quorate_oom_kills() { echo 4; }
    quorate_runner_pid=0 quorate_runner_deadline=999999999999
    for quorate_runner_kills in 4 3; do quorate_runner_wait false; echo $?; done`);
  assert.equal(out, "1\n125\n");
});

onHost.test("quorate_runner_memory counts swap only in a recovery", async (host) => {
  const { out } = await host.sh(`${shellFor("quorate_runner_memory", "")}
    quorate_meminfo() { echo 1000000; }
    for quorate_recovers in '' yes; do quorate_runner_memory 1500000; echo $?; done`);
  assert.equal(out, "1\n0\n");
});
