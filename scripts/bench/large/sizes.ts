/**
 * The data of the benchmark `large`.
 *
 * @module
 */

export const LEASES = 50_000;
/** No lease expires during a benchmark. */
export const LEASE_SECONDS = 6 * 3_600;
export const VALUES_PER_MEGABYTE = 4;
export const ZNODE_BYTES = 200;

/** Megabytes for etcd, and znodes for ZooKeeper. */
export const DEFAULT_SIZES = { etcd: [600, 6_000], zookeeper: [100_000, 1_000_000] } as const;
export type LargeService = keyof typeof DEFAULT_SIZES;

export type LargeSelection = readonly { readonly name: LargeService; readonly sizes: readonly number[] }[];

const isLargeService = (name: string): name is LargeService => Object.hasOwn(DEFAULT_SIZES, name);

/** The selection of `--service` and `--size`, or what is wrong with them. The sizes ascend. */
export function largeSelectionOf(services?: string, sizeList?: string): LargeSelection | string {
  const names = services?.split(",") ?? Object.keys(DEFAULT_SIZES);
  if (!names.every(isLargeService)) return "for large, --service takes any of etcd,zookeeper";
  if (sizeList === undefined) return names.map((name) => ({ name, sizes: DEFAULT_SIZES[name] }));
  if (names.length > 1 || !/^[1-9]\d*(,[1-9]\d*)*$/.test(sizeList)) {
    return "for large, --size takes megabytes with --service etcd, and znodes with --service zookeeper";
  }
  const sizes = sizeList.split(",").map(Number).sort((a, b) => a - b);
  return names.map((name) => ({ name, sizes }));
}
