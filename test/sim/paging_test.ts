/** A page means "act now": whatever the fault and the receivers, the pagers and `status --check` match the true state. */
import assert from "node:assert/strict";
import { furtherTest, long } from "../lab/scope.ts";
import type { Mutant } from "./mutants.ts";
import {
  COUNTS,
  ENDS_ONCE,
  PERSON_IS_TOLD,
  playPaging,
  REPAIR_IS_QUIET,
  SILENCE_PAGES,
} from "./paging/schedule.ts";
import { Copy, edited } from "./plant.ts";
import { allHold, sum, upTo } from "./seeds.ts";
import { subjects } from "./subject.ts";

const SEEDS = long ? 20 : 2;

Deno.test("alerts and exit codes are as urgent as the true state, and each alert ends once", async (test) => {
  const played: Awaited<ReturnType<typeof playPaging>>[] = [];
  for (const [at, name] of (["etcd", "zookeeper", "static", "ceph-mon", "kafka-kraft"] as const).entries()) {
    // A seed draws the same faults for every service, so each service gets its own range.
    await test.step(name, async () => {
      played.push(...await allHold(playPaging, subjects[name](), upTo(SEEDS, at * SEEDS + 1)));
    });
  }
  for (const count of COUNTS) assert.ok(sum(played, count) > 0, count);
});

Deno.test("dead members are an outage with one end, although their spare answers", async () => {
  await allHold(playPaging, subjects.etcd(), [40, 61]);
});

const bug = (name: string, invariant: string, file: string, find: string, plant: string): Mutant => (
  { name, invariant, edits: [{ file: `src/${file}.ts`, find, plant }] }
);

const bugs: readonly Mutant[] = [
  bug(
    "silent hosts wait for alertAfter",
    SILENCE_PAGES,
    "alerts/problems",
    "Math.min(CONFIRM_MS, alertAfterMs)",
    "alertAfterMs",
  ),
  bug(
    "a receiver of refusals misses silent hosts",
    SILENCE_PAGES,
    "alerts/problems",
    '    otherKind: "refusal",\n',
    "",
  ),
  bug(
    "the restart of a running member counts as a sure repair",
    PERSON_IS_TOLD,
    "model/problems/urgency",
    "isFailing || isAttempt ||",
    "isFailing ||",
  ),
  bug(
    "a lost quorum only needs an operator",
    PERSON_IS_TOLD,
    "features/status/json_and_exit_code",
    "clientsAffected: exitCodeOf.quorumLost",
    "clientsAffected: exitCodeOf.refused",
  ),
  bug(
    "one check without an answer pages",
    REPAIR_IS_QUIET,
    "alerts/problems",
    "critical(service, refusal, isBlind)",
    "critical(service, refusal, false)",
  ),
  bug(
    "a hung member pages before its restart",
    REPAIR_IS_QUIET,
    "alerts/problems",
    "hasQuorum && mayPass === true",
    "false",
  ),
  bug("an outage is forgotten in the middle of a run", ENDS_ONCE, "alerts/outage", " && !end?.isInterim", ""),
  bug(
    "a returned quorum is followed by a second end",
    ENDS_ONCE,
    "alerts/quorum_return",
    "remaining.length > 0 || received.includes(WARNED)",
    "true",
  ),
  bug(
    "every change is credited with the end",
    ENDS_ONCE,
    "alerts/sentences",
    'isRecovery(one) || (one.case === "restart" && outage !== undefined)',
    "true",
  ),
];

Deno.test("the bugs of paging can still be planted", () => {
  for (const mutant of bugs) assert.equal(edited(mutant).size, 1);
});

furtherTest("the paging check detects each planted bug", async (test) => {
  using copy = new Copy();
  const hunt = ({ invariant = "" }: Mutant) =>
    copy.deno("run", "-A", "--no-check", "test/sim/paging/hunt.ts", invariant);
  for (const mutant of bugs) {
    await test.step(mutant.name, async () => {
      const { out, err } = await copy.with(mutant, () => hunt(mutant));
      assert.ok(out.includes(`: ${mutant.invariant}: `), out + err);
    });
  }
});
