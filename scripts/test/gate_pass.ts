/**
 * The proof that the whole release gate has passed. It is committed, because a release is built on a machine
 * that lacks the local test record.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { GATE_PASS_FILE, type Result, type TestRecord } from "./record.ts";

/** Writes the pass for the source that is checked out. `results` has one entry for each job of the gate. */
export function writeGatePass(record: TestRecord, results: readonly Result[]): void {
  const pass = {
    source: record.sourceDigest(),
    date: results.map(({ date }) => date).sort().at(-1),
    jobs: results.length,
  };
  Deno.writeTextFileSync(`${record.root}/${GATE_PASS_FILE}`, JSON.stringify(pass, null, 2) + "\n");
}

/** Whether the gate has passed with exactly the source that is checked out. */
export function hasGatePass(record: TestRecord): boolean {
  const path = `${record.root}/${GATE_PASS_FILE}`;
  const digest = record.sourceDigest();
  return digest !== undefined && existsSync(path) && Deno.readTextFileSync(path).includes(`"${digest}"`);
}
