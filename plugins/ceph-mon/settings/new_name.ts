/**
 * The name that a monitor gets when its machine is reinstalled or replaced, such as `n3_gen2`. It is stored on the node, and takes
 * precedence over `options.ids` (docs/design/membership.md). The mark `name` is written before the old member is
 * removed, so an interrupted run cannot use the old name again.
 *
 * @module
 */
import { type Asks, type HostNode, type Observation, outputOf, quote, type Service, sh } from "quorate";
import { type CephMonOptions, monitorOn } from "../options.ts";

/** Reads `name=n3_gen2`. */
const NAME_IN_MARK = /(?<=^name=).*/gm;
/** Reads `memberId=n3_gen2`. */
const NAME_IN_LATCH = /(?<=^memberId=).*/gm;
/** Reads `/var/lib/ceph/mon/ceph-n3_gen2/store.db/CURRENT`. */
const NAME_IN_STORE_PATH = /(?<=\/mon\/ceph-)[^/]+/g;

/** The name without a suffix such as `_gen2`. */
export const withoutGeneration = (name: string): string => name.replace(/_gen\d+$/, "");

/** The line of the node check that lists the monitor names on the node. */
export const askNames = (name: string): string =>
  `ask names 0 ceph_known_names "$service" ${quote(withoutGeneration(name))}\n`;

/**
 * Returns the monitor's actual name, or undefined if it equals the configured name. The name of an existing
 * store takes precedence over the marks, because an operator may have created the store later. If the node
 * did not answer, `known` is kept.
 */
export function newNameIn(asks: Asks, configured: string, known = configured): string | undefined {
  if (outputOf(asks.names) === undefined) return known === configured ? undefined : known;
  const namesIn = (answer: string, pattern: RegExp): readonly string[] =>
    (outputOf(asks[answer])?.match(pattern) ?? [])
      .filter((name) => withoutGeneration(name) === withoutGeneration(configured));
  const marked = [...namesIn("names", NAME_IN_MARK), ...namesIn("latch", NAME_IN_LATCH)];
  const stored = namesIn("names", NAME_IN_STORE_PATH);
  const name = [...marked, configured].find((candidate) => stored.includes(candidate)) ?? stored.at(-1) ??
    marked[0];
  return name === configured ? undefined : name;
}

/** The options with the names of an observation, which may be a plan's prediction. */
export function withNewNames(options: CephMonOptions, { nodes }: Observation): CephMonOptions {
  const renamed = Object.values(nodes).flatMap(({ node, newName }) =>
    newName === undefined ? [] : [[node, newName]]
  );
  return renamed.length === 0
    ? options
    : { ...options, ids: { ...options.ids, ...Object.fromEntries(renamed) } };
}

/**
 * A cache of each config's `ids`, updated with the names that checks have found. It is global, because one
 * command binds a service several times.
 */
const foundIds = new WeakMap<CephMonOptions, Record<string, string>>();

/** The capability `renaming`, and options whose `ids` follow the checks. */
export function renamingOf(
  service: string,
  configured: CephMonOptions,
): { readonly options: CephMonOptions; readonly renaming: NonNullable<Service["renaming"]> } {
  const ids = foundIds.getOrInsertComputed(configured, () => ({ ...configured.ids }));
  const options = { ...configured, ids };
  const nameOn = (node: HostNode, seen: Observation): string => monitorOn(node, withNewNames(options, seen));
  return {
    options,
    renaming: {
      nameOn,
      command: (node, name, seen) => sh`ceph_rename ${service} ${nameOn(node, seen)} ${name}`,
      follow(node, newName) {
        if (node.formerId !== undefined) return;
        const name = newName ?? configured.ids[node.name];
        if (name === undefined) delete ids[node.name];
        else ids[node.name] = name;
      },
    },
  };
}
