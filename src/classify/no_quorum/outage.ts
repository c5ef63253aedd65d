/**
 * Decides whether the quorum is lost, whatever Quorate plans to do about it. A planned repair, a pause or a refusal must not hide
 * an outage from the exit code, the metrics and the alerts.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { stoppedIn, type Verdict } from "../../model/runs/change.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { SEE_STATUS } from "../../model/advice/usual_advice.ts";
import type { Input } from "../input.ts";

/**
 * Whether the state of an existing cluster is unknown, and the hosts that answer are too few for a quorum. A spare may
 * answer although every member is dead.
 */
export function isMostlySilent({ seen, target: { desired, policy }, memory }: Input): boolean {
  if (seen.state !== "unknown" || (memory.clusterId === undefined && !policy.existing)) return false;
  const answering = desired.filter(({ name }) => seen.nodes[name]?.trouble?.code !== "unreachable");
  return answering.length < quorumOf(desired.length, 0).needed;
}

/** The report of a lost quorum. Undefined if the quorum is held, or if its loss is not proven (S24). */
export function outageOf(seen: Observation, verdict: Verdict): Refusal | undefined {
  if (verdict.kind === "quorumLost") return verdict.refusal;
  if (verdict.kind === "wait") {
    return verdict.refusals.find((refusal) => refusal.reason?.kind === "quorumLost");
  }
  if (verdict.kind === "steady") return undefined;
  // Data that is not proven to belong to this service says nothing about the service's quorum.
  if (verdict.kind === "refused" && verdict.refusals.some(({ rule }) => rule === "S1")) return undefined;
  const isRestart = verdict.kind === "change" && verdict.change.case === "restart";
  return outageIn(seen, isRestart ? stoppedIn(verdict.change) : []);
}

/**
 * Like `outageOf`, for a caller that has no verdict, and has ruled out an election. `starts` names the members that
 * Quorate is about to start.
 */
export function outageIn(seen: Observation, starts: readonly string[] = []): Refusal | undefined {
  if (seen.state !== "lost") return undefined;
  const nodes = Object.values(seen.nodes);
  const latched = nodes.flatMap(({ latch }) => typeof latch === "string" ? [] : latch.voters);
  const mayBeForeign = seen.conflicts.length > 0 || (latched.length === 0 && starts.length === 0);
  if (mayBeForeign) return undefined;
  const names = new Set([
    ...latched,
    ...starts,
    ...seen.members.flatMap((member) => member.node ?? []),
  ]);
  const members = nodes.filter((facts) => names.has(facts.node) || facts.process === "yes");
  const voters = seen.quorum.voters || Math.max(names.size, members.length);
  const { needed } = quorumOf(voters, 0);
  const missing = members.filter((facts) => facts.process !== "yes" && facts.unit.active !== "activating");
  const starting = members.filter((facts) => facts.unit.active === "activating");
  return {
    rule: "S19",
    evidence: [
      "the cluster serves neither reads nor writes",
      ...missing.map((facts) => `${facts.node} ${facts.reached ? "is not running" : "cannot be reached"}`),
      ...starting.map((facts) => `${facts.node} is still starting`),
    ].join("; "),
    unblock: starts.length === 0
      ? SEE_STATUS
      : advise({ note: `\`quorate apply\` starts ${starts.join(", ")}` }),
    reason: { kind: "quorumLost", missing: missing.map((facts) => facts.node), needed, voters },
  };
}
