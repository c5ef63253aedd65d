/**
 * Permanent faults: a member that silently lacks acknowledged writes, damaged data, and a firewall that blocks incoming
 * connections. They use their own random numbers.
 *
 * @module
 */
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { EditedConfig } from "./config_edits.ts";
import { mayLose, wipe } from "./random_faults.ts";
import type { Host } from "../host.ts";
import { type Damage, type Disk, emptyLog, votersOf } from "../peer.ts";
import type { Random } from "../random.ts";
import type { World } from "../world.ts";

/**
 * Makes a member lose writes while it keeps following the leader. `shows`: an ordinary check can see that, without a hash of
 * all data.
 */
export function diverge(world: World, host: Host, shows: boolean): boolean {
  const { disk } = host.volume;
  if (
    world.lacks("comparison") || !isUsed(disk) || world.acknowledged === undefined || !mayLose(world, host)
  ) return false;
  disk.gaps = [...disk.gaps ?? [], { name: `${host.name}@${world.time.now}`, since: world.time.now, shows }];
  const what = `silently loses writes${shows ? "" : ", which only a hash shows"}`;
  world.fault(host.name, what, `a member ${what}`);
  return true;
}

/** The data on a host is damaged, and its process dies. */
export function damage(world: World, host: Host, how: Damage): void {
  const { disk } = host.volume;
  if (disk === undefined) return;
  // The process is ended first, so that everything due before now happens with intact data.
  world.end(host, "signal");
  disk.damage = how;
  const what = `has damaged data (proof: ${how.proof}${how.nameless ? "; without its ids" : ""})`;
  world.fault(
    host.name,
    what,
    `a host has damaged data${how.proof === "none" ? ", and no error proves that" : ""}`,
  );
}

/** A host accepts no connections but SSH from now on, or accepts them again. */
export function setFirewall(world: World, host: Host, closed: boolean): void {
  if (world.lacks("ports") || closed === (host.closedSince !== undefined)) return;
  world.cluster.change(() => {
    host.closedSince = closed ? world.time.now : undefined;
  });
  world.tell(host.name, closed ? "accepts no connections" : "accepts connections again");
  if (closed) {
    world.count("a host accepts no connections");
    world.lastFault = world.time.now;
  } else world.lastRepair = world.time.now;
}

const isUsed = (disk: Disk | undefined): disk is Disk =>
  disk !== undefined && !disk.pristine && disk.log !== emptyLog && disk.damage === undefined;

const anyDamage = (random: Random): Damage => ({
  proof: random.pick(["start", "start", "check", "none", "none"] as const) ?? "none",
  nameless: random.percent(30),
});

/** A power failure damages so many disks that the rest is not a quorum. One disk with every acknowledged write stays intact. */
function damageMajority(world: World, random: Random): void {
  const hosts = [...world.hosts.values()];
  const voters = votersOf(world.record() ?? []);
  const holders = hosts.filter(({ own: { disk } }) =>
    isUsed(disk) && voters.some((member) => member.id === disk.memberId)
  );
  const spared = random.pick(holders.filter((host) => world.isCopy(host)));
  const hit = holders.filter((host) => host !== spared).slice(0, quorumOf(voters.length, 0).needed);
  if (spared === undefined || hit.length === 0 || hosts.some((host) => host.volume !== host.own)) return;
  world.count("a majority has damaged data");
  for (const host of hit) damage(world, host, anyDamage(random));
  if (spared.process && random.percent(50)) world.end(spared, "signal");
}

/** Plans a few such faults for the next `forMs`. The config is usually edited afterwards, so that a change encounters them. */
export function planLastingFaults(world: World, random: Random, config: EditedConfig, forMs: number): void {
  const hosts = [...world.hosts.values()];
  const end = world.time.now + forMs;
  const member = (): Host | undefined => {
    const leader = random.percent(40) ? world.leaders()[0] : undefined;
    return leader === undefined
      ? random.pick(hosts.filter((host) => host.peer?.ready))
      : world.host(leader.host);
  };
  const onMember = (fault: (host: Host) => unknown) => (): void => {
    const host = member();
    if (host !== undefined) fault(host);
  };
  // Another member is wiped, because its repair copies data too, and must not copy the diverged data.
  const wipesAnother = (diverged: Host): void => {
    const host = random.pick(hosts.filter((other) => other !== diverged && other.peer?.ready));
    if (host === undefined || world.time.now > end || !wipe(world, host)) return;
    world.fault(host.name, "loses its data", "a host loses its data");
  };
  const diverges = (host: Host): void => {
    if (!diverge(world, host, random.percent(40)) || !random.percent(30)) return;
    world.time.after(random.int(0, 40_000), () => wipesAnother(host));
  };
  const faults: readonly (readonly [number, () => void])[] = [
    [8, onMember(diverges)],
    [
      5,
      onMember((host) =>
        isUsed(host.volume.disk) && mayLose(world, host) && damage(world, host, anyDamage(random))
      ),
    ],
    [2, () => damageMajority(world, random)],
    [2, onMember((host) => setFirewall(world, host, true))],
    [
      3,
      () =>
        hosts.filter((host) => !host.process && random.percent(70)).forEach((host) =>
          setFirewall(world, host, true)
        ),
    ],
  ];
  for (let left = random.int(1, 3); left > 0; left--) {
    const at = random.int(0, forMs);
    world.time.after(at, () => random.weighted(faults)?.());
    if (random.percent(60)) world.time.after(random.int(at, forMs), () => config.edit());
  }
  // Two hosts with such a firewall cannot talk to each other, so only one keeps its firewall when the faults end.
  world.reversals.add(() => {
    const kept = random.pick(hosts.filter((host) => host.closedSince !== undefined));
    for (const host of hosts) if (host !== kept) setFirewall(world, host, false);
  });
}
