/**
 * One `quorate watch` over 200 hosts, each with a real etcd member: its idle cost, its memory, and the time to repair ten services
 * that fail at once.
 *
 * @module
 */
import { acceptsChanges } from "./cluster.ts";
import { FAULTS, inject, type Kind, withoutRestarts } from "./faults.ts";
import { idleCost } from "./idle.ts";
import { markdown, mean, type Row, seconds, spread } from "./rows.ts";
import { Services } from "./services.ts";
import { Witness } from "./witness.ts";

const AT_ONCE = 10;
/** All members share this machine's cores with the manager, so they wake up a tenth as often as usual. */
const UNIT = withoutRestarts(
  "etcd",
  "Environment=ETCD_HEARTBEAT_INTERVAL=1000 ETCD_ELECTION_TIMEOUT=5000 ETCD_BACKEND_BATCH_INTERVAL=1s GOMAXPROCS=1",
);

/** A wiped member is not measured by default: ten such repairs at once need more CPU time than 200 hosts leave on two cores. */
export async function scale(
  rounds = 3,
  hosts = 200,
  kinds: readonly Kind[] = ["killed"],
): Promise<readonly Row[]> {
  await using services = await Services.up("bench-scale", Math.ceil(hosts / 3), UNIT);
  const { site, members } = services;
  const { lab } = site;
  const witness = new Witness(lab);
  const { timer, watching, ...started } = await idleCost(services, rounds);
  await using watch = started.watch;
  const costs = ([
    ["CPU time of the manager", "manager", "ms"],
    ["CPU time of one host", "host", "ms"],
    ["peak memory of the manager", "peakMb", "MB"],
  ] as const).map(([what, key, unit]) => {
    const pair = [mean(watching[key]), mean(timer[key])] as const;
    return [what, ...pair.map((value) => `${value.toFixed(0)} ${unit}`), (pair[0] / pair[1]).toFixed(2)];
  });
  const head = [
    `${lab.hosts.length} hosts, ${members.size} services`,
    "idle `watch`, one minute",
    "one timer run",
  ];
  console.log(`\n${markdown([...head, "ratio"], costs)}\n`);

  // The services fail in turns, because `watch` backs off after the third exit of a member.
  const queue = [...members];
  /** Makes one follower fail in each of `count` services. Returns the time until each serves again. */
  const fail = async (kind: Kind, count: number): Promise<readonly number[]> => {
    const chosen = queue.splice(0, count);
    queue.push(...chosen);
    const victims = await Promise.all(chosen.map(async ([service, hosts]) => {
      const host = await site.follower(hosts);
      await Promise.all([watch.awaitsExit(host), acceptsChanges(lab, hosts)]);
      return { service, host };
    }));
    const since = watch.events.length;
    return await Promise.all(victims.map(async ({ service, host }) => {
      const began = await inject(site, kind, host);
      const [serves] = await Promise.all([
        witness.serves("etcd", site.address(host)),
        watch.inSync(service, since),
      ]);
      return serves - began;
    }));
  };
  const rows: string[][] = [];
  for (const kind of kinds) {
    for (const count of [1, Math.min(AT_ONCE, members.size)]) {
      const times: (readonly number[])[] = [];
      for (let round = 0; round < rounds; round++) {
        times.push(await fail(kind, count));
        console.log(`${FAULTS[kind]} in ${count} services: ${times.at(-1)?.map(seconds).join(", ")}`);
      }
      rows.push([
        FAULTS[kind],
        `${count}`,
        spread(times.flat()),
        seconds(mean(times.map((ms) => Math.max(...ms)))),
      ]);
    }
  }
  console.log(`\n${markdown(["fault", "services at once", "each serves after", "all serve after"], rows)}`);
  console.log(`\nPeak memory of the manager after the repairs: ${watch.peakMb.toFixed(0)} MB`);
  return [];
}
