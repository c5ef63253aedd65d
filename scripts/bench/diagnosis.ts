/**
 * What the diagnosis costs, on three etcd members: the CPU time of a steady run on the manager and on a host, and the time of `status`
 * and `explain` while a member is broken.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type Lab, labUp } from "../../test/hosts/mod.ts";
import { placeOf } from "../../test/hosts/place.ts";
import { cost, cpuOf } from "./client.ts";
import { applyBy, configure, shipped, steadyRun } from "./manager.ts";
import type { Row } from "./rows.ts";

const HOSTS = ["n1", "n2", "n3"];
const STATUS_ROUNDS = 3;
/** A host ends its login session after the run has exited. */
const LOGOUT_MS = 200;
const BREAK = `systemctl stop etcd; chown -R root: /var/lib/etcd/default; ! systemctl start etcd`;

/** `against` is the source tree of another version of Quorate. The rounds alternate between the two versions. */
export async function diagnosis(rounds = 15, against?: string): Promise<readonly Row[]> {
  await using lab = await labUp({ name: "bench-cause", hosts: HOSTS.length });
  const config = await configure(lab, { metadata: HOSTS });
  const treeOf = (program: readonly string[], state: string) => {
    const costs = {
      manager: [] as number[],
      host: [] as number[],
      healthy: [] as number[],
      status: [] as number[],
    };
    return { program, state, ...costs };
  };
  const ours = treeOf(await shipped(), "state");
  const older = against === undefined ? undefined : treeOf(await shipped(against), "state-older");
  const trees = older === undefined ? [ours] : [older, ours];
  // The first runs create the cluster, record its healthy state, and fill caches.
  for (const { program, state } of [...trees, ...trees]) await applyBy(program, lab, config, state);

  const idle = await onHosts(lab, () => sleep(3_000));
  for (let round = 0; round < rounds; round++) {
    for (const tree of round % 2 === 0 ? trees : trees.toReversed()) {
      const busy = await onHosts(lab, async () => {
        tree.manager.push((await steadyRun(lab, config, tree.state, tree.program)).cpuMs);
        await sleep(LOGOUT_MS);
      });
      tree.host.push(busy.cpuMs - idle.cpuMs * busy.ms / idle.ms);
    }
  }

  const timed = async ({ program, state }: typeof ours, ...args: readonly string[]) =>
    await cost(lab, [...program, ...args, "-c", config, "--state", `${lab.dir}/${state}`]);
  const explain: number[] = [];
  for (let round = 0; round < STATUS_ROUNDS; round++) {
    for (const tree of trees) tree.healthy.push((await timed(tree, "status")).ms);
  }
  await lab.must("n3", BREAK);
  for (let round = 0; round < STATUS_ROUNDS; round++) {
    for (const tree of trees) tree.status.push((await timed(tree, "status")).ms);
    const { ms, stdout } = await timed(ours, "explain", "n3");
    if (!stdout.includes("owned by root")) throw new Error(`The diagnosis has missed the cause:\n${stdout}`);
    explain.push(ms);
  }

  const beside = (
    what: string,
    of: "manager" | "host" | "healthy" | "status",
    budget?: Row["budget"],
  ): Row => ({
    what,
    unit: "ms",
    ours: ours[of],
    ...older && { peer: { name: "other version", values: older[of] }, ...budget && { budget } },
  });
  const overHealthy = {
    unit: "ms",
    peer: { name: "status, all healthy", values: ours.healthy },
    budget: { plus: 3_000 },
  } as const;
  return [
    beside("steady run: the manager's CPU", "manager", { times: 1 }),
    beside("steady run: a host's CPU", "host", { times: 1 }),
    beside("status, all healthy", "healthy"),
    beside("status, one member broken", "status"),
    { what: "status, one member broken", ours: ours.status, ...overHealthy },
    { what: "explain of that member", ours: explain, ...overHealthy },
  ];
}

/** The mean CPU time of the hosts during `work`, and how long that takes. */
async function onHosts(lab: Lab, work: () => Promise<unknown>) {
  const used = (): number =>
    HOSTS.reduce((sum, host) => sum + cpuOf(`${placeOf(lab.name).cgroup}/${host}`), 0);
  const before = used();
  const began = performance.now();
  await work();
  return { cpuMs: (used() - before) / HOSTS.length, ms: performance.now() - began };
}
