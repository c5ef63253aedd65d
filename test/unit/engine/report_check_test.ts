/**
 * A report waits for an election only while the members' logs and process ages show that an election may be
 * in progress.
 */
import assert from "node:assert/strict";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { checkForReport } from "../../../src/engine/decision/report_check.ts";
import { target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { World } from "./world.ts";

const THREE = "n1 n2 n3";

interface Case {
  /**
   * For how many seconds each member's log shows no leader. If omitted, the logs give no such information.
   */
  readonly logged?: (node: string) => number;
  readonly ageMs?: number;
  readonly electedAtMs?: number;
}

/** The service allows an election 30 s. Returns the state, and the waits in tens of seconds of the fake clock. */
async function check({ logged, ageMs = 3_600_000, electedAtMs = Infinity }: Case) {
  const service = { ...fakeService, electionMs: () => 30_000, elections: { lostLine: "lost" } };
  const world = new World(target(THREE), THREE, service);
  const base = world.runWith({
    checks: {
      async check(_, node) {
        const facts = await world.check(node);
        if (world.now >= electedAtMs || facts.view === undefined) return facts;
        const view = { ...facts.view, linearizable: "no", local: "no", leaderId: undefined } as const;
        return { ...facts, view, activity: { run: "7@1", workBytes: 0, ageMs } };
      },
      logs: (_, { name }) =>
        Promise.resolve({ leaderless: { code: logged ? 0 : 1, out: `${logged?.(name) ?? ""}`, err: "" } }),
    },
  });
  let provisionalScreens = 0;
  const onElectionWait = () => Promise.resolve(void provisionalScreens++);
  const run: ServiceRun = { ...base, outside: { ...base.outside, onElectionWait } };
  const { seen } = await checkForReport(run);
  return { state: seen.state, waits: Math.floor(world.now / 10_000), provisionalScreens };
}

Deno.test("an outage that has outlasted an election is reported at once", async () => {
  assert.deepEqual(await check({ logged: () => 40 }), { state: "lost", waits: 0, provisionalScreens: 0 });
});

Deno.test("otherwise a provisional screen comes first, and the report waits for the rest of the election", async () => {
  const afterWaits = (waits: number) => ({ state: "lost", waits, provisionalScreens: 1 });
  assert.deepEqual(await check({}), afterWaits(3));
  assert.deepEqual(await check({ logged: (node) => node === "n2" ? 20 : 40 }), afterWaits(1));
  assert.deepEqual(await check({ logged: () => 40, ageMs: 10_000 }), afterWaits(2));
  assert.equal((await check({ logged: () => 1, electedAtMs: 5_000 })).state, "held");
});
