/**
 * The membership changes that are measured. Each begins with the cluster that the previous one has left.
 *
 * @module
 */
import type { Lab } from "../../test/hosts/mod.ts";

export interface Operation {
  readonly what: string;
  /** The arguments of the hand-written script. */
  readonly hand: readonly string[];
  /** The members after the change. */
  readonly members: readonly string[];
  readonly before?: (lab: Lab) => Promise<unknown>;
  readonly deadHost?: true;
  /** The change starts no etcd process. */
  readonly startsNone?: true;
}

const DATA = "/var/lib/etcd/default";
/**
 * etcd refuses changes for about five seconds after a start. The benchmark waits that long, so that it does not measure this
 * delay.
 */
const SETTLED_MS = 6_000;

export const chain: readonly Operation[] = [
  {
    what: "bootstrap 3",
    hand: ["bootstrap", "n1", "n2", "n3"],
    members: ["n1", "n2", "n3"],
  },
  {
    what: "add",
    hand: ["add", "n4", "n1", "n2", "n3"],
    members: ["n1", "n2", "n3", "n4"],
    before: (lab) => lead(lab, "n1"),
  },
  {
    what: "remove a follower",
    hand: ["remove", "n4", "n1", "n2", "n3"],
    members: ["n1", "n2", "n3"],
    before: (lab) => lead(lab, "n1"),
    startsNone: true,
  },
  {
    what: "add",
    hand: ["add", "n4", "n1", "n2", "n3"],
    members: ["n1", "n2", "n3", "n4"],
  },
  {
    what: "remove the leader",
    hand: ["remove-leader", "n4", "n1", "n2", "n3"],
    members: ["n1", "n2", "n3"],
    before: (lab) => lead(lab, "n4"),
    startsNone: true,
  },
  {
    what: "replace, healthy",
    hand: ["replace", "n5", "n3", "n1", "n2"],
    members: ["n1", "n2", "n5"],
    before: (lab) => lead(lab, "n1"),
  },
  {
    what: "replace, dead process",
    hand: ["replace-dead", "n3", "n2", "n1", "n5"],
    members: ["n1", "n3", "n5"],
    before: (lab) => lab.must("n2", "systemctl stop etcd"),
  },
  {
    what: "repair, wiped",
    hand: ["repair", "n3", "n1", "n5"],
    members: ["n1", "n3", "n5"],
    before: async (lab) => {
      await lead(lab, "n1");
      await lab.must("n3", "systemctl stop etcd");
      await lab.wipe("n3", DATA);
    },
  },
  {
    what: "replace, dead host",
    hand: ["replace-dead", "n2", "n5", "n1", "n3"],
    members: ["n1", "n2", "n3"],
    before: async (lab) => {
      await lead(lab, "n1");
      await lab.kill("n5");
    },
    deadHost: true,
  },
];

/** Quorate or a script, with its own hosts, on which it carries out the changes. */
export interface Walker {
  readonly name: string;
  readonly lab: Lab;
  carryOut(operation: Operation): Promise<void>;
}

/**
 * Lets all walkers make the first `count` changes. They take turns after each change, so that a busy machine affects them
 * equally. A walker that fails makes no further change. Returns the failures, by the name of the walker.
 */
export async function walk(
  walkers: readonly Walker[],
  first = 0,
  count: number = chain.length,
): Promise<ReadonlyMap<string, string>> {
  const failed = new Map<string, string>();
  const attempt = async ({ name }: Walker, what: string, work: () => Promise<void>) => {
    if (failed.has(name)) return;
    await work().catch((error) => {
      failed.set(name, `${what}: ${error instanceof Error ? error.message.slice(0, 2_000) : error}`);
    });
  };
  await Promise.all(walkers.map((one) =>
    attempt(one, "a clean beginning", async () => {
      await one.lab.kill("n5");
      await one.lab.boot("n5");
      await clean(one.lab);
    })
  ));
  for (const [at, operation] of chain.slice(0, count).entries()) {
    const turn = (first + at) % walkers.length;
    for (const one of [...walkers.slice(turn), ...walkers.slice(0, turn)]) {
      await attempt(one, operation.what, async () => {
        await operation.before?.(one.lab);
        await one.carryOut(operation);
        await witness(one.lab, operation);
      });
    }
    if (!operation.startsNone) await new Promise((r) => setTimeout(r, SETTLED_MS));
  }
  return failed;
}

/** Removes the service's process, data and marks from all hosts. */
async function clean(lab: Lab): Promise<void> {
  await Promise.all(lab.hosts.map(({ name }) =>
    lab.must(
      name,
      `systemctl stop etcd; systemctl disable -q etcd
      rm -rf /var/lib/etcd/* /var/lib/quorate /etc/systemd/system/etcd.service.d /root/snapshot.db
      [ -e /root/etcd.default ] || cp -p /etc/default/etcd /root/etcd.default
      rm -f /etc/default/etcd*; cp -p /root/etcd.default /etc/default/etcd
      systemctl daemon-reload; systemctl reset-failed; true`,
    )
  ));
}

const ctl = (lab: Lab, host: string): string =>
  `ETCDCTL_API=3 etcdctl --endpoints=${lab.hosts.find((h) => h.name === host)?.address}:2379`;

/** Transfers leadership to the member on this host. */
async function lead(lab: Lab, host: string): Promise<void> {
  const status = await lab.must(host, `${ctl(lab, host)} endpoint status --cluster`);
  const members = status.split("\n").map((line) => line.split(", "));
  const leader = members.find((m) => m[4] === "true");
  const heir = members.find((m) => m[0]?.includes(`//${lab.hosts.find((h) => h.name === host)?.address}:`));
  if (leader === undefined || heir === undefined || leader === heir) return;
  const from = leader[0] ?? "";
  await lab.must(host, `ETCDCTL_API=3 etcdctl --endpoints=${from} move-leader ${heir[1]}`);
}

/** Verifies the result by asking each member directly, without relying on the program that is measured. */
async function witness(lab: Lab, { what, members }: Operation): Promise<void> {
  for (const host of members) {
    const said = await lab.must(host, `${ctl(lab, host)} get x && ${ctl(lab, host)} member list`);
    const voters = said.split("\n").filter((line) => /, started, .*, false$/.test(line));
    if (voters.length !== members.length) throw new Error(`${what}: ${host} sees\n${said}`);
  }
}
