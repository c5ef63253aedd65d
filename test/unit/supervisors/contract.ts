/** What every supervisor has to do, as steps of a test. It uses only the `quorate_*` and `sv_*` functions and the node check. */
import assert from "node:assert/strict";
import { checkScript } from "../../../src/node/check.ts";
import { readCheck } from "../../../src/node/parse.ts";
import { preambleFor } from "../../../src/node/shell.ts";
import type { Service } from "../../../src/playbook/contract/plugin.ts";
import { n1 } from "../node/host.ts";

/** A node with a unit that is stopped and disabled. Once it is started, its process runs in the data directory. */
export interface Supervised {
  readonly service: Service;
  /** True if a started service also starts at boot, as a static pod does. */
  readonly startEnables?: true;
  /** Runs shell text on the node. */
  sh(text: string): Promise<{ readonly code: number; readonly out: string; readonly err: string }>;
}

export async function supervisorContract(
  test: Deno.TestContext,
  { service, sh, startEnables }: Supervised,
): Promise<void> {
  const { unit, name, process, dataDir } = service;
  const run = (command: string) => sh(`${preambleFor(command, service)}\n${command}\n`);
  const must = async (command: string): Promise<string> => {
    const { code, out, err } = await run(command);
    assert.equal(code, 0, `${command}: ${err}`);
    return out.trim();
  };
  const check = async () => {
    const { out } = await sh(checkScript([service], n1));
    return readCheck(new TextEncoder().encode(out), service, n1, { sentMs: 0, receivedMs: 0 });
  };
  const state = async () => {
    const facts = await check();
    return { runs: facts.process, boot: facts.unit.enabled, fenced: facts.fenced };
  };
  const stopped = `quorate_stopped ${unit} ${process} ${dataDir}`;

  await test.step("a stopped unit is reported as stopped", async () => {
    assert.deepEqual(await state(), { runs: "no", boot: "disabled", fenced: "no" });
    assert.equal(await must(`sv_state ${unit} || :`), "inactive");
    await must(stopped);
  });

  await test.step("a start enables the unit, and the check finds its process", async () => {
    await must(`quorate_stage ${name} ${unit} ${dataDir} && quorate_start ${unit}`);
    assert.deepEqual(await state(), { runs: "yes", boot: "enabled", fenced: "no" });
    const pid = `${(await check()).unit.mainPid}`;
    assert.equal(await must(`sv_value ${unit} MainPID`), pid);
    assert.match(await must(`sv_show 10 ${unit} ActiveState MainPID`), /^ActiveState=active$/m);
    assert.equal(await must(`quorate_pids ${process} ${unit} ${dataDir}`), pid);
    assert.equal((await run(stopped)).code, 1);
  });

  await test.step("a restart replaces the process", async () => {
    const before = (await check()).unit.mainPid;
    await must(`quorate_restart ${unit}`);
    const after = await check();
    assert.equal(after.process, "yes");
    assert.notEqual(after.unit.mainPid, before);
  });

  await test.step("a tool of the service runs, with a deadline", async () => {
    assert.equal(await must("sv_exec 10 echo answer"), "answer");
    assert.equal((await run("sv_exec 0.1 sleep 60")).code, 124);
  });

  await test.step("a fence stops the process and prevents a start, and can be repeated", async () => {
    const fence = `quorate_fence ${unit} ${name} ${process} ${dataDir}`;
    await must(`${fence} && ${fence} && sv_fenced ${unit}`);
    assert.equal((await run(`sv_start ${unit}`)).code, 1);
    assert.deepEqual(await state(), { runs: "no", boot: "disabled", fenced: "yes" });
  });

  await test.step("removing the fence starts nothing, and allows a start", async () => {
    await must(`quorate_unfence ${unit} ${name} && ! sv_fenced ${unit}`);
    assert.deepEqual(await state(), { runs: "no", boot: "disabled", fenced: "no" });
    await must(`sv_launch ${unit} 10`);
    assert.deepEqual(await state(), {
      runs: "yes",
      boot: startEnables ? "enabled" : "disabled",
      fenced: "no",
    });
  });

  await test.step("a unit that an operator has stopped and disabled is not restarted", async () => {
    await must(`quorate_enable ${unit} && quorate_disable ${unit} && sv_stop ${unit} 30`);
    assert.match((await run(`quorate_restart ${unit}`)).err, /is stopped and disabled/);
    await must(stopped);
  });
}
