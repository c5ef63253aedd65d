/**
 * Arithmetic on server lists: which server can lead, which lists have overlapping quorums, and which server
 * can be restarted.
 */

/** A server list: the node of each voter, by server id. */
export type List = ReadonlyMap<string, string>;

/** The list that a server runs with, and the list in its file. */
export interface Lists {
  readonly running: List;
  readonly written: List;
}

/** The initial state of a static ensemble. */
export interface Found {
  /** The lists of each node. For a node that is omitted, both lists equal the recorded list. */
  readonly lists: ReadonlyMap<string, Lists>;
  /** The voters that each node's latch names. For a node that is omitted, they are the recorded voters. */
  readonly latched: ReadonlyMap<string, readonly string[]>;
  readonly aside: ReadonlyMap<string, readonly string[]>;
  /** The node that leads, if it can. */
  readonly leads?: string;
  /** Whether `/quorate` has a server list. */
  readonly noted: boolean;
}

/** A running server. */
export interface Server {
  readonly id: string;
  readonly node: string;
  readonly list: List;
}

export interface Reign {
  readonly leader: Server;
  readonly group: readonly Server[];
}

export const majority = (list: List, ids: ReadonlySet<string>): boolean =>
  2 * [...list.keys()].filter((id) => ids.has(id)).length > list.size;
export const idsOf = (servers: Iterable<Server>): ReadonlySet<string> =>
  new Set([...servers].map((s) => s.id));
export const same = (first: List, second: List): boolean =>
  first.size === second.size && [...first].every(([id, node]) => second.get(id) === node);

/**
 * Returns the servers that follow this leader. A server follows if its list has the leader at that address,
 * and the group is a majority of its list.
 */
export function groupOf(leader: Server, servers: readonly Server[]): readonly Server[] {
  let group = servers.filter((s) => s.list.get(leader.id) === leader.node);
  for (let before = -1; before !== group.length;) {
    before = group.length;
    const ids = idsOf(group);
    group = group.filter((s) => majority(s.list, ids));
  }
  return group.some((s) => s.node === leader.node) ? group : [];
}

/**
 * Returns the servers after a rolling restart with the list `next`, with the leader last. Returns undefined
 * if a restart would lose the quorum.
 */
export function rolled(
  servers: readonly Server[],
  next: List,
  leads: string | undefined,
): readonly Server[] | undefined {
  const late = servers.filter((s) => next.get(s.id) === s.node && !same(s.list, next));
  let now = servers;
  for (const s of [...late].sort((a, b) => Number(a.node === leads) - Number(b.node === leads))) {
    const others = now.filter((o) => o !== s);
    const ids = idsOf(others);
    const lists = [next, ...others.filter((o) => next.has(o.id)).map((o) => o.list)];
    if (!lists.every((list) => majority(list, ids))) return undefined;
    now = [...others, { ...s, list: next }];
  }
  return now;
}

/** Returns why the running lists are unsafe, or undefined if they are safe. */
export function unsafe(
  processes: readonly Server[],
  recorded: List,
  mayVote: (node: string | undefined) => boolean,
): string | undefined {
  for (const [at, a] of processes.entries()) {
    const twin = processes.slice(at + 1).find((b) => b.id === a.id);
    if (twin !== undefined) return `${a.node} and ${twin.node} both run as server ${a.id}`;
  }
  // Ignore a server that is only in its own list, because no other server can follow it.
  const inUse = processes.filter((process) =>
    process.list.get(process.id) === process.node &&
    (recorded.get(process.id) === process.node ||
      processes.some((b) => b !== process && b.list.get(process.id) === process.node))
  );
  for (const [at, a] of inUse.entries()) {
    for (const b of inUse.slice(at + 1)) {
      const able = [...new Set([...a.list.keys(), ...b.list.keys()])].filter((id) =>
        [a, b].some(({ list }) => mayVote(list.get(id)))
      );
      const both = Math.floor(a.list.size / 2) + 1 + Math.floor(b.list.size / 2) + 1;
      if (both <= able.length) {
        return `${a.node} counts ${[...a.list.keys()]}, ${b.node} counts ${[
          ...b.list.keys(),
        ]}: no quorum is shared`;
      }
    }
  }
  return undefined;
}
