/**
 * Counts the voters of a cluster without a quorum: those that run, those that `apply` can start, and those that cannot run.
 *
 * @module
 */
import { exitedAgainText, hasMoved, isBetweenCrashes, movedText } from "../../model/facts/member_process.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import { furtherVoters } from "../../rules/recovery/s19_further_voters.ts";
import { cannotRun } from "../../rules/recovery/s19_member_can_start.ts";
import { notAVoter } from "../../rules/recovery/s19_not_a_voter.ts";
import { withoutSuspicion } from "../../rules/recovery/s19_suspected_damage.ts";
import { type Electorate, electorates, mayHaveJustJoined } from "./electorates.ts";
import { type Input, isDesired } from "../input.ts";

interface MissingVoter {
  readonly name: string;
  readonly why: string;
}

/** Nodes, by the state of their members. */
interface NodeStates {
  readonly running: readonly HostNode[];
  readonly startable: readonly HostNode[];
  readonly unable: readonly MissingVoter[];
}

export interface VoterCount extends NodeStates {
  readonly electorate: Electorate;
  /** The number of voters that run or can be started. */
  readonly able: number;
  /** The size of a majority. */
  readonly needed: number;
  /**
   * Nodes that are not among the known voters, but may have joined right before the outage. Starting them on their own
   * data does no harm.
   */
  readonly joiners: NodeStates;
  /** Additional voters that only the members' own lists name. */
  readonly further: readonly MissingVoter[];
}

export function countVoters(input: Input): VoterCount {
  const { target, seen } = input;
  const electorate = chooseElectorate(input);
  const { nodes, size } = electorate;
  const found = statesOf(input, nodes);
  // The list that a member has stored may be old, so it counts only when nothing is left to start or to wait for.
  const isSettled = !input.mayWait && found.startable.length === 0;
  const states = isSettled ? statesOf(input, nodes, (node) => notAVoter(seen, node, size)) : found;
  const able = states.running.length + states.startable.length;
  const { needed } = quorumOf(size, 0);
  // The cluster may be larger than the latches say. That matters only once the members in the latches are known to form
  // no quorum.
  const further = isSettled || able < needed
    ? furtherVoters(target, seen, nodes.map(({ name }) => name), size)
    : [];
  return {
    ...states,
    electorate,
    able,
    needed,
    further,
    joiners: statesOf(input, possibleJoiners(input, electorate)),
  };
}

function chooseElectorate(input: Input): Electorate {
  const [likeliest, ...others] = electorates(input);
  const hasMajority = ({ nodes, size }: Electorate): boolean =>
    nodes.length - statesOf(input, nodes).unable.length >= quorumOf(size, 0).needed;
  if (hasMajority(likeliest)) return likeliest;
  // A less likely set of voters is useful only for starting stopped members. If all its members run and find no leader,
  // use the likeliest set to report who is missing.
  const hasStopped = ({ nodes }: Electorate): boolean =>
    statesOf(input, nodes).startable.some(({ name }) => input.seen.nodes[name]?.process === "no");
  return others.find((other) => hasMajority(other) && (input.mayWait || hasStopped(other))) ?? likeliest;
}

function possibleJoiners(input: Input, electorate: Electorate): readonly HostNode[] {
  return input.target.nodes.filter(({ name }) => {
    const facts = input.seen.nodes[name];
    if (electorate.nodes.some((node) => node.name === name) || !mayHaveJustJoined(facts)) return false;
    // Exclude a removed member whose process has another role, such as a Kafka broker. It also has data and no latch.
    return !facts?.sharesProcess || isDesired(input, name);
  });
}

/** Sorts the nodes by the state of their members. `whyNoVote` says why a running member does not count. */
function statesOf(
  input: Input,
  nodes: readonly HostNode[],
  whyNoVote?: (node: string) => string | undefined,
): NodeStates {
  const running: HostNode[] = [];
  const startable: HostNode[] = [];
  const unable: MissingVoter[] = [];
  for (const node of nodes) {
    const state = stateOf(input, node);
    if (state === "startable") {
      startable.push(node);
      continue;
    }
    const why = state === "running" ? whyNoVote?.(node.name) : state.whyUnable;
    if (why === undefined) running.push(node);
    else unable.push({ name: node.name, why });
  }
  return { running, startable, unable };
}

function stateOf(input: Input, node: HostNode): "running" | "startable" | { readonly whyUnable: string } {
  const { seen, judge } = input;
  const { name } = node;
  const facts = seen.nodes[name];
  const wasStarted = input.startedWithoutQuorum?.includes(name) === true;
  // A temporary fault of the host can cause an error that suggests damage. So allow one start as a test, which does no
  // harm.
  const why = cannotRun(wasStarted ? seen : withoutSuspicion(seen, name), node);
  if (why !== undefined || facts === undefined) return { whyUnable: why ?? `${name} was not checked` };
  if (facts.data.state === "unknown" || facts.hold !== undefined) return "running";

  if (wasStarted) {
    if (facts.process !== "no" && !isBetweenCrashes(facts)) return "running";
    return { whyUnable: hasMoved(facts) ? movedText(facts) : exitedAgainText(facts) };
  }
  // A member that may be serving is never restarted. Counting it as running only lets others start on their own data.
  if (seen.unseen?.includes(name) || facts.process === "unknown") return "running";
  if (facts.process === "no") return "startable";
  // This member does not serve, so restarting it is safe, and it may find a leader with its newest settings.
  const needsRestart = judge.outdated?.(facts) || (isBetweenCrashes(facts) && !input.mayWait);
  return needsRestart ? "startable" : "running";
}
