/**
 * Queries Ceph with its own tools on a member's host, independently of Quorate. Each monitor is named after
 * its host.
 *
 * @module
 */
import { type Finished, type Lab, until } from "../mod.ts";

/** A quorum forms after two elections of 5 s each, and a machine that is busy takes longer. */
const QUORUM_MS = 120_000;

export interface Quorum {
  readonly fsid: string;
  /** The epoch of the monitor map. */
  readonly epoch: number;
  /** The names of the monitors in the map. */
  readonly members: readonly string[];
  /** The names of the monitors that are in the quorum. */
  readonly present: readonly string[];
  readonly leader: string;
}

export const dataOf = (host: string): string => `/var/lib/ceph/mon/ceph-${host}`;

/** Shell text for the name of a host's monitor. After a reinstallation, it has a suffix such as `_gen2`. */
export const nameOn = (host: string): string =>
  `$(sed -n s/^name=//p /var/lib/quorate/*/name 2>/dev/null | grep . || echo ${host})`;

/** Gives each monitor in Ceph's output the name of its host. */
export const withHostNames = (output: string): string => output.replaceAll(/_gen\d+/g, "");

/**
 * Runs `ceph` on the host of a member, with that member's own key and no configuration. Without a quorum
 * `ceph` would wait forever, so it exits with 124 after `seconds`.
 */
export function ceph(lab: Lab, host: string, command: string, seconds = 20): Promise<Finished> {
  // The monitor may listen on any address of its host.
  const as = `-c /dev/null -m "$(hostname -I)" --name mon. --keyring ${dataOf(nameOn(host))}/keyring`;
  return lab.on(host, `timeout ${seconds} ceph ${as} ${command}`);
}

/** Returns the quorum status, or undefined if this member's host reaches no quorum. */
export async function quorumOf(lab: Lab, host: string): Promise<Quorum | undefined> {
  const { code, stdout } = await ceph(lab, host, "quorum_status -f json");
  if (code !== 0) return undefined;
  const { quorum_names: present, quorum_leader_name: leader, monmap } = JSON.parse(withHostNames(stdout));
  const members = monmap.mons.map(({ name }: { name: string }) => name);
  return { fsid: monmap.fsid, epoch: monmap.epoch, members, present, leader };
}

/** Waits until exactly these monitors are the members, and all of them are in the quorum. */
export async function mustBeInQuorum(lab: Lab, members: readonly string[]): Promise<Quorum> {
  const [first = ""] = members;
  const wanted = members.toSorted().join(" ");
  let last: Quorum | undefined;
  const holds = async () => {
    last = await quorumOf(lab, first);
    return [last?.members, last?.present].every((names) => names?.toSorted().join(" ") === wanted);
  };
  await until(`${wanted} are the members, and in the quorum`, holds, QUORUM_MS).catch((error: Error) => {
    throw new Error(`${error.message}; ${first} saw ${JSON.stringify(last) ?? "no quorum"}`);
  });
  if (last === undefined) throw new Error(`${first} saw no quorum`);
  return last;
}

/**
 * A script that lists the keys in a copy of the store, because only one process can open a store. The copy is
 * consistent if the store has the same files before and after it is copied.
 */
const KEYS = `
  copy=$(mktemp -d); trap 'rm -rf $copy' EXIT
  for try in 1 2 3 4 5 6 7 8 9 10; do
    before=$(ls $data/store.db)
    if cp -r $data/store.db $copy/ && [ "$(ls $data/store.db)" = "$before" ]; then
      ceph-kvstore-tool rocksdb $copy/store.db list mon_config_key
      exit
    fi
    rm -rf $copy/store.db
  done
  echo "$data/store.db changes too fast to be copied" >&2; exit 1`;

/** The names of all `config-key` entries in this member's own store, regardless of the other members. */
export async function keysIn(lab: Lab, host: string): Promise<ReadonlySet<string>> {
  const listed = await lab.must(host, `data=${dataOf(nameOn(host))}${KEYS}`);
  return new Set(
    [...listed.matchAll(/^mon_config_key\t(.+)$/gm)].map(([, key = ""]) => decodeURIComponent(key)),
  );
}
