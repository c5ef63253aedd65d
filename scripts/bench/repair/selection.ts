/**
 * Which rows of the repair benchmark are measured.
 *
 * @module
 */
import { FAULTS, type Kind } from "../faults.ts";

/** The limit for the mean time of `watch`, as a multiple of another repairer's. `previous` is the version of `--against`. */
export interface Target {
  readonly times: number;
  readonly of: "fastest" | "documented" | "previous";
}

export interface RepairRow {
  readonly megabytes: number;
  readonly kind: Kind;
  readonly target?: Target;
}

/** The halves refer to commit 8ff00bcf0, so they say little about a later version under `--against`. */
const HALF: Target = { times: 0.5, of: "previous" };

/**
 * The default rows. Only the repair of a wiped member is measured with a large database, because a spare copies the same data.
 * The repair of a Ceph monitor takes as long as its elections, whatever the size. Kafka's script cannot prepare a spare.
 */
const ROWS = {
  "etcd": [
    { megabytes: 0, kind: "killed", target: { times: 2, of: "fastest" } },
    { megabytes: 0, kind: "wiped", target: { times: 2, of: "fastest" } },
    { megabytes: 0, kind: "lost", target: HALF },
    { megabytes: 600, kind: "wiped", target: { times: 1.5, of: "fastest" } },
  ],
  "zookeeper": [
    { megabytes: 0, kind: "killed", target: { times: 2, of: "fastest" } },
    { megabytes: 0, kind: "lost", target: HALF },
    { megabytes: 200, kind: "wiped", target: { times: 1.5, of: "fastest" } },
  ],
  "ceph-mon": [
    { megabytes: 0, kind: "killed", target: HALF },
    { megabytes: 0, kind: "wiped", target: { times: 1.2, of: "fastest" } },
    { megabytes: 0, kind: "lost", target: { times: 1, of: "documented" } },
  ],
  "kafka-kraft": [
    { megabytes: 0, kind: "killed", target: { times: 1.7, of: "fastest" } },
    { megabytes: 0, kind: "wiped", target: { times: 1.7, of: "fastest" } },
  ],
} as const satisfies Readonly<Record<string, readonly RepairRow[]>>;
export type ServiceName = keyof typeof ROWS;

/** The sizes of a service ascend, so that its database is filled only once. */
export type Selection = readonly {
  readonly name: ServiceName;
  readonly rows: readonly RepairRow[];
}[];

type Flags = { readonly [Flag in "service" | "size" | "kind"]?: string | undefined };

/** The keys that the list names, or all without a list. Undefined if it names anything else. */
function chosen<K extends string>(
  known: Readonly<Record<K, unknown>>,
  list?: string,
): readonly K[] | undefined {
  const names = [...new Set(list?.split(",") ?? Object.keys(known))];
  return names.every((name): name is K => Object.hasOwn(known, name)) ? names : undefined;
}

/** The selection of these flags, or what is wrong with them. */
export function selectionOf({ service, size, kind }: Flags): Selection | string {
  const names = chosen(ROWS, service);
  const kinds = chosen(FAULTS, kind);
  if (names === undefined) return `--service takes any of ${Object.keys(ROWS).join(",")}`;
  if (kinds === undefined) return `--kind takes any of ${Object.keys(FAULTS).join(",")}`;
  if (size !== undefined && !/^\d+(,\d+)*$/.test(size)) return "--size takes megabytes, such as 0,600";
  const sizes = size === undefined
    ? undefined
    : [...new Set(size.split(",").map(Number))].sort((a, b) => a - b);
  const small = names.find((name) => ROWS[name].every(({ megabytes }) => megabytes === 0));
  if (small !== undefined && sizes?.some((megabytes) => megabytes > 0)) {
    return `${small} is only measured with --size 0: select other services with --service`;
  }
  return names.map((name) => ({ name, rows: rowsOf(name, kinds, sizes) }));
}

/** With `sizes`, each of the service's faults is measured at each size. A row that is no default has no target. */
function rowsOf(name: ServiceName, kinds: readonly Kind[], sizes?: readonly number[]): readonly RepairRow[] {
  const all: readonly RepairRow[] = ROWS[name];
  const defaults = all.filter(({ kind }) => kinds.includes(kind));
  if (sizes === undefined) return defaults;
  const possible = kinds.filter((kind) => defaults.some((row) => row.kind === kind));
  return sizes.flatMap((megabytes) =>
    possible.map((kind) =>
      defaults.find((row) => row.kind === kind && row.megabytes === megabytes) ?? { megabytes, kind }
    )
  );
}
