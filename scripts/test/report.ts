/**
 * Reads Deno's JUnit report of a job.
 *
 * @module
 */

export interface Counted {
  readonly passed: number;
  readonly failed: number;
  /** The tests and steps that were ignored, each as `FILE: NAME`. */
  readonly leftOut: readonly string[];
  /** Seconds of each test file. */
  readonly files: Readonly<Record<string, number>>;
}

const CASE = /<testcase name="([^"]*)" classname="(?:\.\/)?([^"]*)" time="([\d.]+)"[^>]*>(\s*<skipped)?/g;
const ENTITIES: Readonly<Record<string, string>> = { amp: "&", apos: "'", gt: ">", lt: "<", quot: '"' };

/** Throws a RangeError if the report has no totals. */
export function counted(xml: string): Counted {
  const [head] = /<testsuites [^>]*>/.exec(xml) ?? [];
  if (head === undefined) throw new RangeError("Cannot find <testsuites> in the report");
  const total = (key: string): number => Number(new RegExp(`\\b${key}="(\\d+)"`).exec(head)?.[1] ?? 0);
  const cases = [...xml.matchAll(CASE)].map(([, name = "", file = "", time, skipped]) => ({
    name: name.replace(/&(\w+);/g, (whole, entity) => ENTITIES[entity] ?? whole),
    file,
    seconds: Number(time),
    isLeftOut: skipped !== undefined,
  }));
  // A step is named `TEST > STEP`. Its time is part of its test, and its file may be that of a helper.
  const tests = new Map(cases.filter(({ name }) => !name.includes(" > ")).map((one) => [one.name, one.file]));
  const files: Record<string, number> = {};
  for (const { name, file, seconds } of cases) {
    if (tests.has(name)) files[file] = (files[file] ?? 0) + seconds;
  }
  const leftOut = cases.filter(({ isLeftOut }) => isLeftOut)
    .map(({ name, file }) => `${tests.get(name.split(" > ")[0] ?? "") ?? file}: ${name}`);
  const failed = total("failures") + total("errors");
  return { passed: total("tests") - failed - leftOut.length, failed, leftOut, files };
}
