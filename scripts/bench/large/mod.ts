/**
 * How a repair, `recover` and `restore` grow with the data, on a real disk. Each size is compared with the smallest one. etcd also has
 * 50,000 leases, all of which its restore revokes.
 *
 * @module
 */
import assert from "node:assert/strict";
import { shipped } from "../manager.ts";
import type { Row } from "../rows.ts";
import { type Measured, Outages } from "./outages.ts";
import { type LargeSelection, type LargeService, LEASES } from "./sizes.ts";
import { largeSubjects } from "./subjects.ts";

const OPERATIONS = ["repair", "recover", "restore"] as const;
type Results = Readonly<Record<typeof OPERATIONS[number], Measured>> & { readonly size: number };

/** Ten times the data may take twelve times as long. */
const GROWTH_BUDGET = 1.2;
/** The cost of the leases is measured up to this size. A larger database hides it. */
const LEASE_COMPARISON_MB = 600;

export async function large(selection: LargeSelection): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const { name, sizes } of selection) {
    const dir = await Deno.makeTempDir({ prefix: "quorate-bench-large-" });
    try {
      rows.push(...await measure(name, sizes, dir));
    } finally {
      await Deno.remove(dir, { recursive: true });
    }
  }
  return rows;
}

async function measure(name: LargeService, sizes: readonly number[], dir: string): Promise<readonly Row[]> {
  const subject = await largeSubjects[name](dir);
  await using _site = subject.site;
  const outages = new Outages(name, subject, await shipped(), dir);
  const rows: Row[] = [];
  let smallest: Results | undefined;
  for (const size of sizes) {
    await outages.growTo(size);
    const results = {
      size,
      repair: await outages.repair(),
      recover: await outages.recover(),
      restore: await outages.restore(),
    };
    rows.push(...growthRows(name, subject.unit, results, smallest));
    smallest ??= results;
    if (name !== "etcd") continue;
    assert.match(results.restore.output, new RegExp(`revoked ${LEASES} of ${LEASES} leases`));
    if (size <= LEASE_COMPARISON_MB) rows.push(leaseRow(results, await outages.restore()));
  }
  return rows;
}

function growthRows(name: string, unit: string, results: Results, smallest?: Results): readonly Row[] {
  return OPERATIONS.map((operation) => ({
    what: `${name}, ${results.size} ${unit}: ${operation}`,
    unit: "ms",
    ours: [results[operation].ms],
    ...smallest && {
      peer: { name: `${smallest.size} ${unit}`, values: [smallest[operation].ms] },
      budget: { times: GROWTH_BUDGET * results.size / smallest.size },
    },
  }));
}

function leaseRow({ size, restore }: Results, withoutLeases: Measured): Row {
  return {
    what: `etcd, ${size} MB: restore with ${LEASES} leases`,
    unit: "ms",
    ours: [restore.ms],
    peer: { name: "no leases", values: [withoutLeases.ms] },
    budget: { times: 2 },
  };
}
