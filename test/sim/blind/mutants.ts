/** Planted bugs that treat an unknown as a fact. Only the schedules with a broken view catch them. */
import type { Mutant } from "../mutants.ts";
import { invariants } from "./judge.ts";

const bug = (name: string, invariant: string, file: string, find: string, plant: string): Mutant => ({
  name,
  invariant,
  isBlinded: true,
  edits: [{ file: `src/${file}.ts`, find, plant }],
});
const QUORUM = "rules/quorum/s24_unknown_quorum";

/**
 * A bug that shows only with three matching faults, which takes hundreds of seeds or more. A unit test
 * catches it instead.
 */
const rare = (name: string, find: string, plant: string): Mutant => ({
  ...bug(name, invariants.quorum, QUORUM, find, plant),
  tests: ["test/unit/rules/unknown_quorum_test.ts"],
});

export const blindMutants: readonly Mutant[] = [
  rare(
    "hosts without SSH count as down, although no voter misses them",
    "hasWitness && areSilent",
    "areSilent",
  ),
  rare(
    "one voter without a leader speaks for voters that cannot be queried",
    "hasWitness && areSilent",
    "hasWitness",
  ),
  rare("spares count as voters that do not serve", "hasMember(facts) && ", ""),
  bug(
    "a quorum that cannot be seen is reported as lost",
    invariants.quorum,
    "observe/without_quorum",
    "unseen.length === 0 ?",
    "true ?",
  ),
  bug(
    "a proven loss of the quorum is reported as unknown",
    invariants.quorum,
    "observe/without_quorum",
    "unseen.length === 0 ?",
    "false ?",
  ),
  bug(
    "a refused connection counts as a report that there is no leader",
    invariants.quorum,
    QUORUM,
    " && view.identity !== undefined",
    "",
  ),
  bug(
    "a process that cannot be listed counts as stopped",
    invariants.proof,
    QUORUM,
    'if (process === "no")',
    'if (process !== "yes")',
  ),
  bug(
    "a member that cannot be queried does not block a new cluster",
    invariants.proof,
    "rules/recovery/s19_split_brain",
    "return unqueriedMembers(seen);",
    "return undefined;",
  ),
  bug(
    "recover advises a restore while the unreachable hosts may serve",
    invariants.advice,
    "rules/recovery/s19_recover_newest_disk",
    'if (seen.state === "unknown") return unknownHosts;',
    "",
  ),
  bug(
    "frozen members get no advice to restart them",
    invariants.frozen,
    QUORUM,
    "activity?.stopped === true",
    "false",
  ),
  bug(
    "a way loses nothing by default",
    invariants.loss,
    "classify/advice/loss",
    "REASON_LOSSES[reason.kind]) ?? UNKNOWN_LOSS",
    "REASON_LOSSES[reason.kind]) ?? null",
  ),
  bug(
    "a member of unknown health is restarted as stalled",
    invariants.stop,
    "rules/quorum/s05_health",
    "return asHealth(peers);",
    'return "unhealthy";',
  ),
];
