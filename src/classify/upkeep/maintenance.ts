/**
 * Finds the changes that begin, end and expire the maintenance of a node. Its mark is stored on a majority of the nodes, so every
 * manager sees it while the node itself is down.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Verdict } from "../../model/runs/change.ts";
import { namedBy, tryKey } from "../../model/runs/change_key.ts";
import { EXPIRY_TASK, type Hold, holdText } from "../../model/policy/maintenance.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberById, memberOn, voters } from "../../model/facts/observation.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { Reason } from "../../model/problems/reason.ts";
import { allObjections, type Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import type { Request } from "../../model/runs/request.ts";
import { holdersIn } from "../../observe/maintenance.ts";
import { isFullyChecked } from "../../rules/hosts/node_fit.ts";
import { due, type Finding, hostNode, type Input, isChangeOf, isDesired, refused } from "../input.ts";
import { nodeObjection } from "../objections.ts";
import { memberOrNone, requestedTask, shutdownBeside } from "./requests.ts";

/** Whether the service does not need this node at all, so that its state does not matter. */
export function isBystander(input: Input, node: string): boolean {
  const facts = input.seen.nodes[node];
  const isListed = isDesired(input, node) || input.target.spares?.some(({ name }) => name === node) === true;
  if (isListed || memberOn(input.seen, node) !== undefined || input.seen.maintenance?.[node]?.hold) {
    return false;
  }
  // A process with another role, such as a Kafka broker, has no vote to lose, but that role may not allow a stop.
  if (facts?.sharesProcess && facts.process !== "no") return false;
  return input.seen.state === "held" || facts === undefined || facts.process === "no";
}

/**
 * Whether the member is stopped and marked as this request asks. If the operator has accepted an outage, there is no
 * quorum left to confirm that.
 */
export const isMaintained = (input: Input, { node, token }: Request<"maintain">): boolean =>
  input.seen.nodes[node]?.hold?.token === token && input.seen.nodes[node].process === "no" &&
  isStored(input, node);

export function findMaintain(input: Input, request: Request<"maintain">): readonly Finding[] {
  const { seen } = input;
  const { token, by, why } = request;
  const node = hostNode(input, request.node);
  const facts = seen.nodes[request.node];
  if (node === undefined || facts === undefined) return [];
  const member = memberOn(seen, node.name);
  const earlier = facts.hold;
  if (earlier !== undefined && earlier.token !== token && !request.extend) {
    return [refused(alreadyMarked(node.name, earlier))];
  }
  const isDown = facts.reached ? facts.process === "no" : member?.health === "unhealthy";
  // If the request only extends the maintenance, a member that was started again in the meantime keeps running.
  const stops = member !== undefined && !isDown && !(earlier !== undefined && request.extend);
  if (earlier?.token === token && isStored(input, node.name) && !stops) return [];
  const refusal = stops
    ? allObjections([nodeObjection(node, facts), shutdownBeside(input, node.name)])
    : undefined;
  if (refusal !== undefined) return [refused(refusal)];
  const hold = {
    token,
    by,
    why,
    cluster: seen.clusterId ?? "",
    untilMs: Math.round(nodesTime(input) + request.forMs),
    ...request.isOpenEnded && { isOpenEnded: request.isOpenEnded },
  };
  return [writeMark(input, node, "maintain", why || `requested by ${by}`, stops ? "stop" : "mark", hold)];
}

/** The change that ends the maintenance of a node, if one is needed. It needs no quorum. */
export function findUnmark(input: Input, { node: name, token }: Request<"resume">): readonly Finding[] {
  const hold = input.seen.nodes[name]?.hold;
  if (hold !== undefined && hold.token !== (token ?? hold.token)) return [refused(alreadyMarked(name, hold))];
  const node = hostNode(input, name);
  const entry = input.seen.maintenance?.[name];
  if (node === undefined || entry === undefined || (entry.hold === undefined && isStored(input, name))) {
    return [];
  }
  const isStarting = input.seen.state === "held" && input.seen.nodes[name]?.process === "yes" &&
    memberOn(input.seen, name)?.role === "voter";
  return [writeMark(input, node, "end-maintenance", "requested", isStarting ? "await" : "mark")];
}

/** The findings for `maintain --done`: first remove the mark, and then make the ordinary repairs of this node only. */
export function findResume(
  input: Input,
  request: Request<"resume">,
  ordinary: readonly Finding[],
): readonly Finding[] {
  const unmark = findUnmark(input, request);
  const name = request.node;
  if (unmark.length > 0) return unmark;
  return ordinary.filter((finding) => nodeToRepair(finding) === name);
}

function nodeToRepair(finding: Finding): string | undefined {
  if (finding.kind === "change") {
    const { change } = finding;
    // A change that only writes the latch is included, because it also starts the dependent units again.
    if (change.case === "repairConfig") return change.latchOnly ? change.node.name : undefined;
    return isChangeOf(finding, "repairCrashed", "repairWiped", "rebuild")
      ? finding.change.node.name
      : undefined;
  }
  const { reason } = finding.refusal;
  if (reason === undefined) return undefined;
  if ("node" in reason) return reason.node;
  return "change" in reason ? namedBy(reason.change).subject : undefined;
}

/**
 * Finds the maintenance marks that have expired, or whose host the config has replaced. Removing one is a change, so it
 * is written to the journal and sends an alert.
 */
export const findExpired = (input: Input): readonly Finding[] =>
  Object.entries(input.seen.maintenance ?? {}).flatMap(([name, { hold, expired }]) => {
    const node = hostNode(input, name);
    // A member's former host is in `nodes` only if the edit of the config counts as a replacement (S17).
    const isReplaced = input.target.nodes.some(({ formerName, formerId = "" }) =>
      formerName === name && memberById(input.seen, formerId) !== undefined
    );
    const hasEnded = expired && !hold?.isOpenEnded;
    if (node === undefined || hold === undefined || !(hasEnded || isReplaced)) return [];
    const why = hasEnded ? "the maintenance has expired" : "the config has replaced the host";
    const found = writeMark(
      input,
      node,
      EXPIRY_TASK,
      `${why}: ${holdText(name, hold)}`,
      "mark",
    );
    // Skip the change if it was completed at this same instant, so that a plan lists it only once.
    return found.kind === "change" && input.memory.done?.[tryKey(found.change)] === input.wallMs
      ? []
      : [found];
  });

/** The maintenances that an operator may have forgotten. Each needs that operator, but holds back no other work. */
export const overdueMaintenances = ({ seen }: Input): readonly Refusal[] =>
  Object.values(seen.nodes).flatMap(({ node, hold }) => hold?.isOverdue ? overdue(node, hold) : []);

const overdue = (node: string, hold: Hold): Refusal => ({
  ...alreadyMarked(node, hold),
  unblock: advise(
    { if: "the work needs more time", run: `quorate maintain ${node} --extend` },
    "otherwise",
    { check: `that ${node} is ready for its members` },
  ),
});

/** The change that stores a new maintenance entry on the nodes. Without `hold`, the entry ends the maintenance. */
function writeMark(
  input: Input,
  node: HostNode,
  name: string,
  why: string,
  does: "stop" | "mark" | "await",
  hold?: Hold,
): Finding {
  const holders = holdersIn(input.seen);
  const on = holders.filter(isFullyChecked).map((facts) => facts.node);
  const obstacle = allObjections(holders.map((facts) => nodeObjection({ name: facts.node }, facts)));
  if (on.length < majority(input) && obstacle !== undefined) return refused(obstacle);
  const { maintenance = {} } = input.seen;
  const entry = { seq: (maintenance[node.name]?.seq ?? 0) + 1, ...(hold && { hold }) };
  const requested = { do: does, on, entries: { ...maintenance, [node.name]: entry } };
  return due(requestedTask(name, memberOrNone(input.seen, node), node, why, requested));
}

/** Explains the refusals that only the end of a maintenance can lift. They need no operator, unless the quorum is lost. */
export function explainMaintenance({ seen }: Input, verdict: Verdict): Verdict {
  const held = Object.values(seen.nodes).flatMap(({ node, hold }) => hold ? [{ node, hold }] : []);
  if (held[0] === undefined) return verdict;
  const text = held.map(({ node, hold }) => holdText(node, hold)).join("; ");
  const end = `quorate maintain ${held[0].node} --done` as const;
  if (verdict.kind === "quorumLost") {
    const unblock = advise(
      { note: `the maintenance keeps a member stopped: ${text}` },
      ";",
      { if: "it can run", start: "the member", with: `\`${end}\`` },
      "otherwise",
      verdict.refusal.unblock,
    );
    return { ...verdict, refusal: { ...verdict.refusal, unblock } };
  }
  const isOnlyCause = voters(seen).every((member) => member.health === "healthy" || member.maintenance);
  if (verdict.kind !== "refused" || !isOnlyCause || !voters(seen).some((member) => member.maintenance)) {
    return verdict;
  }
  const refusals = verdict.refusals.map((refusal): Refusal =>
    refusal.reason === undefined || !isAboutMargin(refusal.reason) ? refusal : {
      rule: refusal.rule,
      evidence: `${text}, and counts as down: ${refusal.evidence}`,
      unblock: advise({ wait: "until that maintenance has ended" }, "or", { to: "end it", run: end }),
      reason: refusal.reason,
      ...refusal.risk && { risk: refusal.risk },
      actionable: false,
    }
  );
  return { ...verdict, refusals };
}

const isAboutMargin = (reason: Reason): boolean =>
  reason.kind === "quorumAtRisk" || reason.kind === "marginAtRisk" ||
  (reason.kind === "serverNeeded" && reason.without !== undefined);

const majority = ({ seen, target }: Input): number =>
  quorumOf(seen.state === "held" ? seen.quorum.voters : target.desired.length, 0).needed;

/** Whether a majority of the nodes has the newest entry for this node. */
const isStored = (input: Input, node: string): boolean =>
  (input.seen.maintenance?.[node]?.copies ?? 0) >= majority(input);

/** The current time on the nodes, as the median of their clocks. A mark's expiry is measured on the nodes' clocks. */
function nodesTime({ seen, wallMs }: Input): number {
  const offsets = holdersIn(seen).flatMap((facts) => facts.clockOffsetMs ?? []).sort((one, other) =>
    one - other
  );
  return wallMs + (offsets[Math.floor(offsets.length / 2)] ?? 0);
}

const alreadyMarked = (node: string, hold: Hold): Refusal => ({
  rule: "masked",
  evidence: holdText(node, hold),
  unblock: advise(
    { to: "end the maintenance", run: `quorate maintain ${node} --done` },
    ";",
    { to: "extend it", run: `quorate maintain ${node} --extend` },
  ),
  reason: { kind: "inMaintenance", node },
  remedies: [quorate("maintain", node, "--done"), quorate("maintain", node, "--extend")],
});
