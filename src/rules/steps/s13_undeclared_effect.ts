/**
 * S13: a step changes only what it declares. All other rules judge declared effects, so they protect nothing from a command that
 * does something else. After such a step, Quorate only starts members on their own data, until an operator lets it continue.
 *
 * A member can crash at any time, so a crash is never attributed to a step. No crash changes the list of voters.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import { tryKey } from "../../model/runs/change_key.ts";
import { EXPIRY_TASK } from "../../model/policy/maintenance.ts";
import type { RecordedMember } from "../../model/facts/node.ts";
import {
  type Member,
  memberById,
  memberOn,
  type Observation,
  voters,
} from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { isExclusive, type Request } from "../../model/runs/request.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { hostOf, quiet } from "../../playbook/dsl/effect_traits.ts";
import type { RuleInput } from "../rule.ts";

const idAndNode = ({ id, node }: Member): string => `member ${id}${node === undefined ? "" : ` (${node})`}`;

/** The changes of the voters that `effect` does not explain, each as a clause. */
export function undeclaredChanges(
  before: Observation,
  after: Observation,
  effect: Effect,
): readonly string[] {
  const untouchedVoters = voters(before).filter(({ id }) =>
    !("member" in effect) || effect.does === "movesLeaderFrom" || effect.member !== id
  );
  const lists = listsAfter(before, after);
  const changed = untouchedVoters.flatMap((voter) =>
    lists.flatMap((list) => changeOf(voter, list, effect) ?? [])
  );
  const added = newVoters(before, after, effect).map((voter) => `${idAndNode(voter)} became a voter`);
  return [...new Set(changed), ...added];
}

/**
 * The member lists to compare after a step. A wrong removal may have lost the quorum. In that case each member's own
 * list is used, if it was complete before the step.
 */
function listsAfter(before: Observation, after: Observation): readonly (readonly RecordedMember[])[] {
  if (after.state === "held") return after.clusterId === before.clusterId ? [after.members] : [];
  return voters(before).flatMap(({ node = "" }) => {
    const [former, now] = [before, after].map(({ nodes }) => nodes[node]?.view);
    const wasComplete = voters(before).every(({ id }) =>
      former?.members?.some((member) => member.id === id && member.role === "voter")
    );
    const isSameCluster = now?.identity?.clusterId === before.clusterId;
    return wasComplete && isSameCluster && now?.members?.length ? [now.members] : [];
  });
}

function changeOf(voter: Member, list: readonly RecordedMember[], effect: Effect): string | undefined {
  const isAtSameUrl = ({ peerUrls }: RecordedMember): boolean =>
    peerUrls.some((url) => voter.peerUrls.includes(url));
  // Fall back to the peer URL, because with a static member list, part of the id may be known only while the member
  // answers.
  const now = list.find(({ id }) => id === voter.id) ?? list.find(isAtSameUrl);
  if (now === undefined) return `${idAndNode(voter)} left the member list`;
  if (now.role !== "voter") return `${idAndNode(voter)} lost its vote`;
  if (effect.does !== "updatesPeerUrl" || isAtSameUrl(now)) return undefined;
  return `${idAndNode(voter)} got the address ${now.peerUrls.join(", ")}`;
}

/**
 * The voters that the step has added without declaring it. Only `promotes` and `registersLearner` are checked, because
 * in a service without learners a started member may become a voter at any time.
 */
function newVoters(before: Observation, after: Observation, effect: Effect): readonly Member[] {
  if (after.state !== "held" || (effect.does !== "promotes" && effect.does !== "registersLearner")) return [];
  const promoted = effect.does === "promotes" ? memberOn(before, effect.node)?.id : undefined;
  return voters(after).filter(({ id }) => id !== promoted && memberById(before, id)?.role !== "voter");
}

/**
 * Reports the member on the command's node if it was stopped, although no step of the change acts on its process. A
 * crash is not reported, because it leaves a systemd unit `failed` or `activating`.
 */
export function undeclaredStop(
  before: Observation,
  after: Observation,
  node: string,
  planned: readonly Effect[],
): readonly string[] {
  const member = memberOn(before, node);
  const facts = after.nodes[node];
  if (member?.health !== "healthy" || planned.some((effect) => !quiet(effect) && hostOf(effect) === node)) {
    return [];
  }
  return facts?.process === "no" && facts.unit.active === "inactive"
    ? [`${idAndNode(member)} was stopped`]
    : [];
}

export const undeclaredAdvice = (service: string): AdviceText =>
  advise(
    { check: "the step's command in `quorate journal`" },
    "and",
    { correct: "the plugin or playbook, unless an operator or another tool made that change" },
    "then",
    { run: `quorate apply ${service} --retry`, which: "also sets aside the data of a removed member" },
    ".",
    { note: "Quorate starts stopped members until then, but makes no other repair" },
  );

type Situation = Pick<RuleInput, "seen" | "memory" | "request">;

/** The refusal that lasts until `apply --retry`, or until an operator has recovered the service as a new cluster. */
export function undeclaredEffect({ seen, memory: { undeclared }, request }: Situation): Refusal | undefined {
  if (undeclared === undefined || undeclared.clusterId !== seen.clusterId || request?.do === "retry") {
    return undefined;
  }
  return {
    rule: "S13",
    evidence: undeclared.text,
    unblock: undeclaredAdvice(seen.service),
    reason: { kind: "undeclaredEffect", change: undeclared.change, step: undeclared.step },
    preconditions: [{ kind: "playbookAllows", place: undeclared.step }],
    remedies: [quorate("apply", seen.service, "--retry")],
  };
}

/**
 * Refuses most changes after an undeclared effect, because they may use the same faulty command, or set aside the data
 * of a wrongly removed member.
 */
export function afterUndeclaredEffect(situation: Situation, change: Change): Refusal | undefined {
  const refusal = undeclaredEffect(situation);
  const { memory, request } = situation;
  if (refusal === undefined || memory.undeclared?.change === tryKey(change)) return refusal;
  return mayContinue(change, request) ? undefined : refusal;
}

/**
 * Whether a change is still allowed after an undeclared effect. Starts, backups, the fence of a second cluster, and an
 * operator's own requests are.
 */
function mayContinue(change: Change, request: Request | undefined): boolean {
  if (change.case === "restart" || change.case === "repairCrashed") return true;
  // Fencing a second cluster cannot wait, because it accepts writes that are lost later.
  if (change.case === "retire") return change.impostor !== undefined;
  if (change.case !== "task") return false;
  if (change.task === EXPIRY_TASK || change.task === "backup") return true;
  return isExclusive(request) && !(request.do === "maintain" && request.unattended);
}
