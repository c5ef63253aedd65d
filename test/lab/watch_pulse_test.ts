/** `watch` notices faults in which no process exits. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { clock } from "../../src/manager/compose.ts";
import { cephAdapter } from "../conformance/adapters/ceph.ts";
import { dynamicZooKeeper } from "../conformance/adapters/zookeeper.ts";
import { Site } from "./kit.ts";
import { type Managed, THREE } from "./managed.ts";
import { furtherTest, long } from "./scope.ts";

const LIMIT_MS = 120_000;
/** `watch` first learns that each member is active, and within a minute how active it usually is. */
const LEARNING_MS = { active: 8_000, usual: 75_000 };

type Fault = readonly [
  what: string,
  begin: () => Promise<unknown>,
  end: () => Promise<unknown>,
  learningMs?: number,
];

async function notices(site: Managed, faults: readonly Fault[]): Promise<void> {
  const config = await site.formed(THREE);
  // Only a trigger can start a pass within the time that this test waits.
  await using watch = site.start(config, "watch", "--every", "10m", "-o", "json");
  const passes = (): number => watch.stdout().split('"event":"runStarted"').length - 1;
  const isAtRest = (): boolean => /"outcome":"steady"[^\n]*\n$/.test(watch.stdout());
  const logins = (): Promise<string> => site.lab.must("n3", "journalctl -u ssh | grep -c Accepted");
  await until("the first pass ends", isAtRest, LIMIT_MS);
  const before = await logins();
  for (const [what, begin, end, learningMs = LEARNING_MS.active] of faults) {
    await clock.sleep(learningMs);
    await until("no pass runs", isAtRest, LIMIT_MS);
    const known = passes();
    await begin();
    const began = clock.now();
    await until(`a pass begins: ${what}`, () => passes() > known, LIMIT_MS);
    console.log(`${what}: pass ${known + 1} began after ${Math.round(clock.now() - began)} ms`);
    await end();
    await until("the service is healthy again", isAtRest, LIMIT_MS);
  }
  assert.equal(await logins(), before, "the connection was kept");
  assert.doesNotMatch(watch.stdout(), /"changeStarted"/);
}

const byCommands = ({ lab }: Managed, what: string, begin: string, end: string): Fault => [
  what,
  () => lab.must("n3", begin),
  () => lab.must("n3", end),
];
const stopped = (site: Managed, unit = site.unitOn("n3")): Fault =>
  byCommands(site, "SIGSTOP", `systemctl kill -s STOP ${unit}`, `systemctl kill -s CONT ${unit}`);
const frozen = (site: Managed, unit = site.unitOn("n3")): Fault =>
  byCommands(site, "a frozen cgroup", `systemctl freeze ${unit}`, `systemctl thaw ${unit}`);

Deno.test("watch notices an etcd member that is cut off or frozen, and a silent host", async () => {
  await using site = await Site.up("pulse", { hosts: 3 });
  const { lab } = site;
  await notices(site, [
    ["a silent host", () => lab.freeze("n3"), () => lab.thaw("n3")],
    ...long
      ? [
        ["a partition", () => lab.isolate("n3"), () => lab.heal(), LEARNING_MS.usual] as const,
        frozen(site),
        stopped(site),
      ]
      : [],
  ]);
});

for (const adapter of [dynamicZooKeeper, cephAdapter()]) {
  furtherTest(`watch notices a frozen member of ${adapter.name}`, async () => {
    await using site = await adapter.up(3);
    await notices(site, [frozen(site), stopped(site)]);
  });
}
