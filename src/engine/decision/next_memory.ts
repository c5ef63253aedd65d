/**
 * What a check of the nodes adds to the stored memory. Pure.
 *
 * @module
 */
import { withLeavingVoters } from "../../classify/in_force.ts";
import type { Input } from "../../classify/input.ts";
import { withMemberVersions } from "../../classify/repairs/kept_versions.ts";
import { countStalls } from "../../classify/repairs/stalled.ts";
import { asProposed, type Memory } from "../../model/facts/observation.ts";
import { countOutages } from "../../rules/quorum/s06_recent_outage.ts";
import { withoutFinishedRejoin } from "../../rules/membership/rejoining.ts";
import { unrelatedCluster } from "../../rules/identity/s01_bootstrap.ts";
import { withConfigSince } from "../../rules/policy/undone_plan.ts";
import { withRecord } from "../probes/configured_settings.ts";
import { remember, withUsualVoters } from "../memory/stored_memory.ts";

interface Check extends Pick<Input, "target" | "seen" | "wallMs"> {
  readonly committed: Memory["committed"];
  readonly counters: Memory["counters"];
  /** This run has made no change, so it cannot have caused an outage. */
  readonly isQuiet: boolean;
}

/** Returns the same object if nothing has changed, so that a steady run writes nothing. */
export function nextMemory(stored: Memory, check: Check): Memory {
  const { target, seen, wallMs, committed, isQuiet } = check;
  // A cluster that may belong to another service must not be remembered as this one's.
  const isOwnCluster = seen.conflicts.length === 0 && unrelatedCluster(target, seen).length === 0;
  let memory = isOwnCluster ? withCluster(stored, check) : stored;
  if (committed !== undefined && committed !== memory.committed) memory = { ...memory, committed };
  memory = countStalls(memory, seen, wallMs, target.policy);
  return countOutages({ seen, memory, target, wallMs }, isQuiet);
}

function withCluster(stored: Memory, { target, seen, wallMs, counters }: Check): Memory {
  const counted = counters === undefined || counters === stored.counters ? stored : { ...stored, counters };
  const proposed = asProposed(target);
  const withConfig = withConfigSince({ target: proposed, seen, memory: counted });
  const withVersions = withMemberVersions(withRecord(withConfig, seen), seen, target);
  const withMembers = withLeavingVoters(withoutFinishedRejoin(seen, withVersions), seen, proposed);
  return remember(withUsualVoters(withMembers, seen, proposed), seen, wallMs);
}
