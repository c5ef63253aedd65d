/**
 * Which rows of the repair benchmark are measured.
 *
 * @module
 */
import { FAULTS, type Kind } from "../faults.ts";

/**
 * The default sizes of the database, in megabytes. Only the repair of a wiped member is measured with the larger sizes,
 * because a spare copies the same data. The repair of a Ceph monitor takes as long as its elections, whatever the size.
 */
const SIZES = { "etcd": [0, 600, 2000], "zookeeper": [0, 200], "ceph-mon": [0], "kafka-kraft": [0] } as const;
export type ServiceName = keyof typeof SIZES;

/** The sizes of a service ascend, so that its database is filled only once. */
export type Selection = readonly {
  readonly name: ServiceName;
  readonly rows: readonly { readonly megabytes: number; readonly kind: Kind }[];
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
  const names = chosen(SIZES, service);
  const kinds = chosen(FAULTS, kind);
  if (names === undefined) return `--service takes any of ${Object.keys(SIZES).join(",")}`;
  if (kinds === undefined) return `--kind takes any of ${Object.keys(FAULTS).join(",")}`;
  if (size !== undefined && !/^\d+(,\d+)*$/.test(size)) return "--size takes megabytes, such as 0,600";
  const sizes = size === undefined
    ? undefined
    : [...new Set(size.split(",").map(Number))].sort((a, b) => a - b);
  const small = names.find((name) => SIZES[name].length === 1);
  if (small !== undefined && sizes?.some((megabytes) => megabytes > 0)) {
    return `${small} is only measured with --size 0: select other services with --service`;
  }
  // Kafka's script cannot prepare a spare.
  const kindsOf = (name: ServiceName) => kinds.filter((kind) => name !== "kafka-kraft" || kind !== "lost");
  return names.map((name) => ({
    name,
    rows: (sizes ?? SIZES[name]).flatMap((megabytes) =>
      kindsOf(name).filter((kind) => sizes !== undefined || megabytes === 0 || kind === "wiped").map((
        kind,
      ) => ({
        megabytes,
        kind,
      }))
    ),
  }));
}
