/**
 * The CPU time of an idle `quorate watch` in one minute, against one run of the timer, for 16 services on 48 hosts. The members'
 * own processes are not counted.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { labUp, until } from "../lab/mod.ts";
import { placeOf } from "../lab/place.ts";
import { sh } from "../lab/process.ts";
import { clock } from "../src/manager/compose.ts";
import { cpuOf } from "./client.ts";
import { applyBy, configure, shippedOf, steadyRun } from "./manager.ts";
import type { Row } from "./rows.ts";

const MINUTE_MS = 60_000;

export async function idle(rounds = 3, count = 16): Promise<readonly Row[]> {
  await using lab = await labUp({ name: "bench-idle", hosts: 3 * count });
  const services = Object.fromEntries(
    Array.from({ length: count }, (_, i) => [`s${i}`, [1, 2, 3].map((n) => `n${3 * i + n}`)]),
  );
  const config = await configure(lab, services, { connectTimeout: "1m" });
  const program = await shippedOf(fileURLToPath(new URL("..", import.meta.url)), `${lab.dir}/quorate`);
  for (const service of Object.keys(services)) await applyBy(program, lab, config, "state", service);
  const found = await sh('find "$1" -type d -name ssh.service', [placeOf(lab.name).cgroup]);
  const groups = found.trim().split("\n");
  if (groups.length !== lab.hosts.length) throw new Error(`Not every host has a cgroup of sshd: ${found}`);
  const perHost = (): number => groups.reduce((sum, group) => sum + cpuOf(group), 0) / groups.length;

  const timer = { manager: [] as number[], host: [] as number[] }, watching = structuredClone(timer);
  for (let round = 0; round < rounds; round++) {
    const before = perHost();
    timer.manager.push((await steadyRun(lab, config, "state", program)).cpuMs);
    timer.host.push(perHost() - before);
  }
  await using watch = lab.spawn([
    ...program,
    "watch",
    "-c",
    config,
    "--state",
    `${lab.dir}/state`,
    "-o",
    "json",
  ]);
  await until(
    "the first passes end",
    () => watch.stdout().split('"outcome":"steady"').length > count,
    5 * MINUTE_MS,
  );
  // Each minute that is measured has one pass of each service in its middle.
  await clock.sleep(MINUTE_MS / 2);
  const manager = (): number =>
    Deno.readTextFileSync(`/proc/${watch.pid}/stat`).split(") ")[1]?.split(" ").slice(11, 15)
      .reduce((ms, ticks) => ms + 10 * Number(ticks), 0) ?? NaN;
  for (let round = 0; round < rounds; round++) {
    const before = { manager: manager(), host: perHost() };
    await clock.sleep(MINUTE_MS);
    watching.manager.push(manager() - before.manager);
    watching.host.push(perHost() - before.host);
  }
  return ([["host", 1.5], ["manager", 2]] as const).map(([where, times]) => ({
    what: `idle watch, ${lab.hosts.length} hosts: CPU per minute on a ${where}`,
    unit: "ms",
    ours: watching[where],
    peer: { name: "one timer run", values: timer[where] },
    budget: { times },
  }));
}
