/**
 * Chooses which members to restart because they run with expired certificates. The rolling restart cannot do that: it
 * needs all members healthy, and its undo would put the expired files back.
 *  An expired member keeps its open connections, and may still vote over them. It can open no new one, and a restarted
 * member cannot connect to it. So there are two cases:
 *
 * 1. The valid members can hold the quorum. Then one member is restarted at a time, under the rules of any other
 * restart.
 * 2. They cannot, and no order of restarts keeps the quorum. Then all expired members are restarted together, but only
 * if a majority is known to have valid files afterwards.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { CERTIFICATES } from "../../playbook/certificates.ts";
import type { JointRestart } from "../../playbook/dsl/effect.ts";
import { isMajority, tooFewValid } from "../../rules/quorum/s06_joint_restart.ts";
import { cannotRun } from "../../rules/recovery/s19_member_can_start.ts";
import type { RuleInput } from "../../rules/rule.ts";
import { nodeObjection, objectionsToRunning } from "../objections.ts";
import { memberOrNone } from "../upkeep/requests.ts";

/** What the TLS files of a node mean for its member. */
export interface CertificateState {
  readonly node: HostNode;
  readonly isRunning: boolean;
  /** The running process has loaded a certificate that has expired since. */
  readonly isExpired: boolean;
  /** Only a restart replaces that certificate. */
  readonly needsRestart: boolean;
  /** The files on the disk are valid, and the node is not in maintenance. */
  readonly isUsable: boolean;
}

export interface Restarts {
  /** The nodes to restart now, all at the same time. */
  readonly nodes: readonly HostNode[];
  /** Set if all expired members are restarted together, which may interrupt the service. */
  readonly jointly?: JointRestart;
  readonly refusals: readonly Refusal[];
}

const namesOf = (states: readonly CertificateState[]): readonly string[] =>
  states.map(({ node }) => node.name);

export function chooseExpiredRestarts(input: RuleInput, states: readonly CertificateState[]): Restarts {
  const { seen, target } = input;
  // Restart only members with valid certificate files. For any other, a restart would only close the connections that
  // it still has.
  const due = states.filter((state) => state.needsRestart && state.isUsable).map(({ node }) => node);
  const obstacleOn = (node: HostNode): Refusal | undefined =>
    nodeObjection(node, seen.nodes[node.name], "start");
  const ready = due.filter((node) => obstacleOn(node) === undefined);
  const unready = due.flatMap((node) => obstacleOn(node) ?? []);
  if (ready.length === 0) return { nodes: [], refusals: unready };

  const expired = namesOf(states.filter((state) => state.isExpired));
  const valid = states.filter((state) => state.isUsable && !state.isExpired && !cannotRun(seen, state.node));
  const running = namesOf(valid.filter((state) => state.isRunning));
  const desired = target.desired.map(({ name }) => name);
  const readyNames = ready.map(({ name }) => name);
  const canElect = (nodes: readonly string[]): boolean => isMajority(seen, desired, nodes);
  const needsJointRestart = seen.state === "held"
    ? !canElect(target.nodes.map(({ name }) => name).filter((name) => !expired.includes(name)))
    : !canElect(running) || ready.every(({ name }) => seen.nodes[name]?.view?.linearizable === "no");
  const jointly = { valid: [...namesOf(valid), ...readyNames], desired };
  const jointObjection = needsJointRestart ? objectionToRestart({ ...input, jointly }, ready) : undefined;
  if (needsJointRestart && jointObjection === undefined) return { nodes: ready, jointly, refusals: unready };

  // Restart the leader first, because a restarted follower could not connect to a leader with an expired certificate.
  const leader = seen.members.find((member) => member.leader)?.node ?? "";
  const isHealthy = (name: string): boolean => memberOn(seen, name)?.health === "healthy";
  const objectionTo = (node: HostNode): Refusal | undefined => {
    const cannotReturn = isHealthy(node.name) && expired.includes(leader) &&
      (node.name !== leader || !canElect(running.filter(isHealthy)));
    return objectionToRestart(input, [node]) ?? (cannotReturn ? tooFewValid(running) : undefined);
  };
  const ordered = ready.toSorted((a, b) => Number(b.name === leader) - Number(a.name === leader));
  const next = ordered.find((node) => objectionTo(node) === undefined);
  if (next !== undefined) return { nodes: [next], refusals: unready };
  const why = jointObjection ?? ordered.map(objectionTo)[0] ?? tooFewValid(running);
  return { nodes: [], refusals: [...unready, notRestarted(readyNames, why)] };
}

/**
 * Asks the rules about the restart. With a quorum, it is judged as a task that interrupts each member. Without a
 * quorum, it is judged as a start of the cluster.
 */
function objectionToRestart(input: RuleInput, nodes: readonly HostNode[]): Refusal | undefined {
  const { seen } = input;
  const changes: readonly Change[] = seen.state === "held"
    ? nodes.map((node) => certificateChange(seen, node, memberOn(seen, node.name) !== undefined))
    : [{ case: "restart", nodes }];
  return changes.flatMap((change) => objectionsToRunning({ ...input, path: "expiredRestart" }, change))[0];
}

/** Work on the certificates of a node, as a change that the rules can judge. */
export const certificateChange = (seen: Observation, node: HostNode, disturbs: boolean): Change => ({
  case: "task",
  task: CERTIFICATES,
  member: memberOrNone(seen, node),
  node,
  why: "",
  disturbs,
});

function notRestarted(nodes: readonly string[], why: Refusal): Refusal {
  const names = nodes.join(", ");
  return {
    rule: why.rule,
    evidence:
      `the service on ${names} runs with expired certificates, but Quorate does not restart it: ${why.evidence}`,
    unblock: advise(
      { repair: "what `quorate status` reports" },
      "and",
      { again: "apply" },
      "alternatively",
      { restart: `the service on ${names} by hand when an outage is acceptable` },
    ),
    reason: { kind: "runsExpired", nodes },
  };
}
