/**
 * Tests on hosts compare refusals by their JSON. test/golden/report/refusals.txt has the wording.
 *
 * @module
 */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { Event } from "../../src/model/runs/event.ts";
import type { Reason } from "../../src/model/problems/reason.ts";
import type { Ran } from "../drivers/driver.ts";

/** Whether the output of `-o json` has a refusal by this rule, whose reason has at least these fields. */
export function hasRefusal({ out }: Ran, rule: string, reason: Partial<Reason>): boolean {
  const events = out.split("\n").filter((line) => line.startsWith('{"')).map((line): Event =>
    JSON.parse(line)
  );
  const refusals = events.flatMap((event) => event.event === "refused" ? event.refusals : []);
  return refusals.some((refusal) =>
    refusal.rule === rule && isDeepStrictEqual({ ...refusal.reason, ...reason }, refusal.reason)
  );
}

export function mustHaveRefusal(ran: Ran, rule: string, reason: Partial<Reason>): void {
  assert.ok(
    hasRefusal(ran, rule, reason),
    `no ${rule} with ${JSON.stringify(reason)} in:\n${ran.out}${ran.err}`,
  );
}
