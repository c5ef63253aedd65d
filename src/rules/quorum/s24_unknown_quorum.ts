/**
 * S24: unknown is not lost. A query can fail because of a password, a CA, an address or a missing tool, while the cluster serves
 * its clients. So the quorum counts as lost only if too few voters are left that could be serving.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise, adviseAll } from "../../model/advice/advise.ts";
import { causesIn } from "../../model/problems/causes.ts";
import { toRenew } from "../../model/facts/certificate_expiry.ts";
import { shapeOf } from "../../model/text/log_text.ts";
import { isStarting, reportsLeader } from "../../model/facts/member_process.ts";
import type { NodeFacts, ServiceView } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Precondition } from "../../model/advice/precondition.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { systemctl } from "../../model/advice/unit_command.ts";
import { failedLoginOf, toReach } from "../../model/advice/usual_advice.ts";

function reportsNoLeader(view: ServiceView | undefined): boolean {
  if (view === undefined) return false;
  if (view.leaderless !== undefined) return view.leaderless === "yes";
  return view.local === "no" && view.identity !== undefined && view.leaderId === undefined;
}

/**
 * Whether the supervisor keeps restarting the process, and the process gives no answer at all. A process that rejects
 * Quorate's query does not count, because it may serve its clients between two crashes.
 */
const onlyCrashes = (facts: NodeFacts): boolean =>
  facts.activity?.crashLoop !== undefined && !reportsLeader(facts) && facts.view?.toQuery === undefined;

/**
 * Whether the service runs or may run on this node, and has not reported that it has no leader. The unused default
 * instance of a package does not count.
 */
export function isUnqueried(facts: NodeFacts): boolean {
  const { reached, process, view, data, unit } = facts;
  if (!reached || view?.pristine === "yes" || data.state === "pristine" || onlyCrashes(facts)) return false;
  // The service may run under another unit or process name than the config says.
  const holdsPort = view !== undefined && unit.active === "active" && data.state === "present";
  if (process === "no") return view?.local === "yes" || (holdsPort && !reportsNoLeader(view));
  return !reportsNoLeader(view);
}

/** Whether a signal has suspended the process. A tracer also suspends it, but then the member still answers. */
export const isFrozen = ({ activity, view }: NodeFacts): boolean =>
  activity?.stopped === true && view?.local !== "yes";

/** Whether the member reports that it has no leader, or has not yet told its supervisor that it is ready. */
const awaitsLeader = (facts: NodeFacts): boolean =>
  reportsNoLeader(facts.view) ||
  (isStarting(facts) && facts.view?.local !== "yes" && facts.view?.leaderless !== "no");

/** Whether the member on this reachable node may be serving clients now. */
const mayServe = (facts: NodeFacts): boolean =>
  isUnqueried(facts) && !isFrozen(facts) && !awaitsLeader(facts);

/** Whether the host gives no sign of life. A host that rejects the login, or whose check is merely late, is up. */
const isSilent = (facts: NodeFacts | undefined): boolean =>
  facts?.heard !== true && (facts?.trouble?.code ?? "unreachable") === "unreachable";

/**
 * The voters that may be serving. Unreachable voters count, unless all of them are silent and a running voter finds no
 * leader.
 *  That running voter may itself be cut off, so its report is ignored if any voter is up and may be serving. A
 * partition can still hide all serving members from both that voter and Quorate. So a new cluster also needs the
 * operator to declare them gone (S19).
 */
function possiblyServing(nodes: Observation["nodes"], voters: readonly string[]): readonly string[] {
  const possible = voters.filter((voter) => !nodes[voter]?.reached || mayServe(nodes[voter]));
  const hasWitness = voters.some((voter) => nodes[voter] !== undefined && awaitsLeader(nodes[voter]));
  const areSilent = possible.every((voter) => !nodes[voter]?.reached && isSilent(nodes[voter]));
  return hasWitness && areSilent ? [] : possible;
}

/**
 * The nodes that may form a majority if no list of the voters is known. A node without a member may be a spare, so it
 * does not count against a majority.
 */
function majorityWithoutList(nodes: Observation["nodes"]): readonly string[] {
  const possible = possiblyServing(nodes, Object.keys(nodes));
  const notServing = Object.values(nodes).filter((facts) =>
    hasMember(facts) && !possible.includes(facts.node)
  );
  return possible.length > notServing.length ? possible : [];
}

/** Whether the node has the data or the process of a member. */
export const hasMember = ({ data, view }: NodeFacts): boolean =>
  ["present", "blank", "damaged"].includes(data.state) || (view !== undefined && view.pristine !== "yes");

/**
 * The nodes that may hold a quorum although no member has served a read; empty if the quorum is lost. Any of `voterLists` may be
 * the current one, so the loss has to follow from each.
 */
export function possibleQuorum(
  nodes: Observation["nodes"],
  voterLists: readonly (readonly string[])[],
): readonly string[] {
  const running = Object.values(nodes).filter(mayServe);
  const runningNames = running.map(({ node }) => node);
  // A node that is still joining has no cluster of its own, but it may already be a voter.
  const joiners = running.filter(({ joining, latch, data }) =>
    joining || (latch === "none" && data.state === "empty")
  )
    .map(({ node }) => node);
  const lists = voterLists.filter((voters) => voters.length > 0)
    .flatMap((voters) => [voters, [...new Set([...voters, ...joiners])]]);
  // A surviving member still names its leader for seconds after the majority has stopped, and its reads time out. So a
  // reported leader overrides the voter lists only if Quorate's read was rejected, not if it timed out.
  const hasUntestedLeader = running.some(({ view }) =>
    (view?.local === "yes" || view?.leaderless === "no") && view.linearizable === "unknown" &&
    view.toQuery !== undefined
  );
  const majorities = lists.length === 0 ? majorityWithoutList(nodes) : lists.flatMap((voters) => {
    const possible = possiblyServing(nodes, voters);
    return possible.length >= quorumOf(voters.length, 0).needed ? possible : [];
  });
  // A member may be running that no list names, because an operator may have changed the members since the lists were
  // written.
  const hasUnlisted = runningNames.some((node) =>
    !lists.flat().includes(node) && (lists.length === 0 || !nodes[node]?.sharesProcess)
  );
  const despiteLists = hasUntestedLeader || hasUnlisted ? runningNames : [];
  return [...new Set([...despiteLists, ...majorities])].sort();
}

const namesOf = (nodes: readonly NodeFacts[]): string => nodes.map(({ node }) => node).join(", ");

function answerOf(facts: NodeFacts): string {
  if (!facts.reached) return facts.trouble?.detail ?? "it was not checked";
  if (isFrozen(facts)) return "a signal has stopped its process";
  if (facts.process === "unknown") return "its processes cannot be listed";
  return facts.view?.trouble ?? (facts.view?.local === "yes" ? "it names a leader" : "no answer");
}

/**
 * Formats the errors that these nodes returned instead of an answer, for example "n1, n2 (user name is empty)". Errors
 * that differ only in names and numbers are quoted once.
 */
export const answersText = (nodes: readonly NodeFacts[]): string =>
  [...Map.groupBy(nodes, (facts) => shapeOf(answerOf(facts), [facts.node])).values()].map((same) => {
    const [answer, ...others] = new Set(same.map(answerOf));
    return `${namesOf(same)} (${others.length === 0 ? "" : "for example: "}${answer})`;
  }).join(", ");

export const toListProcesses = (nodes: string): AdviceText =>
  advise({ give: ["Quorate's login", "read access to /proc"], on: nodes });

/** What an operator has to do so that Quorate can query these running members. */
export function toQueryText(seen: Observation, running: readonly NodeFacts[]): AdviceText {
  const restart = systemctl("restart", ...running.map(({ unit }) => unit));
  if (running.every(isFrozen)) return advise({ restart: "the service", on: namesOf(running), with: restart });
  const toleratedFailures = Math.floor((running.length - 1) / 2);
  const renewal = toRenew(seen, toleratedFailures);
  if (renewal !== undefined) return renewal.unblock;
  const known = [...new Set(running.flatMap(({ view }) => view?.toQuery ?? []))];
  const cure = causesIn(seen)?.cure;
  if (cure !== undefined) return adviseAll([...known, cure]);
  const steps = known.length > 0 ? adviseAll(known) : advise(
    { findCause: running[0]?.node ?? "NODE" },
    "and",
    { check: "the address and the credentials that Quorate uses" },
  );
  if (running.some(reportsLeader)) return steps;
  return advise(
    steps,
    { if: "a member does not answer its own clients either", note: "it may hang, but still vote" },
    { onlyIf: "all other members serve clients, or none does", restart: "it", with: restart },
  );
}

/** Says which of `names` Quorate cannot see, and how to change that. */
export function unknownQuorum(seen: Observation, names: readonly string[]): Refusal {
  const known = names.flatMap((name) => seen.nodes[name] ?? []);
  const running = known.filter(({ reached }) => reached);
  const unreached = known.filter(({ reached }) => !reached);
  const unlisted = names.filter((name) => seen.nodes[name] === undefined);
  const evidence: string[] = [];
  const steps: AdviceText[] = [];
  const preconditions: Precondition[] = [];
  if (running.length > 0) {
    const cause = causesIn(seen)?.evidence;
    evidence.push(`Quorate cannot query ${answersText(running)}`, ...cause === undefined ? [] : [cause]);
    const unlistable = running.filter(({ process }) => process === "unknown");
    steps.push(unlistable.length > 0 ? toListProcesses(namesOf(unlistable)) : toQueryText(seen, running));
    preconditions.push(
      ...unlistable.map(({ node }) => ({ kind: "readable", node, what: "processes" } as const)),
    );
    preconditions.push({ kind: "membersConnected", nodes: running.map(({ node }) => node) });
  }
  if (unreached.length > 0) {
    evidence.push(`Quorate cannot check ${answersText(unreached)}`);
    for (const same of Map.groupBy(unreached, (facts) => failedLoginOf(facts)?.unblock).values()) {
      steps.push(toReach(namesOf(same), failedLoginOf(same[0])));
    }
    preconditions.push(...unreached.map(({ node }) => ({ kind: "hostUp", node } as const)));
  }
  if (unlisted.length > 0) {
    evidence.push(`the config has no host for ${unlisted.join(", ")}`);
    steps.push(advise({ listHost: unlisted.join(", ") }));
    preconditions.push(...unlisted.map((node) => ({ kind: "configured", key: `nodes.${node}` } as const)));
  }
  const mayBeGone = running.length === 0 && unreached.every(isSilent);
  return {
    rule: "S24",
    evidence: `the cluster may be serving: ${evidence.join("; ")}`,
    unblock: advise(
      adviseAll(steps),
      mayBeGone && { if: "hosts are gone for good", see: "quorate explain S19" },
    ),
    reason: { kind: "quorumUnknown", nodes: names },
    preconditions,
  };
}
