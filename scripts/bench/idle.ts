/**
 * The CPU time of an idle `quorate watch` in one minute, against one run of the timer. The members' own processes are
 * not counted.
 *
 * @module
 */
import { placeOf } from "../../test/hosts/place.ts";
import { sh } from "../../test/hosts/process.ts";
import { clock } from "../../src/manager/compose.ts";
import { cpuOf } from "./client.ts";
import { steadyRun } from "./manager.ts";
import type { Services } from "./services.ts";
import type { Watch } from "./watch.ts";

const MINUTE_MS = 60_000;

type Costs = Readonly<Record<"manager" | "host" | "peakMb", number[]>>;

/**
 * Returns the CPU milliseconds of each timer run and of each idle minute. It also returns the `watch`, which is still
 * running.
 */
export async function idleCost(
  services: Services,
  rounds: number,
): Promise<{ readonly timer: Costs; readonly watching: Costs; readonly watch: Watch }> {
  const { site: { lab }, config, program } = services;
  const found = await sh('find "$1" -type d -name ssh.service', [placeOf(lab.name).cgroup]);
  const groups = found.trim().split("\n");
  if (groups.length !== lab.hosts.length) throw new Error(`Not every host has a cgroup of sshd: ${found}`);
  const perHost = (): number => groups.reduce((sum, group) => sum + cpuOf(group), 0) / groups.length;

  const timer: Costs = { manager: [], host: [], peakMb: [] };
  const watching = structuredClone(timer);
  for (let round = 0; round < rounds; round++) {
    const before = perHost();
    const { cpuMs, peakMb } = await steadyRun(lab, config, "state", program);
    timer.manager.push(cpuMs);
    timer.host.push(perHost() - before);
    timer.peakMb.push(peakMb);
  }
  const watch = await services.watch();
  // Each minute that is measured has one pass of each service in its middle.
  await clock.sleep(MINUTE_MS / 2);
  for (let round = 0; round < rounds; round++) {
    const before = { manager: watch.cpuMs, host: perHost(), events: watch.events.length };
    await clock.sleep(MINUTE_MS);
    watching.manager.push(watch.cpuMs - before.manager);
    watching.host.push(perHost() - before.host);
    watching.peakMb.push(watch.peakMb);
    const passes = watch.events.slice(before.events).filter(({ event }) => event === "runStarted").length;
    console.log(`idle minute ${round + 1}: ${passes} passes of ${services.members.size} services`);
  }
  return { timer, watching, watch };
}
