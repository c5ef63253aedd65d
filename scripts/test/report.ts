/**
 * Reads Deno's JUnit report of a job.
 *
 * @module
 */
import { needOf } from "../../test/needs.ts";

export interface Counted {
  readonly passed: number;
  readonly failed: number;
  /**
   * What each skipped test lacks. A test that only needs `--long` or `--release` is not part of the run, so
   * it does not count as skipped.
   */
  readonly skipped: readonly string[];
  /** The number of tests that need `--long` or `--release`. */
  readonly longer: number;
}

const IGNORED = /<testcase name="([^"]*)"[^>]*>\s*<skipped/g;

/** Throws a RangeError if the report has no totals. */
export function counted(xml: string): Counted {
  const [head] = /<testsuites [^>]*>/.exec(xml) ?? [];
  if (head === undefined) throw new RangeError("Cannot find <testsuites> in the report");
  const total = (key: string): number => Number(new RegExp(`\\b${key}="(\\d+)"`).exec(head)?.[1] ?? 0);
  const needs = [...xml.matchAll(IGNORED)].map(([, name = ""]) =>
    needOf(name) ?? "something that the test does not name; see test/needs.ts"
  );
  const failed = total("failures") + total("errors");
  const skipped = needs.filter((need) => !need.startsWith("--"));
  return {
    passed: total("tests") - failed - needs.length,
    failed,
    skipped,
    longer: needs.length - skipped.length,
  };
}
