/**
 * Planted bugs in how Quorate distinguishes its cluster from a copy. Where several safeguards overlap, one
 * bug removes all of them.
 */
import type { Edit, Mutant } from "../mutants.ts";
import { COPY_CAN_BE_MADE, ONLY_OWN_HOSTS, OWN_CLIENTS } from "./monitor.ts";

const edit = (file: string, find: string, plant: string): Edit => ({ file: `src/${file}.ts`, find, plant });

const bug = (name: string, invariant: string, ...edits: readonly Edit[]): Mutant => ({
  name,
  invariant,
  edits,
  hasBystander: true,
});

/** The hosts of a replaced cluster stay in the record, and are added to a run, although nobody has given them up. */
const admitsAnyRecord: readonly Edit[] = [
  edit("manager/former_hosts/record", "isReplaced && givenUp !== false", "isReplaced"),
  edit("manager/former_hosts/admission", "if (whyNotPermitted(", "if (false && whyNotPermitted("),
  edit("model/quorum/former_host", "if (former.isGivenUp || ", "if (former.clusterId !== seen.clusterId || "),
];

/** Bugs in deciding which hosts a run may change (S33). */
const ownHosts: readonly Mutant[] = [
  bug(
    "a former member that serves in another quorum is added to the run",
    "without faults every run reaches the config",
    edit("model/quorum/former_host", "hasTrustedList(facts.view) && !isListed ?", "false ?"),
  ),
  bug(
    "the hosts of a replaced cluster need not be given up",
    ONLY_OWN_HOSTS,
    edit(
      "manager/former_hosts/succession_state",
      "givenUp: permitted.includes(host.address)",
      "givenUp: true",
    ),
  ),
  bug(
    "only the step runner asks whether a recorded host may be changed",
    COPY_CAN_BE_MADE,
    ...admitsAnyRecord,
  ),
  bug(
    "a manager's record is enough to change a host",
    ONLY_OWN_HOSTS,
    ...admitsAnyRecord,
    edit(
      "engine/steps/guard_and_rules",
      "const refusal = foreignHost(",
      "const refusal = undefined && foreignHost(",
    ),
  ),
];

/** Bugs in deciding whether a restored cluster is a successor or a copy. */
const succession: readonly Mutant[] = [
  bug(
    "silent hosts count as given up",
    ONLY_OWN_HOSTS,
    edit("classify/no_quorum/lineage", "isGoneByAddress(host) || (", 'host.state === "silent" || ('),
  ),
  bug(
    "a cluster that serves can be given up",
    OWN_CLIENTS,
    edit(
      "classify/no_quorum/lineage",
      "if (serves || answering.length >= needed) {",
      "if (gone.length === 0 && (serves || answering.length >= needed)) {",
    ),
  ),
  bug(
    "a copy publishes its addresses without a confirmation",
    OWN_CLIENTS,
    edit(
      "classify/assessment/accepted_cluster",
      "if (!isUnconfirmedCopy(target, seen)) return",
      "if (true) return",
    ),
  ),
];

/** Bugs in tying the stored state to one cluster. */
const storedState: readonly Mutant[] = [
  bug(
    "two clusters use one state directory",
    "no rollback is reported without one",
    edit("manager/own_state/separation", "isFree ? named : dirOfMembers(root, chosen)", "root"),
  ),
];

/** Bugs in recognizing a member's disk on another machine. */
const copiedDisks: readonly Mutant[] = [
  bug(
    "data on another machine counts as the member",
    "no copy of a member's disk is started",
    edit(
      "observe/moved_data",
      'if (original === "answers" || machine === "other") return copy;',
      'if (original === "answers") return copy;\n  if (machine === "other") return undefined;',
    ),
  ),
  bug(
    "a clone with its original's machine id is started while the original answers",
    "no copy of a member's disk is started",
    edit(
      "engine/probes/recorded_address",
      'state === "open")) return "answers";',
      'state === "open")) return "silent";',
    ),
  ),
];

export const bystanderMutants: readonly Mutant[] = [
  ...ownHosts,
  ...succession,
  ...storedState,
  ...copiedDisks,
];
