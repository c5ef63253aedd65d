/**
 * The repair option `recover`: a new cluster starts from the disk of one member.
 *
 * @module
 */
import { logsDamage } from "../../model/facts/member_process.ts";
import type { ReasonKind } from "../../model/problems/reason.ts";
import { preconditionsOf } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { votersOf } from "../../model/quorum/voters.ts";
import { behindOf } from "../../playbook/survey/lost_writes.ts";
import { survivorsOf } from "../../playbook/survey/survivors.ts";
import { judgeRecovery } from "../../rules/recovery/s19_recover_newest_disk.ts";
import { recoverFrom } from "../../rules/recovery/s19_recover_not_needed.ts";
import { withStoredMembers } from "../../rules/recovery/s19_stored_member_list.ts";
import { startsOf, toTestByStart } from "../../rules/recovery/s19_suspected_damage.ts";
import { type Input, isDesired, lacks } from "../input.ts";
import { chooseRecovery, judgeNewCluster, recoveryChange } from "../no_quorum/recovery.ts";
import { type Attempt, type CandidateWay, isOpen, type Obstacle } from "./candidate.ts";
import { type Copies, hostsToGiveUp, surveyOf, withoutDryRun } from "./copies.ts";
import { lossOfRecovery, NOT_ON_DISK } from "./loss.ts";
import { dataObstacle, unreachedHost } from "./obstacles.ts";
import { toWork } from "./own_errors.ts";

/** Checks `recover` from each disk against the rules, the newest disk first. */
export function recoveries(input: Input, copies: Copies): readonly Attempt[] {
  if (lacks(input.judge, "survey")) return [];
  const byDefault = tryRecovery(input, copies, undefined);
  const { current, replaced } = survivorsOf(input.target, input.seen, surveyOf(input, copies), input.memory);
  const others = (current.length > 0 ? current : replaced).filter(({ node }) => node.name !== byDefault.node);
  const all = [byDefault, ...others.map(({ node }) => tryRecovery(input, copies, node.name))];
  // A disk whose member logs damage is advised only if there is no other.
  const intact = all.filter((way) => !logsDamage(input.seen.nodes[way.node ?? ""]));
  const attempts = intact.some(isOpen) ? intact : all;
  // Without a survey the disks cannot be ranked, so there is a single option, and the command chooses the disk.
  return copies.surveyed === undefined ? [attempts.find(isOpen) ?? byDefault] : attempts;
}

/** Checks one recovery against the rules. `from` is the value of `--from`. */
function tryRecovery(input: Input, copies: Copies, from: string | undefined): Attempt {
  const { target, seen, memory, judge } = input;
  const options = {
    gone: hostsToGiveUp(input, copies, "recover"),
    known: memory,
    ...from !== undefined && { from },
  };
  const surveyed = surveyOf(input, copies);
  const recovery = chooseRecovery({ target, service: judge }, seen, surveyed, options);
  const closed = { rung: "recover", ...from !== undefined && { node: from } } as const;
  if (!("kind" in recovery)) return { ...closed, objections: recovery };

  const decided = recovery.kind === "decided";
  const behind = decided ? undefined : behindOf(recovery, surveyed);
  const { objections: toLift, consequences } = judgeNewCluster(input, {
    ...recoveryChange(recovery, ""),
    behind,
  }, { surveyed });
  const preconditions = toLift.flatMap(preconditionsOf);
  // Only these objections rule the recovery out. An operator can fix any other, and a missing setting is no reason to
  // restore older data.
  if (consequences.objection !== undefined || preconditions.some(({ kind }) => kind === "changedByHand")) {
    return { ...closed, objections: toLift };
  }

  const isSurveyed = copies.surveyed !== undefined;
  const args = recoverFrom(target.service, isSurveyed ? from : undefined, recovery.gone);
  // The command needs `--from`, and only a survey shows which disk to name.
  const lacksChoice = from !== undefined && !isSurveyed;
  const way = {
    rung: "recover",
    loses: [
      lossOfRecovery(input, copies, recovery, consequences),
      ...toLift.flatMap(({ loses }) => loses ?? []),
    ].join("; and "),
    preconditions,
    remedies: [...toLift.flatMap(({ remedies }) => remedies ?? []), quorate(...args)],
    command: lacksChoice ? ["audit", target.service] : withoutDryRun(args),
  } as const;
  const node = recovery.node.name;
  if (decided) return { ...way, node, action: { kind: "finishRecovery", args, toLift, isSurveyed } };
  return { ...way, ...isSurveyed && { node }, source: "disk", action: { kind: "newCluster", args, toLift } };
}

function isRecoveryRefusedFor(
  kind: ReasonKind,
  input: Input,
  copies: Copies,
  gone: readonly string[],
): boolean {
  const result = judgeRecovery(input.target, input.seen, surveyOf(input, copies), {
    gone,
    known: input.memory,
  });
  return !("kind" in result) && result.some(({ reason }) => reason?.kind === kind);
}

/**
 * The options for making a disk usable, if none is usable now. They include no command, because that disk has not been
 * read yet.
 */
export function awaitedDisks(input: Input, copies: Copies): readonly CandidateWay[] {
  if (lacks(input.judge, "survey") || input.target.policy.readOnly !== undefined) return [];
  const gone = hostsToGiveUp(input, copies, "recover");
  if (!isRecoveryRefusedFor("noData", input, copies, gone)) return [];
  return [...unreadDisks(input, copies, gone), ...suspectedDisks(input, gone)];
}

const AWAITED = { rung: "recover", source: "awaited", loses: NOT_ON_DISK } as const;

function unreadDisks(input: Input, copies: Copies, gone: readonly string[]): readonly CandidateWay[] {
  const { target, seen, memory } = input;
  const voters = votersOf(withStoredMembers(target, seen, surveyOf(input, copies), memory));
  const nodes = gone.filter((node) => voters.includes(node) || isDesired(input, node));
  if (nodes.length === 0) return [];
  const obstacles = nodes.map((node): Obstacle => {
    const facts = seen.nodes[node];
    if (facts === undefined) {
      return { kind: "notInConfig", node, preconditions: [{ kind: "configured", key: `nodes.${node}` }] };
    }
    return facts.reached ? dataObstacle(facts) : unreachedHost(seen, node);
  });
  const args = recoverFrom(target.service, undefined, gone.filter((node) => !nodes.includes(node)));
  return [{
    ...AWAITED,
    action: { kind: "awaitDisk", args, obstacles },
    preconditions: obstacles.flatMap(({ preconditions }) => preconditions ?? []),
    remedies: [quorate(...args)],
  }];
}

/** Disks whose damage is not proven, and which this run has not tested with a start. */
function suspectedDisks(
  { target, seen, memory, startedWithoutQuorum = [] }: Input,
  gone: readonly string[],
): readonly CandidateWay[] {
  const suspects = toTestByStart(seen, memory.former).filter(({ node }) =>
    !startedWithoutQuorum.includes(node)
  );
  if (suspects.length === 0) return [];
  return [{
    ...AWAITED,
    action: { kind: "testDisks", args: recoverFrom(target.service, undefined, gone), suspects },
    preconditions: toWork(suspects.map(({ node }) => node)),
    remedies: startsOf(suspects),
  }];
}
